#include "core/storage/snapshot_frame.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/codec/entry_codec.h"
#include "core/codec/format_versions.h"
#include "core/codec/frame.h"
#include "core/kv/commands/quota_codec.h"
#include "core/kv/types/item_codec.h"
#include "core/raft/types/configuration.h"
#include "proto/snapshot.capnp.h"

namespace anchor::storage {
namespace {

// --- To bytes -----------------------------------------------------------------------------------

struct ContentWriter {
  proto::SnapshotBlock::Builder to;

  void operator()(const SnapshotCompression& block) {
    auto rules = to.initCompression();
    auto excluded = rules.initExcluded(static_cast<unsigned>(block.rules.excluded.size()));
    for (unsigned i = 0; i < excluded.size(); ++i)
      excluded.set(i, wire::as_data(block.rules.excluded[i]));
    rules.setNextNumber(block.rules.next_number);
    rules.setFirstUsable(block.rules.first_usable);
    rules.setRetiredAt(block.rules.retired_at.value());
  }
  void operator()(const SnapshotDictionary& block) {
    auto dictionary = to.initDictionary();
    dictionary.setNumber(block.number);
    dictionary.setBytes(wire::as_data(block.bytes.view()));
  }
  void operator()(const SnapshotItemRecords& block) {
    to.setItemRecords(wire::as_data(block.records.view()));
  }
  void operator()(const SnapshotUndoRecords& block) {
    to.setUndoRecords(wire::as_data(block.records.view()));
  }
  void operator()(const SnapshotLeases& block) {
    const auto size = static_cast<unsigned>(block.leases.size());
    kv::write_items(to.initLeases(size), block.leases);
  }
  void operator()(const SnapshotSessions& block) {
    const auto size = static_cast<unsigned>(block.sessions.size());
    kv::write_items(to.initSessions(size), block.sessions);
  }
  void operator()(const SnapshotAccess& block) {
    const auto size = static_cast<unsigned>(block.records.size());
    kv::write_items(to.initAccess(size), block.records);
  }
  void operator()(const SnapshotLogins& block) {
    kv::write_items(to.initLogins(static_cast<unsigned>(block.logins.size())), block.logins);
  }
  void operator()(const SnapshotCompaction& block) {
    to.initCompaction().setRevision(block.revision.value());
  }
  void operator()(const SnapshotQuotas& block) {
    const auto& [of_prefixes, of_users] = block.quotas;
    auto quotas = to.initQuotas();
    auto prefixes = quotas.initOfPrefixes(static_cast<unsigned>(of_prefixes.size()));
    for (unsigned i = 0; i < prefixes.size(); ++i) kv::write_quota(prefixes[i], of_prefixes[i]);
    auto users = quotas.initOfUsers(static_cast<unsigned>(of_users.size()));
    for (unsigned i = 0; i < users.size(); ++i) kv::write_quota(users[i], of_users[i]);
  }
  void operator()(const OlderSnapshotContent auto&) { ANCHOR_ASSERT(false, "an older format"); }
};

struct PartWriter {
  proto::SnapshotFrame::Builder to;

