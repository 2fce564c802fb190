#include "server/etcd/handlers/etcd_watches.h"

#include <algorithm>
#include <deque>
#include <map>
#include <unordered_map>
#include <utility>

#include "server/etcd/messages/etcd_events.h"

namespace anchor::etcd {
namespace {

// The watch_id of responses that concern the whole stream, or no watch.
constexpr std::int64_t kNoWatch = -1;
// Approximate size of the events in a response, unless one revision has more.
constexpr std::size_t kEventBytes = 1 << 20;
constexpr std::size_t kMostWatches = 1'000'000;

// Larger responses are prepared on a worker thread.
constexpr std::size_t kLargeResponseBytes = 4 << 20;

}  // namespace

// --- One stream ---------------------------------------------------------------------------------

class WatchService::WatchStream final : public Stream, private server::WatchPump::Reader {
 public:
  WatchStream(WatchService& service, const Call& call, bool needs_leader)
      : Stream(service.streams_, call, needs_leader), service_(service), pump_(service.pump_) {
    service_.open_.insert(this);
  }
  ~WatchStream() override {
    while (!ids_.empty()) close(ids_.begin()->first);
    service_.open_.erase(this);
    service_.behind_.erase(this);
  }

  bool is_behind() const { return calls_.store().revision() < progress_from_; }

  // Reports the revision to the watches that ask for it, and had no event since the last call.
  void notify_progress() {
    for (auto& [id, watch] : watches_) {
      if (!watch.notifies_progress || !std::exchange(watch.was_quiet, true)) continue;
      if (pump_.state(WatchId(id)) == State::kIdle && has_begun(watch)) pump_.wake(WatchId(id));
    }
  }

 private:
  using State = server::WatchPump::State;
  struct Watch {
    std::int64_t name = 0;  // its watch_id
    kv::Revision from{};
    bool previous = false;
    bool fragments = false;
    bool notifies_progress = false;
    bool was_quiet = true;  // since the last interval began
  };
  // Whole revisions of one watch. No other response may come between their fragments.
  struct Batch {
    pb::WatchResponse head;
    EventQueue events;
    bool previous = false;
    bool fragments = false;

    // Call once.
    std::expected<Encoded, Status> encode(Form form) {
      return encode_events(head, std::move(events), previous, form);
    }
  };

  void changed(WatchId id, State from, State to) override {
    busy_count_ += (to != State::kIdle) - (from != State::kIdle);
    if (to == State::kReady) ready_.push_back(id);
    if (to == State::kReady || (progress_requested_ && busy_count_ == 0)) wake();
  }

  void take(Decoded message) override {
    inbox_.push_back(std::move(message));
    wake();
  }

  // Clients of the gateway notice that their watch was cancelled only if the response ends.
  bool done() const override { return call_.form == Form::kJson && ids_.empty() && inbox_.empty(); }

  std::optional<StreamResponse> next_response() override {
    pump_.notice_changes();
    while (!response_ && !preparing_ && !failed()) {
      if (batch_) {
        send_next_events();
      } else if (!inbox_.empty() && rights_ != Rights::kAwaited) {
        serve_request();
      } else if (!ready_.empty()) {
        const WatchId id = ready_.front();
        ready_.pop_front();
        const auto found = watches_.find(id.value());
        if (found != watches_.end()) serve(id, found->second);
      } else if (progress_requested_ && has_sent_all()) {
        progress_requested_ = false;
        send(response_for(kNoWatch));
      } else {
        break;
      }
    }
    return std::exchange(response_, std::nullopt);
  }

  // Progress must not move the position of a watch back that begins in the future.
  bool has_begun(const Watch& watch) const {
    return watch.from <= calls_.store().revision().next();
  }
  bool has_sent_all() const {
    const auto begun = [this](const auto& each) { return has_begun(each.second); };
    return busy_count_ == 0 && !is_behind() && std::ranges::all_of(watches_, begun);
  }

  pb::WatchResponse response_for(std::int64_t name) {
    pb::WatchResponse response;
    *response.mutable_header() = calls_.header(calls_.store().revision());
    response.set_watch_id(name);
    return response;
  }
  void send(pb::WatchResponse response) { response_ = response_of(std::move(response)); }

