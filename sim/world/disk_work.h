#pragma once

#include "sim/world/transport.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Carries out what steps ask of their disks, with the time that this takes.
class DiskWork {
 public:
  DiskWork(WorldState& state, Transport& transport) : state_(state), transport_(transport) {}

  void write(Node& node, raft::PersistBatch batch);
  void read(Node& node, const raft::LogRead& read);
  void work_on_snapshots(Node& node, Output& output);
  void vanish(Node& node, const Vanish& vanish);

 private:
  // Returns the time for this effort. Unless syncs are counted, every operation takes one.
  Duration latency(Node& node, Stream stream, DiskEffort effort);
  bool fails(std::uint32_t ppm, Stream stream, const Node& node);
  void begin_write(Node& node);
  void finish_write(Node& node);
  void write_again_later(Node& node, Instant writable, int idle_looks);
  void finish_read(Node& node, const raft::LogRead& read);
  void go_on_with_snapshots(Node& node);
  void step_snapshots(Node& node);

  WorldState& state_;
  Transport& transport_;
};

}  // namespace anchor::sim
