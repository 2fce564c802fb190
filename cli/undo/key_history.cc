#include "cli/undo/key_history.h"

#include <algorithm>
#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/http/resuming_watch.h"
#include "core/base/text.h"

namespace anchor::cli::undo {
namespace {

Failure after_newest(std::uint64_t revision) {
  return {.cause = "--rev begins after the newest revision, which is " + std::to_string(revision)};
}

// `first` is the oldest version that was shown, if there was one.
void note_compacted(const Selection& selection, const std::optional<Version>& first,
                    const Context& context) {
  constexpr const char* kHint = "a backup reaches further back: add --from URL";
  if (selection.is_one_key() && first && first->number > 1) {
    return print_note(first->number == 2
                          ? "1 older version of the key is gone: it was compacted"
                          : grouped(first->number - 1) +
                                " older versions of the key are gone: they were compacted",
                      context, kHint);
  }
  const auto oldest = context.client.send({.target = revision_target().add("revision", 1).text()});
  if (!oldest && oldest.error().server_code == "compacted")
    print_note("older changes may be gone: the beginning of the history was compacted", context,
               kHint);
}

// Replays the spans of one cluster.
class BackupHistory {
 public:
  BackupHistory(const backup::Source& source, const Selection& selection, const Period& period,
                const TakeEntry& take)
      : source_(source), selection_(selection), period_(period), take_(take) {}

  // Returns whether the span has changes after the beginning of the period.
  bool concerns(const backup::Span& span) const {
    if (!period_.from) return true;
    return period_.from->revision ? span.end.revision >= *period_.from->revision
                                  : span.end.time_ms >= period_.from->time_ms.value_or(0);
  }

  std::expected<void, Failure> replay(const backup::Source::Place& place) {
    const backup::Point from = period_.from.value_or(backup::Point{.revision = 0});
    auto replay = TRY(source_.begin(place, from));
    const backup::Replay::Observer observer{selection_.range(),
                                            std::bind_front(&BackupHistory::take_change, this)};
    Result<void> advanced = replay.advance(from);
    if (advanced) {
      const kv::ItemRef first =
          selection_.is_one_key() ? replay.store().find(selection_.key) : kv::ItemRef();
      if (first && first->mod_revision() > shown_) take_({Version::of(*first)});
      advanced = replay.advance(period_.to, &observer);
    }
    shown_ = replay.store().revision();
    if (advanced) return source_.check_replay(replay, from.time_ms || period_.to.time_ms);
    return std::unexpected(backup::backup_failure(advanced.error()));
  }

 private:
  Result<void> take_change(const kv::Change& change, backup::Interval time,
                           const backup::Author& author) const {
    take_({change.after
               ? Version::of(*change.after)
               : Version{.key = std::string(change.key()), .revision = change.revision.value()},
           !change.after, time, author,
           change.before ? std::optional(Version::of(*change.before)) : std::nullopt});
    return {};
  }

