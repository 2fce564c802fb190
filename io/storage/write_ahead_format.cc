#include "io/storage/write_ahead_format.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <type_traits>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/random.h"
#include "core/storage/recovery.h"

namespace anchor::io::wal {
namespace {

// These structures are stored as they are in memory.
static_assert(std::endian::native == std::endian::little);

struct StoredNote {
  Note note;
  std::uint64_t checksum;
};

struct ItemHeader {
  Item::Kind kind;
  std::uint32_t size;
  std::uint64_t index;
};

struct CommitHeader {
  std::uint32_t checksum;  // of the other fields
  std::uint32_t items_checksum;
  std::uint64_t file_id;
  std::uint64_t number;
  // A value may contain a copy of this very file, but then its commits are at other offsets.
  std::uint32_t offset;
  std::uint32_t item_bytes;
};

struct StampedHeader {
  CommitHeader common;  // its checksum covers the next fields too
  std::uint64_t last_index;
  std::uint64_t last_term;
};

template <typename Plain>
ByteView bytes_of(const Plain& plain) {
  static_assert(std::has_unique_object_representations_v<Plain>);
  return std::as_bytes(std::span(&plain, 1));
}

// Requires: `bytes` is long enough.
template <typename Plain>
Plain load(ByteView bytes) {
  Plain plain{};
  std::memcpy(&plain, bytes.data(), sizeof(plain));
  return plain;
}

// Removes the first item from `items` and returns it; nullopt if there is no complete one.
std::optional<Item> take_item(ByteView& items) {
  if (items.size() < sizeof(ItemHeader)) return std::nullopt;
  const auto header = load<ItemHeader>(items);
  const ByteView rest = items.subspan(sizeof(header));
  if (header.size > rest.size()) return std::nullopt;
  items = rest.subspan(header.size);
  return Item{header.kind, raft::Index(header.index), rest.first(header.size)};
}

template <typename Header>
std::uint32_t checksum_of(const Header& header) {
  return crc32c(bytes_of(header).subspan(sizeof(std::uint32_t)));
}

// --- Stamps -------------------------------------------------------------------------------------

using Stamp = std::uint64_t;
constexpr std::size_t kPayloadBytes = kSectorBytes - 2 * sizeof(Stamp);
// The second copy says which entries a commit had, even if a flipped bit has hit the first.
constexpr std::size_t kHeadersBytes = 2 * sizeof(StampedHeader);

// Stamps look random, so those of two commits differ in about half of their bits.
struct Stamps {
  Stamps(std::uint64_t file_id, std::uint64_t number)
      : first(mix64(file_id ^ mix64(number))), later(mix64(first)) {}

