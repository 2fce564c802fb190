#include "cli/backup/backup_source.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <ranges>
#include <thread>
#include <utility>

#include "cli/backup/backup_timeline.h"
#include "cli/backup/typed_time.h"
#include "cli/http/cluster_probe.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"
#include "io/system/wall_clock.h"
#include "io/text/human_text.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kListHint = "'anchorctl backup list' shows what can be restored";
// A running agent is a few seconds behind.
constexpr std::uint64_t kUsualLagMs = 10'000;
// An idle agent saves requests to a bucket.
constexpr Duration kIdleLagInBucket = 150s;

std::uint64_t end_ms_of(const SpansOfClusters& all, const Catalog& catalog) {
  const std::vector<Span>& spans = all.at(catalog.cluster_id);
  return spans.empty() ? 0 : std::max(spans.back().end.time_ms, catalog.snapshots.back().time_ms);
}

bool reaches(const Span& span, const Point& point) {
  const SnapshotObject& first = span.snapshots.front();
  if (point.revision)
    return first.revision <= *point.revision && *point.revision <= span.end.revision;
  // The clock may have been ahead at the first snapshot.
  return std::ranges::min(span.snapshots, {}, &SnapshotObject::time_ms).time_ms <=
         point.time_ms.value_or(UINT64_MAX);
}

// Returns the highest index that a snapshot from before the point can have.
std::uint64_t last_index_before(const Catalog& catalog, const Point& point) {
  return point.time_ms ? Timeline(catalog).index_at(*point.time_ms) : UINT64_MAX;
}

std::string describe_jump(const ClockJump& jump) {
  return "a clock jumped from " + local_time_text(jump.from_ms) + " to " +
         local_time_text(jump.to_ms) + " while the backup was written";
}

// Returns the catalog's last span that has the point, or begins before it.
std::optional<Span> span_with(const SpansOfClusters& all, const Catalog& catalog,
                              const Point& point) {
  const std::uint64_t last_index = last_index_before(catalog, point);
  for (const Span& span : std::views::reverse(all.at(catalog.cluster_id))) {
    if (reaches(span, point) && span.snapshots.front().index <= last_index) return span;
  }
  return std::nullopt;
}

// Returns the clusters that restores connect with this one, in any direction, and itself.
std::vector<raft::ClusterId> family_of(raft::ClusterId id, const std::vector<Catalog>& catalogs) {
  std::vector<raft::ClusterId> family{id};
  for (std::size_t at = 0; at < family.size(); ++at) {
    for (const Catalog& catalog : catalogs) {
      const raft::ClusterId other = catalog.cluster_id;
      if ((is_successor(other, family[at]) || is_successor(family[at], other)) &&
          std::ranges::count(family, other) == 0)
        family.push_back(other);
    }
  }
  return family;
}

// Requires: both have a snapshot.
bool ran_together(const SpansOfClusters& all, const Catalog& one, const Catalog& other) {
  return end_ms_of(all, one) > other.snapshots.front().time_ms &&
         end_ms_of(all, other) > one.snapshots.front().time_ms;
}

std::string describe_cluster(const SpansOfClusters& all, const Catalog& catalog) {
  return hex16(catalog.cluster_id.value()) + " (until " + local_time_text(end_ms_of(all, catalog)) +
         ")";
}

// The times in names are by an agent's clock, and those in the log by a leader's.
bool precedes(const SnapshotObject& snapshot, const Point& point) {
  if (point.revision) return snapshot.revision <= *point.revision;
  return snapshot.time_ms + kClocksDifferMs <= point.time_ms.value_or(UINT64_MAX);
}

bool can_continue(const Replay& replay, const Source::Place& place, const Point& point) {
  return replay.cluster_id() == place.catalog->cluster_id &&
         replay.index() >= place.span.snapshots.front().index &&
         replay.index() <= place.span.last_index &&
         replay.store().revision().value() <= point.revision.value_or(UINT64_MAX) &&
         replay.time().to_ms <= point.time_ms.value_or(UINT64_MAX);
}

}  // namespace

Result<Point> parse_time_point(std::string_view text) {
  const auto time_ms = TRY(parse_typed_time(text, io::unix_now_ms()));
  return Point{.time_ms = time_ms, .is_relative = is_relative_time(text)};
}

Result<Point> parse_point(std::string_view text) {
  if (parse_number(trimmed(text))) {
    const auto revision = parse_number(trimmed(text), 1, io::kLastNumber);
    return revision ? Result<Point>({.revision = *revision}) : std::unexpected(revision.error());
  }
  auto point = parse_time_point(text);
  if (point) return point;
  return failure("expected a revision or a time: " + point.error().message);
}

