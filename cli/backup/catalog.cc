#include "cli/backup/catalog.h"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "cli/backup/backup_timeline.h"
#include "cli/http/cluster_probe.h"
#include "core/base/crc32c.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

// Returns no names if the object is damaged. No snapshot expires then.
Result<std::vector<std::string>> read_kept(ObjectStore& store, const std::string& path) {
  constexpr std::size_t kMostBytes = 16 << 20;
  std::string text;
  TRY(store.read(path, [&](std::string_view bytes) -> Result<void> {
    text += bytes;
    return text.size() <= kMostBytes ? Result<void>()
                                     : failure(store.location(path) + " is too large");
  }));
  std::vector<std::string> names;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) names.push_back(line);
  if (!names.empty()) names.pop_back();
  return kept_text(names) == text ? names : std::vector<std::string>();
}

Result<void> set_expired_apart(ObjectStore& store, Catalog& catalog) {
  const auto marks = TRY(list_objects<KeptObject>(store, catalog.path(kKeptFolder)));
  if (marks.empty()) return {};
  auto kept = TRY(read_kept(store, catalog.path(marks.back().name())));
  catalog.expired_index = marks.back().index;
  const auto expires = [&](const std::string& path, bool expired) {
    if (expired) catalog.expired.push_back(path);
    return expired;
  };
  std::erase_if(catalog.segments, [&](const SegmentObject& segment) {
    return segment.last <= catalog.expired_index;
  });
  if (kept.empty()) return {};
  catalog.kept = std::move(kept);
  std::erase_if(catalog.snapshots, [&](const SnapshotObject& snapshot) {
    return expires(path_of(catalog.cluster_id, snapshot),
                   snapshot.index < catalog.expired_index &&
                       std::ranges::count(catalog.kept, snapshot.name()) == 0);
  });
  std::erase_if(catalog.jumps, [&](const JumpObject& jump) {
    return expires(catalog.path(jump.name()),
                   !catalog.snapshots.empty() && jump.snapshot < catalog.snapshots.front().index);
  });
  for (const KeptObject& mark : marks)
    expires(catalog.path(mark.name()), mark.index < catalog.expired_index);
  return {};
}

std::string missing_entries(std::uint64_t first, std::uint64_t last) {
  const std::string name = SegmentObject{.first = first}.name();
  return name.substr(0, name.find('-')) + "-* is missing: entries " + std::to_string(first) +
         " to " + std::to_string(last) + " of the log";
}

void extend(Reached& end, const Reached& other) {
  end = {std::max(end.revision, other.revision), std::max(end.time_ms, other.time_ms)};
}

// Returns for each layout the first position with a later one.
template <typename Object>
std::map<Layout, std::uint64_t> ends_of_layouts(const std::vector<Object>& objects) {
  std::map<Layout, std::uint64_t> ends;
  for (const Layout layout : kLayouts) {
    const auto later =
        std::ranges::find_if(objects, [=](const Object& each) { return each.layout > layout; });
    ends[layout] = later == objects.end() ? UINT64_MAX : later->position();
  }
  return ends;
}

std::set<std::string> suffixes_in(const Catalog& catalog) {
  std::set<std::string> all;
  for (const SnapshotObject& snapshot : catalog.snapshots) all.insert(snapshot.suffix);
  for (const SegmentObject& segment : catalog.segments) all.insert(segment.suffix);
  return all;
}

// An agent may work meanwhile. In this order, whatever an object refers to is listed after it.
Result<Catalog> read_catalog_from(ObjectStore& store, raft::ClusterId cluster_id,
                                  std::uint64_t first) {
  Catalog catalog{cluster_id};
  catalog.claim = TRY(newest_claim(store, cluster_id));
  catalog.segments =
      TRY(list_all_layouts<SegmentObject>(store, cluster_id, kLogFolder, numbered(first)));
  if (first > 0 && !catalog.segments.empty())
    catalog.unlisted_index = catalog.segments.front().first - 1;
  catalog.snapshots = TRY(list_all_layouts<SnapshotObject>(store, cluster_id, kSnapshotFolder));
  catalog.jumps = TRY(list_objects<JumpObject>(store, catalog.path(kClockFolder)));
  TRY(set_expired_apart(store, catalog));
  return catalog;
}

}  // namespace

std::string kept_text(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += name + "\n";
  return text + "crc32c " + std::to_string(crc32c(as_bytes(text))) + "\n";
}

std::uint64_t Span::size_bytes() const {
  std::uint64_t bytes = 0;
  for (const SnapshotObject& snapshot : snapshots) bytes += snapshot.size_bytes;
  for (const SegmentObject& segment : segments) bytes += segment.size_bytes;
  return bytes;
}

