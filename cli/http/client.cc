#include "cli/http/client.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/http/answer.h"
#include "cli/http/endpoint.h"
#include "cli/http/host_names.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

using Reply = std::expected<HttpReplyIn, Failure>;

constexpr Duration kPauseBetweenRounds = 200ms;
// Before a server reports that there is no leader, it waits for one, 1.2 s by default.
constexpr Duration kTimeToAnswer = 1500ms;
// Maximum time that slow links and disks add to a timeout (ClientOptions::stretches).
constexpr Duration kLongestStretch = 90s;
// What an attempt gets beyond its share. A new connection with TLS brings its first answer after up
// to five round trips with the probe, which the request's own data may lengthen.
constexpr int kRoundTrips = 7;
// A long request checks its server after this silence. A watch gets a heartbeat before that.
constexpr Duration kSuspectSilence = 4500ms;
// The time in which the server of a stream must answer then. The stream can go on at any other.
constexpr Duration kStreamPatience = 2s;
constexpr Duration kNoLimit = std::chrono::days(24);  // about the most that libcurl takes

// Returns the timeouts for the first of the remaining endpoints. An endpoint that does not answer
// must leave time for the others, but one without a leader needs enough time to report that.
HttpTimeouts share_of(Duration left, std::size_t endpoints) {
  const Duration even = left / static_cast<Duration::rep>(endpoints);
  return {.connect = even, .whole = std::max(even, std::min(kTimeToAnswer, left * 3 / 4))};
}

// Returns the time that must be left to try all endpoints again. A write that is sent shortly
// before the deadline could turn a certain failure into an unknown outcome.
Duration least_for(const HttpRequestOut& request, Duration timeout) {
  if (!request.matters()) return timeout / 4;
  return std::max(timeout / 4, std::min(kTimeToAnswer * 4 / 3, timeout / 2));
}

// Returns whether the servers have decided about the write, either way.
bool was_decided(const Reply& reply) {
  if (reply) return true;
  const ExitCode code = reply.error().code;
  return code != ExitCode::kUnknown && code != ExitCode::kNoLeader &&
         code != ExitCode::kUnreachable;
}

// Returns whether a write was not applied only because of its session, which may have expired while
// this machine was suspended, or belong to another user.
bool refuses_session(const Failure& failure) {
  return failure.server_code == "session_expired" || failure.server_code == "session_order" ||
         failure.not_owner;
}

Failure replaced_by(raft::ClusterId other, raft::ClusterId own) {
  return {.code = ExitCode::kUnreachable,
          .cause = "cluster " + hex16(other.value()) + " has taken the place of cluster " +
                   hex16(own.value()) + ", as after a restore",
          .hint = "start the command again to use it; it may lack the newest writes",
          .replaced = true};
}

}  // namespace

// The results of a request's attempts so far.
struct Client::Tries {
  Clock::time_point deadline;
  // The last rejection by a node. It takes precedence over endpoints that were not reached.
  std::optional<Failure> refused{};
  std::string unreached{};
  std::string tls_hint{};
  // Set if an earlier attempt may have been applied, or may still be.
  std::optional<Failure> unknown{};
  std::optional<Duration> pause{};
  bool awaits_lookup = false;
  bool unresolved = false;
  Duration stretched{};
  std::set<raft::ClusterId> other_clusters{};  // at given endpoints, in this round

  Duration left() const {
    return std::max(std::chrono::duration_cast<Duration>(deadline - Clock::now()), Duration(1));
  }
  // Adds the longest time that links have needed in any round. With the sum, rounds might never
  // end.
  void stretch(Duration for_links) {
    if (for_links > stretched) deadline += for_links - std::exchange(stretched, for_links);
  }
  Failure none_reached() const {
    if (other_clusters.empty()) return unreachable(unreached, tls_hint, unresolved);
    return {.code = ExitCode::kUnreachable,
            .cause = unreached,
            .hint =
                "a client stays with the cluster that it reached first; if the other cluster "
                "is meant, restart the client",
            .server_code = "other_cluster"};
  }
  void add(TryOn&& try_on) {
    if (try_on.pause) pause = std::max(pause.value_or(0us), *try_on.pause);
    if (try_on.maybe_applied) {
      unknown = std::move(try_on.failure);
    } else if (try_on.pause) {
      refused = std::move(try_on.failure);
    } else {
      unreached.append(unreached.empty() ? "" : "; ").append(try_on.failure.cause);
      if (tls_hint.empty()) tls_hint = std::move(try_on.tls_hint);
    }
  }
};

