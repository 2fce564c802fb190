#include "sim/checks/first_start_checks.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <variant>

#include "core/base/random.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// Lets the nodes answer one after another, from `first` on.
void rehearse_start(const std::vector<Node>& nodes, const raft::Configuration& old,
                    const raft::Member& self, std::uint64_t first) {
  start::Options options;
  options.self = {self.id, self.address, {}};
  start::ForcedStart decision(MemberStanding{kClusterId, old}, options, Instant());
  const std::set<std::string>& addresses = decision.begin_round();
  std::vector<const raft::Configuration*> known{&old};
  std::set<raft::ServerId> running{self.id};
  const auto has_quorum = [&](const raft::Configuration* members) {
    const auto helps = [&](const raft::ServerId& id) {
      return id != self.id && members->is_voter(id);
    };
    return std::ranges::any_of(running, helps) &&
           raft::is_quorum(*members,
                           [&](const raft::ServerId& id) { return running.contains(id); });
  };
  for (std::size_t offset = 0; offset < nodes.size(); ++offset) {
    const Node& node = nodes[(first + offset) % nodes.size()];
    const raft::Member* listed = old.find(node.id);
    if (!node.up() || node.id == self.id || listed == nullptr || listed->address != node.address)
      continue;
    const raft::Configuration& members = node.replica->raft().configuration();
    known.push_back(&members);
    running.insert(node.id);
    const bool is_refused = addresses.contains(node.address) &&
                            decision.take(node.address, MemberStanding{kClusterId, members});
    check(is_refused == std::ranges::any_of(known, has_quorum), "force-is-needed", [&] {
      return "a restored " + self.id.name() + (is_refused ? " would not start" : " would start") +
             " as one of " + raft::names_of({running.begin(), running.end()});
    });
    if (is_refused) return;
  }
}

}  // namespace

void check_first_starts(const std::vector<Node>& nodes, const ClusterChecker& checker,
                        const Output& output) {
  for (const raft::Event& event : output.events) {
    const auto* appended = std::get_if<raft::ConfigurationAppended>(&event);
    if (appended == nullptr) continue;
    const std::uint64_t any = mix64(appended->index.value());
    const raft::Configuration* old =
        checker.configuration_before(raft::Index(1 + any % appended->index.value()));
    if (old == nullptr) continue;
    for (const raft::Member& self : old->members) {
      // The start finds its member by the address.
      if (!self.is_unnamed() &&
          std::ranges::count(old->members, self.address, &raft::Member::address) == 1)
        rehearse_start(nodes, *old, self, any >> 32);
    }
  }
}

}  // namespace anchor::sim
