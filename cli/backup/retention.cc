#include "cli/backup/retention.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

#include "core/base/arithmetic.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

std::optional<Retention::Series> parse_series(std::string_view text) {
  using std::chrono::days;
  using std::chrono::hours;
  if (text.empty()) return std::nullopt;
  const auto count = parse_number(text.substr(0, text.size() - 1), 1, 10'000);
  if (!count) return std::nullopt;
  if (text.ends_with('h')) return Retention::Series{hours(1), *count};
  if (text.ends_with('d')) return Retention::Series{days(1), *count};
  if (text.ends_with('w')) return Retention::Series{days(7), *count};
  if (text.ends_with('y')) return Retention::Series{days(365), *count};
  return std::nullopt;
}

std::uint64_t in_ms(Duration duration) {
  return static_cast<std::uint64_t>(duration / 1ms);
}

// Returns the snapshot's time as the present clock would have given it, so that no recorded jump
// adds to its age. A jump may be recorded late or not at all, so the time never moves back beyond
// that of the name.
std::uint64_t adjusted_ms(const Catalog& catalog, const SnapshotObject& snapshot,
                          std::uint64_t now_ms) {
  std::uint64_t time_ms = snapshot.time_ms;
  std::uint64_t result_ms = time_ms;
  for (const JumpObject& object : catalog.jumps) {
    if (object.snapshot < snapshot.index) continue;
    const std::uint64_t age_ms = minus_or_zero(object.jump.from_ms, time_ms);
    time_ms = std::max(snapshot.time_ms, minus_or_zero(object.jump.to_ms, age_ms));
    // A reboot may undo the last jumps unseen. A later snapshot must show that, as `now_ms` may
    // lag.
    const SnapshotObject& newest = catalog.snapshots.back();
    const bool is_undone = newest.index > object.snapshot &&
                           object.jump.to_ms > std::max(now_ms, newest.time_ms) + kClocksDifferMs;
    if (!is_undone) result_ms = time_ms;
  }
  return result_ms;
}

// Returns the snapshots at which the log could begin. Leaves out those that seem older than an
// earlier one, since the clock was behind then. Also leaves out those of an earlier layout, which
// the log may not continue (Catalog::spans).
std::vector<SnapshotObject> before_window(const Catalog& catalog, Duration window,
                                          std::uint64_t now_ms) {
  std::vector<SnapshotObject> old;
  std::uint64_t latest_ms = 0;
  for (const SnapshotObject& snapshot : catalog.snapshots) {
    const std::uint64_t time_ms = adjusted_ms(catalog, snapshot, now_ms);
    if (time_ms < latest_ms || time_ms > now_ms + kClocksDifferMs) continue;
    latest_ms = time_ms;
    if (snapshot.layout < catalog.snapshots.back().layout) continue;
    if (snapshot.index > catalog.expired_index && latest_ms + in_ms(window) <= now_ms)
      old.push_back(snapshot);
  }
  return old;
}

Result<void> remove_expired_log(ObjectStore& store, const Catalog& catalog,
                                const std::function<bool()>& may_remove) {
  constexpr std::size_t kBatch = 10'000;
  for (bool more = catalog.expired_index > 0; std::exchange(more, false);) {
    const auto segments = TRY(list_all_layouts<SegmentObject>(
        store, catalog.cluster_id, kLogFolder, numbered(0, catalog.expired_index + 1, kBatch)));
    for (const SegmentObject& segment : segments) {
      if (segment.last > catalog.expired_index) continue;
      if (!may_remove()) return {};
      TRY(store.remove(path_of(catalog.cluster_id, segment)));
      more = true;
    }
  }
  return {};
}

Result<void> remove_uploads_of(ObjectStore& store, const Catalog& catalog, Layout layout,
                               const std::function<bool()>& may_remove) {
  const std::string folder = cluster_folder(catalog.cluster_id, layout);
  TRY(store.remove_unfinished(folder + kSnapshotFolder, [&](std::string_view name) {
    const auto snapshot = SnapshotObject::parse({std::string(name)});
    return snapshot && !catalog.snapshots.empty() &&
           snapshot->index <= catalog.snapshots.back().index && may_remove();
  }));
  return store.remove_unfinished(folder + kLogFolder, [&](std::string_view name) {
    const auto segment = SegmentObject::parse({std::string(name)});
    return segment && !catalog.segments.empty() && segment->last <= catalog.segments.back().last &&
           may_remove();
  });
}

}  // namespace

Result<Retention> parse_retention(std::string_view text) {
  // Not in lower case: 6M is no number of minutes.
  const std::string_view terms = unquoted(text);
  Retention retention;
  if (terms == "all") return retention;
  const Error invalid{
      "expected 'all', or a duration and then numbers of hours, days, weeks or "
      "years, such as 24h,7d,4w"};
  for (const auto part : std::views::split(terms, ',')) {
    const std::string_view term = trimmed({part.begin(), part.end()});
    const auto series = parse_series(term);
    if (retention.window) {
      if (!series) return std::unexpected(invalid);
      retention.series.push_back(*series);
    } else if (series) {
      retention.window = series->period * static_cast<std::int64_t>(series->count);
    } else if (const auto window = parse_duration(term); window && *window >= 1s) {
      retention.window = *window;
    } else {
      return std::unexpected(invalid);
    }
  }
  if (!retention.window) return std::unexpected(invalid);
  return retention;
}

