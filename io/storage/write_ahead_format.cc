#include "io/storage/write_ahead_format.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <type_traits>
#include <utility>

#include "core/base/crc32c.h"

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

std::uint32_t checksum_of(const CommitHeader& header) {
  return crc32c(bytes_of(header).subspan(sizeof(header.checksum)));
}

// Returns the intact headers in the order of the file.
std::vector<CommitHeader> find_headers(ByteView file) {
  std::vector<CommitHeader> headers;
  for (std::size_t offset = 0; offset + kBlockBytes <= file.size(); offset += kBlockBytes) {
    const auto header = load<CommitHeader>(file.subspan(offset));
    if (header.offset == offset && header.checksum == checksum_of(header))
      headers.push_back(header);
  }
  return headers;
}

std::optional<ByteView> intact_items(const CommitHeader& header, ByteView file) {
  const ByteView rest = file.subspan(header.offset + sizeof(header));
  if (header.item_bytes > rest.size()) return std::nullopt;
  const ByteView items = rest.first(header.item_bytes);
  if (crc32c(items) != header.items_checksum) return std::nullopt;
  return items;
}

// While raft.db needs no file, a crash may leave the retired one, or a new one with only its first
// barrier. Returns whether the headers are those of any other file.
bool is_unknown_file(const Note& note, const std::vector<CommitHeader>& headers) {
  const auto is_retired = [&](const CommitHeader& each) { return each.file_id == note.file_id; };
  return std::ranges::none_of(headers, is_retired) &&
         std::ranges::any_of(headers, [](const CommitHeader& each) { return each.number > 0; });
}

// Returns whether a block begins with this commit's header, even if one of its fields is damaged.
bool has_trace_of(std::uint64_t number, const Note& note, ByteView file) {
  for (std::size_t offset = 0; offset + kBlockBytes <= file.size(); offset += kBlockBytes) {
    const auto header = load<CommitHeader>(file.subspan(offset));
    const bool ours = header.file_id == note.file_id;
    if (header.number == number && (ours || header.offset == offset)) return true;
    if (ours && header.offset == offset && header.checksum != checksum_of(header)) return true;
  }
  return false;
}

// Requires: the headers are those of the commits that raft.db lacks, in ascending order.
Contents read_commits(const Note& note, const std::vector<CommitHeader>& headers, ByteView file) {
  Contents contents;
  std::uint64_t& intact_end = contents.intact_end = note.first_commit;
  std::uint64_t expected = note.first_commit;
  for (const CommitHeader& header : headers) {
    const std::optional<ByteView> items = intact_items(header, file);
    if (!items) continue;
    if (items->empty() && header.number > note.first_commit && &header != &headers.back()) {
      contents.damage = "raft.db is older than raft.wal";
      contents.only_gaps = false;
      return contents;
    }
    contents.items.insert(contents.items.end(), items->begin(), items->end());
    if (header.number == intact_end) ++intact_end;
    if (std::exchange(expected, header.number + 1) != header.number) contents.only_gaps = false;
    contents.only_gaps |= intact_end != expected && !changes_of(*items).records.empty();
  }
  contents.last_commit_torn = has_trace_of(expected, note, file);
  if (intact_end == note.first_commit) {
    contents.damage = "raft.wal is damaged, or is not from the same server and time as raft.db";
    // The commits that are gone may have included a barrier.
    contents.only_gaps &= has_trace_of(note.first_commit, note, file);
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

std::size_t commit_bytes(std::size_t item_bytes) {
  return (sizeof(CommitHeader) + item_bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

void encode_commit(const Commit& commit, std::span<std::byte> blocks) {
  CommitHeader header{.checksum = 0,
                      .items_checksum = crc32c(commit.items),
                      .file_id = commit.file_id,
                      .number = commit.number,
                      .offset = static_cast<std::uint32_t>(commit.offset),
                      .item_bytes = static_cast<std::uint32_t>(commit.items.size())};
  header.checksum = checksum_of(header);
  std::memcpy(blocks.data(), &header, sizeof(header));
  const auto end =
      std::copy(commit.items.begin(), commit.items.end(), blocks.begin() + sizeof(header));
  std::fill(end, blocks.end(), std::byte());
}

Contents read_contents(const Note& note, ByteView file) {
  std::vector<CommitHeader> headers = find_headers(file);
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
