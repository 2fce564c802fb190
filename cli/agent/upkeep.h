#pragma once

#include <cstdint>
#include <stop_token>
#include <utility>
#include <vector>

#include "cli/agent/backup_progress.h"
#include "cli/agent/claim.h"
#include "cli/agent/written_objects.h"

namespace anchor::cli::backup {

// What the threads of an agent share while it works for a cluster.
struct Work {
  AgentState& agent;
  raft::ClusterId cluster_id;
  Progress& progress;
  Claim& claim;
  Reserve& reserve;
  WrittenObjects& written;
};

// Checks that the target still has the backup, and lets old objects expire.
class Upkeep {
 public:
  Upkeep(const Work& work, std::stop_token stop)
      : work_(work), agent_(work.agent), store_(*agent_.archive.store), stop_(std::move(stop)) {}

  // May look at the newest objects for that.
  bool is_due();
  void run();
  // Stores the jumps that the agent's clock has made, for retention and for readers.
  void record_jumps();

 private:
  Result<void> pass();
  Result<void> record(const ClockJump& jump);
  void check(const Catalog& catalog, const ClaimObject& stored);
  Result<std::vector<SnapshotObject>> snapshots_to_keep(const Catalog& catalog);

  const Work work_;
  AgentState& agent_;
  ObjectStore& store_;
  const std::stop_token stop_;
  // The first counts if the backup has changed since the last pass, or something may expire.
  BootClock::time_point next_pass_;
  BootClock::time_point next_idle_pass_;
  std::uint64_t passed_index_ = 0;
  std::uint64_t next_expiry_ms_ = 0;
  BootClock::time_point next_glance_;
  std::uint64_t glanced_index_ = 0;
  BootClock::time_point next_record_;
};

}  // namespace anchor::cli::backup
