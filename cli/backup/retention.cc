#include "cli/backup/retention.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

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
  const auto begins_window = [&](const SnapshotObject& snapshot) {
    return snapshot.index > catalog.expired_index &&
           snapshot.time_ms + in_ms(*retention.window) <= now_ms && is_sound(snapshot);
  };
  const auto base =
      std::find_if(catalog.snapshots.rbegin(), catalog.snapshots.rend(), begins_window);
  if (base == catalog.snapshots.rend()) return {};
  // The first snapshot of a period stays its choice when later ones are added.
  std::set<std::pair<Duration, std::uint64_t>> represented;
  std::vector<SnapshotObject> kept;
  for (const SnapshotObject& snapshot : catalog.snapshots) {
    if (snapshot.index >= base->index) break;
    bool stays = false;
    for (const auto& [period, count] : retention.series) {
      const std::uint64_t number = snapshot.time_ms / in_ms(period);
      if (number + count >= now_ms / in_ms(period))
        stays |= represented.emplace(period, number).second;
    }
    if (stays) kept.push_back(snapshot);
  }
  kept.push_back(*base);
  return kept;
}

Result<void> record_kept(ObjectStore& store, const Catalog& catalog,
                         const std::vector<SnapshotObject>& kept) {
  std::vector<std::string> names(kept.size());
  std::ranges::transform(kept, names.begin(), &SnapshotObject::name);
  return store.write(catalog.path(KeptObject{kept.back().index}.name()), kept_text(names));
}

Result<void> remove_expired(ObjectStore& store, const Catalog& catalog,
                            const std::function<bool()>& may_remove) {
  for (const std::string& name : catalog.expired) {
    if (!may_remove()) return {};
    if (auto removed = store.remove(catalog.path(name)); !removed) return removed;
  }
  // An upload is obsolete once a finished object has come at least as far.
  Result<void> removed =
      store.remove_unfinished(catalog.path(kSnapshotFolder), [&](std::string_view name) {
        const auto snapshot = SnapshotObject::parse({std::string(name)});
        return snapshot && !catalog.snapshots.empty() &&
               snapshot->index <= catalog.snapshots.back().index && may_remove();
      });
  if (!removed) return removed;
  return store.remove_unfinished(catalog.path(kLogFolder), [&](std::string_view name) {
    const auto segment = SegmentObject::parse({std::string(name)});
    return segment && !catalog.segments.empty() && segment->last <= catalog.segments.back().last &&
           may_remove();
  });
}

}  // namespace anchor::cli::backup