Client::Client(ClientOptions options)
    : options_(std::move(options)),
      own_(options_.cluster ? options_.cluster : std::make_shared<OwnCluster>()),
      cluster_(own_->current()),
      endpoints_(options_.endpoints),
      sender_(options_.security, std::bind_front(&Client::know, this)) {}

std::expected<HttpReplyIn, NoReply> Client::exchange(CheckedSender& sender,
                                                     const std::string& endpoint,
                                                     const HttpRequestOut& request,
                                                     const HttpTimeouts& timeouts) {
  const auto began = Clock::now();
  auto answer = sender.exchange(endpoint, request, timeouts);
  if (options_.trace) {
    const auto took = std::chrono::duration_cast<Duration>(Clock::now() - began);
    const std::lock_guard lock(trace_mutex_);
    options_.trace(std::string(io::method_name(request.method)) + " " +
                   options_.security.url_of(endpoint) + request.target + ": " +
                   (answer ? std::to_string(answer->status) : answer.error().cause) + ", " +
                   std::to_string(took.count()) + " us");
  }
  return answer;
}

std::expected<HttpReplyIn, NoReply> Client::ask(const std::string& endpoint,
                                                const HttpRequestOut& request,
                                                const HttpTimeouts& timeouts) {
  CheckedSender sender(options_.security, std::bind_front(&Client::know, this));
  return exchange(sender, endpoint, request, timeouts);
}

HttpTimeouts Client::for_long_work(const std::string& endpoint, const std::stop_token& stop) {
  if (!options_.stretches) return {options_.timeout, options_.timeout};
  const auto check = [this, endpoint, stop, next = Clock::now() + kSuspectSilence]() mutable {
    if (Clock::now() < next) return true;
    const bool answers = lives(endpoint, options_.timeout, stop);
    next = Clock::now() + kSuspectSilence;
    return answers;
  };
  return {options_.timeout, kNoLimit, check};
}

Reply Client::send(HttpRequestOut request) {
  const auto deadline = Clock::now() + options_.timeout + request.wait;
  return following(&Client::send_until, std::move(request), deadline);
}

Reply Client::send_until(HttpRequestOut request, Clock::time_point deadline) {
  request.headers.emplace_back("Accept: application/json");  // for errors; values are unaffected
  Tries tries{deadline};
  while (true) {
    tries.unreached.clear();
    tries.pause.reset();
    tries.awaits_lookup = tries.unresolved = false;
    tries.other_clusters.clear();
    if (!is_replaced()) {
      if (auto settled = try_all(request, tries)) return std::move(*settled);
    }
    if (auto replaced = replacement(tries, request.stop))
      return std::unexpected(tries.unknown.value_or(*std::move(replaced)));
    const Duration pause = tries.pause.value_or(kPauseBetweenRounds);
    if (tries.unknown) {
      // Only a reply can settle the outcome, so retry even if little time is left.
      if (pause > tries.left()) return std::unexpected(std::move(*tries.unknown));
    } else if (!tries.refused) {
      if (tries.awaits_lookup && pause < tries.left()) continue;
      return std::unexpected(tries.none_reached());
    } else if (!tries.pause || pause + least_for(request, options_.timeout) > tries.left()) {
      return std::unexpected(std::move(*tries.refused));
    }
    note((tries.unknown ? tries.unknown : tries.refused)->cause, "; trying again");
    std::this_thread::sleep_for(pause);
  }
}

