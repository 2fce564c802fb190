#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/http/checked_sender.h"
#include "cli/http/http_exchange.h"
#include "cli/http/kept_sessions.h"
#include "cli/http/own_cluster.h"
#include "cli/http/reply_verdict.h"
#include "cli/process/failure.h"

namespace anchor::cli {

// A read of an empty range of keys. It returns the revision, and needs no right.
inline Target revision_target() {
  return Target("/kv/").add("start", "0").add("end", "0").add("count", "true");
}

struct ClientOptions {
  std::vector<std::string> endpoints{};  // host:port, at least one
  Security security{};
  Duration timeout{};  // for a request with all its attempts
  // The timeout does not count the time that the link needs or that a session takes to open. A
  // request that takes many syncs may exceed it while its server lives.
  bool stretches = false;
  // Returns the ID under which sessions of a cluster are left to later processes. If it is empty,
  // sessions are not shared, and writes do not ask for the cluster's ID and members first.
  std::function<std::string(const std::string& cluster_id)> session_scope{};
  // Called once for each cause of a retry. May be empty.
  std::function<void(const std::string&)> note{};
  // Called with a description of each attempt. May be empty.
  std::function<void(const std::string&)> trace{};
  // Shared by the clients of a program. If it is null, the client chooses a cluster by itself.
  std::shared_ptr<OwnCluster> cluster{};
};

// Sends requests to a cluster, one at a time. It tries the endpoint that answered last first, then
// the others; if a node names the leader, the leader is next. While there is no leader it repeats
// this until the timeout. A request that must not be applied twice is not sent again if it may have
// been applied.
//
// Revisions, leases and sessions mean something only in one cluster. So a client stays with its
// cluster, and fails with Failure::replaced if the program's clients are to use another one.
class Client {
 public:
  explicit Client(ClientOptions options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Returns a successful reply, or the failure to report to the user.
  std::expected<HttpReplyIn, Failure> send(HttpRequestOut request);

  // Like send(), for a write of keys or a transaction. The write takes effect exactly once, however
  // often it is sent, because it is sent in a session. A session that an earlier process left is
  // reused if possible (docs/internals/decisions/0019, 0024).
  std::expected<HttpReplyIn, Failure> write(HttpRequestOut request);

  // Returns the id of this client's cluster; zero until a server has shown it.
  raft::ClusterId cluster() const;
  // Returns whether the program's clients now use another cluster than this one. Thread-safe.
  bool is_replaced() const { return cluster() != own_->current(); }
  void stay_with(raft::ClusterId id);
  // Lets the next request go to another cluster, by the rules of OwnCluster. Call it where no work
  // depends on earlier replies.
  void may_follow() { may_follow_ = true; }

  // Asks for the members' endpoints unless they are up to date, and uses them besides the given
  // ones. From then on, streams and waits keep them up to date too.
  void learn_endpoints(Duration longest);

  // Makes the next request begin with another endpoint, if there is one.
  void prefer_next_endpoint();

  // Sends one request to one endpoint and returns the reply, whatever its status. Thread-safe.
  std::expected<HttpReplyIn, NoReply> ask(const std::string& endpoint,
                                          const HttpRequestOut& request,
                                          const HttpTimeouts& timeouts);
  // Returns the timeouts with which to ask() for work that may take long. A timeout that stretches
  // lets it go on while the server answers probes; any other binds it.
  HttpTimeouts for_long_work(const std::string& endpoint, const std::stop_token& stop = {});

 private:
  using Clock = std::chrono::steady_clock;
  struct Tries;  // the state of one request's attempts

  using Call = std::expected<HttpReplyIn, Failure> (Client::*)(HttpRequestOut, Clock::time_point);

  // Makes the call, in another cluster if may_follow() permits that.
  std::expected<HttpReplyIn, Failure> following(Call call, HttpRequestOut request,
                                                Clock::time_point deadline);
  Addressee know(const std::string& endpoint, raft::ClusterId shown) const;
  bool is_given(const std::string& endpoint) const;
  // Sets Failure::may_pass.
  void judge_denial(Failure& denial) const;
  // Returns a failure if a round of attempts has found this client's cluster replaced.
  std::optional<Failure> replacement(const Tries& tries, const std::stop_token& stop);
  std::expected<HttpReplyIn, Failure> write_until(HttpRequestOut request,
                                                  Clock::time_point deadline);
  std::expected<HttpReplyIn, Failure> send_until(HttpRequestOut request,
                                                 Clock::time_point deadline);
  // Returns the timeouts for the first of the remaining `endpoints`, and adds the parameter `wait`
  // to a request that has one.
  HttpTimeouts plan_attempt(const std::string& endpoint, HttpRequestOut& request,
                            const Tries& tries, std::size_t endpoints);
  // Tries each endpoint once, until one gives a final answer. Returns nullopt if none does.
  std::optional<std::expected<HttpReplyIn, Failure>> try_all(const HttpRequestOut& request,
                                                             Tries& tries);
  // Asks for the cluster's ID, its revision, whether it has a leader, and its members' endpoints.
  void read_status(Clock::time_point deadline);
  // Like read_status(), for a user, who may lack the right to see the status.
  std::expected<void, Failure> read_members(Clock::time_point deadline);
  void adopt_endpoints(const nlohmann::ordered_json& members);
  void update_members(CheckedSender& sender, const std::string& endpoint, Duration longest);
  // Brings endpoints_ in line with the members, and keeps their order.
  void update_endpoints();
  // Returns nullopt if there is no session of an earlier process, or its answer cannot be trusted.
  std::optional<std::expected<HttpReplyIn, Failure>> write_in_kept_session(
      const HttpRequestOut& request, Clock::time_point deadline);
  std::expected<HttpReplyIn, Failure> write_in_session(HttpRequestOut request,
                                                       Clock::time_point deadline);
  std::expected<void, Failure> open_session(Clock::time_point deadline);
  void close_session();
  // Returns whether a server of this client's cluster answers at the endpoint in this time.
  bool lives(const std::string& endpoint, Duration patience, const std::stop_token& stop) const;
  // Returns a function that attends to a long request of sender_, and ends it if its server is
  // gone.
  std::function<bool()> liveness_check(const std::string& endpoint, Duration patience,
                                       const std::stop_token& stop);
  // Returns a function that ends an attempt after its share of `all` the time that is left. The
  // time for the link is added, and a write gets further shares while its endpoint is ready.
  std::function<bool()> share_check(const std::string& endpoint, const HttpRequestOut& request,
                                    Duration share, Duration all);
  void move_to_front(const std::string& endpoint);
  std::expected<HttpReplyIn, NoReply> exchange(CheckedSender& sender, const std::string& endpoint,
                                               const HttpRequestOut& request,
                                               const HttpTimeouts& timeouts);
  // Reports a retry, once for each cause.
  void note(const std::string& cause, const char* consequence);

  const ClientOptions options_;
  const std::shared_ptr<OwnCluster> own_;
  std::atomic<raft::ClusterId> cluster_;  // zero: the first one that is reached
  raft::ClusterId successor_;             // that replacement() has found last
  bool may_follow_ = false;
  bool learns_endpoints_ = false;
  std::vector<std::string> endpoints_;  // in the order in which they are tried
  CheckedSender sender_;
  std::set<std::string> noted_;
  bool lookups_begun_ = false;
  KeptSessions kept_sessions_;
  // The cluster's state, as read_status() found it.
  std::string session_scope_;  // see ClientOptions::session_scope
  bool leader_known_ = false;
  std::string leader_;          // its endpoint, until a large write was sent there
  std::uint64_t revision_ = 0;  // the newest revision in any reply
  std::optional<WriteSession> session_;
  bool changed_something_ = false;  // whether the last write in the session changed data
  bool answer_has_values_ = false;  // of that write
  std::mutex trace_mutex_;
};

}  // namespace anchor::cli
