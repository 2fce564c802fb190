#include "cli/agent/backup_progress.h"

#include <algorithm>
#include <utility>

#include "cli/backup/backup_replay.h"
#include "cli/backup/typed_time.h"
#include "core/base/arithmetic.h"
#include "core/storage/entry_mark.h"

namespace anchor::cli::backup {
namespace {

// These two limit the agent's memory. A server's answer adds about 4 MiB to a segment.
constexpr std::uint64_t kFullSegmentBytes = 12 << 20;
constexpr std::uint64_t kWaitingBytes = 48 << 20;

// A snapshot is due after this much log, and not before the log is several times as large as the
// last snapshot. That bounds both the time of a restore and the space that snapshots add.
constexpr std::uint64_t kLogBytesLeast = 256 << 20;
constexpr std::uint64_t kLogPerSnapshot = 4;

}  // namespace

Result<std::optional<std::string>> last_mark_of(AgentState& agent, const Catalog& catalog) {
  const auto last = std::ranges::max_element(catalog.segments, {}, &SegmentObject::last);
  if (last == catalog.segments.end() || !agent.archive.opens(last->suffix)) return "";
  const auto entries = read_segment(agent.archive, catalog.cluster_id, *last);
  if (entries) return storage::mark_of(entries->back().entry);
  if (entries.error().kind == Error::Kind::kUnreachable) return std::unexpected(entries.error());
  agent.log.warn(entries.error().message + "; storing a new snapshot");
  return std::nullopt;
}

Progress::Progress(AgentState& agent, const Catalog& catalog,
                   const std::optional<std::string>& last_mark, Layout layout)
    : agent_(agent), last_mark_(last_mark.value_or("")), layout_(layout) {
  stored_index_ = catalog.expired_index;
  run_first_ = stored_index_ + 1;
  const std::uint64_t now_ms = agent.clock.now_ms();
  if (!catalog.snapshots.empty()) {
    snapshot_ = catalog.snapshots.back();
    snapshot_due_ = BootClock::now() + agent.options.snapshot_every -
                    std::chrono::milliseconds(minus_or_zero(now_ms, snapshot_->time_ms));
  }
  needs_old_key_ = snapshot_ && snapshot_->suffix != agent.archive.suffix();
  for (const SegmentObject& segment : catalog.segments) {
    if (segment.first > stored_index_ + 1) run_first_ = segment.first;
    if (segment.last > stored_index_) read_ = segment.reached;
    stored_index_ = std::max(stored_index_, segment.last);
    if (!snapshot_ || segment.last <= snapshot_->index) continue;
    bytes_since_snapshot_ += segment.size_bytes;
    needs_old_key_ = needs_old_key_ || segment.suffix != agent.archive.suffix();
  }
  if (!last_mark) run_first_ = stored_index_ + 1;
  gap_from_ = stored_index_ == 0 ? 1 : 0;
  if (stored_index_ > 0) {
    next_index_ = stored_index_ + 1;
  } else if (snapshot_) {
    next_index_ = run_first_ = snapshot_->index + 1;
  }
  if (const std::vector<Span> spans = catalog.spans(); !spans.empty()) {
    if (spans.back().last_index + 1 == next_index_) read_ = spans.back().end;
    agent_.meters.complete_ms.set(spans.back().end.time_ms);
    agent_.meters.snapshot_ms = catalog.snapshots.back().time_ms;
  } else {
    agent_.meters.complete_ms.set(0);
    agent_.meters.snapshot_ms = 0;
  }
}

std::uint64_t Progress::next_index() const {
  const std::lock_guard lock(mutex_);
  return next_index_;
}

bool Progress::is_continued_by(const Excerpt& excerpt) const {
  const std::lock_guard lock(mutex_);
  return excerpt.applied_index + 1 >= next_index_ &&
         (last_mark_.empty() || excerpt.previous_mark.empty() ||
          excerpt.previous_mark == last_mark_);
}

bool Progress::wait_for_room(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  without_room_since_ = BootClock::now();
  changed_.wait(lock, stop, [&] { return closed_bytes_ < kWaitingBytes; });
  without_room_since_.reset();
  return !stop.stop_requested();
}

void Progress::add(const Excerpt& excerpt) {
  const std::lock_guard lock(mutex_);
  has_read_ = true;
  follow_time(excerpt);
  if (std::exchange(layout_, excerpt.layout) != excerpt.layout) close_segment();
  if (excerpt.entry_count > 0) {
    last_mark_ = excerpt.last_mark;
    if (!open_) {
      open_ = Segment{.object = {.first = next_index_,
                                 .gap_from = std::exchange(gap_from_, 0),
                                 .layout = layout_}};
      open_due_ = BootClock::now() + agent_.options.interval;
    }
    append_batch(open_->bytes, {read_.time_ms, agent_.clock.now_ms()}, excerpt.records);
    next_index_ += excerpt.entry_count;
    open_->object.highest_revision = excerpt.revision;
  }
  if (next_index_ == excerpt.applied_index + 1) read_ = {excerpt.revision, excerpt.asked_ms};
  if (open_ && open_->bytes.size() >= kFullSegmentBytes) close_segment();
  publish();
  changed_.notify_all();
}

void Progress::skip_to(const Excerpt& excerpt) {
  const std::lock_guard lock(mutex_);
  close_segment();
  if (gap_from_ == 0) gap_from_ = next_index_;
  next_index_ = run_first_ = excerpt.applied_index + 1;
  has_read_ = true;
  follow_time(excerpt);
  layout_ = excerpt.layout;
  last_mark_.clear();
  read_ = {excerpt.revision, excerpt.asked_ms};
  changed_.notify_all();
}

void Progress::end() {
  const std::lock_guard lock(mutex_);
  close_segment();
  ended_ = true;
  changed_.notify_all();
}

void Progress::follow_time(const Excerpt& excerpt) {
  if (excerpt.cluster_ms == 0) return;
  cluster_ms_ = excerpt.cluster_ms;
  cluster_read_at_ = BootClock::now();
}

void Progress::close_segment() {
  if (!open_) return;
  SegmentObject& object = open_->object;
  object.last = next_index_ - 1;
  object.snapshot = snapshot_ ? snapshot_->index : 0;
  object.reached = read_;
  object.suffix = agent_.archive.suffix();
  closed_bytes_ += open_->bytes.size();
  closed_.push_back(*std::exchange(open_, std::nullopt));
}

const Progress::Segment* Progress::next_segment() {
  std::unique_lock lock(mutex_);
  while (closed_.empty() && !ended_) {
    if (!open_) {
      changed_.wait(lock);
    } else if (const auto left = open_due_ - BootClock::now(); left > Duration()) {
      changed_.wait_for(lock, left);
    } else {
      close_segment();
    }
  }
  return closed_.empty() ? nullptr : &closed_.front();
}

void Progress::stored() {
  const std::lock_guard lock(mutex_);
  const Segment& segment = closed_.front();
  stored_index_ = segment.object.last;
  stored_ms_ = later_of(stored_ms_, segment.object.reached.time_ms);
  bytes_since_snapshot_ += segment.bytes.size();
  closed_bytes_ -= segment.bytes.size();
  closed_.pop_front();
  publish();
  changed_.notify_all();
}

bool Progress::snapshot_is_due() const {
  const std::uint64_t now_ms = latest_ms();
  const std::lock_guard lock(mutex_);
  // The log is read first, so that it begins before the snapshot.
  if (!has_read_) return false;
  if (!snapshot_ || lacks_snapshot() || snapshot_->layout < layout_ || needs_old_key_) return true;
  return next_index_ > snapshot_->index + 1 &&
         (BootClock::now() >= snapshot_due_ || snapshot_->time_ms > now_ms + kClocksDifferMs ||
          bytes_since_snapshot_ >
              std::max(kLogBytesLeast, kLogPerSnapshot * snapshot_->size_bytes));
}

bool Progress::allows_expiry_up_to(const SnapshotObject& snapshot) const {
  const std::lock_guard lock(mutex_);
  return snapshot.layout >= layout_;
}

Reached Progress::reached() const {
  const std::lock_guard lock(mutex_);
  return read_;
}

std::uint64_t Progress::latest_ms() const {
  const std::lock_guard lock(mutex_);
  const std::uint64_t now_ms = agent_.clock.now_ms() + agent_.server_ahead_ms;
  const std::uint64_t cluster_ms = cluster_ms_ ? *cluster_ms_ + elapsed_ms(cluster_read_at_) : 0;
  return cluster_ms > now_ms + kClocksDifferMs ? cluster_ms : now_ms;
}

std::uint64_t Progress::present_ms() const {
  const std::lock_guard lock(mutex_);
  const std::uint64_t waited_ms = without_room_since_ ? elapsed_ms(*without_room_since_) : 0;
  const std::uint64_t now_ms = std::min(read_.time_ms + waited_ms, agent_.clock.now_ms());
  if (!cluster_ms_) return 0;  // nothing expires until the cluster's time is known
  const std::uint64_t cluster_ms = *cluster_ms_ + elapsed_ms(cluster_read_at_);
  return now_ms > cluster_ms + kClocksDifferMs ? cluster_ms : now_ms;
}

void Progress::stored(const SnapshotObject& snapshot) {
  const std::lock_guard lock(mutex_);
  if (snapshot_ && snapshot.index < snapshot_->index) return;
  snapshot_ = snapshot;
  snapshot_due_ = BootClock::now() + agent_.options.snapshot_every;
  bytes_since_snapshot_ = 0;
  needs_old_key_ = false;
  agent_.meters.snapshot_ms = snapshot.time_ms;
  publish();
}

void Progress::forget_snapshot(std::uint64_t complete_ms) {
  const std::lock_guard lock(mutex_);
  agent_.meters.complete_ms.set(std::min(agent_.meters.complete_ms.get(), complete_ms));
  snapshot_.reset();
  // The log before here may have a hole.
  run_first_ = std::max(run_first_, stored_index_ + 1);
}

void Progress::publish() {
  if (!open_ && closed_.empty() && target_answers_)
    stored_ms_ = later_of(stored_ms_, read_.time_ms);
  if (!lacks_snapshot())
    agent_.meters.complete_ms.set(later_of(agent_.meters.complete_ms.get(), stored_ms_));
}

ClaimObject Progress::claim() const {
  const std::lock_guard lock(mutex_);
  return {.last = stored_index_,
          .snapshot = lacks_snapshot() ? 0 : snapshot_->index,
          .time_ms = agent_.meters.complete_ms.get()};
}

bool Progress::is_busy() const {
  const std::lock_guard lock(mutex_);
  return open_ || !closed_.empty() || lacks_snapshot();
}

}  // namespace anchor::cli::backup
