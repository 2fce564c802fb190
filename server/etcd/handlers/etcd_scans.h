#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "core/base/shares.h"
#include "server/etcd/calls/etcd_streams.h"

namespace anchor::etcd {

// The methods that read a view of any size: RangeStream, HashKV and Snapshot. Each answers its
// call, now or later.
class Scans {
 public:
  using Warn = std::function<void(const std::string&)>;

  // Both references must outlive this object, and this object the answers.
  Scans(Calls& calls, Streams& streams, Warn warn)
      : calls_(calls), streams_(streams), warn_(std::move(warn)) {}

  void range_stream(const Call& call, const Request& request);
  void hash_kv(const Call& call, const Request& request);
  void snapshot(const Call& call, const Request& request);

 private:
  class SnapshotStream;
  // Each keeps an old state in memory, and they share one thread.
  static constexpr std::size_t kMostAtOnce = 8;

  Calls& calls_;
  Streams& streams_;
  const Warn warn_;
  Shares snapshots_;
  Shares hashes_;
};

}  // namespace anchor::etcd
