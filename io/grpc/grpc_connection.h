#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/time.h"
#include "io/grpc/grpc_codec.h"
#include "io/grpc/grpc_counts.h"
#include "io/grpc/http2_session.h"
#include "io/http/http_connection.h"
#include "io/http/http_message.h"
#include "io/http/http_output.h"

namespace anchor::io {

// The first line of HTTP/2's preface (RFC 9113, 3.4), without its end.
inline constexpr std::string_view kHttp2PrefaceLine = "PRI * HTTP/2.0";

// A connection that carries gRPC calls over HTTP/2, without its socket: it takes and returns bytes,
// and gets the time as an argument. Functions without a comment are as in HttpConnection.
//
// The session's events and the functions that answer a call only record what has happened.
// take_waiting() acts on it, so the handler may call any function at any time.
//
// The connection's receive window is returned immediately, so that no stream can stall another.
// Memory is bounded by the streams' windows of 64 KiB. A larger message gets more window when it is
// its turn, which bounds the bytes of such messages too.
//
// The class has many fields because they are the queues and sums that one call moves through, and
// that bound the memory together.
class GrpcConnection final : private Http2Session::Events {
 public:
  // Both references must outlive the connection.
  GrpcConnection(std::uint64_t id, const HttpLimits& limits, HttpHandler& handler, Instant now);
  ~GrpcConnection() override;
  GrpcConnection(const GrpcConnection&) = delete;
  GrpcConnection& operator=(const GrpcConnection&) = delete;

  // Takes bytes that arrived, beginning with the preface. May call the handler.
  void receive(Instant now, std::string_view bytes);
  // Ends all calls: a client that sends nothing more cannot give window for their answers.
  void end_of_input() { abandon(); }
  // Offers the call that the handler has not admitted again, even if its client has cancelled it
  // since: the handler may have prepared an admission that holds only for that call.
  void proceed(Instant now);
  // Offers the messages that the handler has not admitted again.
  void proceed_messages(Instant now);
  // Ends each call with this refusal, and the connection after the first.
  void reject(const HttpRefusal& refusal);
  // Tells the client to start no more calls, and ends the connection with its last call.
  void drain(Instant now);
  // Does the same, but gives the open calls as much time as ever.
  void announce_leaving(Instant now) { session_.announce_leaving(now); }
  // Tells the client to start no more calls when its first call arrives.
  void limit_to_one_request() { one_request_ = true; }
  void set_surplus(bool surplus) { surplus_ = surplus; }
  void set_port(HttpPort port) { port_ = port; }
  // `counts` may be null, and must outlive the connection.
  void set_counts(GrpcCounts* counts) { counts_ = counts; }
  void abandon();

  // These four functions are as in HttpServer. Call take_waiting() after them. respond() returns
  // nullopt if the call is unknown.
  std::optional<HttpAnswered> respond(std::uint64_t stream, HttpResponse&& response);
  void resume(std::uint64_t stream);
  void messages_taken(std::uint64_t stream, std::size_t count);
  void set_status(std::uint64_t stream, GrpcStatus&& status);

  // Returns whether take_waiting() has something to do.
  bool has_waiting() const { return !busy_ && (session_.unserialised() || !changed_.empty()); }
  // Passes calls and messages to the handler, serialises answers, and destroys the parts of closed
  // streams. No effect if it is called from the handler.
  void take_waiting(Instant now);

  bool reads() const {
    return !session_.open() || session_.output().size_bytes() < 2 * limits_.output_bytes;
  }
  bool has_output() const { return !session_.output().empty(); }
  std::size_t held_bytes() const { return held_bytes_ + session_.output().size_bytes(); }
  // Returns whether an answer has room for its next part. Other output need not wait for the part.
  bool part_due() const;
  // Makes a part for the answer that has waited longest. No effect unless part_due().
  void make_part();
  // Returns whether the client has misbehaved so that the connection must be aborted.
  bool broken() const { return broken_; }
  void take_output(Instant now, HttpOutput& output);
  void written(Instant now);
  bool finished() const { return !session_.open() && !has_output() && !write_began_; }
  bool expire(Instant now);

