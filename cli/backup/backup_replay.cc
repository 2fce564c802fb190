#include "cli/backup/backup_replay.h"

#include <algorithm>
#include <utility>

#include "core/kv/store/entry_note.h"
#include "io/import/value_check.h"

namespace anchor::cli::backup {
namespace {

std::vector<SegmentObject> segments_after(const Span& span, std::uint64_t index) {
  std::vector<SegmentObject> later = span.segments;
  std::erase_if(later, [index](const SegmentObject& segment) { return segment.last <= index; });
  return later;
}

// Reads a snapshot with a storage::SnapshotReader or a storage::SnapshotScan.
template <typename Reader>
auto read_snapshot_with(const Archive& archive, raft::ClusterId cluster_id,
                        const SnapshotObject& snapshot) -> decltype(Reader().finish()) {
  const std::string path = path_of(cluster_id, snapshot);
  Reader reader;
  TRY(archive.read(path, [&](std::string_view bytes) { return reader.take(as_bytes(bytes)); }));
  auto whole = reader.finish();
  if (!whole) return std::unexpected(archive.damage(path, whole.error().message));
  raft::ClusterId found;
  if constexpr (requires { whole->meta; }) {
    found = whole->meta.cluster_id;
  } else {
    found = whole->cluster_id;
  }
  if (found == cluster_id && whole->file.position.index.value() == snapshot.index) return whole;
  return std::unexpected(archive.damage(path, "it holds another snapshot"));
}

Author author_of(const kv::Command& command, const kv::Store& store) {
  if (std::holds_alternative<kv::ExpireLeases>(command.body)) return {Author::Kind::kLeaseExpiry};
  if (command.caller.is_server()) return {Author::Kind::kServer};
  const kv::User* user = store.access().user_of(command.caller);
  return user != nullptr ? Author{Author::Kind::kUser, user->name} : Author{};
}

bool keeps_last_changes(const kv::Settings& settings) {
  return settings.has(kv::Capability::kKeepsNewestRevision) && settings.history_revisions > 0 &&
         settings.history_bytes > 0;
}

// Returns the changes of the store's last revision. If the history lacks them, they are found by
// comparing with the keys `before`.
std::vector<kv::Change> last_changes(const kv::Store& store, const kv::Tree& before,
                                     const kv::KeyRange& keys) {
  const kv::History& history = store.history();
  const kv::Revision revision = store.revision();
  std::vector<kv::Change> changes;
  if (history.compacted() < revision) {
    for (std::size_t at = history.first_after(revision.previous()); at < history.size(); ++at) {
      if (keys.contains(history[at].key())) changes.push_back(history[at]);
    }
    return changes;
  }
  const kv::RangeView old_keys(before, keys, revision.previous());
  for (kv::RangeView::Reader reader(old_keys); reader.peek(); reader.next()) {
    if (!store.find(reader.peek()->key()))
      changes.push_back({revision, reader.peek(), kv::ItemRef()});
  }
  const kv::RangeView new_keys = store.view(keys);
  for (kv::RangeView::Reader reader(new_keys); reader.peek(); reader.next()) {
    if (reader.peek()->mod_revision() != revision) continue;
    const kv::ItemRef* old = before.find(reader.peek()->key());
    changes.push_back({revision, old != nullptr ? *old : kv::ItemRef(), reader.peek()});
  }
  return changes;
}

}  // namespace

Result<storage::SnapshotSummary> scan_snapshot(const Archive& archive, raft::ClusterId cluster_id,
                                               const SnapshotObject& snapshot) {
  return read_snapshot_with<storage::SnapshotScan>(archive, cluster_id, snapshot);
}

Result<Replay> Replay::begin(std::shared_ptr<const Archive> archive, raft::ClusterId cluster_id,
                             const Span& span, const SnapshotObject& snapshot) {
  auto loaded = TRY(read_snapshot_with<storage::SnapshotReader>(*archive, cluster_id, snapshot));
  if (const auto sound = io::check_values(loaded.store); !sound) {
    return std::unexpected(archive->damage(path_of(cluster_id, snapshot), sound.error().message));
  }
  return Replay(std::move(archive), std::move(loaded), span, snapshot);
}

Replay::Replay(std::shared_ptr<const Archive> archive, storage::Snapshot loaded, const Span& span,
               SnapshotObject origin)
    : archive_(std::move(archive)),
      meta_(std::move(loaded.meta)),
      store_(std::move(loaded.store)),
      origin_(std::move(origin)),
      time_{0, origin_.time_ms},
      had_access_control_(store_.access().enabled()),
      log_({archive_, cluster_id(), segments_after(span, index())},
           store_.settings().has(kv::Capability::kLoggedTime) ? origin_.time_ms / 1000 * 1000 + 1000
                                                              : UINT64_MAX) {}

Result<void> Replay::advance(const Point& point, const Observer* observer) {
  // From the latest time that was reached, to the point.
  Interval left{0, point.time_ms.value_or(UINT64_MAX)};
  const auto reach = [&left](std::uint64_t time_ms) {
    if (time_ms <= left.to_ms) left.from_ms = std::max(left.from_ms, time_ms);
  };
  reach(time_.to_ms);
  std::uint64_t included_index = 0;
  while (store_.revision().value() < point.revision.value_or(UINT64_MAX) &&
         index() < point.index.value_or(UINT64_MAX)) {
    const auto next = TRY(log_.entry_after(index()));
    if (next == nullptr) break;
    const raft::Entry& entry = *next;
    if (const auto* logged = std::get_if<raft::Command>(&entry.payload)) {
      const Interval time = log_.time();
      reach(time.to_ms);
      if (time.to_ms > left.to_ms && index() >= included_index) {
        const auto found = TRY(log_.find_return_to(left));
        if (found == 0) break;
        included_index = found;
      }
      const auto command = kv::command_to_apply(logged->payload, entry.term.value());
      if (!command && !kv::decode_command(logged->payload)) ++unknown_commands_;
      TRY(command ? apply(*command, time, observer) : Result<void>());
    }
    if (const auto* members = std::get_if<raft::SharedConfiguration>(&entry.payload)) {
      meta_.configuration = *members;
      meta_.configuration_index = entry.index;
    }
    meta_.position = {entry.index, entry.term};
  }
  return {};
}

// Only its application shows whether a command makes a revision, so a copy goes ahead.
Result<void> Replay::finish_revision() {
  Replay scout = *this;
  const Result<void> scouted = scout.advance({.revision = store_.revision().value() + 1});
  if (scout.has_wrong_data_) {
    has_wrong_data_ = true;
    return scouted;
  }
  const bool has_passed = scout.store_.revision() != store_.revision();
  const Result<void> advanced = advance({.index = scout.index() - (has_passed ? 1 : 0)});
  return advanced ? scouted : advanced;
}

Result<void> Replay::check(const kv::Command& command) {
  bool is_compressed = false;
  kv::for_each_put(command.body, [&](const auto& put) { is_compressed |= put.compressed; });
  if (is_compressed && !store_.settings().has(kv::Capability::kCompression)) {
    has_wrong_data_ = true;
    return failure(archive_->store->location(path_of(cluster_id(), origin_)) +
                   " lacks the dictionary for entry " + std::to_string(index() + 1) +
                   ": an older agent stored it after the raise to feature level 6");
  }
  const Result<void> sound = io::check_values(command.body, store_);
  if (sound) return {};
  if (unknown_commands_ > 0) return failure(kUnknownCommands);
  return std::unexpected(
      archive_->damage(path_of(cluster_id(), log_.segment()), sound.error().message));
}

Result<void> Replay::apply(const kv::Command& command, Interval time, const Observer* observer) {
  TRY(check(command));
  const kv::Revision revision = store_.revision();
  const Author author = observer != nullptr ? author_of(command, store_) : Author();
  // A copy of the tree makes each write slower.
  const kv::Tree before =
      observer != nullptr && !keeps_last_changes(store_.settings()) ? store_.tree() : kv::Tree();
  kv::note_entry(index() + 1);
  kv::note_command(command, store_.access());
  const kv::CommandResult result = store_.apply(command);
  store_.release_memory(SIZE_MAX);
  kv::end_entry_note();
  had_access_control_ = had_access_control_ || store_.access().enabled();
  if (std::holds_alternative<kv::DigestNoted>(result)) checked_revision_ = revision.value();
  if (const auto* judged = std::get_if<kv::DigestJudged>(&result)) {
    if (judged->verdict == kv::DigestVerdict::kAgrees) {
      ++agreed_digests_;
      agreed_revision_ = checked_revision_;
    }
    if (judged->verdict != kv::DigestVerdict::kDiffers) return {};
    if (unknown_commands_ > 0) return failure(kUnknownCommands);
    has_wrong_data_ = true;
    return failure(archive_->store->location(path_of(cluster_id(), origin_)) +
                       " came from a server with wrong data: at entry " +
                       std::to_string(index() + 1) +
                       ", its replay differs from the digest that the cluster had agreed on",
                   Error::Kind::kDamaged);
  }
  if (store_.revision() == revision) return {};
  time_ = time;
  if (observer == nullptr) return {};
  for (const kv::Change& change : last_changes(store_, before, observer->keys)) {
    TRY(observer->take(change, time, author));
  }
  return {};
}

}  // namespace anchor::cli::backup