  // --- Requests ---

  void serve_request() {
    const auto* asked = message_of<pb::WatchRequest>(inbox_.front());
    if (asked == nullptr) return;
    const pb::WatchRequest& request = *asked;
    if (request.has_create_request()) create(request.create_request());
    if (rights_ == Rights::kAwaited) return;
    if (request.has_cancel_request() && ids_.contains(request.cancel_request().watch_id())) {
      cancel(response_for(request.cancel_request().watch_id()));
    }
    if (request.has_progress_request()) {
      progress_requested_ = true;
      progress_from_ = calls_.known_revision();
      if (is_behind()) service_.behind_.insert(this);
    }
    rights_ = Rights::kMayBeOld;
    inbox_.pop_front();
    taken();
  }

  // Returns why the watch cannot be created; empty if it can, or if the rights are awaited.
  std::string refusal_of(const kv::KeyRange& range, std::int64_t name) {
    if (range.start.size() > kv::kKeyBytes ||
        (range.end && range.end->size() > kv::kKeyBytes + 1)) {
      return "a key has at most 4096 bytes in anchor";
    }
    if (auto denied = calls_.store().access().check(call_.caller, kv::Right::kRead, range)) {
      if (rights_ == Rights::kCurrent) return cancel_reason(calls_.status_of(call_, *denied));
      await_rights();
      return "";
    }
    if (range.empty()) return "mvcc: watcher range is empty";
    if (name != 0 && ids_.contains(name)) {
      return "mvcc: duplicate watch ID provided on the WatchStream";
    }
    return service_.watch_count_ < kMostWatches ? "" : "this server has a million watches already";
  }

  // The right may be newer than this server's state.
  void await_rights() {
    rights_ = Rights::kAwaited;
    calls_.node().catch_up([this, alive = weak_from_this()](bool /*caught_up*/) {
      if (alive.expired()) return;
      rights_ = Rights::kCurrent;
      wake();
    });
  }

  void create(const pb::WatchRequest::Create& request) {
    const std::string& key = request.key();
    const kv::KeyRange range =
        range_of(key.empty() ? std::string(1, '\0') : key, request.range_end());
    const std::string refusal = refusal_of(range, request.watch_id());
    if (rights_ == Rights::kAwaited) return;
    pb::WatchResponse response;
    *response.mutable_header() = calls_.header();
    response.set_created(true);
    response.set_canceled(!refusal.empty());
    response.set_cancel_reason(refusal);
    response.set_watch_id(refusal.empty() ? open(request, range) : kNoWatch);
    send(std::move(response));
  }

  // Returns the watch's name.
  std::int64_t open(const pb::WatchRequest::Create& request, const kv::KeyRange& range) {
    std::int64_t name = request.watch_id();
    if (name == 0) {
      while (ids_.contains(next_name_)) ++next_name_;
      name = next_name_++;
    }
    WatchedKeys keys = WatchedKeys::of_range(range);
    for (const int filter : request.filters()) {
      keys.shows_puts &= filter != pb::WatchRequest::Create::NOPUT;
      keys.shows_deletes &= filter != pb::WatchRequest::Create::NODELETE;
    }
    const kv::Revision from =
        request.start_revision() == 0
            ? calls_.known_revision().next()
            : kv::Revision(std::max<std::int64_t>(request.start_revision(), 1));
    const WatchId id = pump_.open({.keys = std::move(keys),
                                   .from = from,
                                   .caller = call_.caller,
                                   .reads_ahead = true,
                                   .outdated = from < calls_.store().compaction()},
                                  *this);
    ids_.emplace(name, id);
    watches_[id.value()] = {.name = name,
                            .from = from,
                            .previous = request.prev_kv(),
                            .fragments = request.fragment(),
                            .notifies_progress = request.progress_notify()};
    ++service_.watch_count_;
    return name;
  }

  void cancel(pb::WatchResponse response) {
    close(response.watch_id());
    response.set_canceled(true);
    send(std::move(response));
  }

  void close(std::int64_t name) {
    const WatchId id = ids_.extract(name).mapped();
    busy_count_ -= pump_.state(id) != State::kIdle;
    pump_.close(id);
    watches_.erase(id.value());
    --service_.watch_count_;
  }