Argument SourceFlags::declare_place(Arguments& arguments, const char* from_kind,
                                    const char* from_help) {
  Argument from = arguments.text("--from", from_kind, from_help, url);
  arguments.texts("--key-file", "FILE", "the key of an encrypted backup; repeat it for each key",
                  key_files);
  arguments.add("--cluster", "ID", "read only this cluster's backup, if the URL has several",
                [this](const std::string& text) -> Result<void> {
                  cluster_id = parse_cluster_id(lower_case(trimmed(text)));
                  if (cluster_id) return {};
                  return failure("expected 16 hexadecimal digits, as 'backup list' shows them");
                });
  return from;
}

Argument SourceFlags::declare(Arguments& arguments, const char* from_kind, const char* from_help) {
  Argument from = declare_place(arguments, from_kind, from_help);
  stale.declare(arguments, "accept older data than asked for, or a time despite a wrong clock");
  partial.declare(arguments, "accept a result that lacks parts");
  return from;
}

Result<void> SourceFlags::check_without_backup(const std::vector<Point>& points) const {
  if (!key_files.empty() || cluster_id)
    return failure("--key-file and --cluster need --from with a backup");
  if (std::ranges::any_of(points, [](const Point& p) { return p.time_ms.has_value(); }))
    return failure("only a backup knows times; give a revision, or --from with a backup");
  return {};
}

bool names_backup(const std::string& url) {
  std::error_code missing;
  if (url.contains("://") || has_s3_scheme(url)) return true;
  for (std::filesystem::directory_iterator at(url, missing), end; !missing && at != end;
       at.increment(missing)) {
    if (parse_cluster_id(at->path().filename().string())) return true;
  }
  return false;
}

std::string Age::text() const {
  return "complete up to " + local_time_text(complete_ms) + ", " +
         (ahead_ms > kClockJumpMs ? "which is in the future" : monitor::span_of_time(age) + " ago");
}

std::expected<Source, Failure> Source::open(const SourceFlags& flags, const Context& context,
                                            const Point& wanted) {
  auto source = open_silently(flags, context);
  if (source && wanted.time_ms && !flags.stale.is_given && source->await_agent(*wanted.time_ms))
    source = open_silently(flags, context);
  if (!source) {
    if (source.error().code == ExitCode::kUnreachable) source.error().code = ExitCode::kLocalFile;
    return source;
  }
  for (const Catalog& catalog : source->catalogs_) {
    const Age age = source->age_of(catalog);
    if (age.complete_ms == 0 || age.is_replaced || source->warn_if_older(catalog, kOldAge))
      continue;
    const std::string cluster = " of cluster " + hex16(catalog.cluster_id.value());
    print_note("the backup" + (source->catalogs_.size() > 1 ? cluster : "") + " is " + age.text(),
               context);
  }
  return source;
}

Duration Source::usual_lag() const {
  const bool is_bucket = has_s3_scheme(archive_->store->location(""));
  return std::chrono::milliseconds(kUsualLagMs) + (is_bucket ? kIdleLagInBucket : Duration());
}

// Only the next claim tells an idle cluster from one whose agent has died.
bool Source::await_agent(std::uint64_t time_ms) const {
  const Catalog& catalog = catalogs_.back();
  const Age age = age_of(catalog);
  if (!catalog.claim || age.complete_ms >= time_ms || age.age >= usual_lag() ||
      time_ms > io::unix_now_ms() + kUsualLagMs) {
    return false;
  }
  const GlobalOptions& options = context_->options;
  Duration patience = usual_lag() - age.age;
  if (!options.default_timeout) patience = std::min(patience, options.timeout);
  const auto end = std::chrono::steady_clock::now() + patience;
  print_note("waiting up to " + monitor::span_of_time(patience) + " for the agent to reach " +
                 local_time_text(time_ms),
             *context_);
  for (Duration pause = 50ms; std::chrono::steady_clock::now() < end;
       pause = std::min<Duration>(2 * pause, 1s)) {
    std::this_thread::sleep_for(pause);
    const auto claim = newest_claim(*archive_->store, catalog.cluster_id, catalog.claim->number);
    if (claim && *claim && (*claim)->time_ms >= time_ms) return true;
  }
  return false;
}

