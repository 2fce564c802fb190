#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "sim/world/address_upkeep.h"
#include "sim/world/disk_work.h"
#include "sim/world/forced_starts.h"
#include "sim/world/repairs.h"
#include "sim/world/request_desk.h"
#include "sim/world/split_meetings.h"
#include "sim/world/transport.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// The life of the nodes' processes: they start, take steps, pause and crash.
class Processes {
 public:
  Processes(WorldState& state, Transport& transport, RequestDesk& desk);

  // Does nothing if the node has a process, or no disk.
  void start(Node& node);
  // Crashes the node at the crash's moment. Requires: the node has a process.
  void crash(Node& node, const Crash& crash);
  // Ends the process now, if it runs.
  void stop(Node& node, const Crash& how = {});
  void resume(Node& node);
  void rot(Node& node, const Rot& rot);
  void vanish(Node& node, const Vanish& vanish) { disks_.vanish(node, vanish); }
  void set_room(Node& node, Room room);

  std::uint64_t step_count() const { return steps_; }
  std::uint64_t elections() const { return elections_; }
  // Returns when a leader's log was last so long that writes were delayed.
  Instant writes_slowed() const { return writes_slowed_; }

 private:
  void boot(Node& node, const std::optional<repair::Mends>& mends);
  // `stored` is what the disk held before the start.
  void run_replica(Node& node, storage::RecoveredMember recovered,
                   const codec::StableState& stored);
  void take_refusal(Node& node, const raft::Peer& refusing);
  void take_turn(Node& node);
  void check_busy(Node& node, bool idle);
  void follow_events(Node& node, const Output& output);
  void follow_damage(Node& node, const std::vector<Input>& inputs, const Output& output);
  void run_job(Node& node, const CompressionJob& job);
  void carry_out(Node& node, Output output);
  // Returns whether the node's crash is due at this moment.
  static bool is_doomed(Node& node, CrashMoment moment);
  void meet_doom(Node& node);
  void damage(Node& node, kv::Store& store);
  void report_room(Node& node);

  WorldState& state_;
  Transport& transport_;
  RequestDesk& desk_;
  DiskWork disks_;
  AddressUpkeep addresses_;
  Repairs repairs_;
  SplitMeetings meetings_{state_, [this](Node& node) { stop(node); }};
  ForcedStarts forced_starts_{state_, meetings_};
  // The indexes and digests of the damaged states that were saved as snapshots.
  std::set<std::pair<raft::Index, std::uint64_t>> damaged_snapshots_;
  std::uint64_t starts_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t elections_ = 0;
  Instant writes_slowed_{};
  Instant members_changed_{};
};

}  // namespace anchor::sim
