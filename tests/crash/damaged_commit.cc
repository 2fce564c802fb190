#include "tests/crash/damaged_commit.h"

#include <fcntl.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

#include "core/base/random.h"
#include "core/storage/recovery.h"
#include "io/storage/file.h"
#include "io/storage/member_loading.h"
#include "io/storage/write_ahead_format.h"

namespace anchor::crash {
namespace {

constexpr std::size_t kStampBytes = 8;

// A torn commit is readable if it has lost only padding, but was not written whole.
bool has_all_stamps(std::string_view blocks) {
  const auto stamp_at = [&](std::size_t at) {
    std::uint64_t stamp = 0;
    std::memcpy(&stamp, blocks.substr(at).data(), sizeof(stamp));
    return stamp;
  };
  for (std::size_t at = 0; at < blocks.size(); at += io::wal::kSectorBytes) {
    const std::uint64_t stamp = at == 0 ? stamp_at(0) : mix64(stamp_at(0));
    if (stamp_at(at) != stamp || stamp_at(at + io::wal::kSectorBytes - kStampBytes) != stamp)
      return false;
  }
  return true;
}

// Returns the offset of a byte in the items of the newest stamped commit, by the description in
// docs/reference/data-format.md; nullopt if it has no items, or was not written whole.
std::optional<std::size_t> byte_of_last_commit(std::string_view file) {
  constexpr std::size_t kHeaderBytes = 48;
  constexpr std::size_t kPayloadBytes = io::wal::kSectorBytes - 2 * kStampBytes;
  struct Fields {
    std::uint64_t number;
    std::uint32_t offset;
    std::uint32_t item_bytes;
  };
  Fields last{};
  for (std::size_t at = 0; at + io::wal::kBlockBytes <= file.size(); at += io::wal::kBlockBytes) {
    const std::string_view header = file.substr(at + kStampBytes, kHeaderBytes);
    if (header != file.substr(at + kStampBytes + kHeaderBytes, kHeaderBytes)) continue;
    Fields fields{};
    std::memcpy(&fields, header.substr(16).data(), sizeof(fields));
    if (fields.offset == at && fields.number > last.number) last = fields;
  }
  if (last.item_bytes == 0) return std::nullopt;
  const std::size_t size = io::wal::commit_bytes(io::wal::Layout::kStamped, last.item_bytes);
  if (!has_all_stamps(file.substr(last.offset, size))) return std::nullopt;
  const std::size_t byte = 2 * kHeaderBytes + mix64(last.number) % last.item_bytes;
  return last.offset + byte / kPayloadBytes * io::wal::kSectorBytes + kStampBytes +
         byte % kPayloadBytes;
}

struct Reading {
  raft::Index last_record;
  bool is_incomplete = false;
  bool has_earlier_damage = false;
  std::optional<raft::LogPosition> damaged_commit;
};

Result<Reading> read_log(const std::string& directory) {
  const auto stored = io::read_stored_member(directory, directory + "/raft.db");
  if (!stored) return std::unexpected(stored.error());
  Reading reading{stored->discarded_index, stored->last_commit_torn,
                  !stored->write_ahead_damage.empty(), stored->damaged_commit};
  const Result<void> read = stored->records([&](const storage::StoredRecord& record) {
    reading.last_record = record.index;
    return Result<void>();
  });
  if (!read) return std::unexpected(read.error());
  return reading;
}

}  // namespace

Result<bool> check_damaged_last_commit(const std::string& directory) {
  const std::string path = directory + "/raft.wal";
  const Bytes bytes = io::read_file(path).value_or(std::nullopt).value_or(Bytes());
  const std::optional<std::size_t> at = byte_of_last_commit(bytes.text());
  if (!at) return false;
  // The recovery itself judges a directory that cannot be read.
  const auto database = io::check_database(directory, io::LmdbMetaPages::kLeave);
  if (!database || database->transaction == 0 || database->failed_commit) return false;
  const Result<Reading> before = read_log(directory);
  if (!before || before->is_incomplete) return false;

  const Result<io::File> file = io::File::open(path, O_WRONLY);
  if (!file) return std::unexpected(file.error());
  const std::byte flipped = bytes.view()[*at] ^ std::byte{1};
  Result<void> written = file->write_at(*at, std::span(&flipped, 1));
  const Result<Reading> after = read_log(directory);
  if (written) written = file->write_at(*at, bytes.view().subspan(*at, 1));
  if (!written) return std::unexpected(written.error());
  if (!after) return std::unexpected(after.error());

  if (after->has_earlier_damage) return false;
  const bool loses_entries = after->last_record < before->last_record;
  if (!loses_entries && !after->is_incomplete) return false;  // raft.db has that commit
  if (!after->damaged_commit ||
      (loses_entries && after->damaged_commit->index != before->last_record))
    return failure("a flipped bit in the last commit of raft.wal is not recognised as damage");
  return true;
}

}  // namespace anchor::crash