  // --- Events ---

  void serve(WatchId id, Watch& watch) {
    // A client resumes after the revision of its last event, so a revision is never split.
    server::WatchPump::Taken taken = pump_.take(id, kEventBytes, /*whole_revisions=*/true);
    pb::WatchResponse response = response_for(watch.name);
    if (const auto* denied = std::get_if<kv::Denied>(&taken)) {
      response.set_cancel_reason(cancel_reason(calls_.status_of(call_, *denied)));
      return cancel(std::move(response));
    }
    if (const auto* resync = std::get_if<Watches::Resync>(&taken)) {
      response.set_compact_revision(static_cast<std::int64_t>(resync->compacted.next().value()));
      return cancel(std::move(response));
    }
    auto& [events, revision, more, rest] = std::get<Watches::Events>(taken);
    if (!events.empty() || !rest.empty()) {
      watch.was_quiet = false;
      batch_.emplace(std::move(response), EventQueue(std::move(events), std::move(rest)),
                     watch.previous, watch.fragments);
    } else if (!more) {
      send(std::move(response));  // the watch was ready only to report its progress
    }
  }

  // Sends the batch, or its next fragment.
  void send_next_events() {
    Batch batch = *std::exchange(batch_, std::nullopt);
    if (batch.fragments) {
      EventQueue fragment = batch.events.take_front(kEventBytes);
      EventQueue later = std::exchange(batch.events, std::move(fragment));
      batch.head.set_fragment(!later.empty());
      if (!later.empty()) batch_.emplace(batch.head, std::move(later), batch.previous, true);
    }
    const std::size_t bytes = batch.events.size_bytes();
    if (bytes > kLargeResponseBytes) return prepare(std::move(batch));
    // A response of this size is never refused.
    response_.emplace(
        [batch = std::move(batch), form = call_.form]() mutable { return *batch.encode(form); },
        bytes);
  }

  // Does the work that takes time for each event on a worker thread: finding the size for gRPC, and
  // the first chunk for JSON. The stream sends nothing meanwhile.
  void prepare(Batch batch) {
    preparing_ = true;
    const auto encoded = std::make_shared<std::expected<Encoded, Status>>();
    calls_.events_lane().run(
        [encoded, batch = std::move(batch), form = call_.form]() mutable {
          *encoded = batch.encode(form);
          if (*encoded && form == Form::kJson) (*encoded)->encode_ahead(kJsonChunkBytes);
        },
        [this, encoded, alive = weak_from_this()] {
          if (alive.expired()) return;
          preparing_ = false;
          if (!*encoded) return fail(encoded->error());
          response_.emplace([encoded] { return std::move(**encoded); }, io::kPartBytes, true);
          wake();
        });
  }

  WatchService& service_;
  server::WatchPump& pump_;
  std::deque<Decoded> inbox_;
  // For the first request in the inbox.
  enum class Rights : std::uint8_t { kMayBeOld, kAwaited, kCurrent } rights_{};
  std::optional<Batch> batch_;
  bool preparing_ = false;
  std::optional<StreamResponse> response_;
  std::map<std::int64_t, WatchId> ids_;               // by name
  std::unordered_map<std::uint64_t, Watch> watches_;  // by WatchId
  std::int64_t next_name_ = 0;
  std::deque<WatchId> ready_;
  std::ptrdiff_t busy_count_ = 0;  // watches that are not idle
  bool progress_requested_ = false;
  // The report must not be older than an answer that this server has given before the request.
  kv::Revision progress_from_;
};

// --- All watches --------------------------------------------------------------------------------

void WatchService::open(const Call& call, const Request& request) {
  streams_.open(std::make_shared<WatchStream>(*this, call, request.needs_leader), request);
}

void WatchService::turn(Instant now) {
  std::erase_if(behind_, [](WatchStream* stream) {
    if (stream->is_behind()) return false;
    stream->wake();
    return true;
  });
  if (now < next_progress_) return;
  next_progress_ = now + progress_interval_;
  pump_.notice_changes();
  for (WatchStream* stream : open_) stream->notify_progress();
}

}  // namespace anchor::etcd
