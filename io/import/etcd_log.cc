#include "io/import/etcd_log.h"

#include <algorithm>
#include <array>
#include <protozero/pbf_writer.hpp>
#include <ranges>
#include <utility>

#include "core/base/crc32c.h"
#include "io/import/protobuf.h"

namespace anchor::io {
namespace {

// A file is a sequence of frames, and then zeros. A frame is 8 bytes in little-endian order with
// the size of a record, the record, and padding to a multiple of 8. The highest byte of the size
// gives the length of the padding.
constexpr std::size_t kEtcdFrameBytes = 8;
constexpr std::uint64_t kEtcdPaddingFlag = 0x80;

// Field numbers and values of etcd's messages.
enum EtcdRecordField : std::uint8_t { kRecordType = 1, kRecordChecksum, kRecordData };
enum EtcdRecordType : std::uint8_t {
  kMetadataRecord = 1,
  kEntryRecord,
  kStateRecord,
  kChecksumRecord,
  kSnapshotRecord,
  kForeignRecord = 97
};
enum EtcdEntryField : std::uint8_t { kEntryType = 1, kEntryTerm, kEntryIndex, kEntryData };
enum EtcdChangeField : std::uint8_t { kChangeType = 2, kChangeMember, kChangeContext };
enum EtcdRequestField : std::uint8_t {
  kRequestOfV2 = 2,
  kRequestGrant = 8,
  kRequestRevoke,
  kRequestHeader = 100
};
// Fields of requests that change nothing that a takeover keeps: the id, reads, compactions, alarms,
// checkpoints of leases, logins, and the versions and attributes of members.
constexpr auto kHarmlessRequests = std::to_array<std::size_t>(
    {1, 3, 7, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302, 9900});

// Removes a frame from the start of `rest`, and returns its record; nullopt at the end of the file.
Result<std::optional<std::string_view>> take_etcd_frame(std::string_view& rest) {
  std::uint64_t head = 0;
  for (const unsigned char byte : std::views::reverse(rest.substr(0, kEtcdFrameBytes)))
    head = head << 8 | byte;
  if (head == 0) {
    if (rest.find_first_not_of('\0') == std::string_view::npos) return std::nullopt;
    return failure("data follows the end of the log");
  }
  const std::uint64_t size = head << 8 >> 8;
  const std::uint64_t padding = (head >> 56 & kEtcdPaddingFlag) != 0 ? head >> 56 & 7 : 0;
  if (kEtcdFrameBytes + size + padding > rest.size()) return failure("a record is cut short");
  const std::string_view record = rest.substr(kEtcdFrameBytes, size);
  rest.remove_prefix(kEtcdFrameBytes + size + padding);
  return record;
}

// Returns nullopt for a request that changes nothing that a takeover keeps. An unknown one is a
// write.
Result<std::optional<EtcdEntry>> read_etcd_request(std::string_view message) {
  std::optional<EtcdEntry> entry;
  bool has_header = false;
  bool may_be_of_v2 = false;
  const auto read = visit_protobuf(message, [&](const ProtobufValue& value) -> Result<void> {
    has_header |= value.field == kRequestHeader;
    may_be_of_v2 |= value.field == kRequestOfV2;
    if (value.field == kRequestHeader || std::ranges::count(kHarmlessRequests, value.field) > 0)
      return {};
    const bool grants = value.field == kRequestGrant;
    if (std::exchange(entry, EtcdEntry()) || (!grants && value.field != kRequestRevoke)) return {};
    const auto lease = TRY(read_protobuf(value.bytes.value_or("")));
    entry->kind = grants ? EtcdEntry::Kind::kGrant : EtcdEntry::Kind::kRevoke;
    entry->subject = lease.numbers[grants ? 2 : 1];
    return {};
  });
  if (!read) return std::unexpected(read.error());
  // A request of the v2 API never reaches the database's keys.
  return may_be_of_v2 && !has_header ? std::nullopt : entry;
}

Result<std::optional<EtcdEntry>> read_etcd_member_change(std::string_view message) {
  using enum EtcdEntry::Kind;
  constexpr std::array kKinds{kAddVoter, kRemoveMember, kUpdateMember, kAddLearner};
  const auto change = TRY(read_protobuf(message));
  if (change.numbers[kChangeType] >= kKinds.size())
    return failure("a change of members is of an unknown kind");
  return EtcdEntry{.kind = kKinds[change.numbers[kChangeType]],
                   .subject = change.numbers[kChangeMember],
                   .member = std::string(change.bytes[kChangeContext])};
}

// Reads a message ConfState, whose first two fields are the voters and the learners.
Result<EtcdRoles> read_etcd_roles(std::string_view message) {
  EtcdRoles roles;
  const auto read = visit_protobuf(message, [&roles](const ProtobufValue& value) -> Result<void> {
    if (value.field > 2) return {};
    if (value.bytes) return failure("the list of members has an unknown form");
    roles[value.number] = value.field == 2;
    return {};
  });
  if (!read) return std::unexpected(read.error());
  return roles;
}

}  // namespace

Result<void> EtcdLog::add_file(std::string_view bytes) {
  for (std::string_view rest = bytes;;) {
    const std::size_t offset = bytes.size() - rest.size();
    const auto record = take_etcd_frame(rest);
    if (record && !*record) return {};
    const Result<void> taken = record ? take_record(**record) : std::unexpected(record.error());
    if (!taken) return failure("byte " + std::to_string(offset) + ": " + taken.error().message);
  }
}

Result<void> EtcdLog::take_record(std::string_view record) {
  const auto fields = TRY(read_protobuf(record));
  const std::uint64_t type = fields.numbers[kRecordType];
  const std::string_view data = fields.bytes[kRecordData];
  const auto stated = static_cast<std::uint32_t>(fields.numbers[kRecordChecksum]);
  // Each file begins with the checksum of the earlier ones, which may have been deleted.
  checksum_ =
      type == kChecksumRecord && checksum_ == 0 ? stated : crc32c(as_bytes(data), checksum_);
  if (checksum_ != stated) return failure("a record does not match its checksum");
  if (type == kChecksumRecord) return {};
  if (type == kEntryRecord) return take_entry(data);
  if (type == kSnapshotRecord) return take_snapshot(data);
  const auto message = TRY(read_protobuf(data));
  if (type == kStateRecord) {
    commit_index_ = message.numbers[3];
    return {};
  }
  if (type != kMetadataRecord) return failure("a record is of an unknown type");
  if (member_ != 0 && (member_ != message.numbers[1] || cluster_ != message.numbers[2]))
    return failure("the file belongs to another member");
  member_ = message.numbers[1];
  cluster_ = message.numbers[2];
  return {};
}

Result<void> EtcdLog::take_entry(std::string_view message) {
  const auto fields = TRY(read_protobuf(message));
  const std::uint64_t type = fields.numbers[kEntryType];
  const std::uint64_t index = fields.numbers[kEntryIndex];
  if (type > 1 || index == 0) return failure("an entry is of an unknown kind");
  if (last_index_ == 0 || index - 1 > last_index_ || index < first_index_) first_index_ = index;
  last_index_ = index;
  last_term_ = fields.numbers[kEntryTerm];
  while (!entries_.empty() && entries_.back().index >= index) entries_.pop_back();
  if (type == 0 && index <= consistent_index_) return {};
  auto entry =
      TRY((type == 0 ? read_etcd_request : read_etcd_member_change)(fields.bytes[kEntryData]));
  if (entry) entries_.emplace_back(*std::move(entry)).index = index;
  return {};
}

Result<void> EtcdLog::take_snapshot(std::string_view message) {
  const auto fields = TRY(read_protobuf(message));
  EtcdSnapshotRecord snapshot{.index = fields.numbers[1], .term = fields.numbers[2]};
  auto roles = TRY(read_etcd_roles(fields.bytes[3]));
  if (snapshot.index == 0 || !roles.empty()) snapshot.roles = std::move(roles);
  snapshots_.push_back(std::move(snapshot));
  return {};
}

Result<EtcdSnapshotRecord> EtcdLog::base() const {
  if (member_ == 0) return failure("the log does not name its member");
  const EtcdSnapshotRecord* newest = nullptr;
  for (const EtcdSnapshotRecord& each : snapshots_) {
    if (each.index <= commit_index_ && (newest == nullptr || each.index > newest->index))
      newest = &each;
  }
  if (newest == nullptr || (first_index_ > 0 && first_index_ - 1 > newest->index))
    return failure("a part of the log is missing");
  if (commit_index_ > std::max(last_index_, newest->index))
    return failure("the log ends before its commit index");
  return *newest;
}

bool EtcdLog::is_restored() const {
  const auto adds_member = [](const EtcdEntry& entry) {
    return entry.kind == EtcdEntry::Kind::kAddVoter;
  };
  return last_term_ == 1 && first_index_ == 1 && entries_.size() == last_index_ &&
         std::ranges::all_of(entries_, adds_member) && !snapshots_.empty() &&
         snapshots_.back().index == last_index_;
}

Result<EtcdSnapshotFile> read_etcd_snapshot_file(std::string_view bytes) {
  const auto file = TRY(read_protobuf(bytes));
  if (file.bytes[2].empty() || crc32c(as_bytes(file.bytes[2])) != file.numbers[1])
    return failure("it does not match its checksum");
  const auto snapshot = read_protobuf(file.bytes[2]);
  const auto metadata = snapshot ? read_protobuf(snapshot->bytes[2]) : snapshot;
  auto roles =
      TRY(metadata ? read_etcd_roles(metadata->bytes[1]) : std::unexpected(metadata.error()));
  return EtcdSnapshotFile{std::move(roles), snapshot->bytes[1]};
}

std::string foreign_etcd_log(std::string_view data) {
  std::string record;
  protozero::pbf_writer to(record);
  to.add_int64(kRecordType, kForeignRecord);
  to.add_uint32(kRecordChecksum, crc32c(as_bytes(data)));
  to.add_bytes(kRecordData, data.data(), data.size());
  std::string file;
  for (std::size_t at = 0; at < kEtcdFrameBytes; ++at)
    file.push_back(static_cast<char>(std::uint64_t{record.size()} >> 8 * at));
  return file + record;
}

Result<std::string_view> data_of_foreign_log(std::string_view bytes) {
  const auto record = TRY(take_etcd_frame(bytes));
  const auto fields = TRY(read_protobuf(record.value_or("")));
  return fields.bytes[kRecordData];
}

}  // namespace anchor::io