HttpTimeouts Client::plan_attempt(const std::string& endpoint, HttpRequestOut& request,
                                  const Tries& tries, std::size_t endpoints) {
  const Duration left = tries.left();
  // A request that waits for long needs as much time to connect as any other, also late.
  const bool waits = request.wait > Duration::zero();
  HttpTimeouts timeouts = share_of(waits ? std::min(left, options_.timeout) : left, endpoints);
  // A request that must not be sent twice gets all the time, because no other attempt follows it.
  if (!request.repeatable()) timeouts.whole = left;
  if (const auto wait =
          std::chrono::ceil<std::chrono::milliseconds>(left - tries.stretched - options_.timeout);
      waits && wait > 0ms) {
    request.target += "&wait=" + std::to_string(wait.count()) + "ms";
    timeouts.whole += wait;
    timeouts.worth_waiting = liveness_check(endpoint, options_.timeout, request.stop);
  } else if (request.takes_many_syncs && options_.stretches) {
    timeouts.whole = kNoLimit;
    timeouts.worth_waiting = liveness_check(endpoint, options_.timeout, request.stop);
  } else if (request.take_body) {
    timeouts.worth_waiting = liveness_check(endpoint, kStreamPatience, request.stop);
    timeouts.check_interval = 500ms;
  } else {
    timeouts.connect += 3 * sender_.link_times().round_trip;
    timeouts.worth_waiting = share_check(endpoint, request, timeouts.whole, left);
    timeouts.check_interval = 20ms;
    timeouts.whole = options_.stretches ? left + kLongestStretch : left;
  }
  return timeouts;
}

std::optional<Reply> Client::try_all(const HttpRequestOut& request, Tries& tries) {
  update_endpoints();
  std::vector<std::string> to_ask = endpoints_;
  if (!std::exchange(lookups_begun_, true)) begin_lookups(to_ask);
  for (std::size_t i = 0; i < to_ask.size(); ++i) {
    const std::string endpoint = to_ask[i];
    HttpRequestOut attempt = request;
    const HttpTimeouts timeouts = plan_attempt(endpoint, attempt, tries, to_ask.size() - i);
    auto answer = exchange(sender_, endpoint, attempt, timeouts);
    const LinkTimes& link = sender_.link_times();
    if (options_.stretches)
      tries.stretch(link.travel + static_cast<int>(i + 1) * kRoundTrips * link.round_trip);
    // This request may have no time left for the others, so the next one begins with them.
    if (i == 0 && !answer && !request.stop.stop_requested()) prefer_next_endpoint();
    tries.awaits_lookup |= !answer && answer.error().awaits_lookup;
    tries.unresolved |= !answer && answer.error().unresolved;
    if (!answer && answer.error().other_cluster != raft::ClusterId() && is_given(endpoint))
      tries.other_clusters.insert(answer.error().other_cluster);
    Verdict verdict = judge(endpoint, request, std::move(answer));
    if (auto* reply = std::get_if<HttpReplyIn>(&verdict)) {
      move_to_front(endpoint);
      own_->served();
      return std::move(*reply);
    }
    if (auto* refused = std::get_if<Refused>(&verdict)) {
      move_to_front(endpoint);
      if (refused->failure.denied_permanently()) judge_denial(refused->failure);
      const bool settled = !tries.unknown || refused->settles_earlier_tries;
      if (!settled && refused->failure.code == ExitCode::kDenied) {
        tries.unknown->cause += "; the next attempt was denied: " + refused->failure.cause;
      }
      return std::unexpected(std::move(settled ? refused->failure : *tries.unknown));
    }
    auto& try_on = std::get<TryOn>(verdict);
    if (try_on.maybe_applied && !request.repeatable()) {
      return std::unexpected(std::move(try_on.failure));
    }
    if (request.stop.stop_requested()) {
      return std::unexpected(Failure{ExitCode::kInterrupted, "the request was stopped"});
    }
    // Ask the leader next, unless it was already asked in this round.
    const auto rest = to_ask.begin() + static_cast<std::ptrdiff_t>(i) + 1;
    if (!try_on.leader.empty() && std::find(to_ask.begin(), rest, try_on.leader) == rest) {
      to_ask.erase(std::remove(rest, to_ask.end(), try_on.leader), to_ask.end());
      to_ask.insert(to_ask.begin() + static_cast<std::ptrdiff_t>(i) + 1, try_on.leader);
    }
    if (i + 1 < to_ask.size()) note(try_on.failure.cause, "; trying the next endpoint");
    tries.add(std::move(try_on));
  }
  return std::nullopt;
}

bool Client::lives(const std::string& endpoint, Duration patience,
                   const std::stop_token& stop) const {
  HttpSender sender(options_.security);
  const ShownCluster shown = probe_cluster(sender, endpoint, {patience, patience}, stop);
  return shown && (*shown == cluster() || *shown == raft::ClusterId());
}