std::string Catalog::folder() const {
  return hex16(cluster_id.value()) + "/";
}

std::vector<Span> Catalog::spans() const {
  std::vector<Span> spans;
  auto next = segments.begin();
  const auto log_ends = ends_of_layouts(segments);
  const auto snapshot_ends = ends_of_layouts(snapshots);
  for (const SnapshotObject& snapshot : snapshots) {
    const bool is_covered = !spans.empty() && snapshot.index <= spans.back().last_index;
    // An older agent may store one more snapshot after the feature level was raised. That has the
    // agent's level, so the log cannot continue it.
    if (snapshot.index >= snapshot_ends.at(snapshot.layout) ||
        (is_covered && snapshot.index >= log_ends.at(snapshot.layout))) {
      continue;
    }
    if (!is_covered) spans.push_back({.last_index = snapshot.index});
    Span& span = spans.back();
    span.snapshots.push_back(snapshot);
    extend(span.end, snapshot.reached());
    // The log between an old snapshot and `expired_index` is gone, or goes soon.
    if (snapshot.index < expired_index) continue;
    for (; next != segments.end() && next->first <= span.last_index + 1; ++next) {
      if (next->last <= span.last_index) continue;
      span.segments.push_back(*next);
      span.last_index = next->last;
      extend(span.end, next->reached);
    }
  }
  // Without writes, only the claim says that time has passed.
  if (claim && !spans.empty() && std::max(claim->last, claim->snapshot) <= spans.back().last_index)
    extend(spans.back().end, {.time_ms = claim->time_ms});
  const Timeline timeline(*this);
  for (Span& span : spans) span.end.time_ms = timeline.end_ms_of(span);
  return spans;
}

std::vector<std::string> Catalog::missing() const {
  std::vector<std::string> found;
  std::set<std::uint64_t> needed_snapshots;
  std::uint64_t covered = std::max(expired_index, unlisted_index);
  for (const SegmentObject& segment : segments) {
    const std::uint64_t end = segment.gap_from > 0 ? segment.gap_from : segment.first;
    if (end > covered + 1) {
      found.push_back(covered > 0 ? missing_entries(covered + 1, end - 1)
                                  : "the objects before " + segment.name() + " are missing");
    }
    covered = std::max(covered, segment.last);
    needed_snapshots.insert(segment.snapshot);
  }
  if (claim) {
    if (claim->last > covered) found.push_back(missing_entries(covered + 1, claim->last));
    needed_snapshots.insert(claim->snapshot);
  }
  for (const SnapshotObject& snapshot : snapshots) needed_snapshots.erase(snapshot.index);
  for (const std::uint64_t index : needed_snapshots) {
    const std::string name = SnapshotObject{.index = index}.name();
    if (index > expired_index) found.push_back(name.substr(0, name.find('-')) + "-* is missing");
  }
  for (const std::string& name : kept) {
    if (std::ranges::count(snapshots, name, &SnapshotObject::name) == 0)
      found.push_back(name + " is missing");
  }
  if (expired_index > 0 && kept.empty())
    found.push_back(KeptObject{expired_index}.name() + " is damaged");
  return found;
}

std::uint64_t Catalog::last_known_index() const {
  std::uint64_t last = claim ? std::max(claim->last, claim->snapshot) : 0;
  for (const SegmentObject& segment : segments) last = std::max(last, segment.last);
  return last;
}

bool Catalog::has_base() const {
  return !kept.empty() && std::ranges::count(snapshots, kept.back(), &SnapshotObject::name) > 0;
}

std::uint64_t Catalog::highest_revision() const {
  std::uint64_t highest = 0;
  for (const SnapshotObject& snapshot : snapshots) highest = std::max(highest, snapshot.revision);
  for (const SegmentObject& segment : segments)
    highest = std::max(highest, segment.highest_revision);
  return highest;
}

Result<void> Catalog::check_key(const Archive& archive) const {
  std::set<std::string> others = suffixes_in(*this);
  std::erase_if(others, [&](const std::string& suffix) { return archive.opens(suffix); });
  if (others.empty()) return {};
  const std::string backup = "the backup in " + archive.store->location(folder());
  if (archive.keys.empty()) return failure(backup + " is encrypted; give its key with --key-file");
  const std::size_t dash = others.begin()->find('-');
  if (dash == std::string::npos)
    return failure(backup + " is not encrypted; omit --key-file, or use another URL");
  std::string given;
  for (const Key& key : archive.keys) given += (given.empty() ? "" : " and ") + key.id;
  return failure(backup + " is encrypted with the key " + others.begin()->substr(dash + 1) +
                 ", but --key-file has the key " + given + "; repeat the flag for each key");
}

