#include "cli/backup/segment.h"

#include <utility>

#include "core/codec/frame.h"
#include "core/codec/record_codec.h"
#include "core/kv/commands/command.h"

namespace anchor::cli::backup {
namespace {

// A batch begins with its interval and the size of its records, in little-endian order.
constexpr std::size_t kBatchHeaderBytes = 24;

std::uint64_t number_at(const Bytes& bytes, std::size_t offset) {
  std::uint64_t number = 0;
  for (std::size_t i = 8; i-- > 0;)
    number = number << 8 | std::to_integer<std::uint64_t>(bytes.view()[offset + i]);
  return number;
}

}  // namespace

std::uint64_t logged_ms_of(const raft::Entry& entry) {
  const auto* command = std::get_if<raft::Command>(&entry.payload);
  return command != nullptr ? std::uint64_t{1000} * kv::time_s_of(command->payload) : 0;
}

Result<std::vector<raft::Entry>> decode_records(raft::ClusterId cluster_id, std::uint64_t first,
                                                const Bytes& records) {
  std::vector<raft::Entry> entries;
  for (ByteView rest = records.view(); !rest.empty();) {
    const raft::Index index(first + entries.size());
    const auto wrong = [&](const std::string& reason) {
      return failure("entry " + std::to_string(index.value()) + ": " + reason);
    };
    if (rest.size() < codec::kFrameHeaderBytes) return wrong("it is cut short");
    const std::uint64_t size = codec::stated_frame_bytes(rest);
    if (size > rest.size()) return wrong("it is cut short");
    auto entry = codec::decode_log_record(cluster_id, index, records.slice(rest.first(size)));
    if (!entry) return wrong(entry.error().message);
    entries.push_back(*std::move(entry));
    rest = rest.subspan(size);
  }
  return entries;
}

void append_batch(std::string& segment, Interval committed, std::string_view records) {
  for (const std::uint64_t number : {committed.from_ms, committed.to_ms, records.size()}) {
    for (unsigned shift = 0; shift < 64; shift += 8) segment += static_cast<char>(number >> shift);
  }
  segment += records;
}

Result<std::vector<DatedEntry>> decode_segment(raft::ClusterId cluster_id, std::uint64_t first,
                                               const Bytes& segment) {
  std::vector<DatedEntry> all;
  for (std::size_t at = 0; at < segment.size();) {
    const std::size_t left = segment.size() - at;
    if (left < kBatchHeaderBytes || number_at(segment, at + 16) > left - kBatchHeaderBytes)
      return failure("a batch is cut short");
    const Interval committed{number_at(segment, at), number_at(segment, at + 8)};
    const Bytes records = segment.slice(at + kBatchHeaderBytes, number_at(segment, at + 16));
    auto entries = TRY(decode_records(cluster_id, first + all.size(), records));
    for (raft::Entry& entry : entries) all.push_back({std::move(entry), committed});
    at += kBatchHeaderBytes + records.size();
  }
  return all;
}

}  // namespace anchor::cli::backup
