#pragma once

#include <poll.h>

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "cli/http/security.h"
#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/raft/types/raft_types.h"
#include "io/http/http_message.h"
#include "io/http/percent_encoding.h"
#include "io/net/name_cache.h"

namespace anchor::cli {

// Returns the duration in a single unit, for example "90m" for an hour and a half. Every released
// server accepts this format.
std::string in_one_unit(Duration duration);

// Builds the percent-encoded path and parameters of a request.
class Target {
 public:
  explicit Target(std::string path) : text_(std::move(path)) {}
  static Target of_key(std::string_view key) { return Target("/kv/" + io::percent_encoded(key)); }

  Target& add(std::string_view name, std::string_view value) {
    text_ += has_parameters_ ? '&' : '?';
    text_.append(name).append("=").append(io::percent_encoded(value));
    has_parameters_ = true;
    return *this;
  }
  Target& add(std::string_view name, std::uint64_t value) {
    return add(name, std::string_view(std::to_string(value)));
  }

  const std::string& text() const { return text_; }

 private:
  std::string text_;
  bool has_parameters_ = false;
};

struct HttpRequestOut {
  io::HttpMethod method = io::HttpMethod::kGet;
  std::string target{};                // percent-encoded, begins with '/'
  std::vector<std::string> headers{};  // "Name: value"
  ByteView body{};                     // for PUT and POST
  // For writes: whether applying the write twice does no harm.
  bool harmless_twice = false;
  // For writes: whether it does not matter if the write was applied, as for a read.
  bool leaves_nothing = false;
  // How long the server may wait before it replies. Client::send adds the time that is left to
  // each attempt, as the parameter `wait`. Requires: the target has another parameter.
  Duration wait{};
  // Receives the body of a successful reply as it arrives; the stream may be endless. Returns false
  // to stop it.
  std::function<bool(std::string_view)> take_body{};
  // Called before take_body with the size of the body, if the reply states it.
  std::function<void(std::uint64_t)> expect_bytes{};
  // Whether the answer may wait for many syncs, as that to a change of the members or the leader.
  bool takes_many_syncs = false;
  // Ends the request within about a second.
  std::stop_token stop{};
  // For Client: a server of another cluster may answer too. It gets credentials only if the user
  // has named its endpoint.
  bool for_any_cluster = false;
  bool anonymous = false;  // no token or password is sent
  // Fails with NoReply::not_connected instead of making a new connection.
  bool needs_open_connection = false;

  bool writes() const { return method != io::HttpMethod::kGet && method != io::HttpMethod::kHead; }
  bool repeatable() const { return !writes() || harmless_twice; }
  // Returns whether it matters if the request was applied.
  bool matters() const { return writes() && !leaves_nothing; }
};

struct HttpReplyIn {
  int status = 0;
  std::vector<std::string> header_lines{};  // "Name: value"
  std::string body{};
  // Whether libcurl sent the request twice, because a reused connection was closed.
  bool resent = false;

  // Returns the value of the first header with this name, ignoring case.
  std::optional<std::string_view> header(std::string_view name) const;
};

struct NoReply {
  std::string cause{};
  // False if the server certainly did not receive the request.
  bool maybe_sent = false;
  // What to check if a server runs there, but its TLS options do not match; otherwise empty.
  std::string tls_hint{};
  // The name server has not answered yet. The lookup goes on, so a later attempt may succeed.
  bool awaits_lookup = false;
  bool unresolved = false;          // the last lookup of the server's name has found no address
  bool not_connected = false;       // see HttpRequestOut::needs_open_connection
  raft::ClusterId other_cluster{};  // that of the server, if it is not the client's
};

// Returns the problem if this is the reply of a TLS port to a plain request.
std::optional<NoReply> tls_required(int status, std::string_view body);

struct HttpTimeouts {
  Duration connect{};
  Duration whole{};  // until the reply is complete; for a stream, until it begins
  // HttpSender calls this while it waits, at least at this interval. Returns false to give up. May
  // be empty.
  std::function<bool()> worth_waiting{};
  Duration check_interval = 1s;

  // Returns what is left of these timeouts if they began at this time.
  HttpTimeouts left_since(std::chrono::steady_clock::time_point began) const;
  // The same for a further request, which gets the whole time to connect again.
  HttpTimeouts rest_since(std::chrono::steady_clock::time_point began) const {
    return {connect, left_since(began).whole, worth_waiting, check_interval};
  }
};

// What a request has shown about its link so far.
struct LinkTimes {
  Duration round_trip{};  // the time of the last TCP handshake, perhaps of an earlier request
  Duration travel{};      // from the first to the last bytes of each body
  Duration silence{};     // since the request began, or since the last bytes of its stream
};

// Sends requests with libcurl, one at a time. The connection is reused for the next request, except
// for one that must not be sent twice: libcurl sends a request again if a reused connection turns
// out to be closed. If a name has several addresses, the next one is tried after a request has got
// no reply, or the status 503.
class HttpSender {
 public:
  explicit HttpSender(Security security);
  ~HttpSender();
  HttpSender(const HttpSender&) = delete;
  HttpSender& operator=(const HttpSender&) = delete;

  std::expected<HttpReplyIn, NoReply> exchange(const std::string& endpoint,
                                               const HttpRequestOut& request,
                                               const HttpTimeouts& timeouts);
  void close_connections();
  // Returns the times of the current or the last request.
  const LinkTimes& link_times() const { return link_times_; }

 private:
  // For an endpoint whose name has several addresses.
  struct Rotation {
    std::size_t first_address = 0;
    std::chrono::steady_clock::time_point earliest_change{};
  };

  std::expected<HttpReplyIn, NoReply> perform(const std::string& endpoint,
                                              const io::IpAddresses& addresses,
                                              const HttpRequestOut& request, HttpTimeouts timeouts);

  const Security security_;
  void* curl_;   // CURL*; libcurl defines CURL as void
  void* multi_;  // CURLM*, which owns the connections
  LinkTimes link_times_;
  std::map<std::string, Rotation> rotations_;  // by endpoint
};

// Runs many requests concurrently on the calling thread, over reused connections. Only wait()
// blocks.
class HttpExchanges {
 public:
  using Answer = std::expected<HttpReplyIn, NoReply>;
  using Answered = std::function<void(Answer)>;

  explicit HttpExchanges(Security security);
  ~HttpExchanges();
  HttpExchanges(const HttpExchanges&) = delete;
  HttpExchanges& operator=(const HttpExchanges&) = delete;

  // Starts a request, whose body must outlive it. A later wait() calls `answered`, which may start
  // more requests.
  void start(const std::string& endpoint, HttpRequestOut request, const HttpTimeouts& timeouts,
             Answered answered);
  // Returns the number of requests without a reply.
  std::size_t count() const { return exchanges_.size(); }

  // Continues all requests until there is a reply, one of the descriptors is ready (see its
  // `revents`), or `longest` has passed.
  void wait(std::span<pollfd> descriptors, Duration longest);

 private:
  struct Exchange;

  // Begins the exchanges whose endpoint has an address now. Returns whether one has failed.
  bool begin_resolved();
  bool deliver_replies();

  const Security security_;
  void* multi_;  // CURLM*; libcurl defines CURLM as void
  std::vector<std::unique_ptr<Exchange>> exchanges_;
};

}  // namespace anchor::cli