  void operator()(const SnapshotHeader& header) {
    auto builder = to.initHeader();
    builder.setFormatVersion(codec::kSnapshotFormat);
    builder.setConfigurationIndex(header.configuration_index.value());
    codec::write_configuration(builder.initConfiguration(), *header.configuration);
    builder.setRevision(header.state.revision.value());
    builder.setCompactedRevision(header.state.compacted.value());
    builder.setNextLease(header.state.next_lease.value());
    builder.setNextSession(header.state.next_session.value());
    const kv::Settings& settings = header.state.settings;
    const auto count = static_cast<unsigned>(kv::required_settings(settings).size());
    kv::write_settings(builder.initSettings(count), settings);
    builder.setDigestCheckNumber(header.state.digest_check.number);
    builder.setDigestCheckDigest(header.state.digest_check.digest);
    builder.setItemCount(header.item_count);
  }
  void operator()(const SnapshotBlock& block) {
    auto builder = to.initBlock();
    builder.setOrdinal(block.ordinal);
    std::visit(ContentWriter{builder}, block.content);
  }
  void operator()(const SnapshotFooter& footer) {
    auto builder = to.initFooter();
    builder.setBlockCount(footer.block_count);
    builder.setItemCount(footer.item_count);
    builder.setDigest(footer.digest);
    builder.setChecksum(footer.checksum);
  }
};

// The size of a part: exact for blocks, which make up most of a file, and an estimate for headers.
struct PartSize {
  std::size_t operator()(const SnapshotHeader& header) const {
    constexpr std::size_t kMemberBytes = 128;
    constexpr std::size_t kSettingBytes = 48;
    return kMemberBytes * (1 + header.configuration->members.size()) +
           kSettingBytes * kv::kSettings.size();
  }
  std::size_t operator()(const SnapshotBlock& block) const {
    return std::visit(*this, block.content);
  }
  std::size_t operator()(const SnapshotCompression& block) const {
    std::size_t size = 32;
    for (const std::string& prefix : block.rules.excluded) size += 16 + prefix.size();
    return size;
  }
  std::size_t operator()(const SnapshotDictionary& block) const { return 24 + block.bytes.size(); }
  std::size_t operator()(const SnapshotItemRecords& block) const {
    return 8 + block.records.size();
  }
  std::size_t operator()(const SnapshotUndoRecords& block) const {
    return 8 + block.records.size();
  }
  std::size_t operator()(const SnapshotLeases& block) const { return of(block.leases); }
  std::size_t operator()(const SnapshotSessions& block) const { return of(block.sessions); }
  std::size_t operator()(const SnapshotAccess& block) const { return of(block.records); }
  std::size_t operator()(const SnapshotLogins& block) const { return of(block.logins); }
  std::size_t operator()(const SnapshotCompaction&) const { return sizeof(std::uint64_t); }
  std::size_t operator()(const SnapshotQuotas& block) const {
    std::size_t size = 32;
    for (const auto& each : block.quotas.of_prefixes)
      size += kSnapshotQuotaBytes + each.prefix.size();
    for (const auto& each : block.quotas.of_users) size += kSnapshotQuotaBytes + each.user.size();
    return size;
  }
  std::size_t operator()(const OlderSnapshotContent auto&) const { return 0; }
  static std::size_t of(const std::vector<kv::ItemRef>& items) {
    std::size_t size = 0;
    for (const kv::ItemRef& item : items) size += kv::written_bytes(*item);
    return size;
  }
  std::size_t operator()(const SnapshotFooter&) const { return 0; }
};

// --- From bytes ---------------------------------------------------------------------------------

Result<SnapshotPart> read_header(proto::SnapshotHeader::Reader from) {
  if (from.getFormatVersion() < codec::kFirstSnapshotFormat ||
      from.getFormatVersion() > codec::kSnapshotFormat) {
    return failure("unsupported format version " + std::to_string(from.getFormatVersion()) +
                   "; this version of anchor uses " + std::to_string(codec::kSnapshotFormat));
  }
  auto configuration = TRY(codec::read_configuration(from.getConfiguration()));
  const auto settings = TRY(kv::read_settings(from.getSettings()));
  return SnapshotHeader{
      .configuration_index = raft::Index(from.getConfigurationIndex()),
      .configuration = std::move(configuration),
      .state = {.revision = kv::Revision(from.getRevision()),
                .compacted = kv::Revision(from.getCompactedRevision()),
                .next_lease = kv::LeaseId(from.getNextLease()),
                .next_session = kv::SessionId(from.getNextSession()),
                .settings = settings,
                .digest_check = {from.getDigestCheckNumber(), from.getDigestCheckDigest()}},
      .item_count = from.getItemCount()};
}

std::vector<kv::Change> read_changes(capnp::List<proto::Change>::Reader from) {
  std::vector<kv::Change> changes;
  changes.reserve(from.size());
  for (const proto::Change::Reader change : from) {
    changes.push_back({kv::Revision(change.getRevision()),
                       change.hasBefore() ? kv::read_item(change.getBefore()) : kv::ItemRef(),
                       change.hasAfter() ? kv::read_item(change.getAfter()) : kv::ItemRef()});
  }
  return changes;
}

std::vector<kv::Undo> read_undos(capnp::List<proto::Undo>::Reader from) {
  std::vector<kv::Undo> undos;
  undos.reserve(from.size());
  for (const proto::Undo::Reader undo : from) {
    undos.push_back({kv::Revision(undo.getRevision()), kv::read_item(undo.getItem())});
  }
  return undos;
}

SnapshotCompression read_compression(proto::CompressionRules::Reader from) {
  kv::Compression::Rules rules{.excluded = {},
                               .next_number = from.getNextNumber(),
                               .first_usable = from.getFirstUsable(),
                               .retired_at = kv::Revision(from.getRetiredAt())};
  for (const capnp::Data::Reader prefix : from.getExcluded())
    rules.excluded.push_back(kv::as_string(prefix));
  return {std::move(rules)};
}

SnapshotQuotas read_quotas(proto::Quotas::Reader from) {
  kv::QuotaList quotas;
  for (const auto each : from.getOfPrefixes()) quotas.of_prefixes.push_back(kv::read_quota(each));
  for (const auto each : from.getOfUsers()) quotas.of_users.push_back(kv::read_quota(each));
  return {std::move(quotas)};
}

Result<SnapshotPart> read_block(proto::SnapshotBlock::Reader from, const Bytes& buffer) {
  const auto slice = [&](capnp::Data::Reader data) { return buffer.slice(wire::as_view(data)); };
  switch (from.which()) {
    case proto::SnapshotBlock::COMPRESSION:
      return SnapshotBlock{from.getOrdinal(), read_compression(from.getCompression())};
    case proto::SnapshotBlock::DICTIONARY:
      return SnapshotBlock{from.getOrdinal(),
                           SnapshotDictionary{from.getDictionary().getNumber(),
                                              slice(from.getDictionary().getBytes())}};
    case proto::SnapshotBlock::ITEM_RECORDS:
      return SnapshotBlock{from.getOrdinal(), SnapshotItemRecords{slice(from.getItemRecords())}};
    case proto::SnapshotBlock::UNDO_RECORDS:
      return SnapshotBlock{from.getOrdinal(), SnapshotUndoRecords{slice(from.getUndoRecords())}};
    case proto::SnapshotBlock::ITEMS:
      return SnapshotBlock{from.getOrdinal(), SnapshotItems{kv::read_items(from.getItems())}};
    case proto::SnapshotBlock::CHANGES:
      return SnapshotBlock{from.getOrdinal(), SnapshotChanges{read_changes(from.getChanges())}};
    case proto::SnapshotBlock::UNDOS:
      return SnapshotBlock{from.getOrdinal(), SnapshotUndos{read_undos(from.getUndos())}};
    case proto::SnapshotBlock::LEASES:
      return SnapshotBlock{from.getOrdinal(), SnapshotLeases{kv::read_items(from.getLeases())}};
    case proto::SnapshotBlock::SESSIONS:
      return SnapshotBlock{from.getOrdinal(), SnapshotSessions{kv::read_items(from.getSessions())}};
    case proto::SnapshotBlock::ACCESS:
      return SnapshotBlock{from.getOrdinal(), SnapshotAccess{kv::read_items(from.getAccess())}};
    case proto::SnapshotBlock::LOGINS:
      return SnapshotBlock{from.getOrdinal(), SnapshotLogins{kv::read_items(from.getLogins())}};
    case proto::SnapshotBlock::QUOTAS:
      return SnapshotBlock{from.getOrdinal(), read_quotas(from.getQuotas())};
    case proto::SnapshotBlock::COMPACTION:
      return SnapshotBlock{from.getOrdinal(),
                           SnapshotCompaction{kv::Revision(from.getCompaction().getRevision())}};
  }
  return failure("this version does not support this kind of block");
}

Result<SnapshotPart> read_part(proto::SnapshotFrame::Reader from, const Bytes& buffer) {
  switch (from.which()) {
    case proto::SnapshotFrame::HEADER:
      return read_header(from.getHeader());
    case proto::SnapshotFrame::BLOCK:
      return read_block(from.getBlock(), buffer);
    case proto::SnapshotFrame::FOOTER: {
      const auto footer = from.getFooter();
      return SnapshotFooter{.block_count = footer.getBlockCount(),
                            .item_count = footer.getItemCount(),
                            .digest = footer.getDigest(),
                            .checksum = footer.getChecksum()};
    }
  }
  return failure("this version does not support this kind of frame");
}

}  // namespace

Bytes encode_snapshot_frame(const SnapshotFrame& frame) {
  constexpr std::size_t kFixed = 80;
  const std::size_t body_bytes = kFixed + std::visit(PartSize(), frame.part);
  Bytes bytes = codec::encode_frame<proto::SnapshotFrame>(body_bytes, [&](auto builder) {
    builder.setClusterId(frame.cluster_id.value());
    builder.setIndex(frame.position.index.value());
    builder.setTerm(frame.position.term.value());
    std::visit(PartWriter{builder}, frame.part);
  });
  ANCHOR_ASSERT(bytes.size() <= kSnapshotFrameBytes);
  ANCHOR_ASSERT(!std::holds_alternative<SnapshotFooter>(frame.part) ||
                bytes.size() == kSnapshotFooterBytes);
  return bytes;
}

Result<SnapshotFrame> decode_snapshot_frame(const Bytes& frame) {
  auto message = TRY(codec::open_frame(frame));
  return wire::read_flat<proto::SnapshotFrame>(
      std::move(message),
      [](proto::SnapshotFrame::Reader from, const Bytes& buffer) -> Result<SnapshotFrame> {
        auto part = TRY(read_part(from, buffer));
        return SnapshotFrame{
            .cluster_id = raft::ClusterId(from.getClusterId()),
            .position = {.index = raft::Index(from.getIndex()), .term = raft::Term(from.getTerm())},
            .part = std::move(part)};
      });
}

}  // namespace anchor::storage