  const backup::Source& source_;
  const Selection& selection_;
  const Period& period_;
  const TakeEntry& take_;
  kv::Revision shown_;
};

}  // namespace

std::expected<HistoryEntry, Failure> entry_of_event(const std::string& type, const Json& change) {
  HistoryEntry entry{.version = {}, .deleted = type != "put"};
  if (entry.deleted) {
    entry.version.key = TRY(bytes_in(change, "key", "key_encoding"));
    entry.version.revision = number_in(change, "mod_revision");
  } else {
    entry.version = TRY(Version::of(change));
  }
  if (auto before = Version::of(change.value("prev", Json()))) entry.replaced = *std::move(before);
  return entry;
}

Result<Period> parse_period(std::string_view text) {
  const std::size_t dots = text.find("..");
  const std::string_view from = trimmed(text.substr(0, dots));
  const std::string_view to = dots == std::string_view::npos ? "" : trimmed(text.substr(dots + 2));
  if (from.empty() && to.empty()) return failure("expected A..B, such as 40..52");
  const auto first = from.empty() ? backup::Point() : backup::parse_point(from);
  const auto last = to.empty() ? backup::Point() : backup::parse_point(to);
  if (!first || !last) return std::unexpected(first ? last.error() : first.error());
  if (last->time_ms && first->time_ms > last->time_ms) {
    return failure(backup::local_time_text(first->time_ms.value_or(0)) + " is later than " +
                   backup::local_time_text(last->time_ms.value_or(0)) +
                   "; a time without a date is the last such time, and 'A..' ends now");
  }
  return Period{from.empty() ? std::nullopt : std::optional(*first), *last};
}

std::expected<void, Failure> history_in_cluster(const Selection& selection, const Period& period,
                                                bool wants_replaced, const Context& context,
                                                const TakeEntry& take) {
  // Finds the last revision, or checks that it exists.
  auto last =
      TRY(keys_in_cluster(context.client, {selection.key, Reach::kKey}, period.to.revision));
  if (period.from && period.from->revision > last.revision)
    return std::unexpected(after_newest(last.revision));
  std::optional<Version> first;
  const auto show = [&](const HistoryEntry& entry) {
    if (!first) first = entry.version;
    take(entry);
  };
  const auto take_event = [&](const std::string& type, const Json& change) -> WatchGoesOn {
    const auto entry = TRY(entry_of_event(type, change));
    if (entry.replaced && selection.is_one_key() && !first) show({*entry.replaced});
    show(entry);
    return true;
  };
  auto followed = follow_changes(context.client,
                                 {.key = selection.key,
                                  .prefix = !selection.is_one_key(),
                                  .previous = wants_replaced || selection.is_one_key(),
                                  .from = period.from ? period.from->revision.value_or(0) + 1 : 0,
                                  .to = last.revision},
                                 take_event);
  if (!followed && followed.error().server_code == "compacted")
    followed.error().hint = "give a later revision with --rev, or read a backup with --from URL";
  if (!followed) return followed;
  if (selection.is_one_key() && !first) {
    const auto unchanged = TRY(last.next());
    if (unchanged) show({*unchanged});
  }
  context.console.out.flush();
  if (!period.from) note_compacted(selection, first, context);
  return {};
}

std::expected<void, Failure> history_in_backup(const backup::Source& source,
                                               const Selection& selection, const Period& period,
                                               const Context& context, const TakeEntry& take) {
  const auto last = TRY(source.find(period.to));
  if (period.from && period.from->revision > last.span.end.revision)
    return std::unexpected(after_newest(last.span.end.revision));
  for (const backup::Point& point :
       {period.to, period.from.value_or(backup::Point{.revision = 0})}) {
    TRY(source.check_point(last, point));
  }
  for (const backup::Catalog& other : source.catalogs()) {
    if (&other == last.catalog) break;
    if (other.snapshots.empty()) continue;
    print_note("the changes of an earlier cluster are not shown", context,
               "add --cluster " + hex16(other.cluster_id.value()) + " for those of that cluster");
  }
  BackupHistory history(source, selection, period, take);
  std::optional<backup::Reached> previous;
  for (backup::Span& span : last.catalog->spans()) {
    if (span.last_index > last.span.last_index) break;
    // An old snapshot without a log has no changes.
    const bool is_last = span.last_index == last.span.last_index;
    if (!is_last && (span.segments.empty() || !history.concerns(span))) continue;
    const backup::SnapshotObject& first = span.snapshots.front();
    std::string gap;
    if (previous) {
      gap = "the backup lacks the changes after revision " + std::to_string(previous->revision) +
            " up to " + std::to_string(first.revision);
    } else {
      const std::string beginning = "the log of cluster " +
                                    hex16(last.catalog->cluster_id.value()) +
                                    " is read from revision " + std::to_string(first.revision) +
                                    " on, at " + backup::local_time_text(first.time_ms);
      if (!period.from) {
        print_note(beginning, context);
      } else if (period.from->revision.value_or(UINT64_MAX) < first.revision ||
                 period.from->time_ms.value_or(UINT64_MAX) < first.time_ms) {
        gap = beginning + "; its backup lacks the changes before";
      }
    }
    if (!gap.empty()) {
      TRY(source.accept_gap(gap));
    }
    previous = span.end;
    TRY(history.replay({last.catalog, std::move(span)}));
  }
  return {};
}

}  // namespace anchor::cli::undo
