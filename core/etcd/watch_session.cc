#include "core/etcd/watch_session.h"

#include <algorithm>
#include <utility>

namespace anchor::etcd {
namespace {

// A session may visit or close this many watches without regard to the limit of a turn.
constexpr std::size_t kFreeVisits = 32;

}  // namespace

void WatchSessions::turn(Instant now) {
  visits_left_ = limits_.visits;
  std::erase_if(behind_, [this](std::uint64_t number) {
    const WatchSession& session = *open_.at(number);
    if (backend_.store().revision() < session.awaited_) return false;
    session.handlers_.wake();
    return true;
  });
  if (!notifying_ && now >= next_progress_) {
    next_progress_ = now + limits_.progress_interval;
    notifying_ = 0;
  }
  if (notifying_) notify_progress();
}

void WatchSessions::notify_progress() {
  pump_.notice_changes();
  std::size_t visits = limits_.visits;
  for (auto next = open_.lower_bound(*notifying_); next != open_.end(); ++next) {
    notifying_ = next->first;
    if (!next->second->notify_progress(visits)) return;
  }
  notifying_.reset();
}

bool WatchSessions::may_visit(std::size_t watches) {
  if (watches > visits_left_) return false;
  visits_left_ -= watches;
  return true;
}

// Passes the pump's calls to the session. If that ends with many watches, this object takes over
// their tables, which are then freed a little at a time.
class WatchSession::Reader final : public WatchPump::ClosingReader {
 public:
  explicit Reader(WatchSession& session) : session_(&session) {}

  void outlive_session() {
    ids_ = std::move(session_->ids_);
    watches_ = std::move(session_->watches_);
    starts_ = std::move(session_->starts_);
    session_ = nullptr;
  }

 private:
  void changed(WatchId id, State from, State to) override {
    if (session_ != nullptr) session_->changed(id, from, to);
  }
  std::optional<WatchId> take_watch() override {
    if (ids_.empty()) return std::nullopt;
    const WatchId id = ids_.extract(ids_.begin()).mapped();
    watches_.erase(id.value());
    if (!starts_.empty()) starts_.erase(starts_.begin());
    return id;
  }