// Without this check, a stream or a wait would hang on a server that has stopped.
std::function<bool()> Client::liveness_check(const std::string& endpoint, Duration patience,
                                             const std::stop_token& stop) {
  return [this, endpoint, patience, stop, checked = Clock::now()]() mutable {
    if (is_replaced()) return false;
    const LinkTimes link = sender_.link_times();
    const Duration for_link = kRoundTrips * link.round_trip;
    if (link.silence >= kSuspectSilence && Clock::now() - checked >= kSuspectSilence) {
      if (!lives(endpoint, patience + for_link, stop)) return false;
      checked = Clock::now();
    }
    if (learns_endpoints_ && own_->claim_member_update(cluster())) {
      CheckedSender sender(options_.security, std::bind_front(&Client::know, this));
      update_members(sender, endpoint, 1s + for_link);
    }
    return true;
  };
}

// Over slow links or disks, a request takes as long at the next endpoint, and would be sent again.
std::function<bool()> Client::share_check(const std::string& endpoint,
                                          const HttpRequestOut& request, Duration share,
                                          Duration all) {
  static constexpr Duration kProbeTime = 600ms;
  return [this, endpoint, stop = request.stop, share, all, began = Clock::now(), granted = share,
          probes = request.writes() && share >= kTimeToAnswer]() mutable {
    const auto [round_trip, travel, silence] = sender_.link_times();
    // A fixed timeout must leave time for another endpoint, if it suffices for two.
    const Duration for_next = (kRoundTrips - 1) * round_trip;
    const Duration spare = options_.stretches || all < 2 * for_next
                               ? Duration::max()
                               : std::max(all - for_next - share, Duration());
    const Duration for_link = travel + std::min(kRoundTrips * round_trip, spare);
    const Duration most = options_.stretches ? all + for_link : all;
    const Duration left = std::min(granted + for_link, most) -
                          std::chrono::duration_cast<Duration>(Clock::now() - began);
    if (left <= Duration::zero()) return false;
    if (!probes || granted + for_link >= most || left > kProbeTime + 5 * round_trip) return true;
    const auto ready =
        ask(endpoint, {.target = "/readyz", .stop = stop, .for_any_cluster = true}, {left, left});
    probes = ready && ready->status == 200;
    if (probes) granted += share;
    return true;
  };
}

void Client::prefer_next_endpoint() {
  update_endpoints();
  std::ranges::rotate(endpoints_, endpoints_.begin() + 1);
}

void Client::move_to_front(const std::string& endpoint) {
  const auto found = std::ranges::find(endpoints_, endpoint);
  if (found == endpoints_.end()) {
    endpoints_.insert(endpoints_.begin(), endpoint);
  } else {
    std::rotate(endpoints_.begin(), found, found + 1);
  }
}

void Client::note(const std::string& cause, const char* consequence) {
  if (options_.note && noted_.insert(cause).second) options_.note(cause + consequence);
}

// --- The cluster and its members -----------------------------------------------------------------

raft::ClusterId Client::cluster() const {
  const raft::ClusterId id = cluster_;
  return id != raft::ClusterId() ? id : own_->first();
}

void Client::stay_with(raft::ClusterId id) {
  may_follow_ = false;
  own_->reach(id);
  if (cluster() != id) {
    // These belong to the other cluster.
    session_.reset();
    revision_ = 0;
    endpoints_ = options_.endpoints;
  }
  cluster_ = id;
}

bool Client::is_given(const std::string& endpoint) const {
  return std::ranges::count(options_.endpoints, endpoint) > 0;
}

Addressee Client::know(const std::string& endpoint, raft::ClusterId shown) const {
  if (is_given(endpoint)) own_->reach(shown);
  return {.own = cluster(), .shown = shown, .is_given = is_given(endpoint)};
}

// A denial of the first request is most likely a mistake in the options, so it is final.
void Client::judge_denial(Failure& denial) const {
  const bool is_at_successor = cluster() != own_->first();
  if (is_at_successor) {
    denial.cause += " (in cluster " + hex16(cluster().value()) +
                    ", which has taken the place of cluster " + hex16(own_->first().value()) + ")";
  }
  const bool awaits_token = !denial.forbidden() && options_.security.token_source != nullptr;
  denial.may_pass = own_->has_served() && (is_at_successor || awaits_token);
}

std::optional<Failure> Client::replacement(const Tries& tries, const std::stop_token& stop) {
  successor_ = {};
  if (is_replaced()) return replaced_by(own_->current(), cluster());
  for (const raft::ClusterId other : tries.other_clusters) {
    if (!own_->is_replaced_by(other, options_.endpoints, options_.security, stop)) continue;
    successor_ = other;
    return replaced_by(other, cluster());
  }
  return std::nullopt;
}

