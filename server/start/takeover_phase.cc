#include "server/start/takeover_phase.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/kv/types/capabilities.h"
#include "server/process/system.h"
#include "server/start/etcd_directory.h"
#include "server/start/member_files.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

constexpr Duration kStandingTimeout = 5s;
// A server that refuses stays up for this time, so that the others find the same cause.
constexpr Duration kRefusalDelay = 2s;
constexpr Duration kProgressInterval = 1s;

}  // namespace

TakeoverPhase::TakeoverPhase(TakeOver beginning, const PhaseContext& context)
    : Phase(context),
      data_(std::move(beginning.data)),
      holdings_(beginning.options.holdings),
      ignores_force_(beginning.ignores_force),
      shortage_(std::move(beginning.shortage)),
      takeover_(std::move(beginning.options), std::move(beginning.marked)),
      next_report_(boottime_now() + kProgressInterval),
      opener_(context.loop, log()),
      timer_(context.loop, [this] { step(); }) {}

void TakeoverPhase::start() {
  log().info(holdings_.restored_digest ? "found a restored directory of etcd"
                                       : "found a directory of etcd",
             Fields()
                 .add("member", hex16(holdings_.member))
                 .add("consistent_index", holdings_.consistent_index)
                 .add("keys", data_->keys.keys().size()));
  if (!shortage_.empty()) log().warn("writes may be refused: " + shortage_);
  if (ignores_force_) {
    log().warn(
        "--force-new-cluster has no effect on a directory of etcd. To drop the other members, "
        "restore it for this member alone, or start etcd with that flag once");
  }
  step();
}

std::string TakeoverPhase::progress() const {
  if (refusal_) return *refusal_;
  return over_ ? "storing the cluster" : takeover_.progress();
}

Phase::Status TakeoverPhase::status() const {
  return {.why_not_ready = "taking over from etcd: " + progress(), .takeover = progress()};
}

std::optional<Beginning> TakeoverPhase::take_next() {
  if (must_join_) return join_instead();
  return opener_.take();
}

void TakeoverPhase::step() {
  if (refusal_) exit_with(log(), kExitStorage, "cannot take over from etcd: " + *refusal_);
  const Instant now = boottime_now();
  carry_out(takeover_.step(now));
  if (over_) return;
  if (now >= next_report_ && takeover_.lacks_answers() &&
      std::exchange(logged_progress_, progress()) != progress()) {
    log().warn("waiting to take over from etcd: " + logged_progress_);
    next_report_ = now + kProgressInterval;
  }
  timer_.start(takeover_.deadline() - now);
}

Standing TakeoverPhase::standing() const {
  EtcdStanding standing = takeover_.standing();
  standing.feature_level = kv::kFeatureLevel;
  return standing;
}

void TakeoverPhase::replied(const std::string& address, const Result<Standing>& reply) {
  const auto* voter = reply ? std::get_if<EtcdStanding>(&*reply) : nullptr;
  if (voter != nullptr) level_ = std::min(level_, voter->feature_level);
  carry_out(takeover_.replied(address, reply));
}

void TakeoverPhase::carry_out(Takeover::Output output) {
  if (output.mark) {
    exit_unless_stored(log(), store_mark(server().directory, holdings_, *output.mark));
    log().info(*output.mark
                   ? "all voters have answered; marked the directory, so no etcd starts here"
                   : "the takeover was aborted; removed the mark");
  }
  for (const std::string& address : output.calls) {
    server().transport.call_standing(
        address, kStandingTimeout,
        [this, address, alive = std::weak_ptr(alive_)](const Result<Standing>& reply) {
          if (!alive.expired() && !over_) replied(address, reply);
        });
  }
  if (!output.outcome) return;
  over_ = true;
  timer_.stop();
  std::visit([this](const auto& outcome) { finish(outcome); }, *output.outcome);
}

void TakeoverPhase::lock_directory() {
  if (const auto locked = server().directory.lock_file(); !locked)
    exit_with(log(), exit_for(locked.error()));
  exit_unless_stored(log(), remember_force(server().options, server().directory));
}

void TakeoverPhase::log_notes() const {
  const io::KeySet& keys = data_->keys;
  for (const std::string& note : keys.notes()) log().warn(note);
  if (!keys.access()->enabled()) return;
  if (const auto lacking = keys.note_on_compact())
    log().warn(*lacking + "; " + io::KeySet::kCompactAdvice);
}

void TakeoverPhase::finish(const Takeover::Create& outcome) {
  lock_directory();
  log().info("all voters have answered, and this member has the newest database");
  log_notes();
  // A start with a mark goes on whatever --feature-level says.
  const std::uint64_t level = std::max(level_, kv::kLowestLevel);
  opener_.open(
      [this, plan = outcome.plan, level] {
        return store_source(server().options, server().directory, std::move(data_), plan, level);
      },
      [this](const io::OpenedLogStore& opened) {
        log().info("took over from etcd",
                   Fields().add("revision", opened.state.revision().value()));
      });
}

void TakeoverPhase::finish(const Takeover::Follow& outcome) {
  const TakeoverPlan& plan = outcome.plan;
  lock_directory();
  const Joined joined{
      .cluster_id = plan.cluster_id,
      .self = plan.find(holdings_.member)->peer(),
      .configuration = std::make_shared<const raft::Configuration>(members_before_snapshot(plan)),
      .access_index = plan.has_access_control ? start::kCopyStart.index : raft::Index()};
  opener_.open([this, joined] { return store_joiner(server().directory, joined); },
               [this, source = plan.find(plan.source)->id.name()](const io::OpenedLogStore&) {
                 log().info("took over from etcd; the data comes from " + source);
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