std::string retention_text(const Retention& retention) {
  if (!retention.window) return "nothing expires without --keep";
  std::string text = "keeping every revision for " + duration_text(*retention.window);
  for (const auto& [period, count] : retention.series)
    text +=
        ", then " + std::to_string(count) + " snapshots at intervals of " + duration_text(period);
  return text;
}

std::vector<SnapshotObject> choose_kept(
    const Catalog& catalog, const Retention& retention, std::uint64_t now_ms,
    const std::function<bool(const SnapshotObject&)>& is_sound) {
  if (!retention.window) return {};
  std::map<std::string, bool> verdicts;
  const auto is_good = [&](const SnapshotObject& snapshot) {
    const auto [verdict, is_new] = verdicts.try_emplace(snapshot.name());
    if (is_new) verdict->second = is_sound(snapshot);
    return verdict->second;
  };
  const std::vector<SnapshotObject> old = before_window(catalog, *retention.window, now_ms);
  const auto base = std::find_if(old.rbegin(), old.rend(), is_good);
  if (base == old.rend()) return {};
  // The first sound snapshot of a period stays its choice when later ones are added.
  // After a jump, the clock may pass through a period for the second time.
  std::map<std::tuple<Duration, std::uint64_t, std::ptrdiff_t>, const SnapshotObject*> choices;
  std::vector<SnapshotObject> kept;
  for (const SnapshotObject& snapshot : catalog.snapshots) {
    if (snapshot.index >= base->index) break;
    const std::uint64_t time_ms = adjusted_ms(catalog, snapshot, now_ms);
    const auto setbacks = std::ranges::count_if(catalog.jumps, [&](const JumpObject& object) {
      return object.snapshot < snapshot.index && object.jump.to_ms < object.jump.from_ms;
    });
    bool stays = false;
    for (const auto& [period, count] : retention.series) {
      // A jump moves the period as a whole, so that it does not end sooner.
      const std::uint64_t number = snapshot.time_ms / in_ms(period);
      if ((number + count + 1) * in_ms(period) + (time_ms - snapshot.time_ms) <= now_ms) continue;
      const SnapshotObject*& choice = choices[{period, number, setbacks}];
      if (choice != nullptr && is_good(*choice)) continue;
      choice = &snapshot;
      stays = true;
    }
    if (stays) kept.push_back(snapshot);
  }
  kept.push_back(*base);
  return kept;
}

std::uint64_t next_expiry_ms(const Catalog& catalog, const Retention& retention,
                             std::uint64_t now_ms) {
  std::uint64_t next_ms = UINT64_MAX;
  if (!retention.window) return next_ms;
  for (const SnapshotObject& snapshot : catalog.snapshots) {
    const std::uint64_t leaves_ms =
        adjusted_ms(catalog, snapshot, now_ms) + in_ms(*retention.window);
    if (leaves_ms > now_ms) next_ms = std::min(next_ms, leaves_ms);
  }
  return next_ms;
}

std::pair<std::string, std::string> declaration_of(const Catalog& catalog,
                                                   const std::vector<SnapshotObject>& kept) {
  std::vector<std::string> names(kept.size());
  std::ranges::transform(kept, names.begin(), &SnapshotObject::name);
  return {catalog.path(KeptObject{kept.back().index}.name()), kept_text(names)};
}

Result<void> remove_expired(ObjectStore& store, const Catalog& catalog,
                            const std::function<bool()>& may_remove) {
  // Without the snapshot that replaces them, the expired objects may be all that is left.
  if (!catalog.has_base()) return {};
  TRY(remove_expired_log(store, catalog, may_remove));
  for (const std::string& path : catalog.expired) {
    if (!may_remove()) return {};
    TRY(store.remove(path));
  }
  return {};
}

Result<void> remove_obsolete_uploads(ObjectStore& store, const Catalog& catalog,
                                     const std::function<bool()>& may_remove) {
  for (const Layout layout : kLayouts) {
    TRY(remove_uploads_of(store, catalog, layout, may_remove));
  }
  return {};
}

Result<void> remove_old_claims(ObjectStore& store, const Catalog& catalog,
                               const std::function<bool()>& may_remove) {
  const auto claims = TRY(list_objects<ClaimObject>(store, catalog.path(kClaimFolder)));
  for (std::size_t at = 0; at + 2 < claims.size() && may_remove(); ++at) {
    TRY(store.remove(catalog.path(claims[at].name())));
  }
  return {};
}

}  // namespace anchor::cli::backup
