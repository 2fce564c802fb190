// Reads a file raft.wal whose commits have valid checksums but any numbers, places and items, and
// may overlap or be damaged. Unless damage is reported, no commit before the last may be missing.

#include <algorithm>
#include <vector>

#include "fuzz/decisions.h"
#include "fuzz/round_trip.h"
#include "io/storage/write_ahead_format.h"

namespace anchor::fuzz {
namespace {

namespace wal = io::wal;

constexpr std::size_t kBlocks = 8;

// Returns one record whose index is the number of its commit.
wal::Items items_of(std::uint64_t number, std::size_t size) {
  wal::Items items;
  const std::vector<std::byte> record(size, std::byte{1});
  wal::add_item(items, {wal::Item::Kind::kRecord, raft::Index(number), record});
  return items;
}

std::vector<std::byte> draw_file(Decisions& decisions) {
  std::vector<std::byte> file(kBlocks * wal::kBlockBytes);
  const auto layout = static_cast<wal::Layout>(decisions.below(2));
  for (std::uint64_t number = 0; decisions.any_left() && number < 32; ++number) {
    const wal::Items items = items_of(number, decisions.below(200) * 32);
    const wal::Commit commit{.file_id = decisions.below(8) / 7,
                             .number = number,
                             .offset = decisions.below(kBlocks - 1) * wal::kBlockBytes,
                             .items = items};
    const auto blocks =
        std::span(file).subspan(commit.offset, wal::commit_bytes(layout, items.size()));
    wal::encode_commit(layout, commit, blocks);
    if (decisions.below(8) == 7) blocks[decisions.below(256)] ^= std::byte{1};
  }
  return file;
}

void check_file(Decisions decisions) {
  const wal::Note note{.file_bytes = decisions.below(kBlocks + 1) * wal::kBlockBytes,
                       .first_commit = decisions.below(8)};
  const wal::Contents contents = wal::read_contents(note, draw_file(decisions));
  if (!contents.damage.empty()) return;
  raft::Index next(note.first_commit);
  for (const wal::Item& record : wal::changes_of(contents.items).records) {
    ANCHOR_ASSERT(record.index == next);
    ANCHOR_ASSERT(std::ranges::count(record.bytes, std::byte{1}) == std::ssize(record.bytes));
    ++next;
  }
}

void check_items(ByteView items) {
  for (const wal::Item& record : wal::changes_of(items).records) {
    ANCHOR_ASSERT(record.bytes.data() + record.bytes.size() <= items.data() + items.size());
  }
}

}  // namespace
}  // namespace anchor::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto input = anchor::fuzz::as_view(data, size);
  anchor::fuzz::check_file(anchor::fuzz::Decisions(input));
  anchor::fuzz::check_items(input);
  return 0;
}
