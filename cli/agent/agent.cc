#include "cli/agent/agent.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/agent/claim.h"
#include "cli/agent/log_follower.h"
#include "cli/agent/snapshot_keeper.h"
#include "cli/backup/backup_source.h"
#include "cli/process/pause.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kClaimTask = "reaching the backup";

// Needs no claim: when the cluster is lost, the last entries must still be stored.
void store_log(AgentState& agent, raft::ClusterId cluster_id, Progress& progress,
               const std::stop_token& gives_up) {
  constexpr const char* kTask = "storing the log";
  while (const Progress::Segment* segment = progress.next_segment()) {
    const std::string name = path_of(cluster_id, segment->object);
    if (const Result<void> stored = upload_whole(agent.archive.create(name), segment->bytes)) {
      progress.stored();
      agent.log.succeeded(kTask);
    } else {
      agent.log.failed(kTask, stored.error().message);
      if (!pause_for(std::min<Duration>(agent.options.interval, 1s), gives_up)) return;
    }
  }
}

class Agent {
 public:
  Agent(AgentState& state, std::stop_token stop) : state_(state), stop_(std::move(stop)) {}

  std::expected<void, Failure> run() {
    constexpr const char* kTask = "reaching the cluster";
    do {
      const auto position = follower_.position();
      if (!position && position.error().denied_permanently())
        return std::unexpected(position.error());
      if (!position) {
        state_.log.failed(kTask, position.error().cause);
        continue;
      }
      state_.log.succeeded(kTask);
      if (auto done = work_or_wait(position->cluster_id, position->layout); !done) return done;
    } while (pause_for(state_.options.interval / 2, stop_));
    return {};
  }

 private:
  std::expected<void, Failure> work_or_wait(raft::ClusterId cluster_id, Layout layout) {
    if (!claim_ || cluster_id != cluster_id_) {
      claim_.emplace(*state_.archive.store, cluster_id, state_.options.claim_lasts());
      cluster_id_ = cluster_id;
    }
    // A new process takes over immediately: most often it replaces one that has ended.
    const Result<bool> vacant = has_worked_ ? claim_->is_vacant() : true;
    if (vacant && !*vacant) {
      if (const auto& seen = claim_->seen()) state_.meters.complete_ms = seen->time_ms;
      return {};
    }
    const auto catalog = vacant ? read_recent_catalog(*state_.archive.store, cluster_id)
                                : std::unexpected(vacant.error());
    const auto objection = catalog ? objection_to(*catalog) : std::unexpected(catalog.error());
    if (!objection) {
      state_.log.failed(kClaimTask, objection.error().message);
      return {};
    }
    if (const std::optional<Error>& reason = *objection)
      return std::unexpected(backup_failure(*reason));
    Progress progress(state_, *catalog, layout);
    if (const Result<bool> taken = claim_->renew(progress.claim(), true); !taken) {
      state_.log.failed(kClaimTask, taken.error().message);
      return {};
    }
    state_.log.note("backing up cluster " + hex16(cluster_id.value()) + " to " +
                    state_.archive.store->location(catalog->folder()) + "; " +
                    retention_text(state_.options.retention));
    has_worked_ = state_.meters.works = true;
    auto done = work(*claim_, progress);
    state_.meters.works = false;
    return done;
  }

  Result<std::optional<Error>> objection_to(const Catalog& catalog) const {
    if (const Result<void> fits = catalog.check_key(state_.archive); !fits) return fits.error();
    if (!catalog.snapshots.empty()) return std::nullopt;
    return objection_to_new_folder(state_.archive);
  }

  std::expected<void, Failure> work(Claim& claim, Progress& progress) {
    std::stop_source end;
    const std::stop_callback on_stop(stop_, [&end] { end.request_stop(); });
    std::stop_source gives_up;
    std::expected<void, Failure> followed;
    std::jthread reader([&] {
      followed = follower_.follow(cluster_id_, progress, end.get_token());
      progress.end();
      end.request_stop();
    });
    std::jthread writer([&] { store_log(state_, cluster_id_, progress, gives_up.get_token()); });
    std::jthread keeper(
        [&] { keep_snapshots(state_, cluster_id_, progress, claim, end.get_token()); });
    bool holds = true;
    while (holds && pause_for(state_.options.interval, end.get_token())) {
      // Another agent may be able to reach the cluster.
      if (!follower_.has_failed_for(state_.options.claim_lasts())) holds = renew(claim, progress);
    }
    end.request_stop();
    reader.join();
    // The entries in memory may be the last of a lost cluster, unless another agent has them.
    if (!holds) gives_up.request_stop();
    writer.join();
    keeper.join();
    if (holds) renew(claim, progress);
    return followed;
  }

  // Returns false if another agent has taken over.
  bool renew(Claim& claim, const Progress& progress) {
    const Result<bool> renewed = claim.renew(progress.claim(), false);
    renewed ? state_.log.succeeded(kClaimTask)
            : state_.log.failed(kClaimTask, renewed.error().message);
    if (renewed.value_or(true)) return true;
    state_.log.note(
        "another agent has taken over, or the target was replaced; waiting until no other works");
    return false;
  }

  AgentState& state_;
  const std::stop_token stop_;
  LogFollower follower_{state_};
  raft::ClusterId cluster_id_;
  std::optional<Claim> claim_;
  bool has_worked_ = false;
};

}  // namespace

std::expected<void, Failure> run_agent(AgentState& agent, const std::stop_token& stop) {
  return Agent(agent, stop).run();
}

}  // namespace anchor::cli::backup