Age Source::age_of(const Catalog& catalog) const {
  const std::vector<Span>& spans = spans_.at(catalog.cluster_id);
  if (spans.empty()) return {};
  const std::uint64_t complete_ms = spans.back().end.time_ms > 0
                                        ? spans.back().end.time_ms
                                        : spans.back().snapshots.back().time_ms;
  const std::vector<raft::ClusterId> family = family_of(catalog.cluster_id, catalogs_);
  const auto replaces = [&](const Catalog& other) {
    return end_ms_of(spans_, other) > end_ms_of(spans_, catalog) &&
           std::ranges::count(family, other.cluster_id) > 0 &&
           !ran_together(spans_, catalog, other);
  };
  const auto age_ms = static_cast<std::int64_t>(io::ms_since(complete_ms));
  return {complete_ms, std::chrono::milliseconds(age_ms), std::ranges::any_of(catalogs_, replaces),
          minus_or_zero(complete_ms, io::unix_now_ms())};
}

bool Source::warn_if_older(const Catalog& catalog, Duration limit) const {
  const Age age = age_of(catalog);
  const bool is_ahead = age.ahead_ms > kClocksDifferMs;
  if (age.is_replaced || (age.age <= limit && !is_ahead)) return false;
  const std::string finding = is_ahead ? " has an unknown age: it is " + age.text() +
                                             "; check this machine's clock and the agent's"
                                       : " is old: it is " + age.text() +
                                             " by this machine's clock, and lacks all later writes";
  print_warning("the backup of cluster " + hex16(catalog.cluster_id.value()) + finding, *context_);
  return true;
}

std::expected<Source, Failure> Source::open_silently(const SourceFlags& flags,
                                                     const Context& context) {
  auto archive = open_archive(flags.url.value_or(""), flags.key_files, context.options.environment);
  if (!archive) return std::unexpected(backup_failure(archive.error()));
  if (const auto warning = archive->store->warning(); !warning.empty())
    print_warning(warning, context);
  Source source(flags, context);
  source.archive_ = std::make_shared<const Archive>(*std::move(archive));
  auto catalogs = read_catalogs(*source.archive_->store);
  if (!catalogs && catalogs.error().kind == Error::Kind::kUnreachable)
    return std::unexpected(Failure{ExitCode::kUnreachable, catalogs.error().message});
  if (!catalogs) return std::unexpected(backup_failure(catalogs.error()));
  std::vector<std::pair<std::uint64_t, Catalog*>> by_end;
  for (Catalog& catalog : *catalogs) {
    source.highest_revision_ = std::max(source.highest_revision_, catalog.highest_revision());
    if (catalog.cluster_id != flags.cluster_id.value_or(catalog.cluster_id)) continue;
    source.spans_[catalog.cluster_id] = catalog.spans();
    by_end.emplace_back(end_ms_of(source.spans_, catalog), &catalog);
  }
  std::ranges::sort(by_end);
  for (const auto& [end_ms, catalog] : by_end) source.catalogs_.push_back(std::move(*catalog));
  if (!by_end.empty()) return source;
  const std::string place = source.archive_->store->location("");
  if (!catalogs->empty()) {
    return std::unexpected(
        Failure{ExitCode::kNotFound, place + " has no backup of this cluster", kListHint});
  }
  return std::unexpected(Failure{ExitCode::kNotFound, "found no backup in " + place,
                                 "give the URL of 'anchorctl backup run --to', without a cluster's "
                                 "folder; 'anchorctl snapshot' reads snapshot files"});
}

void Source::prefer(raft::ClusterId cluster_id, const Point& point) {
  const auto has_point = [&](const Catalog& catalog) {
    return catalog.cluster_id == cluster_id && span_with(spans_, catalog, point);
  };
  if (std::ranges::any_of(catalogs_, has_point)) std::erase_if(catalogs_, std::not_fn(has_point));
}

std::expected<Source::Place, Failure> Source::find(const Point& point) const {
  std::vector<const Catalog*> candidates;
  std::optional<Place> best;
  for (const Catalog& catalog : catalogs_) {
    auto span = span_with(spans_, catalog, point);
    if (!span) continue;
    candidates.push_back(&catalog);
    best = {&catalog, *std::move(span)};
  }
  if (!best) {
    const std::string what = point.revision  ? "revision " + std::to_string(*point.revision)
                             : point.time_ms ? "data from " + local_time_text(*point.time_ms)
                                             : "snapshot yet";
    return std::unexpected(Failure{ExitCode::kNotFound, "the backup has no " + what, kListHint});
  }
  const std::vector<raft::ClusterId> family = family_of(best->catalog->cluster_id, catalogs_);
  for (const Catalog* other : candidates) {
    const bool was_replaced = std::ranges::count(family, other->cluster_id) > 0 &&
                              !is_successor(other->cluster_id, best->catalog->cluster_id) &&
                              !ran_together(spans_, *other, *best->catalog);
    if (other == best->catalog || was_replaced) continue;
    return std::unexpected(
        Failure{ExitCode::kUsage,
                "several clusters were backed up here: " + describe_cluster(spans_, *other) +
                    " and " + describe_cluster(spans_, *best->catalog),
                "choose one with --cluster ID; 'anchorctl backup list' shows them"});
  }
  if (const Result<void> fits = best->catalog->check_some_key(*archive_); !fits)
    return std::unexpected(backup_failure(fits.error()));
  return *std::move(best);
}

