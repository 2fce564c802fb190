#include "cli/agent/agent.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/agent/claim.h"
#include "cli/agent/endpoint_watch.h"
#include "cli/agent/log_follower.h"
#include "cli/agent/snapshot_keeper.h"
#include "cli/backup/backup_source.h"
#include "cli/process/pause.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kClaimTask = "reaching the backup";

// Needs no claim: when the cluster is lost, the last entries must still be stored.
void store_log(const Work& work, const std::stop_token& ends, const std::stop_token& gives_up) {
  AgentState& agent = work.agent;
  constexpr const char* kTask = "storing the log";
  while (const Progress::Segment* segment = work.progress.next_segment()) {
    const std::string name = path_of(work.cluster_id, segment->object);
    std::uint64_t size_bytes = 0;
    std::unique_lock turn = work.reserve.await_turn(ends);
    const Result<void> stored =
        upload_whole(agent.archive.create(name, &size_bytes), segment->bytes);
    turn.unlock();
    if (stored) {
      work.written.add(segment->object, size_bytes);
      work.progress.stored();
      agent.log.succeeded(kTask);
    } else {
      agent.log.failed(kTask, stored.error().message);
      if (!pause_for(std::min<Duration>(agent.options.interval, 1s), gives_up)) return;
    }
  }
}

// The agent continues the present, so it needs no key for what precedes the newest snapshot.
Result<void> check_present_key(const Catalog& catalog, const Archive& archive) {
  if (auto fits = catalog.check_some_key(archive); !fits || catalog.snapshots.empty()) return fits;
  Catalog present{catalog.cluster_id, {catalog.snapshots.back()}, catalog.segments};
  std::erase_if(present.segments, [&](const SegmentObject& segment) {
    return segment.last <= catalog.snapshots.back().index;
  });
  return present.check_key(archive);
}

class Agent {
 public:
  Agent(AgentState& state, std::stop_token stop) : state_(state), stop_(std::move(stop)) {}

  std::expected<void, Failure> run() {
    // The first answers take a moment.
    for (Duration pause = 10ms; pause_for(std::min(pause, period_), stop_); pause *= 2) {
      pause = std::min(pause, period_);
      const auto position = TRY(choice_.choose(watch_.sightings()));
      // A cluster must learn of a backup that has never worked, too.
      if (!claim_) watch_.report_to(choice_.guess());
      if (!position) continue;
      TRY(work_or_wait(*position));
    }
    return {};
  }

 private:
  std::expected<void, Failure> work_or_wait(const Position& position) {
    if (!claim_ || position.cluster_id != cluster_id_) {
      watch_.report_to(std::nullopt);
      state_.meters.complete_ms.set(0);
      cluster_id_ = position.cluster_id;
      claim_.emplace(state_, cluster_id_, reserve_.emplace(*state_.archive.store, cluster_id_));
    }
    // A new process takes over immediately: most often it replaces one that has ended.
    const Result<bool> vacant = has_worked_ ? claim_->is_vacant(position.applied_index) : true;
    if (vacant && !*vacant) {
      AgingTime& complete = state_.meters.complete_ms;
      complete.set(claim_->complete_ms(position.applied_index, position.asked_ms, complete.get()));
      watch_.report_to(cluster_id_);
      state_.log.succeeded(kClaimTask);
      return {};
    }
    const auto catalog = vacant ? read_recent_catalog(*state_.archive.store, cluster_id_)
                                : std::unexpected(vacant.error());
    const auto objection = catalog ? objection_to(*catalog) : std::unexpected(catalog.error());
    if (objection && *objection) return std::unexpected(**objection);
    const auto mark =
        objection ? last_mark_of(state_, *catalog) : std::unexpected(objection.error());
    // While another agent may work, this one's meters are no news for the cluster.
    watch_.report_to(vacant ? std::optional(cluster_id_) : std::nullopt);
    if (!mark) {
      state_.log.failed(kClaimTask, mark.error().message);
      return {};
    }
    Progress progress(state_, *catalog, *mark, position.layout);
    if (const Result<void> taken = claim_->take(progress.claim()); !taken) {
      state_.log.failed(kClaimTask, taken.error().message);
      return {};
    }
    state_.log.succeeded(kClaimTask);
    state_.log.note("backing up cluster " + hex16(cluster_id_.value()) + " to " +
                    state_.archive.store->location(catalog->folder()) + "; " +
                    retention_text(state_.options.retention));
    choice_.mark_if_stranger();
    has_worked_ = state_.meters.works = true;
    const auto began = BootClock::now();
    auto done = work(progress);
    state_.meters.works = false;
    if (std::exchange(has_lost_objects_, false)) pause_after_loss(BootClock::now() - began);
    return done;
  }

