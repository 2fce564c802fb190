#include "server/api/watch_routes.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/text.h"
#include "core/kv/limits.h"
#include "io/http/append_text.h"
#include "io/http/json_bytes.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
namespace {

class WatchParser {
 public:
  std::optional<ApiError> take(const QueryParameter& parameter) {
    const std::string& name = parameter.name;
    if (name == "key" || name == "prefix") return take_keys(parameter);
    if (name == "prev") return read_flag(parameter, parsed_.previous);
    if (name == "progress") return read_flag(parameter, parsed_.progress);
    if (name != "from") {
      return unknown_parameter(parameter, "a watch");
    }
    const auto from = parse_number(parameter.value, 1, io::kLastNumber);
    if (!from) return bad_parameter("from must be a revision, " + number_from(1));
    parsed_.from = kv::Revision(*from);
    return std::nullopt;
  }

  // The id replaces `from`, which is still in the address when a browser reconnects.
  void take_last_event_id(std::uint64_t seen) { parsed_.from = kv::Revision(seen).next(); }

  std::expected<WatchRequest, ApiError> finish() && {
    if (named_.empty()) return std::unexpected(bad_parameter("say what to watch: key or prefix"));
    return std::move(parsed_);
  }

 private:
  std::optional<ApiError> take_keys(const QueryParameter& parameter) {
    if (!named_.empty()) return bad_parameter("a watch is for a key or for a prefix, not for both");
    named_ = parameter.name;
    parsed_.keys = {.key = parameter.value, .prefix = named_ == "prefix"};
    if (parameter.value.size() > kv::kKeyBytes) {
      return bad_parameter(named_ + " has more than 4096 bytes");
    }
    if (parsed_.keys.prefix || !parameter.value.empty()) return std::nullopt;
    return bad_key("the key is empty");
  }

  WatchRequest parsed_;
  std::string named_;
};

void append_id(std::string& text, kv::Revision revision) {
  io::append_text(text, "id: ", revision.value(), "\n");
}

}  // namespace

std::expected<WatchRequest, ApiError> parse_watch_request(const io::HttpRequest& request,
                                                          const HttpTarget& target) {
  if (request.version_1_0) {
    return std::unexpected(bad_request("a watch has no end and needs HTTP/1.1"));
  }
  WatchParser parser;
  for (const QueryParameter& parameter : target.parameters) {
    if (auto error = parser.take(parameter)) return std::unexpected(*std::move(error));
  }
  const auto seen = last_event_id(request);
  if (!seen) return std::unexpected(seen.error());
  if (*seen) parser.take_last_event_id(**seen);
  auto parsed = std::move(parser).finish();
  if (parsed) parsed->error_style = error_style(request);
  return parsed;
}

// --- Events -------------------------------------------------------------------------------------

void append_position(std::string& text, kv::Revision revision) {
  append_id(text, revision);
  text.push_back('\n');
}

void append_event(std::string& text, const Watches::Event& event, bool previous) {
  const auto& [change, last_of_revision] = event;
  if (last_of_revision) append_id(text, change.revision);
  text.append(change.after ? "event: put\ndata: " : "event: delete\ndata: ");
  if (change.after) {
    append_item(text, *change.after);
  } else {
    text.push_back('{');
    io::append_bytes(text, "key", "key_encoding", change.key());
    append_number(text, "mod_revision", change.revision.value());
    text.push_back('}');
  }
  if (previous) {
    text.pop_back();
    append_previous(text, change.before);
    text.push_back('}');
  }
  text.append("\n\n");
}

void append_progress(std::string& text, kv::Revision revision, kv::Revision position) {
  append_id(text, position);
  text.append("event: progress\ndata: {");
  append_number(text, "revision", revision.value());
  text.append("}\n\n");
}

void append_resync(std::string& text, const Watches::Resync& resync) {
  append_id(text, resync.revision);
  text.append("event: resync\ndata: {");
  append_number(text, "compacted_revision", resync.compacted.value());
  text.push_back(',');
  append_number(text, "revision", resync.revision.value());
  text.append("}\n\n");
}

// --- Streams ------------------------------------------------------------------------------------

class WatchStreams::Body {
 public:
  Body(std::shared_ptr<Streams> streams, WatchId id) : streams_(std::move(streams)), id_(id) {}
  ~Body() {
    streams_->watches.close(id_);
    streams_->of.erase(id_);
  }
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;