Failure Source::explained(const Error& error, const Place& place, std::string hint) const {
  if (error.kind == Error::Kind::kUnreachable) {
    hint = "nothing is known to be wrong with the backup; try again when it can be reached";
  } else if (error.kind == Error::Kind::kMissing) {
    const auto present = read_recent_catalog(*archive_->store, place.catalog->cluster_id);
    if (present && present->expired_index > place.catalog->expired_index) {
      hint =
          "the agent's --keep has let it expire meanwhile; try again, and stop the agent first if "
          "you need the oldest revisions";
    }
  }
  return {ExitCode::kLocalFile, error.message, std::move(hint)};
}

std::expected<Replay, Failure> Source::begin(const Place& place, const Point& point) const {
  const std::vector<SnapshotObject>& snapshots = place.span.snapshots;
  const std::uint64_t last_index = last_index_before(*place.catalog, point);
  for (std::size_t at = snapshots.size() - 1;; --at) {
    if (at > 0 && (!precedes(snapshots[at], point) || snapshots[at].index > last_index)) continue;
    auto replay = Replay::begin(archive_, place.catalog->cluster_id, place.span, snapshots[at]);
    if (replay) return *std::move(replay);
    if (at == 0 || replay.error().kind == Error::Kind::kUnreachable)
      return std::unexpected(explained(replay.error(), place));
    print_warning(replay.error().message + "; using an earlier snapshot", *context_);
  }
}

std::string Source::lack_at(const Place& place, const Point& point) const {
  const Catalog& catalog = *place.catalog;
  const Span& span = place.span;
  if (point.revision || point.time_ms.value_or(UINT64_MAX) <= span.last_ms()) return {};
  const std::string after = "after revision " + std::to_string(span.end.revision) +
                            (span.end.time_ms > 0 ? ", " + local_time_text(span.end.time_ms) : "");
  if (span.last_index <
      std::max(catalog.last_known_index(), spans_.at(catalog.cluster_id).back().last_index)) {
    const std::vector<std::string> missing = catalog.missing();
    return "the backup has a gap, and lacks the writes " + after +
           (missing.empty() ? "" : " (" + missing.back() + ")");
  }
  if (point.time_ms) {
    return "the backup does not reach " + local_time_text(*point.time_ms) +
           ": it lacks any writes " + after;
  }
  // While the agent works, the cluster is often a little ahead.
  if (span.end.revision < catalog.highest_revision() && age_of(catalog).age > usual_lag()) {
    return "the cluster had reached revision " + std::to_string(catalog.highest_revision()) +
           ", but the backup may lack the writes " + after;
  }
  for (const Catalog& other : catalogs_) {
    if (other.snapshots.empty() && !other.segments.empty() &&
        other.segments.back().reached.time_ms > span.end.time_ms) {
      return "the newer backup of cluster " + hex16(other.cluster_id.value()) +
             " has no snapshot, so its writes cannot be read";
    }
  }
  return {};
}

std::expected<void, Failure> Source::accept_wrong_clock(const std::string& cause) const {
  if (flags_.stale.is_given && std::exchange(has_warned_of_clock_, true)) return {};
  return flags_.stale.accept(
      {ExitCode::kFailed, cause + ", so the time may select the wrong revision",
       "give a revision instead; 'anchorctl history' finds one"},
      *context_);
}

std::expected<void, Failure> Source::check_clocks(const Catalog& catalog,
                                                  const Point& point) const {
  if (!point.time_ms) return {};
  if (const auto jump = Timeline(catalog).jump_affecting(*point.time_ms))
    return accept_wrong_clock(describe_jump(*jump));
  if (!point.is_relative) return {};
  const Age age = age_of(catalogs_.back());
  const std::string meaning = "by this machine's clock, the time means " +
                              local_time_text(*point.time_ms) + ", and the backup is " + age.text();
  if (age.ahead_ms > kClockJumpMs)
    return accept_wrong_clock(meaning + "; one of the two clocks is wrong");
  // A stopped agent is far more likely than a clock that is ahead.
  if (age.age > usual_lag()) {
    print_warning(meaning + "; if the agent is up to date, one of the two clocks is wrong",
                  *context_);
  }
  return {};
}

