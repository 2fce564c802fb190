#include "core/storage/snapshot_codec.h"

#include <algorithm>
#include <concepts>
#include <string>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/kv/types/item_codec.h"
#include "core/storage/item_records.h"

namespace anchor::storage {
namespace {

// Hashes the frame's header, which contains the frame's checksum and length.
std::uint64_t hash_frame(const Bytes& frame, std::uint64_t hash) {
  return hash_bytes(frame.view().first(codec::kFrameHeaderBytes), hash);
}

std::uint64_t checksum_of(std::uint64_t frames_hash, std::uint64_t digest) {
  return mix64(frames_hash ^ mix64(digest));
}

std::deque<kv::ItemRef> references_to(const kv::Tree& tree) {
  std::deque<kv::ItemRef> items;
  for (kv::Tree::Cursor at = tree.begin(); at.valid(); at.next()) items.push_back(at.item());
  return items;
}

// Returns the first element, and starts to load a later one's item.
template <typename Element>
Element take_front(std::deque<Element>& rest) {
  constexpr std::size_t kAhead = 4;
  const Element& later = rest[std::min(kAhead, rest.size() - 1)];
  if constexpr (std::same_as<Element, kv::Change>) {
    later.before.prefetch();
  } else {
    later.prefetch();
  }
  Element first = std::move(rest.front());
  rest.pop_front();
  return first;
}

// Returns the items of the next block.
std::vector<kv::ItemRef> take_items(std::deque<kv::ItemRef>& rest) {
  std::vector<kv::ItemRef> items;
  for (std::size_t size = 0; size < kSnapshotBlockBytes && !rest.empty();)
    size += kv::written_bytes(*items.emplace_back(take_front(rest)));
  return items;
}

}  // namespace

// --- To bytes -----------------------------------------------------------------------------------

Result<void> check_level_for_snapshot(const kv::Store& store) {
  if (store.settings().feature_level >= kv::kLowestLevel) return {};
  return failure("no snapshot can be written until the cluster has raised its feature level to " +
                 std::to_string(kv::kLowestLevel));
}

SnapshotWriter::SnapshotWriter(SnapshotMeta meta, kv::Store store)
    : meta_(std::move(meta)),
      store_(std::move(store)),
      compression_(store_->compression()),
      digest_(store_->digest()),
      item_count_(store_->tree().size()),
      unwritten_compaction_(store_->compaction()) {
  ANCHOR_ASSERT(meta_.configuration != nullptr);
  ANCHOR_ASSERT(store_->settings().feature_level >= kv::kLowestLevel);
}

std::optional<Bytes> SnapshotWriter::next() {
  switch (part_) {
    case Part::kHeader:
      part_ = Part::kBlocks;
      return header();
    case Part::kBlocks:
      if (auto encoded = block()) return encoded;
      part_ = Part::kEnd;
      return footer();
    case Part::kEnd:
      break;
  }
  return std::nullopt;
}

const SnapshotFile& SnapshotWriter::file() const {
  ANCHOR_ASSERT(part_ == Part::kEnd);
  return file_;
}

Bytes SnapshotWriter::header() {
  return encode(SnapshotHeader{.configuration_index = meta_.configuration_index,
                               .configuration = meta_.configuration,
                               .state = {.revision = store_->revision(),
                                         .compacted = store_->history().compacted(),
                                         .next_lease = store_->leases().next_id(),
                                         .next_session = store_->sessions().next_id(),
                                         .settings = store_->settings(),
                                         .digest_check = store_->digest_check()},
                               .item_count = item_count_});
}

// Takes time for each key, so the constructor, which may run on a server's loop, leaves it out.
void SnapshotWriter::take_contents() {
  items_ = references_to(store_->tree());
  leases_ = references_to(store_->leases().table().tree());
  sessions_ = references_to(store_->sessions().table().tree());
  access_ = references_to(store_->access().records());
  logins_ = references_to(store_->logins().table().tree());
  quotas_ = store_->quotas().list(store_->access());
  const kv::History& history = store_->history();
  for (std::size_t at = 0; at < history.size(); ++at) {
    history.prefetch_after(at);
    const kv::Change& change = history[at];
    changes_.push_back(
        {change.revision, change.before, change.before ? kv::ItemRef() : change.after});
  }
  store_.reset();
}

SnapshotContent SnapshotWriter::keys() {
  ItemRecordWriter records(kSnapshotRecordBytes / 4 * 5);
  while (records.size() < kSnapshotRecordBytes && !items_.empty()) records.add(*take_front(items_));
  return SnapshotItemRecords{records.finish()};
}

SnapshotContent SnapshotWriter::changes() {
  ItemRecordWriter records(kSnapshotRecordBytes / 4 * 5);
  while (records.size() < kSnapshotRecordBytes && !changes_.empty())
    records.add(kv::Undo::of(take_front(changes_)));
  return SnapshotUndoRecords{records.finish()};
}

std::optional<Bytes> SnapshotWriter::block() {
  if (store_) take_contents();
  SnapshotBlock block{.ordinal = block_count_};
  if (!std::exchange(rules_written_, true)) {
    block.content = SnapshotCompression{compression_.rules()};
  } else if (dictionary_ < compression_.held().size()) {
    const kv::Dictionary& dictionary = *compression_.held()[dictionary_++].dictionary;
    block.content = SnapshotDictionary{dictionary.number(), dictionary.bytes()};
  } else if (!items_.empty()) {
    block.content = keys();
  } else if (!changes_.empty()) {
    block.content = changes();
  } else if (!leases_.empty()) {
    block.content = SnapshotLeases{take_items(leases_)};
  } else if (!sessions_.empty()) {
    block.content = SnapshotSessions{take_items(sessions_)};
  } else if (!access_.empty()) {
    block.content = SnapshotAccess{take_items(access_)};
  } else if (!logins_.empty()) {
    block.content = SnapshotLogins{take_items(logins_)};
  } else if (unwritten_compaction_ != kv::Revision()) {
    block.content = SnapshotCompaction{std::exchange(unwritten_compaction_, {})};
  } else if (!quotas_.empty()) {
    block.content = SnapshotQuotas{std::exchange(quotas_, {})};
  } else {
    return std::nullopt;
  }
  ++block_count_;
  return encode(std::move(block));
}

Bytes SnapshotWriter::footer() {
  file_.position = meta_.position;
  file_.checksum = checksum_of(frames_hash_, digest_);
  return encode(SnapshotFooter{.block_count = block_count_,
                               .item_count = item_count_,
                               .digest = digest_,
                               .checksum = file_.checksum});
}

Bytes SnapshotWriter::encode(SnapshotPart part) {
  Bytes bytes = encode_snapshot_frame({meta_.cluster_id, meta_.position, std::move(part)});
  frames_hash_ = hash_frame(bytes, frames_hash_);
  file_.size_bytes += bytes.size();
  return bytes;
}

// --- From bytes ---------------------------------------------------------------------------------

Result<void> SnapshotReader::take(ByteView bytes) {
  if (!error_) {
    if (const Result<void> gathered = gather(bytes); !gathered) error_ = gathered.error();
  }
  if (error_) return std::unexpected(*error_);
  return {};
}

Result<void> SnapshotReader::gather(ByteView bytes) {
  while (!bytes.empty()) {
    if (snapshot_) return failure("unexpected data after its end");
    const std::size_t before = bytes.size();
    const std::optional<Bytes> frame = TRY(frames_.take(bytes));
    size_bytes_ += before - bytes.size();
    if (!frame) continue;
    TRY(take_frame(*frame));
  }
  return {};
}

Result<void> SnapshotReader::take_frame(const Bytes& bytes) {
  SnapshotFrame frame = TRY(decode_snapshot_frame(bytes));
  if (begun_ &&
      (frame.cluster_id != begun_->meta.cluster_id || frame.position != begun_->meta.position)) {
    return failure("a frame belongs to another snapshot");
  }
  const auto* header = std::get_if<SnapshotHeader>(&frame.part);
  if ((header != nullptr) == begun_.has_value()) return failure("its header is out of place");

  Result<void> taken;
  if (header != nullptr) {
    taken = take_part(frame, *header);
  } else if (auto* block = std::get_if<SnapshotBlock>(&frame.part)) {
    taken = take_part(*block);
  } else {
    taken = take_part(std::get<SnapshotFooter>(frame.part));
  }
  frames_hash_ = hash_frame(bytes, frames_hash_);
  return taken;
}

Result<void> SnapshotReader::take_part(const SnapshotFrame& frame, const SnapshotHeader& header) {
  if (header.configuration_index > frame.position.index ||
      header.state.compacted == kv::Revision() || header.state.compacted > header.state.revision) {
    return failure("its header is inconsistent");
  }
  begun_.emplace(SnapshotMeta{.cluster_id = frame.cluster_id,
                              .position = frame.position,
                              .configuration_index = header.configuration_index,
                              .configuration = header.configuration},
                 header.item_count, kv::Store::Restorer(header.state));
  return {};
}

Result<void> SnapshotReader::take_part(SnapshotBlock& block) {
  if (block.ordinal != block_count_) {
    return failure("block " + std::to_string(block.ordinal) + " found where block " +
                   std::to_string(block_count_) + " was expected");
  }
  ++block_count_;
  if (block.content.index() < content_) return failure("its blocks are out of order");
  content_ = block.content.index();
  return std::visit([this](auto& content) { return take_content(content); }, block.content);
}

Result<void> SnapshotReader::take_content(SnapshotCompression& block) {
  return begun_->restorer.set_compression(std::move(block.rules));
}

Result<void> SnapshotReader::take_content(const SnapshotDictionary& block) {
  return begun_->restorer.add_dictionary(block.number, block.bytes.view());
}

Result<void> SnapshotReader::take_content(const SnapshotItemRecords& block) {
  auto items = TRY(read_item_records(block.records.view(), begun_->restorer.compression()));
  SnapshotItems decoded{std::move(items)};
  return take_content(decoded);
}

Result<void> SnapshotReader::take_content(const SnapshotUndoRecords& block) {
  auto undos = TRY(read_undo_records(block.records.view(), begun_->restorer.compression()));
  SnapshotUndos decoded{std::move(undos)};
  return take_content(decoded);
}

Result<void> SnapshotReader::take_content(SnapshotItems& block) {
  item_count_ += block.items.size();
  for (kv::ItemRef& item : block.items) {
    TRY(begun_->restorer.add(std::move(item)));
  }
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotChanges& block) {
  for (kv::Change& change : block.changes) {
    TRY(begun_->restorer.add(std::move(change)));
  }
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotUndos& block) {
  for (kv::Undo& undo : block.undos) begun_->restorer.add_undo(std::move(undo));
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotLeases& block) {
  for (kv::ItemRef& lease : block.leases) {
    TRY(begun_->restorer.add_lease(std::move(lease)));
  }
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotSessions& block) {
  for (kv::ItemRef& session : block.sessions) {
    TRY(begun_->restorer.add_session(std::move(session)));
  }
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotAccess& block) {
  for (kv::ItemRef& record : block.records) begun_->restorer.add_access_record(std::move(record));
  return {};
}

Result<void> SnapshotReader::take_content(SnapshotLogins& block) {
  for (kv::ItemRef& login : block.logins) {
    TRY(begun_->restorer.add_login(std::move(login)));
  }
  return {};
}

Result<void> SnapshotReader::take_content(const SnapshotCompaction& block) {
  return begun_->restorer.set_compaction(block.revision);
}

Result<void> SnapshotReader::take_content(SnapshotQuotas& block) {
  return begun_->restorer.set_quotas(std::move(block.quotas));
}

Result<void> SnapshotReader::take_part(const SnapshotFooter& footer) {
  if (footer.block_count != block_count_ || footer.item_count != item_count_ ||
      begun_->item_count != item_count_) {
    return failure("blocks or items are missing");
  }
  kv::Store store = TRY(begun_->restorer.finish());
  if (footer.digest != store.digest()) return failure("its digest does not match its data");
  const SnapshotFile file{.position = begun_->meta.position,
                          .size_bytes = size_bytes_,
                          .checksum = checksum_of(frames_hash_, footer.digest)};
  if (footer.checksum != file.checksum) return failure("its checksum does not match its frames");
  snapshot_.emplace(std::move(begun_->meta), std::move(store), file);
  return {};
}

Result<Snapshot> SnapshotReader::finish() {
  if (error_) return std::unexpected(*error_);
  if (!snapshot_) return failure("it is cut short");
  return *std::move(snapshot_);
}

// --- Scanning frames ----------------------------------------------------------------------------

Result<void> SnapshotScan::take(ByteView bytes) {
  while (!bytes.empty()) {
    if (ended_) return failure("unexpected data after its end");
    const std::size_t before = bytes.size();
    const std::optional<Bytes> frame = TRY(frames_.take(bytes));
    summary_.file.size_bytes += before - bytes.size();
    if (!frame) continue;
    TRY(take_frame(*frame));
  }
  return {};
}

Result<void> SnapshotScan::take_frame(const Bytes& bytes) {
  const SnapshotFrame frame = TRY(decode_snapshot_frame(bytes));
  const bool begins = std::holds_alternative<SnapshotHeader>(frame.part);
  if (begins == begun_) return failure("its header is out of place");
  if (begins) {
    summary_.cluster_id = frame.cluster_id;
    summary_.file.position = frame.position;
  } else if (frame.cluster_id != summary_.cluster_id || frame.position != summary_.file.position) {
    return failure("a frame belongs to another snapshot");
  }
  begun_ = true;
  Result<void> taken = std::visit([this](const auto& part) { return take_part(part); }, frame.part);
  frames_hash_ = hash_frame(bytes, frames_hash_);
  return taken;
}

Result<void> SnapshotScan::take_part(const SnapshotHeader& header) {
  summary_.revision = header.state.revision;
  summary_.item_count = header.item_count;
  return {};
}

Result<void> SnapshotScan::take_part(const SnapshotBlock& block) {
  if (block.ordinal != block_count_++) return failure("its blocks are out of order");
  return {};
}

Result<void> SnapshotScan::take_part(const SnapshotFooter& footer) {
  if (footer.block_count != block_count_) return failure("blocks are missing");
  if (footer.checksum != checksum_of(frames_hash_, footer.digest)) {
    return failure("its checksum does not match its frames");
  }
  summary_.digest = footer.digest;
  summary_.file.checksum = footer.checksum;
  ended_ = true;
  return {};
}

Result<SnapshotSummary> SnapshotScan::finish() const {
  if (!ended_) return failure("it is cut short");
  return summary_;
}

Result<SnapshotFile> read_snapshot_footer(raft::ClusterId cluster_id, raft::LogPosition position,
                                          std::uint64_t size_bytes, const Bytes& footer) {
  const SnapshotFrame frame = TRY(decode_snapshot_frame(footer));
  const auto* part = std::get_if<SnapshotFooter>(&frame.part);
  if (part == nullptr) return failure("it does not end with a footer");
  if (frame.cluster_id != cluster_id) return failure("it has another cluster id");
  if (frame.position != position) return failure("it has another log position");
  return SnapshotFile{.position = position, .size_bytes = size_bytes, .checksum = part->checksum};
}

}  // namespace anchor::storage
