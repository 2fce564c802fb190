#include <algorithm>
#include <memory>
#include <utility>

#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/messages/etcd_events.h"

// Translates the messages of the call Watch for core/etcd/watch_session.h.
namespace anchor::etcd {
namespace {

// Larger responses are prepared on a worker thread.
constexpr std::size_t kLargeResponseBytes = 4 << 20;

CreateWatch create_watch_of(const pb::WatchRequest::Create& request) {
  const std::string& key = request.key();
  const std::int64_t start = request.start_revision();
  const auto has = [&](int filter) { return std::ranges::count(request.filters(), filter) > 0; };
  return {.range = range_of(key.empty() ? std::string(1, '\0') : key, request.range_end()),
          .name = request.watch_id(),
          .from = kv::Revision(std::max<std::int64_t>(start, 0)),
          .hides_puts = has(pb::WatchRequest::Create::NOPUT),
          .hides_deletes = has(pb::WatchRequest::Create::NODELETE),
          .previous = request.prev_kv(),
          .fragments = request.fragment(),
          .notifies_progress = request.progress_notify(),
          .from_is_negative = start < 0};
}

class WatchStream final : public Stream {
 public:
  WatchStream(Streams& streams, WatchSessions& sessions, const Call& call, bool needs_leader)
      : Stream(streams, call, needs_leader),
        session_(sessions, call.caller,
                 {.wake = [this] { wake(); }, .served = [this] { taken(); }}) {}

 private:
  void take(Decoded message) override {
    if (!fault_) fault_ = std::move(message.fault);
    if (fault_) return wake();
    const auto& request = dynamic_cast<const pb::WatchRequest&>(*message.message);
    if (request.has_create_request())
      return session_.take(create_watch_of(request.create_request()));
    if (request.has_cancel_request())
      return session_.take(CancelWatch{request.cancel_request().watch_id()});
    request.has_progress_request() ? session_.take(RequestProgress{}) : taken();
  }

  // Clients of the gateway notice that their watch was cancelled only if the response ends.
  bool done() const override {
    return call_.form == Form::kJson && !session_.has_watches() && !session_.has_commands();
  }

  std::optional<StreamResponse> next_response() override {
    if (preparing_ || prepared_) return std::exchange(prepared_, std::nullopt);
    const auto at_fault = [this] { return fault_ && !session_.has_commands(); };
    if (!at_fault()) {
      if (auto response = session_.next()) return translate(*std::move(response));
    }
    if (at_fault()) fail(*fault_);
    return std::nullopt;
  }

  std::optional<StreamResponse> translate(WatchResponse&& from) {
    pb::WatchResponse to;
    *to.mutable_header() = calls_.header_for(from);
    to.set_watch_id(from.name);
    if (auto* events = std::get_if<WatchResponse::Events>(&from.body))
      return with_events(std::move(to), std::move(*events));
    const bool created = std::holds_alternative<WatchResponse::Created>(from.body);
    const auto* refused = std::get_if<WatchResponse::Refused>(&from.body);
    to.set_created(created || refused != nullptr);
    to.set_canceled(!created && !std::holds_alternative<WatchResponse::Progress>(from.body));
    if (refused != nullptr)
      to.set_cancel_reason(
          std::visit([&](const auto& why) { return reason(why); }, refused->reason));
    if (const auto* denied = std::get_if<kv::Denied>(&from.body))
      to.set_cancel_reason(reason(*denied));
    if (const auto* compacted = std::get_if<WatchResponse::Compacted>(&from.body))
      to.set_compact_revision(static_cast<std::int64_t>(compacted->oldest.value()));
    return response_of(std::move(to));
  }

  std::string reason(const kv::Denied& denied) {
    return cancel_reason(calls_.status_of(call_, denied));
  }
  static std::string reason(WatchResponse::Invalid why) {
    switch (why) {
      case WatchResponse::Invalid::kKeyTooLong:
        return "a key has at most 4096 bytes in anchor";
      case WatchResponse::Invalid::kEmptyRange:
        return "mvcc: watcher range is empty";
      case WatchResponse::Invalid::kNameTaken:
        return "mvcc: duplicate watch ID provided on the WatchStream";
      case WatchResponse::Invalid::kNegativeRevision:
        return revision_compacted().message;
      case WatchResponse::Invalid::kTooManyWatches:
        break;
    }
    return "this server has a million watches already";
  }

  // Returns nullopt if the response is being prepared.
  std::optional<StreamResponse> with_events(pb::WatchResponse&& head,
                                            WatchResponse::Events&& body) {
    head.set_fragment(body.continued);
    const std::size_t bytes = body.events.size_bytes();
    auto make = [head = std::move(head), body = std::move(body), form = call_.form]() mutable {
      return encode_events(head, std::move(body.events), body.previous, form);
    };
    // A small response may have needed a long search, which counts towards the turn like bytes.
    const std::size_t cost = std::max(bytes, kv::Work::kPerReadItem * session_.take_examined());
    // A response of this size is never refused.
    if (bytes <= kLargeResponseBytes)
      return StreamResponse{[make = std::move(make)]() mutable { return *make(); }, cost};
    prepare(std::move(make));
    return std::nullopt;
  }

  // Does the work that takes time for each event on a worker thread: finding the size for gRPC, and
  // the first chunk for JSON. The stream sends nothing meanwhile.
  void prepare(std::function<std::expected<Encoded, Status>()> make) {
    preparing_ = true;
    const auto encoded = std::make_shared<std::expected<Encoded, Status>>();
    calls_.events_lane().run(
        [encoded, make = std::move(make), form = call_.form] {
          *encoded = make();
          if (*encoded && form == Form::kJson) (*encoded)->encode_ahead(kJsonChunkBytes);
        },
        [this, encoded, alive = weak_from_this()] {
          if (alive.expired()) return;
          preparing_ = false;
          if (!*encoded) return fail(encoded->error());
          prepared_.emplace([encoded] { return std::move(**encoded); }, io::kPartBytes, true);
          wake();
        },
        call_.caller.sender);
  }

  WatchSession session_;
  // Of a malformed message. It ends the stream when the messages before it are served.
  std::shared_ptr<const Status> fault_;
  bool preparing_ = false;
  std::optional<StreamResponse> prepared_;
};

}  // namespace

void open_watch_stream(Streams& streams, WatchSessions& sessions, const Call& call,
                       const Request& request) {
  streams.open(std::make_shared<WatchStream>(streams, sessions, call, request.needs_leader),
               request);
}

}  // namespace anchor::etcd