std::expected<void, Failure> Source::check_point(const Place& place, const Point& point) const {
  TRY(check_clocks(*place.catalog, point));
  const std::string lack = lack_at(place, point);
  if (lack.empty()) return {};
  return flags_.stale.accept({ExitCode::kFailed, lack, kListHint}, *context_);
}

std::expected<void, Failure> Source::check_replay(const Replay& replay, bool has_time) const {
  if (replay.unknown_commands() > 0) {
    auto accepted =
        flags_.partial.accept({ExitCode::kFailed,
                               "the result lacks " + grouped(replay.unknown_commands()) +
                                   " of the log's commands, which this version cannot decode",
                               "use a newer anchorctl"},
                              *context_);
    if (!accepted) return accepted;
  }
  if (!has_time) return {};
  const ClockSigns& signs = replay.clock_signs();
  if (signs.setback) return accept_wrong_clock(describe_jump(*signs.setback));
  if (signs.differ_ms <= kUsualLagMs) return {};
  return accept_wrong_clock("a leader's clock and the agent's differed by " +
                            std::to_string(signs.differ_ms / 1000) + " s");
}

std::expected<void, Failure> Source::accept_gap(const std::string& cause) const {
  return flags_.partial.accept({ExitCode::kFailed, cause, kListHint}, *context_);
}

std::expected<Replay, Failure> Source::advance_within(Place place, const Point& point,
                                                      std::optional<Replay> earlier,
                                                      bool may_end_early) const {
  while (true) {
    auto replay = earlier ? *std::exchange(earlier, std::nullopt) : begin(place, point);
    if (!replay) return replay;
    Result<void> advanced = replay->advance(point);
    if (advanced && point.revision == replay->store().revision().value()) {
      advanced = replay->finish_revision();
      if (!advanced && !replay->has_wrong_data() &&
          advanced.error().kind != Error::Kind::kUnreachable) {
        print_warning(advanced.error().message +
                          "; changes of users, roles and settings from there on are not included",
                      *context_);
        return replay;
      }
    }
    if (advanced) return replay;
    std::erase_if(place.span.snapshots, [&](const SnapshotObject& snapshot) {
      return snapshot.index >= replay->origin().index;
    });
    const Error& error = advanced.error();
    if (replay->has_wrong_data() && !place.span.snapshots.empty()) {
      print_warning(error.message + "; using an earlier snapshot", *context_);
      continue;
    }
    Failure failed = explained(error, place, "'anchorctl backup verify' checks all objects");
    failed.cause += "; the log could be read up to " + describe_state(*replay);
    const bool is_lost = error.is_damage() || error.kind == Error::Kind::kMissing;
    if (!may_end_early || !is_lost || replay->has_wrong_data()) return std::unexpected(failed);
    TRY(flags_.stale.accept(failed, *context_));
    return replay;
  }
}

std::expected<Replay, Failure> Source::replay_to(const Point& point,
                                                 std::optional<Replay> earlier) const {
  const auto place = TRY(find(point));
  TRY(check_point(place, point));
  if (earlier && !can_continue(*earlier, place, point)) earlier.reset();
  auto replay = advance_within(place, point, std::move(earlier), /*may_end_early=*/!point.revision);
  if (!replay) return replay;
  if (point.revision && replay->store().revision().value() != *point.revision) {
    return std::unexpected(Failure{ExitCode::kNotFound,
                                   "the backup has no revision " + std::to_string(*point.revision),
                                   kListHint});
  }
  TRY(check_replay(*replay, point.time_ms.has_value()));
  return replay;
}

std::expected<bool, Failure> Source::ends_with_access_control(raft::ClusterId cluster_id) const {
  const auto catalog = std::ranges::find(catalogs_, cluster_id, &Catalog::cluster_id);
  const auto replay =
      TRY(advance_within({&*catalog, spans_.at(cluster_id).back()}, {}, std::nullopt,
                         /*may_end_early=*/false));
  return replay.store().access().enabled();
}

std::string describe_state(const Replay& replay) {
  return "revision " + std::to_string(replay.store().revision().value()) + " of cluster " +
         hex16(replay.cluster_id().value()) + " (written " + interval_text(replay.time()) + ")";
}

}  // namespace anchor::cli::backup
