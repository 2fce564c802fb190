#include "core/start/directory_contents.h"

#include <algorithm>
#include <utility>

namespace anchor::start {
namespace {

// All configurations of a cluster agree, except for the one that a restore has written.
bool accepts_hosts(const raft::Recovered& recovered) {
  const auto accepts = [](const raft::SharedConfiguration& each) {
    return each && each->accepts_hosts;
  };
  return accepts(recovered.base_configuration) ||
         (recovered.released && accepts(recovered.released->configuration())) ||
         std::ranges::any_of(recovered.entries, [&](const raft::Entry& entry) {
           const auto* configuration = std::get_if<raft::SharedConfiguration>(&entry.payload);
           return configuration != nullptr && accepts(*configuration);
         });
}

// Other snapshots need a leader to commit their entries, and each leader has a later term.
bool is_unused_copy(const raft::Recovered& recovered) {
  return recovered.hard_state.term == kCopyStart.term && !recovered.snapshots.empty() &&
         recovered.base.index == kCopyStart.index && recovered.last_index() == kCopyStart.index &&
         recovered.base_configuration->members.size() == 1;
}

}  // namespace

bool EtcdFolder::is_foreign() const {
  if (!mark) return false;
  // An etcd that fails on the mark first creates a missing database, without an index.
  return !*mark || (consistent_index > 0U && *consistent_index != (*mark)->consistent_index);
}

IntactMember summary_of(const raft::Recovered& recovered) {
  return {.id = recovered.self.id,
          .knows_members = recovered.configuration() != nullptr,
          .accepts_hosts = accepts_hosts(recovered),
          .is_unused_copy = is_unused_copy(recovered),
          .has_served = recovered.hard_state.term > kCopyStart.term};
}

DamagedMember summary_of(const repair::Repair& repair, Error cause) {
  return {repair.damage().state.self.id, std::move(cause), repair.damage().holdings.members,
          repair.outcome()};
}

SalvagedMember summary_of(const storage::Salvaged& data) {
  return {.id = data.id,
          .members = data.log.configuration(),
          .has_entries = data.log.last().index > raft::Index(),
          .diverged = data.diverged,
          .gap = data.gap};
}

}  // namespace anchor::start