  Stamp first;  // of the sector with the headers
  Stamp later;
};

std::array<Stamp, 2> ends_of_sector(ByteView file, std::size_t offset) {
  return {load<Stamp>(file.subspan(offset)),
          load<Stamp>(file.subspan(offset + kSectorBytes - sizeof(Stamp)))};
}

// Damage to a stamp must not make a commit look torn. Other bytes come this close to a stamp once
// in three billion cases.
bool is_whole_sector(ByteView file, std::size_t offset, Stamp stamp) {
  constexpr int kWrongBitsMost = 8;
  return offset + kSectorBytes <= file.size() &&
         std::ranges::all_of(ends_of_sector(file, offset), [&](Stamp found) {
           return std::popcount(found ^ stamp) <= kWrongBitsMost;
         });
}

bool has_any_stamp(ByteView file, const Stamps& stamps) {
  for (std::size_t offset = 0; offset + kSectorBytes <= file.size(); offset += kSectorBytes) {
    for (const Stamp found : ends_of_sector(file, offset)) {
      if (found == stamps.first || found == stamps.later) return true;
    }
  }
  return false;
}

void encode_stamped(const StampedHeader& header, ByteView items, std::span<std::byte> blocks) {
  const Stamps stamps(header.common.file_id, header.common.number);
  for (std::size_t offset = 0; offset < blocks.size(); offset += kSectorBytes) {
    std::byte* at = blocks.data() + offset;
    const auto add = [&at](ByteView part) { at = std::copy(part.begin(), part.end(), at); };
    const ByteView stamp = bytes_of(offset == 0 ? stamps.first : stamps.later);
    add(stamp);
    std::byte* const payload_end = at + kPayloadBytes;
    if (offset == 0) {
      add(bytes_of(header));
      add(bytes_of(header));
    }
    const std::size_t size = std::min(items.size(), static_cast<std::size_t>(payload_end - at));
    add(items.first(size));
    items = items.subspan(size);
    std::fill(at, payload_end, std::byte());
    at = payload_end;
    add(stamp);
  }
}

// --- Reading ------------------------------------------------------------------------------------

// An intact header of either layout.
struct FoundHeader : CommitHeader {
  Layout layout = Layout::kPlain;
  raft::LogPosition last_entry{};
};

std::optional<FoundHeader> header_at(ByteView file, std::size_t offset) {
  const auto plain = load<CommitHeader>(file.subspan(offset));
  if (plain.offset == offset && plain.checksum == checksum_of(plain)) return FoundHeader{plain};
  for (const std::size_t copy : {sizeof(Stamp), sizeof(Stamp) + sizeof(StampedHeader)}) {
    const auto header = load<StampedHeader>(file.subspan(offset + copy));
    if (header.common.offset != offset || header.common.checksum != checksum_of(header)) continue;
    return FoundHeader{header.common,
                       Layout::kStamped,
                       {raft::Index(header.last_index), raft::Term(header.last_term)}};
  }
  return std::nullopt;
}

// Returns the intact headers in the order of the file.
std::vector<FoundHeader> find_headers(ByteView file) {
  std::vector<FoundHeader> headers;
  for (std::size_t offset = 0; offset + kBlockBytes <= file.size(); offset += kBlockBytes) {
    if (const auto header = header_at(file, offset)) headers.push_back(*header);
  }
  return headers;
}

std::optional<Items> intact_items(const FoundHeader& header, ByteView file) {
  const ByteView rest = file.subspan(header.offset);
  if (commit_bytes(header.layout, header.item_bytes) > rest.size()) return std::nullopt;
  Items items;
  const auto add = [&](ByteView part) {
    part = part.first(std::min(part.size(), header.item_bytes - items.size()));
    items.insert(items.end(), part.begin(), part.end());
  };
  add(header.layout == Layout::kPlain
          ? rest.subspan(sizeof(CommitHeader))
          : rest.subspan(sizeof(Stamp) + kHeadersBytes, kPayloadBytes - kHeadersBytes));
  for (std::size_t at = kSectorBytes; items.size() < header.item_bytes; at += kSectorBytes)
    add(rest.subspan(at + sizeof(Stamp), kPayloadBytes));
  if (crc32c(items) != header.items_checksum) return std::nullopt;
  return items;
}

bool is_blemished(const FoundHeader& header, ByteView items, ByteView file) {
  if (header.layout == Layout::kPlain) return false;
  std::vector<std::byte> blocks(commit_bytes(header.layout, items.size()));
  encode_commit(header.layout,
                {header.file_id, header.number, header.offset, items, header.last_entry}, blocks);
  return std::memcmp(blocks.data(), file.data() + header.offset, blocks.size()) != 0;
}

// While raft.db needs no file, a crash may leave the retired one, or a new one with only its first
// barrier. Returns whether the headers are those of any other file.
bool is_unknown_file(const Note& note, const std::vector<FoundHeader>& headers) {
  const auto is_retired = [&](const CommitHeader& each) { return each.file_id == note.file_id; };
  return std::ranges::none_of(headers, is_retired) &&
         std::ranges::any_of(headers, [](const CommitHeader& each) { return each.number > 0; });
}

// Returns whether the file has a stamp of this commit. In a plain file, a block must begin with the
// commit's header, of which one field may be damaged.
bool has_trace_of(std::uint64_t number, const Note& note, Layout layout, ByteView file) {
  if (layout == Layout::kStamped) return has_any_stamp(file, Stamps(note.file_id, number));
  for (std::size_t offset = 0; offset + kBlockBytes <= file.size(); offset += kBlockBytes) {
    const auto header = load<CommitHeader>(file.subspan(offset));
    const bool ours = header.file_id == note.file_id;
    if (header.number == number && (ours || header.offset == offset)) return true;
    if (ours && header.offset == offset && header.checksum != checksum_of(header)) return true;
  }
  return false;
}

// Returns Contents::damaged_commit for a commit that is not intact.
std::optional<raft::LogPosition> end_if_written_whole(std::uint64_t number, const Note& note,
                                                      ByteView file) {
  // A commit begins only when its predecessor is durable.
  if (has_any_stamp(file, Stamps(note.file_id, number + 1))) return storage::kUnknownCommitEnd;
  const Stamps stamps(note.file_id, number);
  for (std::size_t offset = 0; offset + kBlockBytes <= file.size(); offset += kBlockBytes) {
    if (!is_whole_sector(file, offset, stamps.first)) continue;
    const std::optional<FoundHeader> header = header_at(file, offset);
    // Without a header the size is unknown, but every commit has a block.
    const std::size_t size = commit_bytes(Layout::kStamped, header ? header->item_bytes : 0);
    for (std::size_t at = kSectorBytes; at < size; at += kSectorBytes) {
      if (!is_whole_sector(file, offset + at, stamps.later)) return std::nullopt;
    }
    return header ? header->last_entry : storage::kUnknownCommitEnd;
  }
  return std::nullopt;
}

// Requires: the headers are those of the commits that raft.db lacks, in ascending order.
Contents read_commits(const Note& note, const std::vector<FoundHeader>& headers, ByteView file) {
  Contents contents;
  std::uint64_t& intact_end = contents.intact_end = note.first_commit;
  std::uint64_t expected = note.first_commit;
  for (const FoundHeader& header : headers) {
    const std::optional<Items> items = intact_items(header, file);
    if (!items) continue;
    if (items->empty() && header.number > note.first_commit && &header != &headers.back()) {
      contents.damage = "raft.db is older than raft.wal";
      contents.only_gaps = false;
      return contents;
    }
    if (!contents.blemished && is_blemished(header, *items, file))
      contents.blemished = header.number;
    contents.items.insert(contents.items.end(), items->begin(), items->end());
    if (header.number == intact_end) ++intact_end;
    if (std::exchange(expected, header.number + 1) != header.number) contents.only_gaps = false;
    contents.only_gaps |= intact_end != expected && !changes_of(*items).records.empty();
  }
  const Layout layout = headers.empty() ? Layout::kPlain : headers.front().layout;
  if (layout == Layout::kStamped)
    contents.damaged_commit = end_if_written_whole(expected, note, file);
  contents.last_commit_torn = contents.damaged_commit || has_trace_of(expected, note, layout, file);
  if (intact_end == note.first_commit) {
    contents.damage = "raft.wal is damaged, or is not from the same server and time as raft.db";
    // The commits that are gone may have included a barrier.
    contents.only_gaps &= has_trace_of(note.first_commit, note, layout, file);
  } else if (intact_end < headers.back().number) {
    // A commit begins only when its predecessor is durable, so this one was not torn.
    contents.damage = "raft.wal is damaged in commit " + std::to_string(intact_end);
  }
  return contents;
}

}  // namespace

Bytes encode_note(const Note& note) {
  return Bytes::copy_of(bytes_of(StoredNote{note, crc32c(bytes_of(note))}));
}

std::optional<Note> decode_note(ByteView bytes) {
  if (bytes.size() != sizeof(StoredNote)) return std::nullopt;
  const auto stored = load<StoredNote>(bytes);
  if (stored.checksum != crc32c(bytes_of(stored.note))) return std::nullopt;
  return stored.note;
}

void add_item(Items& items, const Item& item) {
  const ItemHeader header{item.kind, static_cast<std::uint32_t>(item.bytes.size()),
                          item.index.value()};
  for (const ByteView part : {bytes_of(header), item.bytes})
    items.insert(items.end(), part.begin(), part.end());
}

Changes changes_of(ByteView items) {
  Changes changes;
  while (const std::optional<Item> item = take_item(items)) {
    switch (item->kind) {
      case Item::Kind::kRecord:
        changes.records.push_back(*item);
        break;
      case Item::Kind::kCommitIndex:
        changes.commit_index = item->bytes;
        break;
      case Item::Kind::kMemberRecords:
        changes.member_records = item->bytes;
        break;
      case Item::Kind::kCompactTo:
        changes.compact_to = std::max(changes.compact_to, item->index);
        break;
    }
  }
  return changes;
}

std::size_t commit_bytes(Layout layout, std::size_t item_bytes) {
  const bool plain = layout == Layout::kPlain;
  const std::size_t bytes = (plain ? sizeof(CommitHeader) : kHeadersBytes) + item_bytes;
  const std::size_t per_block = plain ? kBlockBytes : kBlockBytes / kSectorBytes * kPayloadBytes;
  return (bytes + per_block - 1) / per_block * kBlockBytes;
}

void encode_commit(Layout layout, const Commit& commit, std::span<std::byte> blocks) {
  CommitHeader header{.checksum = 0,
                      .items_checksum = crc32c(commit.items),
                      .file_id = commit.file_id,
                      .number = commit.number,
                      .offset = static_cast<std::uint32_t>(commit.offset),
                      .item_bytes = static_cast<std::uint32_t>(commit.items.size())};
  if (layout == Layout::kStamped) {
    StampedHeader stamped{header, commit.last_entry.index.value(), commit.last_entry.term.value()};
    stamped.common.checksum = checksum_of(stamped);
    return encode_stamped(stamped, commit.items, blocks);
  }
  header.checksum = checksum_of(header);
  std::memcpy(blocks.data(), &header, sizeof(header));
  const auto end =
      std::copy(commit.items.begin(), commit.items.end(), blocks.begin() + sizeof(header));
  std::fill(end, blocks.end(), std::byte());
}

Contents read_contents(const Note& note, ByteView file) {
  std::vector<FoundHeader> headers = find_headers(file);
  if (note.file_bytes == 0) {
    if (!is_unknown_file(note, headers)) return {};
    return {.damage = "raft.wal is not from the same server and time as raft.db"};
  }
  if (file.empty()) return {.damage = "raft.wal is missing or empty"};
  std::erase_if(headers, [&](const CommitHeader& header) {
    return header.file_id != note.file_id || header.number < note.first_commit;
  });
  std::ranges::sort(headers, {}, &CommitHeader::number);
  Contents contents = read_commits(note, headers, file);
  if (file.size() != note.file_bytes) {
    contents.damage = "raft.wal has " + std::to_string(file.size()) + " bytes instead of " +
                      std::to_string(note.file_bytes);
    contents.only_gaps = false;
  }
  return contents;
}

}  // namespace anchor::io::wal
