#pragma once

// Calls in which the server sends any number of messages. In Watch and LeaseKeepAlive the client
// does too.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/etcd/renewal_window.h"
#include "server/etcd/calls/etcd_calls.h"

namespace anchor::etcd {

class Streams;

// Some clients of the gateway parse each chunk of the body as one response. A larger response is
// split.
inline constexpr std::size_t kJsonChunkBytes = 64 << 20;

// A response of a stream whose content is decided. The thread of its connection encodes it.
struct StreamResponse {
  std::move_only_function<Encoded()> encode;
  std::size_t size_bytes = 64;  // an estimate
  // The response is very large, and its first chunk is encoded already if it is JSON.
  bool prepared = false;
};

// One such call. The answer's body owns it, so it is destroyed when the client has gone. Responses
// are made only when the client has room for them.
class Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(Streams& streams, const Call& call, bool needs_leader);
  virtual ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Ends the call with an error, after the response that is being sent.
  void fail(const Status& status);
  // Ends the call because its caller lacks a right.
  void deny(const kv::Denied& denied);
  // Call when next_response() may have something new.
  void wake();

 protected:
  // Takes the client's next message. Must lead to one call of taken(), unless the stream fails.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep the message.
  virtual void take(Decoded /*message*/) {}
  // Returns whether the stream holds a view of the store. Its client must then keep reading.
  virtual bool holds_view() const { return false; }
  virtual bool needs_user() const { return true; }
  // Returns nullopt if there is none now.
  virtual std::optional<StreamResponse> next_response() = 0;
  // Returns whether no response will follow. Requires: the client has sent its last message.
  virtual bool done() const = 0;

  // Lets the client send another message.
  void taken();
  // Returns the message, which must have this type. If it is malformed, fails the stream and
  // returns null.
  template <typename Asked>
  const Asked* message_of(const Decoded& decoded) {
    if (decoded.fault) fail(*decoded.fault);
    return dynamic_cast<const Asked*>(decoded.message.get());
  }
  template <typename Response>
  StreamResponse response_of(Response message) const {
    return {
        [message = std::move(message), form = call_.form] { return encode(message, form, true); }};
  }
  bool failed() const { return failure_.has_value(); }

  Calls& calls_;
  const Call call_;

 private:
  friend class Streams;
  std::optional<io::HttpSection> next_section();

  Streams& streams_;
  const bool needs_leader_;
  std::optional<Status> failure_;
  bool input_ended_ = false;
  bool paused_ = false;  // the last section was empty
  bool ended_ = false;
};

// The open streams of this server.
class Streams {
 public:
  explicit Streams(Calls& calls) : calls_(calls) {}

  // Answers the call with the stream.
  void open(std::shared_ptr<Stream> stream, const Request& request);
  // Both have no effect if the stream has ended.
  void take(io::HttpTicket ticket, Decoded message);
  void end_input(io::HttpTicket ticket);

  // Fails the streams whose callers have lost their credentials. Call in each turn of the loop.
  void check_callers();
  // Fails the streams whose timeout has passed. Call several times a second.
  void fail_late_streams();
  // Fails all streams, or only those whose clients insist on a leader.
  void fail_all(const Status& status, bool only_if_leader_needed = false);

  RenewalWindow::Room& room_for_renewals() { return room_for_renewals_; }

 private:
  friend class Stream;

  Calls& calls_;
  std::map<io::HttpTicket, Stream*> open_;
  std::map<Stream*, Instant> deadlines_;
  RenewalWindow::Room room_for_renewals_;
  std::uint64_t checked_access_version_ = 0;
};

}  // namespace anchor::etcd
