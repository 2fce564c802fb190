#include "core/storage/snapshot_directory.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "core/base/text.h"

namespace anchor::storage {
namespace {

constexpr std::string_view kSuffix = ".snap";
constexpr std::string_view kUnfinishedSuffix = ".new";
constexpr std::size_t kPieceBytes = 1 << 20;

using Names = std::vector<std::string>;
using Positions = std::vector<raft::LogPosition>;

// Returns the newest first.
Positions snapshots_among(const std::vector<std::string>& names) {
  Positions positions;
  for (const std::string& name : names) {
    if (const auto position = parse_snapshot_name(name)) positions.push_back(*position);
  }
  std::ranges::sort(positions, std::greater(), [](const raft::LogPosition& position) {
    return std::tuple(position.index, position.term);
  });
  return positions;
}

Result<void> remove_unfinished(SnapshotFiles& files, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!is_unfinished_snapshot(name)) continue;
    TRY(files.remove(name));
  }
  // Sync the directory even if nothing was removed: a killed process may have renamed a snapshot
  // without syncing. If this server relied on that snapshot, compacted the log and then lost power,
  // both would be lost.
  return files.sync_directory();
}

Result<CheckedSnapshot> check_whole(SnapshotFiles& files, raft::ClusterId cluster_id,
                                    raft::LogPosition position) {
  SnapshotCheck check(files, snapshot_name(position), cluster_id, position);
  while (true) {
    std::optional<CheckedSnapshot> checked = TRY(check.step());
    if (checked) return *std::move(checked);
  }
}

// Identifies a snapshot by its footer alone.
Result<std::variant<SnapshotFile, DamagedSnapshot>> identify(SnapshotFiles& files,
                                                             raft::ClusterId cluster_id,
                                                             raft::LogPosition position) {
  const std::string name = snapshot_name(position);
  const std::uint64_t size = TRY(files.size_bytes(name));
  if (size < kSnapshotFooterBytes) return DamagedSnapshot{name, "it is cut short"};
  const Bytes footer = TRY(files.read(name, size - kSnapshotFooterBytes, kSnapshotFooterBytes));
  Result<SnapshotFile> file = read_snapshot_footer(cluster_id, position, size, footer);
  if (!file) return DamagedSnapshot{name, std::move(file.error().message)};
  return *file;
}

}  // namespace

// --- Names --------------------------------------------------------------------------------------

std::string snapshot_name(raft::LogPosition position) {
  return std::to_string(position.index.value()) + "-" + std::to_string(position.term.value()) +
         std::string(kSuffix);
}

std::string unfinished_snapshot_name(raft::LogPosition position) {
  return snapshot_name(position) + std::string(kUnfinishedSuffix);
}

bool is_unfinished_snapshot(std::string_view name) {
  if (name == kReceivedPart) return true;
  if (!name.ends_with(kUnfinishedSuffix)) return false;
  name.remove_suffix(kUnfinishedSuffix.size());
  return parse_snapshot_name(name).has_value();
}

std::optional<raft::LogPosition> parse_snapshot_name(std::string_view name) {
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos || !name.ends_with(kSuffix)) return std::nullopt;
  const std::string_view numbers = name.substr(0, name.size() - kSuffix.size());
  const auto index = parse_number(numbers.substr(0, dash));
  const auto term = parse_number(numbers.substr(std::min(dash + 1, numbers.size())));
  if (!index || !term) return std::nullopt;
  const raft::LogPosition position{raft::Index(*index), raft::Term(*term)};
  // Reject leading zeros, so that each position has only one name.
  if (snapshot_name(position) != name) return std::nullopt;
  return position;
}

// --- Reading ------------------------------------------------------------------------------------

SnapshotCheck::SnapshotCheck(SnapshotFiles& files, std::string name, raft::ClusterId cluster_id,
                             raft::LogPosition position)
    : files_(files), name_(std::move(name)), cluster_id_(cluster_id), position_(position) {}

Result<std::optional<CheckedSnapshot>> SnapshotCheck::step() {
  const Bytes piece = TRY(files_.read(name_, offset_, kPieceBytes));
  offset_ += piece.size();
  Result<void> taken = reader_.take(piece.view());
  if (!taken) return damaged(std::move(taken.error().message));
  if (piece.size() == kPieceBytes) return std::nullopt;
  return finish();
}

