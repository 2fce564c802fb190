#include "core/discovery/peer_book.h"

#include <utility>

#include "core/raft/waits.h"

namespace anchor {
namespace {

std::map<raft::ServerId, std::string> listed(const raft::Raft& raft) {
  std::map<raft::ServerId, std::string> addresses;
  // Visit the configurations in log order, so that the newest address wins.
  for (const auto& possible : raft.log().configurations_from(raft.commit_index())) {
    if (!possible.configuration) continue;
    for (const raft::Member& member : possible.configuration->members) {
      addresses[member.id] = member.address;
    }
  }
  addresses.erase(raft.state().self.id);
  return addresses;
}

}  // namespace

Duration PeerBook::farewell(const raft::Raft& raft) const {
  return farewell_ + raft::wait_for_change(raft.state());
}

bool PeerBook::reach(const raft::Raft& raft, const raft::Peer& peer, const std::string* said,
                     Instant now) {
  if (said == nullptr || raft.state().removal_index(peer)) {
    if (elsewhere_.erase(peer.id) > 0) newest_ = nullptr;  // the listed address applies again
    return false;
  }
  const auto at = addresses_.find(peer.id);
  if (at != addresses_.end() && !leaving_.contains(peer.id)) {
    if (at->second == *said) return false;
    // Otherwise follow() would return to the address at which the member was found.
    const auto found = found_.find(peer.id);
    if (found != found_.end() && found->second.listed == *said) found_.erase(found);
    elsewhere_[peer.id] = *said;
    at->second = *said;
    return true;
  }
  // Maximum number of servers that no configuration lists.
  constexpr std::size_t kMost = 16;
  if (at == addresses_.end() && leaving_.size() >= kMost) return false;
  leaving_[peer.id] = now + farewell(raft);
  if (at != addresses_.end() && at->second == *said) return false;
  addresses_[peer.id] = *said;
  return true;
}

bool PeerBook::found(const raft::Raft& raft, const raft::ServerId& member,
                     const std::string& address) {
  const Addresses wanted = listed(raft);
  const auto known = wanted.find(member);
  const auto dialled = addresses_.find(member);
  if (known == wanted.end() || dialled == addresses_.end()) return false;
  if (dialled->second == address) return false;
  found_.erase(member);
  if (known->second != address) found_[member] = {known->second, address};
  dialled->second = address;
  return true;
}

bool PeerBook::up_to_date(const raft::Raft& raft) const {
  const bool nothing_is_left = !raft.state().removed || told_by_.empty();
  return newest_ == raft.log().configuration() &&
         committed_ == raft.log().configuration_at(raft.commit_index()).index && leaving_.empty() &&
         nothing_is_left;
}

bool PeerBook::follow(const raft::Raft& raft, Instant now) {
  if (up_to_date(raft)) return false;
  newest_ = raft.log().configuration();
  committed_ = raft.log().configuration_at(raft.commit_index()).index;

  std::map<raft::ServerId, std::string> wanted =
      raft.state().removed ? not_told_removed() : with_leaving(listed(raft), now, farewell(raft));
  if (wanted == addresses_) return false;
  addresses_ = std::move(wanted);
  return true;
}

std::map<raft::ServerId, std::string> PeerBook::with_leaving(
    std::map<raft::ServerId, std::string> wanted, Instant now, Duration stay) {
  std::erase_if(found_, [&](const auto& each) {
    const auto listed = wanted.find(each.first);
    return listed == wanted.end() || listed->second != each.second.listed;
  });
  for (const auto& [id, found] : found_) wanted[id] = found.address;
  std::erase_if(elsewhere_, [&](const auto& each) {
    const auto listed = wanted.find(each.first);
    return listed == wanted.end() || listed->second == each.second;
  });
  for (const auto& [id, address] : elsewhere_) wanted[id] = address;
  for (const auto& [id, address] : addresses_) {
    if (wanted.contains(id)) {
      leaving_.erase(id);
      continue;
    }
    const auto leaves = leaving_.try_emplace(id, now + stay).first;
    if (now < leaves->second) {
      wanted.emplace(id, address);
    } else {
      leaving_.erase(leaves);
    }
  }
  return wanted;
}

std::map<raft::ServerId, std::string> PeerBook::not_told_removed() {
  leaving_.clear();
  std::map<raft::ServerId, std::string> left = addresses_;
  for (const raft::ServerId& id : std::exchange(told_by_, {})) left.erase(id);
  return left;
}

}  // namespace anchor
