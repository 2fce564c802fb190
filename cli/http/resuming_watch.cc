#include "cli/http/resuming_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/http/event_stream.h"
#include "cli/process/pause.h"

namespace anchor::cli {
namespace {

constexpr const char* kReadAndWatchAgain =
    "read the keys, then watch again with --rev, from the revision after the one that you read";

// The position of a watch, from which it continues on a new connection. If a connection ends within
// a revision, all events of that revision are sent again.
class WatchPlace {
 public:
  explicit WatchPlace(std::uint64_t from) : next_(from) {}

  std::uint64_t next() const { return next_; }
  // Call for each new connection.
  void begin() { arrived_ = 0; }
  // Records an event of `revision`. Returns false if an earlier connection has already delivered
  // it.
  bool see(std::uint64_t revision) {
    if (revision != next_) {
      next_ = revision;
      arrived_ = seen_ = 0;
    }
    if (++arrived_ <= seen_) return false;
    seen_ = arrived_;
    return true;
  }
  // Call when all events up to and including `revision` have arrived.
  void complete(std::uint64_t revision) {
    // A server that lags reports its own progress, which must not move the watch back.
    if (revision < next_) return;
    next_ = revision + 1;
    arrived_ = seen_ = 0;
  }

 private:
  std::uint64_t next_;         // the first revision that has not arrived completely
  std::uint64_t arrived_ = 0;  // events of that revision on this connection
  std::uint64_t seen_ = 0;     // the most events of it on any connection
};

bool says_stale(const StreamEvent& event) {
  if (event.type != "progress") return false;
  const Json data = Json::parse(event.data, nullptr, /*allow_exceptions=*/false);
  return data.contains("stale") && data["stale"] == true;
}

// Reports when the connection is lost and when it is restored, once each. The pause between
// attempts doubles each time, up to 2 s.
class WatchLink {
 public:
  explicit WatchLink(const WatchQuery& query) : query_(query) {}

  // Returns whether there has been a connection.
  bool begun() const { return begun_; }
  void heard() {
    begun_ = true;
    is_denied_ = false;
    pause_ = kPauseBeforeRetry;
    if (std::exchange(lost_, false) && query_.note) query_.note("connected again");
  }
  void denied(const Failure& denial) {
    if (!std::exchange(is_denied_, true) && query_.note)
      query_.note(denial.cause + "; waiting for a valid token in its file");
  }
  void wait(std::uint64_t next) {
    if (!std::exchange(lost_, true) && query_.note) {
      query_.note("connection lost; will continue from revision " + std::to_string(next));
    }
    pause_for(pause_, query_.stop);
    pause_ = std::min<Duration>(2 * pause_, 2s);
  }
  // Call for each event. Returns whether to leave the server, because it may be cut off from the
  // others. Without a quorum all servers are, so changes keep a distance, and only the first is
  // reported.
  bool leaves_after(const StreamEvent& event) {
    const bool is_stale = says_stale(event);
    const auto now = std::chrono::steady_clock::now();
    if (!is_stale) seeks_ = false;
    if (!is_stale || now < stays_until_) return false;
    stays_until_ = now + 5s;
    if (!std::exchange(seeks_, true) && query_.note)
      query_.note("the server is cut off or lags behind; connecting again");
    return true;
  }

 private:
  const WatchQuery& query_;
  bool begun_ = false;
  bool lost_ = false;
  bool is_denied_ = false;
  bool seeks_ = false;  // a server with current data
  std::chrono::steady_clock::time_point stays_until_;
  Duration pause_ = kPauseBeforeRetry;
};

WatchGoesOn take_event(const StreamEvent& event, WatchPlace& place, const WatchQuery& query,
                       const TakeChange& take) {
  const Json data = Json::parse(event.data, nullptr, /*allow_exceptions=*/false);
  if (!data.is_object()) return std::unexpected(foreign_reply("event"));
  if (event.type == "progress") {
    place.complete(number_in(data, "revision"));
    return true;
  }
  if (event.type == "resync") {
    return std::unexpected(
        Failure{.cause = "the next change was compacted: the oldest revision that can be read is " +
                         std::to_string(number_in(data, "compacted_revision")),
                .hint = kReadAndWatchAgain,
                .server_code = "compacted"});
  }
  const std::uint64_t revision = number_in(data, "mod_revision");
  WatchGoesOn goes_on = place.see(revision) ? take(event.type, data) : true;
  // Only the last event of a revision has an ID.
  if (event.id.empty()) return goes_on;
  place.complete(revision);
  if (goes_on && query.completed) query.completed(revision);
  return goes_on;
}

bool is_outage(const Failure& failure) {
  return failure.overload || failure.may_pass || failure.code == ExitCode::kNoLeader ||
         (failure.code == ExitCode::kUnreachable && !failure.met_other_cluster());
}

// In the other cluster, the same revisions stand for other changes.
Failure history_ended(const Failure& replaced) {
  return {.cause = "the watch cannot go on: " + replaced.cause,
          .hint = kReadAndWatchAgain,
          .server_code = "compacted",
          .replaced = true};
}

}  // namespace

std::expected<void, Failure> follow_changes(Client& client, const WatchQuery& query,
                                            const TakeChange& take) {
  WatchPlace place(query.from);
  WatchLink link(query);
  while (!query.stop.stop_requested()) {
    WatchGoesOn goes_on = true;
    bool leaves = false;
    place.begin();
    EventStream stream([&](const StreamEvent& event) {
      if (query.stop.stop_requested()) return false;
      goes_on = take_event(event, place, query, take);
      leaves = link.leaves_after(event);
      return goes_on.value_or(false) && !leaves;
    });
    const auto feed = [&](std::string_view bytes) {
      link.heard();
      if (query.heard) query.heard();
      const bool reads_on = stream.feed(bytes);
      // On a new connection, the line would be too long again.
      if (stream.has_overflowed()) goes_on = std::unexpected(foreign_reply("event"));
      return reads_on;
    };
    Target target("/watch");
    target.add(query.prefix ? "prefix" : "key", query.key);
    if (place.next() > 0) target.add("from", place.next());
    if (query.to > 0) target.add("to", query.to);
    target.add("progress", "true");
    if (query.previous) target.add("prev", "true");
    const auto reply =
        client.send({.target = target.text(), .take_body = feed, .stop = query.stop});
    if (!goes_on) return std::unexpected(goes_on.error());
    const bool is_at_end = query.to > 0 && place.next() > query.to;
    if (is_at_end && query.reached_end) query.reached_end();
    if (!*goes_on || query.stop.stop_requested() || is_at_end) break;
    if (!reply && reply.error().replaced) return std::unexpected(history_ended(reply.error()));
    if (!reply && !(link.begun() && is_outage(reply.error())))
      return std::unexpected(reply.error());
    if (!reply && reply.error().may_pass) link.denied(reply.error());
    // A server whose stream has ended is stopping, frozen or cut off.
    if (reply) client.prefer_next_endpoint();
    if (!query.resumes) break;
    if (!leaves) link.wait(place.next());
  }
  return {};
}

}  // namespace anchor::cli
