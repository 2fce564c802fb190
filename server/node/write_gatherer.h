#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/replica/replica_io.h"

namespace anchor::server {

// Holds clients' writes back for a moment while many others are in progress. Each batch costs a
// sync and two messages on every server, so many small batches would leave little time for writes.
//
// Writes leave when there are as many of them as are in progress, or after kLongestWait. So one or
// two clients never wait, and many clients form two batches that take turns.
class WriteGatherer {
 public:
  static constexpr Duration kLongestWait = 1ms;

  void add(ClientRequest&& write) { writes_.emplace_back(std::move(write)); }
  // Call for each released write when it is answered.
  void answered() { --in_progress_; }

  bool empty() const { return writes_.empty(); }
  // Returns whether release() has something to do before deadline().
  bool needs_release() const { return !empty() && (!deadline_ || writes_.size() >= in_progress_); }
  std::optional<Instant> deadline() const { return deadline_; }

  // Appends the writes to `inputs`, in order, unless they should wait.
  void release(Instant now, std::vector<Input>& inputs) {
    if (empty()) return;
    if (!deadline_) deadline_ = now + kLongestWait;
    if (writes_.size() < in_progress_ && now < *deadline_) return;
    in_progress_ += writes_.size();
    deadline_.reset();
    for (ClientRequest& write : writes_) inputs.emplace_back(std::move(write));
    writes_.clear();
  }

 private:
  std::vector<ClientRequest> writes_;
  std::size_t in_progress_ = 0;
  std::optional<Instant> deadline_;
};

}  // namespace anchor::server