  WatchSession* session_;
  std::map<std::int64_t, WatchId> ids_;
  IdTable<Watch> watches_;
  std::map<kv::Revision, std::size_t> starts_;
};

WatchSession::WatchSession(WatchSessions& all, const Caller& caller, Handlers handlers)
    : all_(all),
      pump_(all.pump_),
      store_(all.backend_.store()),
      number_(++all.last_number_),
      caller_(caller),
      handlers_(std::move(handlers)),
      reader_(std::make_unique<Reader>(*this)) {
  all_.open_.emplace(number_, this);
}

WatchSession::~WatchSession() {
  all_.open_.erase(number_);
  all_.behind_.erase(number_);
  if (ids_.size() <= kFreeVisits) {
    while (!ids_.empty()) close(ids_.begin()->first);
    return;
  }
  // The pump frees a closed watch for each new one, so their room is available immediately.
  all_.watch_counts_.remove(caller_.sender, ids_.size());
  reader_->outlive_session();
  pump_.close_later(std::move(reader_));
}

void WatchSession::take(WatchCommand command) {
  inbox_.push_back(std::move(command));
  handlers_.wake();
}

std::optional<WatchResponse> WatchSession::next() {
  if (fragmented_) return next_fragment();
  pump_.notice_changes();
  while (!inbox_.empty() && rights_ != Rights::kAwaited) {
    if (auto response = serve_command()) return response;
  }
  for (std::size_t visited = 0; !ready_.empty(); ++visited) {
    if (visited >= kFreeVisits && !all_.may_visit(1)) {
      wake_at(kv::Revision());
      return std::nullopt;
    }
    if (auto response = serve_ready_watch()) return response;
  }
  if (!progress_requested_ || !has_sent_all()) return std::nullopt;
  progress_requested_ = false;
  return response_for(kNoWatch, WatchResponse::Progress{});
}

void WatchSession::changed(WatchId id, State from, State to) {
  busy_count_ += (to != State::kIdle) - (from != State::kIdle);
  if (to == State::kReady) ready_.push_back(id);
  if (to == State::kReady || (progress_requested_ && busy_count_ == 0)) handlers_.wake();
}

WatchResponse WatchSession::response_for(std::int64_t name, WatchResponse::Body body) const {
  return {name, store_.revision(), std::move(body)};
}

// --- Commands -----------------------------------------------------------------------------------

std::optional<WatchResponse> WatchSession::serve_command() {
  auto response = std::visit([this](const auto& kind) { return serve(kind); }, inbox_.front());
  if (rights_ == Rights::kAwaited) return std::nullopt;
  rights_ = Rights::kMayBeOld;
  inbox_.pop_front();
  handlers_.served();
  return response;
}

std::optional<WatchResponse> WatchSession::serve(const CreateWatch& create) {
  const kv::Revision revision = all_.backend_.known_revision();
  auto refused = refusal_of(create);
  if (!refused) return WatchResponse{open(create), revision, WatchResponse::Created{}};
  if (!std::holds_alternative<kv::Denied>(refused->reason) || rights_ == Rights::kCurrent)
    return WatchResponse{kNoWatch, revision, *std::move(refused)};
  await_rights();
  return std::nullopt;
}

std::optional<WatchResponse> WatchSession::serve(const CancelWatch& cancel) {
  if (!ids_.contains(cancel.name)) return std::nullopt;
  return end(cancel.name, WatchResponse::Cancelled{});
}

std::optional<WatchResponse> WatchSession::serve(RequestProgress /*request*/) {
  progress_requested_ = true;
  progress_from_ = all_.backend_.known_revision();
  return std::nullopt;
}

std::optional<WatchResponse::Refused> WatchSession::refusal_of(const CreateWatch& create) const {
  using enum WatchResponse::Invalid;
  using Refused = WatchResponse::Refused;
  if (create.from_is_negative) return Refused{kNegativeRevision};
  const kv::KeyRange& range = create.range;
  if (range.start.size() > kv::kKeyBytes || (range.end && range.end->size() > kv::kKeyBytes + 1))
    return Refused{kKeyTooLong};
  if (auto denied = store_.access().check(caller_, kv::Right::kRead, range))
    return Refused{*std::move(denied)};
  if (range.empty()) return Refused{kEmptyRange};
  if (create.name != 0 && ids_.contains(create.name)) return Refused{kNameTaken};
  if (!all_.watch_counts_.has_room(caller_.sender, all_.limits_.watches))
    return Refused{kTooManyWatches};
  return std::nullopt;
}

// The right may be newer than this server's state.
void WatchSession::await_rights() {
  rights_ = Rights::kAwaited;
  all_.backend_.catch_up({}, [this, alive = std::weak_ptr(alive_)](bool /*current*/) {
    if (alive.expired()) return;
    rights_ = Rights::kCurrent;
    handlers_.wake();
  });
}

std::int64_t WatchSession::open(const CreateWatch& create) {
  std::int64_t name = create.name;
  if (name == 0) {
    while (ids_.contains(next_name_)) ++next_name_;
    name = next_name_++;
  }
  WatchedKeys keys = WatchedKeys::of_range(create.range);
  keys.shows_puts = !create.hides_puts;
  keys.shows_deletes = !create.hides_deletes;
  const kv::Revision from =
      create.from == kv::Revision() ? all_.backend_.known_revision().next() : create.from;
  const WatchId id = pump_.open({.keys = std::move(keys),
                                 .from = from,
                                 .caller = caller_,
                                 .reads_ahead = true,
                                 .outdated = from < store_.compaction()},
                                *reader_);
  ++starts_[from];
  ids_.emplace(name, id);
  watches_.insert(id.value(), {.name = name,
                               .from = from,
                               .previous = create.previous,
                               .fragments = create.fragments,
                               .notifies_progress = create.notifies_progress});
  all_.watch_counts_.add(caller_.sender, 1);
  return name;
}

[[gnu::noinline]] WatchResponse WatchSession::end(std::int64_t name, WatchResponse::Body reason) {
  close(name);
  return response_for(name, std::move(reason));
}

void WatchSession::close(std::int64_t name) {
  const WatchId id = ids_.extract(name).mapped();
  busy_count_ -= pump_.state(id) != State::kIdle;
  pump_.close(id);
  const auto start = starts_.find(watches_.find(id.value())->from);
  if (--start->second == 0) starts_.erase(start);
  watches_.erase(id.value());
  all_.watch_counts_.remove(caller_.sender, 1);
}

// --- Events -------------------------------------------------------------------------------------

std::optional<WatchResponse> WatchSession::serve_ready_watch() {
  const WatchId id = ready_.front();
  ready_.pop_front();
  Watch* watch = watches_.find(id.value());
  if (watch == nullptr) return std::nullopt;
  // A client resumes after the revision of its last event, so a revision is never split.
  WatchPump::Taken taken = pump_.take(id, all_.limits_.event_bytes, /*whole_revisions=*/true);
  if (const auto* denied = std::get_if<kv::Denied>(&taken)) return end(watch->name, *denied);
  if (const auto* resync = std::get_if<Watches::Resync>(&taken))
    return end(watch->name, WatchResponse::Compacted{resync->compacted.next()});
  auto& [events, revision, more, rest, examined] = std::get<Watches::Events>(taken);
  if (events.empty() && rest.empty()) {
    if (more || revision < store_.revision()) return std::nullopt;
    // The watch was ready only to report its progress.
    return response_for(watch->name, WatchResponse::Progress{});
  }
  watch->was_quiet = false;
  examined_ += examined;
  WatchResponse response = response_for(
      watch->name,
      WatchResponse::Events{WatchEvents(std::move(events), std::move(rest)), watch->previous});
  if (!watch->fragments) return response;
  fragmented_ = std::move(response);
  return next_fragment();
}

WatchResponse WatchSession::next_fragment() {
  auto& unsent = std::get<WatchResponse::Events>(fragmented_->body);
  WatchEvents events = unsent.events.take_front(all_.limits_.event_bytes);
  const bool continued = !unsent.events.empty();
  WatchResponse fragment{fragmented_->name, fragmented_->revision,
                         WatchResponse::Events{std::move(events), unsent.previous, continued}};
  if (!continued) fragmented_.reset();
  return fragment;
}

// --- Progress -----------------------------------------------------------------------------------

// A notice must not move the position of a watch back that begins in the future. If the notice
// waits only for a revision, the session is woken when this server has applied that.
bool WatchSession::has_sent_all() {
  if (busy_count_ != 0) return false;
  const bool must_visit = pump_.any_missed();
  if (pump_.lags() || (must_visit && ids_.size() > kFreeVisits && !all_.may_visit(ids_.size()))) {
    wake_at(progress_from_);
    return false;
  }
  const auto has_missed = [this](const auto& watch) { return pump_.has_missed(watch.second); };
  if (must_visit && std::ranges::any_of(ids_, has_missed)) return false;
  kv::Revision needed = progress_from_;
  if (!starts_.empty()) needed = std::max(needed, starts_.rbegin()->first.previous());
  if (store_.revision() >= needed) return true;
  wake_at(needed);
  return false;
}

void WatchSession::wake_at(kv::Revision revision) {
  awaited_ = revision;
  all_.behind_.insert(number_);
}

// Reports the revision to the watches that ask for it, and had no event in the last interval.
bool WatchSession::notify_progress(std::size_t& visits) {
  for (auto next = ids_.lower_bound(next_notified_); next != ids_.end(); ++next) {
    const auto [name, id] = *next;
    next_notified_ = name;
    if (visits == 0) return false;
    --visits;
    Watch& watch = *watches_.find(id.value());
    if (!watch.notifies_progress || !std::exchange(watch.was_quiet, true)) continue;
    if (pump_.state(id) == State::kIdle && watch.from <= store_.revision().next()) pump_.wake(id);
  }
  next_notified_ = INT64_MIN;
  return true;
}

}  // namespace anchor::etcd
