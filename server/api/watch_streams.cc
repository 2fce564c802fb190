#include "server/api/watch_streams.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "server/api/answer_parts.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr Duration kHeartbeatTick = 100ms;

}  // namespace

class WatchStreams::Stream final : private WatchPump::Reader {
 public:
  Stream(WatchStreams& owner, const WatchRequest& request, kv::Revision from, io::HttpTicket ticket,
         const Caller& caller)
      : owner_(owner),
        ticket_(ticket),
        previous_(request.previous),
        progress_(request.progress),
        last_(request.to),
        // No change is older than revision 2: revision 1 is that of the empty store.
        position_(std::max(from, kv::Revision(2)).previous()),
        id_(owner.pump_.open({request.keys, from, caller}, *this)) {
    owner_.streams_.emplace(id_, this);
  }
  ~Stream() override {
    owner_.pump_.close(id_);
    owner_.streams_.erase(id_);
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  std::optional<std::string> next() {
    std::string part;
    // A client that is cut off before the first event reconnects with this id, and misses nothing.
    if (!begun_) append_position(part, position_);
    if (ended_) return std::exchange(begun_, true) ? std::nullopt : std::optional(part);
    WatchPump::Taken taken = owner_.pump_.take(id_, io::kPartBytes, false);
    begun_ = true;
    ended_ = !std::holds_alternative<Watches::Events>(taken);
    if (std::holds_alternative<kv::Denied>(taken)) {
      return ": the permission to watch these keys has ended\n\n";
    }
    if (const auto* resync = std::get_if<Watches::Resync>(&taken)) {
      part.clear();
      // A Compact command also forbids reading the state before its revision.
      append_resync(part, {owner_.pump_.store().oldest_readable(), resync->revision});
      return part;
    }
    auto& [events, revision, more, rest, examined] = std::get<Watches::Events>(taken);
    if (last_) {
      const auto later = [&](const Watches::Event& event) {
        return event.change.revision > *last_;
      };
      ended_ = std::erase_if(events, later) > 0 || (events.empty() && !more && revision >= *last_);
    }
    if (!events.empty()) part += owner_.text_of(std::move(events), previous_);
    if (ended_) append_progress(part, *last_, *last_);
    if (!part.empty()) return part;
    // A long history is searched in pieces, so that other clients are served in between.
    if (more) return std::string(kHeartbeat);
    if (std::exchange(heartbeat_due_, false)) append_heartbeat(revision, part);
    return part;
  }

  void send_heartbeat() {
    if (!progress_ && ++quiet_intervals_ < kIntervalsWithoutProgress) return;
    quiet_intervals_ = 0;
    heartbeat_due_ = true;
    owner_.http_.resume(ticket_);
  }
  void end() {
    if (!std::exchange(ended_, true)) owner_.http_.resume(ticket_);
  }

 private:
  // The first part is made without a call of resume().
  void changed(WatchId /*id*/, WatchPump::State from, WatchPump::State to) override {
    if (begun_ && from == WatchPump::State::kIdle && to != from) owner_.due_.push_back(ticket_);
  }

  // Sends the position with the heartbeat: an older position may be compacted while other keys
  // change.
  void append_heartbeat(kv::Revision revision, std::string& part) {
    position_ = std::max(position_, revision);
    if (progress_) return append_progress(part, revision, position_, owner_.is_stale_);
    part.append(":\n");
    append_position(part, position_);
  }

  WatchStreams& owner_;
  const io::HttpTicket ticket_;
  const bool previous_;
  const bool progress_;
  const std::optional<kv::Revision> last_;
  // All changes up to this revision were shown. A client that reconnects continues after it.
  kv::Revision position_;
  bool begun_ = false;
  int quiet_intervals_ = 0;
  bool heartbeat_due_ = false;
  bool ended_ = false;
  const WatchId id_;  // last: opening the watch calls changed()
};

WatchStreams::WatchStreams(uv_loop_t* loop, WatchPump& pump, io::HttpResponder& http)
    : pump_(pump),
      http_(http),
      pause_timer_(loop, [] {}),
      heartbeat_timer_(loop, [this] { send_heartbeats(); }) {
  heartbeat_timer_.start(kHeartbeatTick, kHeartbeatTick);
}

void WatchStreams::open(const WatchRequest& request, kv::Revision from, io::HttpTicket ticket,
                        const Caller& caller) {
  auto stream = std::make_unique<Stream>(*this, request, from, ticket, caller);
  io::HttpResponse response = event_stream([stream = std::move(stream)] { return stream->next(); });
  response.add_header("Anchor-Revision", pump_.store().revision().value());
  http_.respond(ticket, std::move(response));
}

const std::string& WatchStreams::text_of(std::vector<Watches::Event> events, bool previous) {
  const auto identity = [](const Watches::Event& event) {
    const auto& [revision, before, after] = event.change;
    return std::tuple(revision, before.get(), after.get(), event.last_of_revision);
  };
  if (previous != last_.previous ||
      !std::ranges::equal(events, last_.events, {}, identity, identity)) {
    last_.events = std::move(events);
    last_.previous = previous;
    last_.text.clear();
    for (const Watches::Event& event : last_.events) append_event(last_.text, event, previous);
  }
  return last_.text;
}

void WatchStreams::send_changes() {
  constexpr Duration kPausePerStream = 100us;
  constexpr Duration kLongestPause = 10ms;
  constexpr std::size_t kFewStreams = 16;
  if (due_.empty()) return;
  // A short history could lose the events during a pause.
  const kv::Settings& settings = pump_.store().settings();
  const bool pauses = settings.history_revisions >= 50'000 && settings.history_bytes >= 64 << 20;
  const Instant now = boottime_now();
  if (pauses && now < pause_ends_) return pause_timer_.start_from_now(pause_ends_ - now);
  if (due_.size() > kFewStreams) {
    pause_ends_ = now + std::min(kLongestPause, kPausePerStream * std::ssize(due_));
  }
  for (const io::HttpTicket ticket : std::exchange(due_, {})) http_.resume(ticket);
}

void WatchStreams::send_heartbeats() {
  constexpr std::size_t kTicks = kHeartbeatInterval / kHeartbeatTick;
  const bool last = ++ticks_ == kTicks;
  for (std::size_t left = last ? streams_.size() : streams_.size() / kTicks + 1; left > 0; --left) {
    const auto next = streams_.upper_bound(last_served_);
    if (next == streams_.end()) break;
    last_served_ = next->first;
    next->second->send_heartbeat();
  }
  if (!last) return;
  ticks_ = 0;
  last_served_ = WatchId();
}

void WatchStreams::end() {
  due_.clear();
  for (const auto& [id, stream] : streams_) stream->end();
}

void WatchStreams::stop() {
  due_.clear();
  pause_timer_.stop();
  heartbeat_timer_.stop();
}

}  // namespace anchor::server