  std::optional<std::string> next() {
    Stream& stream = streams_->of.at(id_);
    if (streams_->store == nullptr || stream.ended) return std::nullopt;
    std::string part;
    auto read = streams_->watches.read(id_, *streams_->store, io::kPartBytes);
    if (std::holds_alternative<kv::Denied>(read)) {
      stream.ended = true;
      return ": the right to watch these keys has ended\n\n";
    }
    if (const auto* resync = std::get_if<Watches::Resync>(&read)) {
      // A Compact command also forbids reading the state before its revision.
      append_resync(part, {streams_->store->oldest_readable(), resync->revision});
      stream.ended = true;
      return part;
    }
    // A client that is cut off before the first event reconnects with this id, and misses nothing.
    if (!std::exchange(stream.begun, true)) append_position(part, stream.position);
    auto& [events, revision, more, rest] = std::get<Watches::Events>(read);
    if (!events.empty()) part += text_of(std::move(events), stream.previous);
    if (!part.empty()) return part;
    // A long history is searched in pieces, so that other clients are served in between.
    if (more) return std::string(kHeartbeat);
    if (std::exchange(stream.heartbeat_due, false)) append_heartbeat(stream, revision, part);
    return part;
  }

 private:
  const std::string& text_of(std::vector<Watches::Event> events, bool previous) {
    const auto identity = [](const Watches::Event& event) {
      const auto& [revision, before, after] = event.change;
      return std::tuple(revision, before.get(), after.get(), event.last_of_revision);
    };
    Rendered& last = streams_->last;
    if (previous != last.previous ||
        !std::ranges::equal(events, last.events, {}, identity, identity)) {
      last.events = std::move(events);
      last.previous = previous;
      last.text.clear();
      for (const Watches::Event& event : last.events) append_event(last.text, event, previous);
    }
    return last.text;
  }

  // Sends the position with the heartbeat: an older position may be compacted while other keys
  // change.
  static void append_heartbeat(Stream& stream, kv::Revision revision, std::string& part) {
    stream.position = std::max(stream.position, revision);
    if (stream.progress) return append_progress(part, revision, stream.position);
    part.append(":\n");
    append_position(part, stream.position);
  }

  std::shared_ptr<Streams> streams_;
  WatchId id_;
};

WatchStreams::WatchStreams(const kv::Store& store, io::HttpResponder& http)
    : http_(http), streams_(std::make_shared<Streams>(&store)) {}

void WatchStreams::open(const WatchRequest& request, kv::Revision from, io::HttpTicket ticket,
                        const Caller& caller) {
  // Otherwise the new watch would be notified of earlier changes.
  notice_changes();
  const WatchId id = streams_->watches.open(request.keys, from, caller);
  // No change is older than revision 2: revision 1 is that of the empty store.
  streams_->of.emplace(id, Stream{.ticket = ticket,
                                  .position = std::max(from, kv::Revision(2)).previous(),
                                  .previous = request.previous,
                                  .progress = request.progress});
  io::HttpResponse response =
      event_stream([body = std::make_unique<Body>(streams_, id)] { return body->next(); });
  response.add_header("Anchor-Revision", streams_->store->revision().value());
  http_.respond(ticket, std::move(response));
}

void WatchStreams::notice_changes() {
  for (const WatchId id : streams_->watches.notice(*streams_->store)) {
    due_.push_back(streams_->of.at(id).ticket);
  }
}

void WatchStreams::send_changes(Instant now) {
  constexpr Duration kPausePerStream = 100us;
  constexpr Duration kLongestPause = 10ms;
  constexpr std::size_t kFewStreams = 16;
  notice_changes();
  // A short history could lose the events during a pause.
  const kv::Settings& settings = streams_->store->settings();
  const bool pauses = settings.history_revisions >= 50'000 && settings.history_bytes >= 64 << 20;
  if (pauses && now < next_send_) return;
  if (due_.size() > kFewStreams) {
    next_send_ = now + std::min(kLongestPause, kPausePerStream * std::ssize(due_));
  }
  for (const io::HttpTicket ticket : std::exchange(due_, {})) http_.resume(ticket);
}

void WatchStreams::send_heartbeats() {
  constexpr std::size_t kTicks = kHeartbeatInterval / kTick;
  const bool last = ++ticks_ == kTicks;
  for (std::size_t left = last ? streams_->of.size() : streams_->of.size() / kTicks + 1; left > 0;
       --left) {
    const auto next = streams_->of.upper_bound(last_served_);
    if (next == streams_->of.end()) break;
    last_served_ = next->first;
    next->second.heartbeat_due = true;
    http_.resume(next->second.ticket);
  }
  if (!last) return;
  ticks_ = 0;
  last_served_ = WatchId();
}

void WatchStreams::end() {
  due_.clear();
  for (auto& [id, stream] : streams_->of) {
    stream.ended = true;
    http_.resume(stream.ticket);
  }
}

}  // namespace anchor::server
