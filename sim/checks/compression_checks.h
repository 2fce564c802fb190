#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"

namespace anchor::sim {

// How often each case of compression occurred.
struct CompressionCounts {
  enum Case : std::uint8_t {
    kRuns,  // that had a dictionary
    kAdded,
    kRefused,  // dictionaries that were trained under older rules
    kDropped,
    kWrites,  // with a compressed value
    kResent,  // since their dictionary was dropped
    kRecompressed,
    kSkipped,  // values of a Recompress that came too late
    kRestores,
    kSnapshotsCompared,
    kCases,
  };
  static constexpr std::array<const char*, kCases> kNames = {
      "runs",   "added",        "refused", "dropped",  "writes",
      "resent", "recompressed", "skipped", "restores", "snapshots_compared"};

  void add(const CompressionCounts& other) {
    for (std::size_t i = 0; i < of.size(); ++i) of[i] += other.of[i];
  }

  std::array<std::uint64_t, kCases> of{};
};

// Checks that compression changes nothing but the form of values, and keeps to its rules.
class CompressionChecks {
 public:
  explicit CompressionChecks(const ClusterChecker& checker) : checker_(checker) {}

  // Call when `store` has applied the committed entry at `index`.
  void applied(raft::Index index, const kv::Command& command, const kv::CommandResult& result,
               const kv::Store& store);
  // Call after each step of a replica.
  static void check_output(const Output& output);
  // Call after each step and start. `reference` has applied all committed entries, and was never
  // loaded from a snapshot. `restored` says whether the replica has just loaded one.
  void compare(const Replica& replica, bool restored, const kv::Store& reference);

  const CompressionCounts& counts() const { return counts_; }

 private:
  void count(const kv::Command& command, const kv::CommandResult& result);
  void check_dictionaries(raft::Index index, const kv::Store& store) const;
  void check_item(const kv::ItemRef& item, const std::string& key, raft::Index index) const;
  void check_past(const kv::Store& store) const;

  const ClusterChecker& checker_;
  CompressionCounts counts_;
  // Calls of compare() since the last one that has examined a whole state.
  std::uint64_t skipped_ = 0;
};

// Returns what a leader still has to do in an idle cluster; an empty text if there is nothing.
std::string unfinished_compression(const kv::Store& store);

}  // namespace anchor::sim
