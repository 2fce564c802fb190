#include "cli/backup/segment_reader.h"

#include <algorithm>

namespace anchor::cli::backup {
namespace {

constexpr std::size_t kSegmentsAhead = 32;
constexpr std::uint64_t kBytesAhead = 32 << 20;

Result<std::vector<DatedEntry>> decode_stored(const Archive& archive, raft::ClusterId cluster_id,
                                              const SegmentObject& segment,
                                              const Archive::ReadStored& stored) {
  const std::string path = path_of(cluster_id, segment);
  std::string bytes;
  TRY(archive.decode(path, stored, [&](std::string_view more) {
    bytes += more;
    return bytes.size() <= kSegmentBytesMost ? Result<void>() : failure("it is too large");
  }));
  auto entries = decode_segment(cluster_id, segment.first, Bytes::copy_of(bytes));
  if (entries && entries->size() == segment.last - segment.first + 1) return entries;
  return std::unexpected(archive.damage(
      path, entries ? "it has other entries than its name says" : entries.error().message));
}

Result<std::string> fetch_stored(const std::shared_ptr<const Archive>& archive,
                                 const std::string& path, std::uint64_t listed_bytes) {
  // The encodings may add a little.
  constexpr std::uint64_t kMostBytes = kSegmentBytesMost + (1 << 20);
  std::string bytes;
  bytes.reserve(std::min(listed_bytes, kMostBytes));
  TRY(archive->store->read(path, [&](std::string_view more) -> Result<void> {
    bytes += more;
    if (bytes.size() <= kMostBytes) return {};
    return std::unexpected(archive->damage(path, "it is too large"));
  }));
  return bytes;
}

}  // namespace

Result<std::vector<DatedEntry>> read_segment(const Archive& archive, raft::ClusterId cluster_id,
                                             const SegmentObject& segment) {
  return decode_stored(archive, cluster_id, segment, [&](const TakeBytes& take) {
    return archive.store->read(path_of(cluster_id, segment), take);
  });
}

void SegmentReader::fetch_ahead() {
  while (next_ + fetched_.size() < segments_.size() && fetched_.size() < kSegmentsAhead) {
    const SegmentObject& segment = segments_[next_ + fetched_.size()];
    if (!fetched_.empty() && fetched_bytes_ + segment.size_bytes > kBytesAhead) return;
    fetched_bytes_ += segment.size_bytes;
    // If no thread can start, the segment is fetched when it is needed.
    fetched_.push_back(std::async(std::launch::async | std::launch::deferred, fetch_stored,
                                  archive_, path_of(cluster_id_, segment), segment.size_bytes));
  }
}

// A segment's name has the time of its end, so the one before it tells when it begins.
void SegmentReader::end_after(std::uint64_t time_ms) {
  const auto is_later = [&](std::size_t from_end) {
    return segments_[segments_.size() - from_end].reached.time_ms > time_ms + kClockJumpMs;
  };
  while (segments_.size() > next_ + 1 && is_later(1) && is_later(2)) segments_.pop_back();
}

Result<std::vector<DatedEntry>> SegmentReader::next() {
  fetch_ahead();
  const auto fetched = std::move(fetched_.front());
  fetched_.pop_front();
  const SegmentObject& segment = segments_[next_++];
  fetched_bytes_ -= segment.size_bytes;
  const Result<std::string>& stored = fetched.get();
  if (!stored) return std::unexpected(stored.error());
  return decode_stored(*archive_, cluster_id_, segment,
                       [&](const TakeBytes& take) { return take(*stored); });
}

}  // namespace anchor::cli::backup
