#include "server/node/node_scrub.h"

#include <algorithm>
#include <utility>

namespace anchor::server {
namespace {

// Limits the scrub to about 10 MB and 300 reads a second.
constexpr Duration kPauseBetweenSteps = 100ms;

}  // namespace

NodeScrub::NodeScrub(uv_loop_t* loop, Duration interval, const raft::Raft& raft,
                     const io::LogStore& store, const io::SnapshotFiles& files, Found found)
    : interval_(interval),
      raft_(raft),
      store_(store),
      files_(files),
      found_(std::move(found)),
      lane_(loop),
      timer_(loop, [this] { step(); }) {
  if (interval > Duration()) timer_.start(interval);
}

void NodeScrub::begin_pass() {
  const raft::State& state = raft_.state();
  io::DiskScrub::Plan plan{
      state.cluster_id, state.log.base().index.next(), state.log.last().index, {}};
  expected_bytes_ = state.log.bytes() + 1;
  for (const raft::SnapshotFile& file : state.snapshots.all()) {
    plan.snapshots.push_back(file.position);
    expected_bytes_ += file.size_bytes;
  }
  pass_.emplace(store_, files_, std::move(plan));
  before_pass_ = progress_;
}

void NodeScrub::step() {
  if (!pass_) begin_pass();
  lane_.run([this] { finding_ = pass_->step(); }, [this] { stepped(); });
}

void NodeScrub::stepped() {
  if (closing_) return;
  if (finding_ && is_current(finding_->damage))
    found_(*finding_, !finding_->vanished && progress_.findings++ == before_pass_.findings);
  progress_.read_bytes = before_pass_.read_bytes + pass_->read_bytes();
  progress_.of_pass = std::min(
      0.99, static_cast<double>(pass_->read_bytes()) / static_cast<double>(expected_bytes_));
  if (!pass_->done()) return timer_.start(std::min(interval_, kPauseBetweenSteps));
  pass_.reset();
  progress_.of_pass.reset();
  ++progress_.passes;
  timer_.start(interval_);
}

// Returns false if the member no longer needs that part, or is mending it already.
bool NodeScrub::is_current(const raft::DiskDamage& damage) const {
  const raft::State& state = raft_.state();
  if (damage.part == raft::DiskDamage::Part::kSmallFiles) return true;
  if (damage.part == raft::DiskDamage::Part::kSnapshot) {
    return !state.snapshots.is_damaged(damage.index) &&
           std::ranges::any_of(state.snapshots.all(), [&](const raft::SnapshotFile& file) {
             return file.position.index == damage.index;
           });
  }
  if (state.mending.rewrite_due()) return false;
  return damage.part == raft::DiskDamage::Part::kDatabase ||
         damage.index > std::max(state.log.base().index, state.mending.unreadable());
}

void NodeScrub::close(std::function<void()> closed) {
  closing_ = true;
  timer_.stop();
  lane_.stop(std::move(closed));
}

}  // namespace anchor::server
