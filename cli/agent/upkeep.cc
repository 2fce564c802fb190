#include "cli/agent/upkeep.h"

#include <algorithm>
#include <optional>
#include <string>

#include "cli/backup/backup_replay.h"

namespace anchor::cli::backup {
namespace {

// A pass is 20 to 30 requests.
constexpr Duration kIdlePass = std::chrono::minutes(40);

// Returns up to when the snapshots before this index, and their log, restore all writes.
std::uint64_t complete_before(const Catalog& catalog, std::uint64_t index) {
  std::uint64_t complete_ms = 0;
  for (const Span& span : catalog.spans()) {
    if (span.snapshots.front().index < index) complete_ms = span.end.time_ms;
  }
  return complete_ms;
}

}  // namespace

bool Upkeep::is_due() {
  const std::uint64_t stored_index = work_.progress.claim().last;
  const auto now = BootClock::now();
  if (work_.reserve.is_in_use()) return true;
  const bool has_reason =
      stored_index != passed_index_ || work_.progress.present_ms() >= next_expiry_ms_;
  if (now >= (has_reason ? next_pass_ : next_idle_pass_)) return true;
  if (now < next_glance_ || stored_index == glanced_index_) return false;
  next_glance_ = now + 20 * agent_.options.interval;
  glanced_index_ = stored_index;
  return work_.written.are_newest_intact(store_) == false;
}

void Upkeep::run() {
  constexpr const char* kTask = "checking the backup and removing expired objects";
  const std::uint64_t stored_index = work_.progress.claim().last;
  Result<void> done = pass();
  if (const Result<void> restored = work_.reserve.restore(); done) done = restored;
  done ? agent_.log.succeeded(kTask) : agent_.log.failed(kTask, done.error().message);
  const Duration window = agent_.options.retention.window.value_or(Duration::max());
  passed_index_ = glanced_index_ = stored_index;
  next_glance_ = BootClock::now() + 20 * agent_.options.interval;
  next_pass_ = BootClock::now() + std::min(window / 4, (done ? 600 : 20) * agent_.options.interval);
  next_idle_pass_ = next_pass_;
  if (done && agent_.pays_for_requests()) next_idle_pass_ = BootClock::now() + kIdlePass;
}

void Upkeep::record_jumps() {
  constexpr const char* kTask = "recording a jump of this machine's clock";
  if (BootClock::now() < next_record_) return;
  while (const auto jump = agent_.clock.unrecorded_jump()) {
    if (const Result<void> done = record(*jump); !done) {
      next_record_ = BootClock::now() + agent_.options.interval;
      return agent_.log.failed(kTask, done.error().message);
    }
    agent_.clock.jump_recorded();
    agent_.log.succeeded(kTask);
    agent_.log.warn("this machine's clock has jumped from " + local_time_text(jump->from_ms) +
                    " to " + local_time_text(jump->to_ms) + "; nothing expires sooner for that");
    next_expiry_ms_ = 0;
  }
}

Result<void> Upkeep::record(const ClockJump& jump) {
  const auto catalog = TRY(read_recent_catalog(store_, work_.cluster_id));
  const JumpObject object{catalog.jumps.empty() ? 1 : catalog.jumps.back().number + 1,
                          catalog.snapshots.empty() ? 0 : catalog.snapshots.back().index, jump};
  return work_.reserve.write(catalog.path(object.name()), "");
}

// `stored` is the progress from before the catalog was read.
void Upkeep::check(const Catalog& catalog, const ClaimObject& stored) {
  for (const std::string& missing : catalog.missing())
    agent_.log.warn(store_.location(catalog.folder()) + ": " + missing);
  const std::vector<Span> spans = catalog.spans();
  const bool is_short =
      stored.snapshot > 0 &&
      (spans.empty() || spans.back().last_index < std::max(stored.last, stored.snapshot));
  const std::optional<std::string> changed = work_.written.take_changed(catalog);
  if (!is_short && !changed) return;
  ++agent_.meters.failures;
  agent_.log.warn((changed ? store_.location(*changed) + " is not what this agent wrote"
                           : store_.location(catalog.folder()) + " has lost objects") +
                  "; storing a new snapshot");
  work_.progress.forget_snapshot(changed ? 0 : complete_before(catalog, UINT64_MAX));
}

Result<std::vector<SnapshotObject>> Upkeep::snapshots_to_keep(const Catalog& catalog) {
  std::optional<Error> unreachable;
  const auto is_sound = [&](const SnapshotObject& snapshot) {
    // The operator has given up its key. It then expires with its period.
    if (!agent_.archive.opens(snapshot.suffix) || unreachable) return false;
    const auto scanned = scan_snapshot(agent_.archive, work_.cluster_id, snapshot);
    if (scanned) return true;
    if (scanned.error().kind == Error::Kind::kUnreachable) {
      unreachable = scanned.error();
      return false;
    }
    agent_.log.failed("checking a snapshot", scanned.error().message);
    if (snapshot.name() == catalog.snapshots.back().name())
      work_.progress.forget_snapshot(complete_before(catalog, snapshot.index));
    return false;
  };
  const std::uint64_t now_ms = work_.progress.present_ms();
  // Ages are right only if the catalog has all jumps up to that time.
  if (agent_.clock.unrecorded_jump()) return {};
  auto kept = choose_kept(catalog, agent_.options.retention, now_ms, is_sound);
  if (unreachable) return std::unexpected(*unreachable);
  next_expiry_ms_ = next_expiry_ms(catalog, agent_.options.retention, now_ms);
  return kept;
}

Result<void> Upkeep::pass() {
  record_jumps();
  const ClaimObject stored = work_.progress.claim();
  auto catalog = read_recent_catalog(store_, work_.cluster_id);
  if (!catalog) return std::unexpected(catalog.error());
  check(*catalog, stored);
  const auto kept = TRY(snapshots_to_keep(*catalog));
  const auto may_remove = [this] { return work_.claim.await_fresh(stop_); };
  if (!kept.empty() && work_.progress.allows_expiry_up_to(kept.back())) {
    if (!may_remove()) {
      next_expiry_ms_ = 0;
      return {};
    }
    const auto [name, text] = declaration_of(*catalog, kept);
    TRY(work_.reserve.write(name, text));
    catalog = read_recent_catalog(store_, work_.cluster_id);
    if (!catalog) return std::unexpected(catalog.error());
    agent_.log.note("the log before revision " + std::to_string(kept.back().revision) +
                    " has expired");
  }
  TRY(agent_.of_objects.attempt([&] { return remove_expired(store_, *catalog, may_remove); }));
  return agent_.of_uploads.attempt(
      [&] { return remove_obsolete_uploads(store_, *catalog, may_remove); });
}

}  // namespace anchor::cli::backup
