#include "server/start/takeover_phase.h"

#include <utility>

#include "core/base/text.h"
#include "io/storage/offline_directory.h"
#include "server/process/system.h"
#include "server/start/start_up.h"

namespace anchor::server {
namespace {

constexpr Duration kStandingTimeout = 5s;
// A server that refuses stays up for this time, so that the others find the same cause.
constexpr Duration kRefusalDelay = 2s;
constexpr Duration kProgressInterval = 1s;

}  // namespace

TakeoverPhase::TakeoverPhase(uv_loop_t* loop, TakeOver beginning, const Options& options,
                             io::DataDirectory& directory, io::PeerTransport& transport, Log& log)
    : data_(std::move(beginning.data)),
      holdings_(beginning.options.holdings),
      ignores_force_(beginning.ignores_force),
      takeover_(std::move(beginning.options), std::move(beginning.marked)),
      options_(options),
      directory_(directory),
      transport_(transport),
      log_(log),
      next_report_(boottime_now() + kProgressInterval),
      opener_(loop, log),
      timer_(loop, [this] { step(); }) {}

void TakeoverPhase::start() {
  log_.info(holdings_.restored_digest ? "found a restored directory of etcd"
                                      : "found a directory of etcd",
            Fields()
                .add("member", hex16(holdings_.member))
                .add("consistent_index", holdings_.consistent_index)
                .add("keys", data_->keys.keys().size()));
  if (ignores_force_) {
    log_.warn(
        "--force-new-cluster has no effect on a directory of etcd. To drop the other members, "
        "restore it for this member alone, or start etcd with that flag once");
  }
  step();
}

std::string TakeoverPhase::progress() const {
  if (refusal_) return *refusal_;
  return over_ ? "storing the cluster" : takeover_.progress();
}

void TakeoverPhase::step() {
  if (refusal_) exit_with(log_, kExitStorage, "cannot take over from etcd: " + *refusal_);
  const Instant now = boottime_now();
  carry_out(takeover_.step(now));
  if (over_) return;
  if (now >= next_report_ && takeover_.lacks_answers() &&
      std::exchange(logged_progress_, progress()) != progress()) {
    log_.warn("waiting to take over from etcd: " + logged_progress_);
    next_report_ = now + kProgressInterval;
  }
  timer_.start(takeover_.deadline() - now);
}

void TakeoverPhase::carry_out(Takeover::Output output) {
  if (output.mark) {
    if (const auto stored = store_mark(directory_, holdings_, *output.mark); !stored)
      exit_with(log_, kExitStorage, with_advice(stored.error()));
    log_.info(*output.mark
                  ? "all voters have answered; marked the directory, so no etcd starts here"
                  : "the takeover was aborted; removed the mark");
  }
  for (const std::string& address : output.calls) {
    transport_.call_standing(
        address, kStandingTimeout,
        [this, address, alive = std::weak_ptr(alive_)](const Result<Standing>& reply) {
          if (!alive.expired() && !over_) carry_out(takeover_.replied(address, reply));
        });
  }
  if (!output.outcome) return;
  over_ = true;
  timer_.stop();
  std::visit([this](const auto& outcome) { finish(outcome); }, *output.outcome);
}

void TakeoverPhase::lock_directory() {
  if (const auto locked = directory_.lock_file(); !locked) {
    const Exit exit = exit_for(locked.error());
    exit_with(log_, exit.code, trimmed(exit.text));
  }
  if (const auto noted = remember_force(options_, directory_); !noted)
    exit_with(log_, kExitStorage, with_advice(noted.error()));
}

void TakeoverPhase::log_notes() const {
  const io::KeySet& keys = data_->keys;
  for (const std::string& note : keys.notes()) log_.warn(note);
  if (!keys.access()->enabled()) return;
  if (const auto lacking = keys.note_on_compact())
    log_.warn(*lacking + "; " + io::KeySet::kCompactAdvice);
}

void TakeoverPhase::finish(const Takeover::Create& outcome) {
  lock_directory();
  log_.info("all voters have answered, and this member has the newest database");
  log_notes();
  opener_.open(
      [this, plan = outcome.plan] {
        return store_source(options_, directory_, std::move(data_), plan);
      },
      [this](const io::OpenedLogStore& opened) {
        log_.info("took over from etcd", Fields().add("revision", opened.state.revision().value()));
      });
}

void TakeoverPhase::finish(const Takeover::Follow& outcome) {
  const TakeoverPlan& plan = outcome.plan;
  lock_directory();
  const Joined joined{
      .cluster_id = plan.cluster_id,
      .self = plan.find(holdings_.member)->peer(),
      .configuration = std::make_shared<const raft::Configuration>(members_before_snapshot(plan)),
      .access_index = plan.has_access_control ? io::kCopyStart.index : raft::Index()};
  opener_.open([this, joined] { return store_joiner(directory_, joined); },
               [this, source = plan.find(plan.source)->id.name()](const io::OpenedLogStore&) {
                 log_.info("took over from etcd; the data comes from " + source);
               });
}

void TakeoverPhase::finish(const Takeover::Join& /*outcome*/) {
  lock_directory();
  must_join_ = true;
}

void TakeoverPhase::finish(const Takeover::Refuse& outcome) {
  refusal_ = outcome.why;
  timer_.start(holdings_.members.size() > 1 ? kRefusalDelay : Duration());
}

void TakeoverPhase::close(std::function<void()> closed) {
  over_ = true;
  timer_.stop();
  opener_.lane().stop(std::move(closed));
}

}  // namespace anchor::server