CheckedSnapshot SnapshotCheck::finish() {
  Result<Snapshot> snapshot = reader_.finish();
  if (!snapshot) return damaged(std::move(snapshot.error().message));
  if (snapshot->meta.cluster_id != cluster_id_) return damaged("it has another cluster id");
  if (snapshot->meta.position != position_) return damaged("it has another log position");
  return *std::move(snapshot);
}

Result<std::optional<SnapshotFileScan::Outcome>> SnapshotFileScan::step() {
  const std::string name = snapshot_name(position_);
  const Bytes piece = TRY(files_.read(name, offset_, kPieceBytes));
  offset_ += piece.size();
  if (Result<void> taken = scan_.take(piece.view()); !taken)
    return DamagedSnapshot{name, std::move(taken.error().message)};
  if (piece.size() == kPieceBytes) return std::nullopt;
  Result<SnapshotSummary> found = scan_.finish();
  if (!found) return DamagedSnapshot{name, std::move(found.error().message)};
  if (found->cluster_id != cluster_id_ || found->file.position != position_)
    return DamagedSnapshot{name, "it has another cluster id or log position"};
  return found->file;
}

Result<std::optional<SnapshotFile>> newest_intact_snapshot(SnapshotFiles& files,
                                                           raft::ClusterId cluster_id) {
  const auto names = TRY(files.list());
  for (const raft::LogPosition& position : snapshots_among(names)) {
    SnapshotFileScan scan(files, cluster_id, position);
    auto scanned = scan.step();
    while (scanned && !*scanned) scanned = scan.step();
    if (!scanned) return std::unexpected(scanned.error());
    if (const auto* file = std::get_if<SnapshotFile>(&**scanned)) return *file;
  }
  return std::nullopt;
}

std::optional<SnapshotMeta> newest_snapshot_meta(SnapshotFiles& files, raft::ClusterId cluster_id) {
  for (const raft::LogPosition& position : snapshots_among(files.list().value_or(Names()))) {
    SnapshotReader reader;
    const Bytes start = files.read(snapshot_name(position), 0, kPieceBytes).value_or(Bytes());
    static_cast<void>(reader.take(start.view()));
    const SnapshotMeta* meta = reader.meta();
    if (meta != nullptr && meta->cluster_id == cluster_id) return *meta;
  }
  return std::nullopt;
}

Result<std::optional<Bytes>> read_snapshot(SnapshotFiles& files, raft::LogPosition position,
                                           std::uint64_t offset, std::size_t max_bytes) {
  const std::string name = snapshot_name(position);
  Result<Bytes> piece = files.read(name, offset, max_bytes);
  if (piece) return *std::move(piece);
  const auto names = files.list();
  if (names && !std::ranges::contains(*names, name)) return std::nullopt;
  return std::unexpected(piece.error());
}

Result<void> remove_unfinished_snapshots(SnapshotFiles& files) {
  const auto names = files.list();
  return names ? remove_unfinished(files, *names) : std::unexpected(names.error());
}

Result<RecoveredSnapshots> recover_snapshots(SnapshotFiles& files, raft::ClusterId cluster_id) {
  const auto names = TRY(files.list());
  TRY(remove_unfinished(files, names));
  RecoveredSnapshots recovered;
  for (const raft::LogPosition& position : snapshots_among(names)) {
    if (!recovered.newest) {
      CheckedSnapshot checked = TRY(check_whole(files, cluster_id, position));
      if (auto* snapshot = std::get_if<Snapshot>(&checked)) {
        recovered.files.push_back(snapshot->file);
        recovered.newest = std::move(*snapshot);
      } else {
        recovered.damaged.push_back(std::get<DamagedSnapshot>(std::move(checked)));
      }
      continue;
    }
    auto identified = TRY(identify(files, cluster_id, position));
    if (const auto* file = std::get_if<SnapshotFile>(&identified)) {
      recovered.files.push_back(*file);
    } else {
      recovered.damaged.push_back(std::get<DamagedSnapshot>(std::move(identified)));
    }
  }
  return recovered;
}

// --- Pruning ------------------------------------------------------------------------------------

Result<void> prune_snapshots(SnapshotFiles& files, std::span<const raft::LogPosition> keep) {
  const auto names = TRY(files.list());
  raft::Index newest;
  for (const raft::LogPosition& position : keep) newest = std::max(newest, position.index);
  bool removed_any = false;
  for (const raft::LogPosition& position : snapshots_among(names)) {
    if (position.index > newest || std::ranges::contains(keep, position)) continue;
    TRY(files.remove(snapshot_name(position)));
    removed_any = true;
  }
  if (!removed_any) return {};
  return files.sync_directory();
}

}  // namespace anchor::storage
