#include "io/diagnosis/record/record_blocks.h"

#include <zstd.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "core/base/arithmetic.h"
#include "core/base/crc32c.h"
#include "io/diagnosis/record/run_part.h"

namespace anchor::record {
namespace {

constexpr std::size_t kMostPartBytes = 8 << 20;

struct StoredBlockHeader {
  std::array<char, 4> mark;
  std::uint32_t header_crc;  // of the next four fields
  std::uint32_t packed_bytes;
  std::uint32_t packed_crc;
  std::uint64_t from_ms;
  std::uint64_t until_ms;

  std::uint32_t checksum() const { return crc32c(std::as_bytes(std::span(this, 1)).subspan(8)); }
};
static_assert(sizeof(StoredBlockHeader) == BlockHeader::kBytes);
static_assert(std::endian::native == std::endian::little);

StoredBlockHeader stored_block_header(std::string_view block) {
  StoredBlockHeader header{};
  std::memcpy(&header, block.data(), sizeof(header));
  return header;
}

Period period_of_part(const Run& run) {
  Period period{run.last_ms, run.last_ms};
  const auto cover = [&](std::uint64_t time_ms) {
    period = {std::min(period.from_ms, time_ms), std::max(period.until_ms, time_ms)};
  };
  for (const Sample& sample : run.samples) cover(minus_or_zero(sample.end_ms, sample.length_ms));
  for_each_time(run, cover);
  return period;
}

// Moves up to `count` items from the front of `rest` to `part`. Returns whether more are left.
template <typename Item>
bool move_front(std::vector<Item>& rest, std::vector<Item>& part, std::size_t count) {
  const auto end = rest.begin() + static_cast<std::ptrdiff_t>(std::min(count, rest.size()));
  part.assign(std::make_move_iterator(rest.begin()), std::make_move_iterator(end));
  rest.erase(rest.begin(), end);
  return !rest.empty();
}

}  // namespace

std::string block_of(std::string_view part, Period period) {
  std::string block(BlockHeader::kBytes + ZSTD_compressBound(part.size()), '\0');
  const std::span room = std::span(block).subspan(BlockHeader::kBytes);
  const std::size_t size = ZSTD_compress(room.data(), room.size(), part.data(), part.size(), 1);
  if (ZSTD_isError(size) != 0) return {};
  StoredBlockHeader header{{},
                           0,
                           static_cast<std::uint32_t>(size),
                           crc32c(std::as_bytes(room.first(size))),
                           period.from_ms,
                           period.until_ms};
  std::ranges::copy(kBlockMark, header.mark.begin());
  header.header_crc = header.checksum();
  std::memcpy(block.data(), &header, sizeof(header));
  block.resize(BlockHeader::kBytes + size);
  return block;
}

std::string encode_record(const Record& record) {
  std::string blocks;
  Record part{record.member, record.cluster_id, {}, record.damaged_bytes, record.dropped_events};
  for (Run rest : record.runs) {
    part.runs = {rest.without_lists()};
    Run& run = part.runs.front();
    for (bool more = true; more;) {
      more = move_front(rest.samples, run.samples, kMostItemsInPart);
      more |= move_front(rest.leader_changes, run.leader_changes, kMostItemsInPart);
      more |= move_front(rest.events, run.events, kMostItemsInPart);
      more |= move_front(rest.verdicts, run.verdicts, kMostItemsInPart);
      more |= move_front(rest.metrics, run.metrics, kMostMetricsInPart);
      blocks += block_of(encode_part(part), period_of_part(run));
      part.damaged_bytes = part.dropped_events = 0;
    }
  }
  return blocks;
}

std::optional<BlockHeader> decode_block_header(std::string_view bytes) {
  if (bytes.size() < BlockHeader::kBytes || !bytes.starts_with(kBlockMark)) return std::nullopt;
  const StoredBlockHeader header = stored_block_header(bytes);
  if (header.header_crc != header.checksum() || header.packed_bytes > kMostPartBytes ||
      header.from_ms > header.until_ms || header.until_ms > kLatestMs)
    return std::nullopt;
  return BlockHeader{BlockHeader::kBytes + header.packed_bytes, {header.from_ms, header.until_ms}};
}

std::optional<Record> decode_block(std::string_view block, bool with_metrics) {
  const std::span packed(block.begin() + BlockHeader::kBytes, block.end());
  if (crc32c(std::as_bytes(packed)) != stored_block_header(block).packed_crc) return std::nullopt;
  const std::uint64_t size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size > kMostPartBytes) return std::nullopt;
  std::string part(size, '\0');
  if (ZSTD_decompress(part.data(), size, packed.data(), packed.size()) != size) return std::nullopt;
  return decode_part(part, with_metrics);
}

}  // namespace anchor::record
