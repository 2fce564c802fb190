#include "sim/world/old_etcd.h"

#include <algorithm>
#include <functional>

#include "sim/world/simulated_node.h"

namespace anchor::sim {

OldEtcd::OldEtcd(std::size_t voters, Choices& choices)
    : choices_(choices), members_(voters, {1, 1, 1}) {}

void OldEtcd::run_until_killed(const std::vector<std::size_t>& running) {
  const std::uint64_t before = log_.size();
  const std::uint64_t added = 1 + draw(3);
  for (std::uint64_t i = 0; i < added; ++i)
    log_.push_back(draw(2) == 0 ? Entry::kRevocation : static_cast<Entry>(draw(3)));
  for (const std::size_t number : running) members_[number].logged = before + draw(added + 1);
  members_[running[draw(running.size())]].logged = log_.size();
  for (const std::size_t number : running) {
    Member& member = members_[number];
    const std::uint64_t known = std::min(member.logged, acknowledged()) - before;
    // etcd answers before either of these two is durable.
    member.committed = before;
    if (draw(2) == 0) member.committed += draw(known + 1);
    member.applied = before + draw(known + 1);
  }
}

void OldEtcd::stop_cleanly() {
  log_.push_back(Entry::kWrite);
  std::ranges::fill(members_, Member{log_.size(), log_.size(), log_.size()});
  if (members_.size() == 1) return;
  log_.resize(log_.size() + draw(3), Entry::kRevocation);
  members_[draw(members_.size())].logged = log_.size();
}

std::uint64_t OldEtcd::acknowledged() const {
  std::vector<Member> sorted = members_;
  std::ranges::stable_sort(sorted, std::greater(), &Member::logged);
  return sorted[sorted.size() / 2].logged;
}

EtcdHoldings OldEtcd::holdings_of(std::size_t member) const {
  const auto [logged, committed, applied] = members_[member];
  EtcdHoldings held{.cluster = 1,
                    .member = member + 1,
                    .consistent_index = applied,
                    .applied_index = applied,
                    .log_end = EtcdLogEnd{committed, logged, applied}};
  for (std::size_t number = 0; number < members_.size(); ++number)
    held.members.push_back({number + 1, id_of(number).name(), first_address_of(id_of(number))});
  for (std::uint64_t index = applied + 1; index <= logged; ++index) {
    const Entry entry = log_[index - 1];
    (entry == Entry::kMemberChange ? held.last_member_change : held.last_write) = index;
    if (entry == Entry::kRevocation) held.log_end->revocations.push_back(index);
    if (entry == Entry::kWrite) held.log_end = {committed, logged, index};
  }
  return held;
}

}  // namespace anchor::sim
