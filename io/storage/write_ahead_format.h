#pragma once

// The bytes of the write-ahead file raft.wal (docs/reference/data-format.md). Nothing here does
// I/O.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/raft/types/step.h"

namespace anchor::io::wal {

inline constexpr std::string_view kFileName = "raft.wal";

// Commits share no block, so a torn write cannot damage an earlier commit.
inline constexpr std::size_t kBlockBytes = 4096;
inline constexpr std::size_t kLargestFileBytes = 4 << 20;

// How commits fill their blocks. A reader recognises the layout by the headers.
enum class Layout : std::uint8_t {
  kPlain,
  // Each sector begins and ends with a stamp of its commit (kv::Capability::kStampedSectors). A
  // crash leaves some sector old, zeroed, half-written or garbled, and so without a stamp. A commit
  // that has all its stamps was therefore written whole.
  kStamped,
};
inline constexpr std::size_t kSectorBytes = 512;

// What raft.db knows about the file. Stored in the transaction that takes over the file's items.
struct Note {
  // Random, and unknown to clients, so that no value and no other file can pass for a commit.
  std::uint64_t file_id = 0;
  // Zero if the file is retired: raft.db has all of its items.
  std::uint64_t file_bytes = 0;
  // The first commit that raft.db lacks. It is durable before the note is stored, so a file without
  // it is damaged or older.
  std::uint64_t first_commit = 0;

  Note retired() const { return {.file_id = file_id}; }
};
Bytes encode_note(const Note& note);
// Returns nullopt if the bytes are damaged.
std::optional<Note> decode_note(ByteView bytes);

// A change of raft.db.
struct Item {
  enum class Kind : std::uint32_t { kRecord, kCommitIndex, kMemberRecords, kCompactTo };
  Kind kind;
  raft::Index index{};
  ByteView bytes{};  // as raft.db stores them
};
// Encoded items, one after the other.
using Items = std::vector<std::byte>;
void add_item(Items& items, const Item& item);

// The combined effect of items. Refers to their bytes.
struct Changes {
  std::vector<Item> records;
  std::optional<ByteView> commit_index;
  std::optional<ByteView> member_records;
  raft::Index compact_to;
};
Changes changes_of(ByteView items);

// Commits are numbered from zero. A commit without items is a barrier: raft.db was changed directly
// after it, and later commits build on that change.
struct Commit {
  std::uint64_t file_id = 0;
  std::uint64_t number = 0;
  std::size_t offset = 0;  // in the file
  ByteView items{};
  raft::LogPosition last_entry{};  // among the items; zero if they have none
};
// Returns the size of the blocks that a commit occupies.
std::size_t commit_bytes(Layout layout, std::size_t item_bytes);
// Requires: `blocks` has commit_bytes().
void encode_commit(Layout layout, const Commit& commit, std::span<std::byte> blocks);

struct Contents {
  // The items that raft.db lacks. They may have gaps if there is damage.
  Items items{};
  // Says why acknowledged commits may be lost; else empty. A torn last commit is not damage.
  std::string damage{};
  // A record follows the damaged commits, so the end of the log is known.
  bool only_gaps = false;
  // Parts of a commit follow the last intact one.
  bool last_commit_torn = false;
  // Set if that commit was written whole; as in storage::StoredMember.
  std::optional<raft::LogPosition> damaged_commit{};
  // The number of the first commit that is not intact.
  std::uint64_t intact_end = 0;
  // The first commit that is readable, but has other stamps, padding or copies of its header than
  // were written.
  std::optional<std::uint64_t> blemished{};
};
// Reads a file, which is empty if it is missing. Pass Note() if raft.db has no note.
Contents read_contents(const Note& note, ByteView file);

}  // namespace anchor::io::wal
