#include "sim/world/first_disks.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "sim/world/simulated_node.h"

namespace anchor::sim {
namespace {

kv::Command first_level_command(std::uint64_t level) {
  return kv::ChangeSettings{{{"feature_level", level}}};
}

// As in a real bootstrap, every founder's second entry sets the feature level.
Disk at_first_level(const Setup& setup, Disk disk) {
  const Bytes command =
      kv::encode_command(first_level_command(setup.first_level), Caller::server());
  disk.submit({.id = {},
               .entries = {{raft::Index(2), raft::Term(1), raft::Command{command}}},
               .features = raft::FeatureNote{std::max(setup.first_level, kv::kLowestLevel),
                                             raft::Index()}});
  disk.begin();
  disk.complete();
  return disk;
}

codec::StableState founder_state(std::size_t number) {
  return {.cluster_id = kClusterId,
          .self = {.id = id_of(number), .incarnation = {}},
          .boot = {},
          .hard_state = {.term = raft::Term(1), .vote = {}}};
}

Disk disk_with_backup(const Setup& setup, std::size_t number,
                      const raft::SharedConfiguration& members) {
  Disk disk(founder_state(number), std::vector<raft::Entry>());
  SnapshotSave save{Backup::kPosition, {}, Backup::restored(setup)};
  save.configuration = {Backup::kPosition.index, members};
  disk.snapshots().begin_save(std::move(save));
  while (disk.snapshots().busy()) disk.step_snapshots();
  return disk;
}

}  // namespace

std::vector<kv::Command> Backup::commands(const Setup& setup) {
  const std::size_t keys = setup.restored_keys;
  std::vector<kv::Command> commands{first_level_command(setup.first_level), kv::OpenSession{},
                                    kv::GrantLease{2s}};
  for (std::size_t i = 0; i < 2 * keys; ++i) {
    kv::Put put{"k" + std::to_string(i % keys), Bytes::copy_of("old-" + std::to_string(i)), {}};
    if (i % 5 == 1) put.lease = kv::LeaseId(1);
    if (i % 5 == 2) put.ttl = 3s;
    commands.emplace_back(std::move(put), kv::SessionWrite{kv::SessionId(1), i + 1});
  }
  if (setup.first_level < kv::kLowestLevel)
    commands.emplace_back(kv::ChangeSettings{kv::raise_to_lowest_level()});
  return commands;
}

kv::Store Backup::restored(const Setup& setup) {
  kv::Store store;
  for (const kv::Command& command : commands(setup)) store.apply(command);
  store.skip_ahead(kGap);
  return store;
}

raft::SharedConfiguration founders_of(const Setup& setup) {
  std::vector<raft::Member> founders;
  for (std::size_t number = 0; number < setup.nodes; ++number) {
    const raft::ServerId id = id_of(number);
    founders.push_back({.id = id,
                        .incarnation = {},
                        .address = first_address_of(id),
                        .http_address = http_address_of(id)});
  }
  return std::make_shared<const raft::Configuration>(
      raft::founding_configuration(std::move(founders)));
}

Disk founder_disk(const Setup& setup, std::size_t number) {
  if (setup.restored_keys == 0)
    return at_first_level(setup,
                          Disk(founder_state(number),
                               {raft::Entry{raft::Index(1), raft::Term(1), founders_of(setup)}}));
  return disk_with_backup(setup, number, founders_of(setup));
}

Disk disk_after_takeover(const Setup& setup, const TakeoverPlan& plan, std::size_t number) {
  if (plan.find(plan.source)->id != id_of(number))
    return joiner_disk(plan.members.find(id_of(number))->peer(), members_before_snapshot(plan));
  return disk_with_backup(setup, number, std::make_shared<const raft::Configuration>(plan.members));
}

Disk joiner_disk(const raft::Peer& peer, const raft::Configuration& members) {
  return Disk({.cluster_id = kClusterId, .self = peer, .boot = {}, .hard_state = {}}, members);
}

}  // namespace anchor::sim