Reply Client::following(Call call, HttpRequestOut request, Clock::time_point deadline) {
  if (may_follow_) {
    stay_with(own_->current());
    Reply reply = (this->*call)(request, deadline);
    if (reply || !reply.error().replaced) return reply;
    if (successor_ != raft::ClusterId())
      own_->follow(successor_, options_.endpoints, options_.security);
    stay_with(own_->current());
  }
  return (this->*call)(std::move(request), deadline);
}

void Client::learn_endpoints(Duration longest) {
  learns_endpoints_ = true;
  if (own_->claim_member_update(cluster()) || cluster() == raft::ClusterId())
    update_members(sender_, endpoints_[0], longest);
}

void Client::update_members(CheckedSender& sender, const std::string& endpoint, Duration longest) {
  const auto reply = exchange(sender, endpoint, {.target = "/members"}, {longest, longest});
  if (reply) adopt_endpoints(list_in(json_of(*reply).value_or(Json()), "members"));
}

void Client::adopt_endpoints(const Json& members) {
  std::vector<std::string> addresses;
  for (const Json& member : members) {
    std::string address = text_in(member, "http_address");
    if (parse_endpoints(address)) addresses.push_back(std::move(address));
  }
  if (!addresses.empty()) own_->set_members(cluster(), std::move(addresses));
}

void Client::update_endpoints() {
  const std::vector<std::string> members = own_->members(cluster());
  // The first endpoint may be that of a leader which a server has named.
  const auto is_outdated = [&](const std::string& endpoint) {
    return !is_given(endpoint) && std::ranges::count(members, endpoint) == 0;
  };
  endpoints_.erase(std::remove_if(endpoints_.begin() + 1, endpoints_.end(), is_outdated),
                   endpoints_.end());
  for (const std::string& member : members) {
    if (std::ranges::count(endpoints_, member) == 0) endpoints_.push_back(member);
  }
}

// --- Writes that take effect exactly once --------------------------------------------------------

Reply Client::write(HttpRequestOut request) {
  return following(&Client::write_until, std::move(request), Clock::now() + options_.timeout);
}

Reply Client::write_until(HttpRequestOut request, Clock::time_point deadline) {
  if (session_ && session_->expires < Clock::now()) close_session();
  if (session_) {
    Reply reply = write_in_session(request, deadline);
    if (reply || !refuses_session(reply.error())) return reply;
    session_.reset();
  }
  if (options_.session_scope) {
    if (!options_.security.has_credentials()) {
      read_status(deadline);
    } else {
      TRY(read_members(deadline));
    }
    if (auto reply = write_in_kept_session(request, deadline)) return *std::move(reply);
  }
  TRY(open_session(deadline));
  if (!session_) return send_until(std::move(request), deadline);
  if (options_.stretches) deadline = Clock::now() + options_.timeout;
  return write_in_session(std::move(request), deadline);
}

// The session's next sequence number may already have been used, if this machine was restored from
// a snapshot or cloned. The reply is then that of an earlier write. Only a revision newer than all
// earlier ones proves that the reply belongs to this write. All other writes are repeated in a new
// session.
std::optional<Reply> Client::write_in_kept_session(const HttpRequestOut& request,
                                                   Clock::time_point deadline) {
  // Without a leader, open a new session instead: that fails, and it is certain that nothing
  // changed.
  if (!leader_known_) return std::nullopt;
  session_ = kept_sessions_.take(session_scope_);
  if (!session_) return std::nullopt;
  Reply reply = write_in_session(request, deadline);
  if (changed_something_ || !was_decided(reply)) return reply;
  // A new session helps against a denial only if this one belongs to another user.
  if (!reply && reply.error().code == ExitCode::kDenied && !refuses_session(reply.error()))
    return reply;
  close_session();
  return std::nullopt;
}

