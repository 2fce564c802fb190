#pragma once

#include <uv.h>

#include <cstddef>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cli/bench/bench_workload.h"
#include "core/base/time.h"
#include "io/http/http_client_codec.h"
#include "io/tls/tls_engine.h"

namespace anchor::cli {

struct BenchEndpoint {
  std::string host;  // host:port, for the header
  sockaddr_storage address{};
  std::optional<io::TlsContext> tls{};
  std::string certified_host{};  // the name or address that the server's certificate must have
};

// Returns the current time by the clock that measures latencies.
Instant bench_now();

// A keep-alive connection with any number of requests in flight. The requests of one iteration of
// the event loop are sent in one write.
class BenchConnection {
 public:
  struct InFlight {
    BenchRequest request{};
    // The latency is measured from this time.
    Instant due{};
    Instant sent{};
  };

  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void opened(BenchConnection& connection) = 0;
    virtual void answered(BenchConnection& connection, const InFlight& request,
                          const io::HttpReply& reply, Instant now) = 0;
    // Called after all received replies were reported: the time to send more requests.
    virtual void caught_up(BenchConnection& connection, Instant now) = 0;
    // Called when the connection was lost; requests in flight will not be answered. The connection
    // can be opened again.
    virtual void lost(BenchConnection& connection, std::string_view cause,
                      const std::deque<InFlight>& unanswered) = 0;
  };

  // `id` identifies the connection to the observer. The other arguments must outlive the
  // connection; all connections of a loop may share `read_buffer`.
  BenchConnection(std::size_t id, uv_loop_t* loop, Observer& observer, BenchWorkload& workload,
                  std::span<char> read_buffer)
      : id_(id), loop_(loop), observer_(observer), workload_(workload), read_buffer_(read_buffer) {}
  // Requires: the connection is closed.
  ~BenchConnection() { ANCHOR_ASSERT(state_ == State::kClosed); }
  BenchConnection(const BenchConnection&) = delete;
  BenchConnection& operator=(const BenchConnection&) = delete;

  // Starts to connect, and reports the result by the observer's opened() or lost(). Requires: the
  // connection is closed.
  void open(const BenchEndpoint& endpoint);
  // Adds a request to the output, which flush() sends. Requires: the connection is open.
  void send(const BenchRequest& request, Instant due, Instant now);
  // Sends the requests that were added.
  void flush();
  // Closes the connection without calling the observer.
  void close();
  // Closes the connection and calls lost().
  void fail(std::string_view cause);

  std::size_t id() const { return id_; }
  bool closed() const { return state_ == State::kClosed; }
  bool is_open() const { return state_ == State::kOpen; }
  bool tls_failed() const { return tls_ && tls_->failed(); }
  std::size_t in_flight() const { return in_flight_.size(); }
  // Returns since when the connection has waited for its next reply, or to be connected; nullopt if
  // it waits for neither.
  std::optional<Instant> waiting_since() const;

 private:
  enum class State : std::uint8_t { kClosed, kConnecting, kHandshake, kOpen, kClosing };

  bool has_socket() const { return state_ == State::kHandshake || is_open(); }
  void connected(int status);
  void received(ssize_t size_or_error);
  void decrypt(std::string_view bytes);
  void take_replies(std::string_view bytes);

  const std::size_t id_;
  uv_loop_t* loop_;
  Observer& observer_;
  BenchWorkload& workload_;
  std::span<char> read_buffer_;

  State state_ = State::kClosed;
  Instant connecting_since_{};
  uv_tcp_t tcp_{};
  uv_connect_t connect_request_{};
  uv_write_t write_request_{};
  std::optional<io::HttpClientCodec> codec_;
  std::optional<io::TlsEngine> tls_;
  std::string decrypted_;
  std::deque<InFlight> in_flight_;
  std::string output_;
  std::string writing_;  // empty unless a write is in progress
};

}  // namespace anchor::cli
