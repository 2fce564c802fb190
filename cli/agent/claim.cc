#include "cli/agent/claim.h"

#include <algorithm>
#include <random>
#include <utility>

#include "cli/backup/catalog.h"
#include "cli/process/pause.h"

namespace anchor::cli::backup {
namespace {

// A renewal is three requests, so these are 52,000 a month.
constexpr Duration kIdleRenewal = 150s;
constexpr std::size_t kOldClaimsMost = 500;
// A takeover skips numbers, so that it wins against renewals that are written meanwhile.
constexpr std::uint64_t kSkipped = 1000;

}  // namespace

Claim::Claim(AgentState& agent, raft::ClusterId cluster_id, Reserve& reserve)
    : agent_(agent),
      store_(*agent.archive.store),
      reserve_(reserve),
      cluster_id_(cluster_id),
      folder_(cluster_folder(cluster_id)),
      idle_period_(
          std::max(agent.options.interval, agent.pays_for_requests() ? kIdleRenewal : Duration())),
      own_id_(std::random_device()()) {}

bool Claim::covers(std::uint64_t index) const {
  return seen_ && seen_->snapshot > 0 && std::max(seen_->last, seen_->snapshot) >= index;
}

std::uint64_t Claim::complete_ms(std::uint64_t index, std::uint64_t applied_ms,
                                 std::uint64_t known_ms) const {
  if (seen_->snapshot == 0) return seen_->time_ms;
  // An agent of 0.5.0 names its old snapshot also after a gap. Only its time shows that.
  const auto recent_ms = static_cast<std::uint64_t>(2 * idle_period_ / 1ms) + kClocksDifferMs;
  return covers(index) && seen_->time_ms + recent_ms > applied_ms
             ? applied_ms
             : later_of(known_ms, seen_->time_ms);
}

Result<void> Claim::look() {
  const auto newest = TRY(newest_claim(store_, cluster_id_, seen_ ? seen_->number : 0));
  looked_ = BootClock::now();
  if (!seen_ || !newest || seen_->name() != newest->name()) seen_since_ = looked_;
  seen_ = newest;
  return {};
}

Result<bool> Claim::is_vacant(std::uint64_t applied_index) {
  const Duration slack = idle_period_ - agent_.options.interval;
  if (covers(applied_index) && BootClock::now() < looked_ + idle_period_) return false;
  TRY(look());
  if (!seen_ || seen_->agent == own_id_) return true;
  const Duration lasts = agent_.options.claim_lasts();
  if (covers(applied_index)) {
    uncovered_since_.reset();
    return looked_ - seen_since_ > lasts + slack + slack / 2;
  }
  if (!uncovered_since_) uncovered_since_ = looked_;
  return looked_ - std::max(seen_since_, *uncovered_since_) > lasts;
}

Result<void> Claim::take(const ClaimObject& progress) {
  // The process may be paused at any point after this.
  const auto began = BootClock::now();
  const auto old = TRY(list_objects<ClaimObject>(store_, folder_ + kClaimFolder,
                                                 numbered(0, UINT64_MAX, kOldClaimsMost)));
  Result<std::optional<ClaimObject>> newest =
      old.empty() ? std::nullopt : std::optional(old.back());
  // A long listing may be incomplete, also below its limit, which counts other names too.
  if (old.size() > kOldClaimsMost / 2) newest = newest_claim(store_, cluster_id_);
  if (!newest) return std::unexpected(newest.error());
  const std::uint64_t number = *newest ? (*newest)->number + kSkipped : 1;
  old_names_.clear();
  for (const ClaimObject& each : old) {
    if (each.number < number) old_names_.push_back(each.name());
  }
  seen_.reset();
  uncovered_since_.reset();
  attempted_ = began;
  return write(progress, number, began);
}

bool Claim::is_due(const ClaimObject& progress, bool is_busy) {
  const auto now = BootClock::now();
  if (std::exchange(progress_ms_, progress.time_ms) != progress.time_ms) progress_since_ = now;
  // If an idle cluster is lost, only a claim can tell a restore that no write has followed.
  const bool has_stopped = progress.time_ms > written_.time_ms &&
                           now - progress_since_ >= agent_.options.claim_lasts() / 2;
  // After an outage or a jump of the clock, the last claim may have a wrong time.
  const bool has_news =
      progress.last != written_.last || progress.snapshot != written_.snapshot ||
      progress.time_ms < written_.time_ms ||
      progress.time_ms > written_.time_ms + static_cast<std::uint64_t>(idle_period_ / 1ms);
  const bool is_urgent = is_busy || has_news || has_stopped || has_failed_ || is_awaited_;
  return now - attempted_ >= (is_urgent ? agent_.options.interval : idle_period_);
}

Result<Claim::Renewal> Claim::renew(const ClaimObject& progress) {
  const auto began = attempted_ = BootClock::now();
  is_awaited_ = false;
  has_failed_ = true;
  const auto claims =
      TRY(list_objects<ClaimObject>(store_, folder_ + kClaimFolder, numbered(written_.number)));
  if (claims.empty() || claims.back().agent != own_id_ ||
      claims.back().number > attempted_number_) {
    fresh_until_ = BootClock::time_point();
    return claims.empty() ? Renewal::kVanished : Renewal::kTakenOver;
  }
  for (const ClaimObject& each : claims) {
    if (std::ranges::count(old_names_, each.name()) == 0) old_names_.push_back(each.name());
  }
  const Result<void> written = write(progress, claims.back().number + 1, began);
  return written ? Result<Renewal>(Renewal::kDone) : std::unexpected(written.error());
}

Result<void> Claim::write(ClaimObject claim, std::uint64_t number, BootClock::time_point began) {
  claim.number = attempted_number_ = number;
  claim.agent = own_id_;
  // A target that stays full would otherwise get a pass of the upkeep for each renewal.
  const bool may_use_reserve = agent_.options.retention.window && began >= next_use_of_reserve_;
  const std::string name = folder_ + claim.name();
  Result<void> done = may_use_reserve ? reserve_.write(name, "") : store_.write(name, "");
  if (reserve_.is_in_use()) next_use_of_reserve_ = began + 20 * agent_.options.interval;
  if (!done) return done;
  written_ = claim;
  has_failed_ = false;
  fresh_until_ = began + agent_.options.claim_lasts();
  remove_old_claims();
  return {};
}

// The previous claim stays, so that a listing in progress finds at least one.
void Claim::remove_old_claims() {
  constexpr const char* kTask = "removing old claims";
  constexpr int kMostAtOnce = 4;
  const Result<void> done = agent_.of_claims.attempt([this]() -> Result<void> {
    for (int count = 0; count < kMostAtOnce && old_names_.size() > 1; ++count) {
      if (BootClock::now() >= fresh_until_.load()) break;
      TRY(store_.remove(folder_ + old_names_.front()));
      old_names_.pop_front();
    }
    return {};
  });
  done ? agent_.log.succeeded(kTask) : agent_.log.failed(kTask, done.error().message);
  if (old_names_.size() > kOldClaimsMost) old_names_.pop_front();
}

bool Claim::await_fresh(const std::stop_token& stop) {
  const auto patience_ends = BootClock::now() + agent_.options.claim_lasts();
  is_awaited_ = true;
  while (BootClock::now() >= fresh_until_.load()) {
    if (BootClock::now() > patience_ends || !pause_for(20ms, stop)) return false;
  }
  return !stop.stop_requested();
}

}  // namespace anchor::cli::backup
