#pragma once

#include <cstdint>
#include <deque>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/backup/object_codec.h"
#include "cli/backup/object_names.h"
#include "cli/backup/segment.h"

namespace anchor::cli::backup {

// Checks that the object holds what its name says.
Result<std::vector<DatedEntry>> read_segment(const Archive& archive, raft::ClusterId cluster_id,
                                             const SegmentObject& segment);

// Does the same for segments in their order. Most are small, so it fetches many ahead at the same
// time. A copy continues by itself.
class SegmentReader {
 public:
  SegmentReader(std::shared_ptr<const Archive> archive, raft::ClusterId cluster_id,
                std::vector<SegmentObject> segments)
      : archive_(std::move(archive)), cluster_id_(cluster_id), segments_(std::move(segments)) {}

  bool is_at_end() const { return next_ == segments_.size(); }
  // Requires: not at the end.
  Result<std::vector<DatedEntry>> next();
  // Drops the segments that are well after this time by their names.
  void end_after(std::uint64_t time_ms);
  // Returns the segment that next() has last read.
  const SegmentObject& last() const { return segments_[next_ - 1]; }

 private:
  void fetch_ahead();

  std::shared_ptr<const Archive> archive_;
  raft::ClusterId cluster_id_;
  std::vector<SegmentObject> segments_;
  std::size_t next_ = 0;
  // The stored bytes of the segments from `next_` on.
  std::deque<std::shared_future<Result<std::string>>> fetched_;
  std::uint64_t fetched_bytes_ = 0;
};

}  // namespace anchor::cli::backup