  // A target that never shows what was written would otherwise get one snapshot after another.
  void pause_after_loss(BootClock::duration worked) {
    constexpr Duration kLongest = 600s;
    state_.meters.complete_ms.set(0);
    if (worked > kLongest) pause_after_loss_ = Duration();
    if (pause_after_loss_ > Duration())
      state_.log.warn("the target keeps losing objects; waiting for " +
                      duration_text(pause_after_loss_));
    pause_for(pause_after_loss_, stop_);
    pause_after_loss_ = std::min(2 * pause_after_loss_ + state_.options.interval, kLongest);
  }

  Result<std::optional<Failure>> objection_to(const Catalog& catalog) const {
    if (const Result<void> fits = check_present_key(catalog, state_.archive); !fits) {
      const bool has_key = !state_.archive.keys.empty();
      return Failure{ExitCode::kLocalFile, fits.error().message,
                     has_key ? "to change the key, give --key-file for the new one, and then for "
                               "the old one"
                             : ""};
    }
    if (!catalog.snapshots.empty()) return std::nullopt;
    const auto objection = TRY(objection_to_new_folder(state_.archive));
    return objection ? std::optional(backup_failure(*objection)) : std::nullopt;
  }

  std::expected<void, Failure> work(Progress& progress) {
    std::stop_source end;
    const std::stop_callback on_stop(stop_, [&end] { end.request_stop(); });
    std::stop_source gives_up;
    WrittenObjects written(cluster_id_);
    LogFollower follower(state_, cluster_id_);
    std::expected<void, Failure> followed;
    std::jthread reader([&] {
      followed = follower.follow(progress, end.get_token());
      progress.end();
      end.request_stop();
    });
    const Work shared{state_, cluster_id_, progress, *claim_, *reserve_, written};
    std::jthread writer([&] { store_log(shared, end.get_token(), gives_up.get_token()); });
    std::jthread keeper([&] { keep_snapshots(shared, end.get_token()); });
    const std::expected<bool, Failure> holds = supervise(progress, follower, end.get_token());
    end.request_stop();
    reader.join();
    // The entries in memory may be the last of a lost cluster, unless another agent has them.
    if (!holds.value_or(true)) gives_up.request_stop();
    writer.join();
    keeper.join();
    if (holds.value_or(true)) renew(progress);
    return holds ? followed : std::unexpected(holds.error());
  }

  // Runs until the work must end. Returns whether the claim is still this agent's.
  std::expected<bool, Failure> supervise(Progress& progress, const LogFollower& follower,
                                         const std::stop_token& end) {
    auto next_choice = BootClock::now();
    while (pause_for(std::min<Duration>(period_, 100ms), end)) {
      // Another agent may be able to reach the cluster.
      if (!follower.has_failed_for(state_.options.claim_lasts()) &&
          claim_->is_due(progress.claim(), progress.is_busy()) && !renew(progress))
        return false;
      if (BootClock::now() < next_choice) continue;
      const auto position = TRY(choice_.choose(watch_.sightings()));
      if (position && position->cluster_id != cluster_id_) break;
      choice_.mark_if_stranger();
      next_choice = BootClock::now() + period_;
    }
    return true;
  }

  // Returns false if the claim is no longer this agent's.
  bool renew(Progress& progress) {
    const auto renewal = claim_->renew(progress.claim());
    progress.set_target_answers(renewal.has_value());
    renewal ? state_.log.succeeded(kClaimTask)
            : state_.log.failed(kClaimTask, renewal.error().message);
    if (renewal == Claim::Renewal::kTakenOver) {
      state_.log.note("another agent has taken over; waiting until no other works");
    } else if (renewal == Claim::Renewal::kVanished) {
      ++state_.meters.failures;
      state_.log.warn(state_.archive.store->location("") +
                      " has lost what this agent wrote: was it emptied, replaced or unmounted? "
                      "The backup continues from what is there");
      has_lost_objects_ = true;
    }
    return renewal.value_or(Claim::Renewal::kDone) == Claim::Renewal::kDone;
  }

  AgentState& state_;
  const std::stop_token stop_;
  const Duration period_ = std::min<Duration>(state_.options.interval / 2, 1500ms);
  EndpointWatch watch_{state_};
  ClusterChoice choice_{state_};
  raft::ClusterId cluster_id_;
  std::optional<Reserve> reserve_;
  std::optional<Claim> claim_;
  bool has_worked_ = false;
  bool has_lost_objects_ = false;
  Duration pause_after_loss_{};
};

}  // namespace

std::expected<void, Failure> run_agent(AgentState& agent, const std::stop_token& stop) {
  return Agent(agent, stop).run();
}

}  // namespace anchor::cli::backup