 private:
  using Call = GrpcCall;
  // Room for messages that are larger than a stream's window.
  struct LargeMessages {
    std::size_t reserved_bytes = 0;
    std::deque<Call*> waiting{};
  };

  // Http2Session::Events:
  Call* on_request(std::int32_t stream) override;
  void on_header(Call& call, std::string_view name, std::string_view value) override;
  void on_data(Call& call, std::string_view bytes) override;
  void on_frame(Call& call, bool ends_head, bool ends_input) override;
  void on_window(Call& call) override { schedule_part(call); }
  void on_data_sent(Call& call) override;
  void on_closed(Call& call) override { mark_closed(call); }

  // The life of a call.
  Call* find(std::uint64_t stream) const;
  void mark_changed(Call& call);
  void count_held(Call& call);
  void attend(Call& call);
  void mark_closed(Call& call);
  void tell_abandoned(Call& call);
  void retire(Call& call);

  // Input.
  HttpRequest request_of(const Call& call);
  void examine_head(Call& call);
  // Returns whether the call's first message is complete. Ends the call if it is not acceptable.
  bool check_message(Call& call);
  void take_only_message(Call& call);
  bool may_deliver(Call& call);
  void deliver_messages(Call& call);
  void stop_input(Call& call);
  void give_window(Call& call);
  void reserve_room();
  void release_room(Call& call);
  bool may_start_call() const;
  void start_call();

  // Output.
  void refuse(Call& call, const GrpcRefusal& refusal);
  void refuse_other_protocol(Call& call, const HttpRequest& request);
  void send_head(Call& call);
  void send_data(Call& call, std::string&& data);
  void end_answer(Call& call);
  void send_trailers(Call& call);
  void schedule_part(Call& call);
  void serialise();

  // The end of the connection.
  bool expire_calls();
  void expire_call(Call& call);

  const std::uint64_t id_;
  const HttpLimits& limits_;
  HttpHandler& handler_;
  Instant now_;

  std::vector<std::unique_ptr<Call>> calls_;
  std::vector<std::unique_ptr<Call>> spare_calls_;
  std::size_t open_count_ = 0;
  // Calls whose stream is closed, and which the handler has yet to answer.
  std::unordered_map<std::int32_t, Call*> cancelled_;
  std::deque<Call*> changed_;    // to attend to
  std::deque<Call*> ready_;      // to pass to the handler
  std::deque<Call*> parts_due_;  // to ask for a part
  // Streams whose next message waits for proceed_messages(). Some may have ended.
  std::vector<std::int32_t> undelivered_;
  // For unary calls and for streams, so that messages that are not taken delay no unary call.
  std::array<LargeMessages, 2> large_;
  std::vector<HttpHeader> headers_;  // of the request that the handler is given

  // Sums over the calls.
  std::size_t held_bytes_ = 0;
  std::size_t stream_count_ = 0;      // of those with a stream of messages
  std::size_t unanswered_count_ = 0;  // of the requests that the handler has
  std::size_t unanswered_bytes_ = 0;
  std::size_t unread_bytes_ = 0;  // of answers that have an end

  Http2Session session_;  // ends when the last frame is serialised
  // A whole answer has used room that a part was waiting for.
  bool parts_overtaken_ = false;
  bool busy_ = false;  // the handler or a parts function may be running
  bool awaits_admission_ = false;
  bool broken_ = false;
  bool surplus_ = false;
  bool one_request_ = false;
  GrpcCounts* counts_ = nullptr;
  HttpPort port_ = HttpPort::kUsual;
  std::optional<GrpcRefusal> rejection_;

  Instant idle_since_;
  std::optional<Instant> draining_since_;
  std::optional<Instant> write_began_;
  std::optional<Instant> finished_since_;
};

}  // namespace anchor::io