Result<void> Catalog::check_some_key(const Archive& archive) const {
  const std::set<std::string> all = suffixes_in(*this);
  const auto is_open = [&](const std::string& suffix) { return archive.opens(suffix); };
  if (!all.contains(Archive().suffix()) && std::ranges::any_of(all, is_open)) return {};
  return check_key(archive);
}

Result<std::vector<raft::ClusterId>> list_clusters(ObjectStore& store) {
  const auto folders = TRY(store.list("", {}));
  std::vector<raft::ClusterId> ids;
  for (const Listed& folder : folders) {
    const auto id = parse_cluster_id(folder.name.substr(0, folder.name.size() - 1));
    if (id && folder.name.ends_with('/')) ids.push_back(*id);
  }
  std::ranges::sort(ids);
  return ids;
}

Result<std::optional<ClaimObject>> newest_claim(ObjectStore& store, raft::ClusterId cluster_id,
                                                std::uint64_t known) {
  constexpr std::size_t kPage = 500;
  const auto list_from = [&](std::uint64_t number, std::size_t most) {
    return list_objects<ClaimObject>(store, cluster_folder(cluster_id) + kClaimFolder,
                                     numbered(number, UINT64_MAX, most));
  };
  auto claims = list_from(known, kPage);
  if (claims && claims->empty() && known > 0) claims = list_from(0, kPage);
  if (claims && claims->size() > kPage / 2) {
    // Doubles the step while there are later claims, and then halves it.
    std::uint64_t number = claims->back().number;
    bool grows = true;
    for (std::uint64_t step = kPage; step >= kPage; step = grows ? 2 * step : step / 2) {
      claims = list_from(number + step, 1);
      if (!claims) break;
      if (!claims->empty()) number = claims->back().number;
      grows = grows && !claims->empty() && step < UINT32_MAX;
    }
    if (claims) claims = list_from(number, SIZE_MAX);
  }
  if (!claims) return std::unexpected(claims.error());
  return claims->empty() ? std::nullopt : std::optional(claims->back());
}

Result<Catalog> read_catalog(ObjectStore& store, raft::ClusterId cluster_id) {
  return read_catalog_from(store, cluster_id, 0);
}

Result<Catalog> read_recent_catalog(ObjectStore& store, raft::ClusterId cluster_id) {
  // The catalog cannot reuse this listing: it must list the snapshots after the log.
  const auto snapshots = TRY(list_all_layouts<SnapshotObject>(store, cluster_id, kSnapshotFolder));
  const std::uint64_t index = snapshots.empty() ? 0 : snapshots.back().index;
  // Names sort by the first entry, and a segment has any number of entries.
  for (std::uint64_t back = 1000; back < index; back *= 4) {
    const auto any = TRY(list_all_layouts<SegmentObject>(store, cluster_id, kLogFolder,
                                                         numbered(index - back, index + 1, 1)));
    if (!any.empty()) return read_catalog_from(store, cluster_id, index - back);
  }
  return read_catalog(store, cluster_id);
}

Result<std::vector<Catalog>> read_catalogs(ObjectStore& store) {
  const auto ids = TRY(list_clusters(store));
  std::vector<Catalog> catalogs;
  for (const raft::ClusterId id : ids) {
    const std::string folder = hex16(id.value()) + "/";
    const auto layouts = TRY(store.list(folder, {}));
    for (const Listed& layout : layouts) {
      if (layout.name.starts_with('v') && layout.name.ends_with('/') &&
          std::ranges::count(kLayouts, layout.name, layout_folder) == 0) {
        return failure(store.location(folder + layout.name) +
                       " has the layout of a later version; use a newer anchorctl");
      }
    }
    auto catalog = TRY(read_catalog(store, id));
    catalogs.push_back(std::move(catalog));
  }
  return catalogs;
}

Result<std::optional<Error>> objection_to_new_folder(const Archive& archive) {
  ObjectStore& store = *archive.store;
  for (const Layout layout : kLayouts) {
    const auto own =
        TRY(list_objects<SnapshotObject>(store, layout_folder(layout) + kSnapshotFolder));
    if (!own.empty())
      return Error{store.location("") +
                   " is a cluster's folder in a backup; give the URL without it"};
  }
  const auto ids = TRY(list_clusters(store));
  std::optional<Error> objection;
  for (const raft::ClusterId id : ids) {
    auto snapshots = TRY(list_all_layouts<SnapshotObject>(store, id, kSnapshotFolder));
    if (snapshots.empty()) continue;
    const Result<void> fits = Catalog{id, std::move(snapshots)}.check_some_key(archive);
    if (fits) return std::nullopt;
    objection = fits.error();
  }
  return objection;
}

}  // namespace anchor::cli::backup