Reply Client::write_in_session(HttpRequestOut request, Clock::time_point deadline) {
  request.headers.push_back("Anchor-Session: " + std::to_string(session_->id));
  request.headers.push_back("Anchor-Sequence: " + std::to_string(session_->next_sequence));
  request.harmless_twice = true;
  // Through a follower, a value crosses two links. Other addresses may not be reachable from here.
  constexpr std::size_t kLargeBytes = 256 << 10;
  if (request.body.size() >= kLargeBytes && is_given(leader_))
    move_to_front(std::exchange(leader_, {}));
  auto reply = send_until(std::move(request), deadline);
  const std::uint64_t revision = reply ? number_header(*reply, "Anchor-Revision").value_or(0) : 0;
  changed_something_ = revision > revision_;
  answer_has_values_ = reply && reply->body.contains(R"("value")");
  revision_ = std::max(revision_, revision);
  if (!reply && reply.error().code == ExitCode::kUnknown) {
    // It is unknown whether the sequence number was used.
    session_.reset();
  } else if (reply || reply.error().code == ExitCode::kConditionFailed) {
    ++session_->next_sequence;  // other rejections do not use the sequence number
  }
  return reply;
}

// Opens a session. After success there may still be none, if the cluster could not grant one.
std::expected<void, Failure> Client::open_session(Clock::time_point deadline) {
  const auto reply = send_until({.method = io::HttpMethod::kPost,
                                 .target = "/session",
                                 .harmless_twice = true,
                                 .leaves_nothing = true},
                                deadline);
  if (!reply) {
    const Failure& failure = reply.error();
    if (failure.code == ExitCode::kUnreachable || failure.code == ExitCode::kNoLeader ||
        failure.code == ExitCode::kDenied) {
      return std::unexpected(failure);
    }
    note(failure.cause, "; without a session, writes are not retried");
    return {};
  }
  const auto json = TRY(json_of(*reply));
  const std::uint64_t id = number_in(json, "id");
  if (id == 0) return std::unexpected(foreign_reply("session"));
  const Duration ttl = std::chrono::milliseconds(number_in(json, "ttl_ms"));
  session_ =
      WriteSession{.cluster_id = session_scope_, .id = id, .expires = Clock::now() + ttl / 2};
  return {};
}

void Client::read_status(Clock::time_point deadline) {
  const auto reply = send_until({.target = "/status"}, deadline);
  if (!reply) return;  // opening a session will report the reason
  const auto status = json_of(*reply);
  if (!status) return;
  session_scope_ = options_.session_scope(text_in(*status, "cluster_id"));
  revision_ = number_in(*status, "revision");
  leader_known_ = !text_in(*status, "leader_id").empty();
  const Json& peers = list_in(*status, "peers");
  for (const Json& peer : peers) {
    if (text_in(peer, "id") == text_in(*status, "leader_id"))
      leader_ = text_in(peer, "http_address");
  }
  if (options_.endpoints.size() == 1) adopt_endpoints(peers);
}

std::expected<void, Failure> Client::read_members(Clock::time_point deadline) {
  leader_known_ = false;
  const auto reply = TRY(send_until({.target = "/members"}, deadline));
  const Json answer = json_of(reply).value_or(Json());
  const Json& members = list_in(answer, "members");
  if (options_.endpoints.size() == 1) adopt_endpoints(members);
  const auto state =
      send_until({.target = revision_target().add("consistency", "stale").text()}, deadline);
  const std::uint64_t revision = state ? number_header(*state, "Anchor-Revision").value_or(0) : 0;
  if (revision == 0) return {};  // kept sessions are not safe without it
  revision_ = revision;
  session_scope_ = options_.session_scope(text_in(answer, "cluster_id"));
  for (const Json& member : members) {
    if (!member.contains("leader") || member["leader"] != true) continue;
    leader_known_ = true;
    leader_ = text_in(member, "http_address");
  }
  return {};
}

void Client::close_session() {
  if (!session_) return;
  // Does not wait for the reply: a session that is not closed expires.
  const HttpTimeouts no_time{1ms, 1ms};
  const HttpRequestOut request{.method = io::HttpMethod::kDelete,
                               .target = "/session/" + std::to_string(session_->id),
                               .harmless_twice = true};
  static_cast<void>(sender_.exchange(endpoints_[0], request, no_time));
  session_.reset();
}

Client::~Client() {
  // If the last write changed nothing, the next process could not recognise an outdated reply. And
  // the servers keep a session's last answer, whose values a purge must be able to remove.
  if (options_.session_scope && session_ && changed_something_ && !answer_has_values_ &&
      kept_sessions_.put_back(*session_))
    return;
  close_session();
}

}  // namespace anchor::cli
