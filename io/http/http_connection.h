#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/http/http_codec.h"
#include "io/http/http_message.h"
#include "io/http/http_output.h"
#include "io/http/trace_parent.h"
#include "io/loop/ring_queue.h"

namespace anchor::io {

// Identifies a request until it is answered. Never used twice in a process.
struct HttpTicket {
  std::uint64_t connection = 0;
  std::uint64_t sequence = 0;  // for a gRPC call, the id of its stream

  friend auto operator<=>(const HttpTicket&, const HttpTicket&) = default;
};

// Describes an answered request.
struct HttpAnswered {
  std::size_t kind = 0;  // HttpHandler::kind_of
  Instant arrived{};     // after any wait for other requests, and before any for admission
  int status = 0;
  std::uint64_t connection = 0;
  std::optional<TraceParent> trace{};
  std::uint64_t sequence = 0;  // of its ticket
};

// What has passed a connection in some time.
struct HttpTraffic {
  std::uint64_t answers = 0;
  std::uint64_t refusals = 0;  // answers with 429 or 503
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
};

struct HttpPeer;

// Answers requests.
class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  // Called before the first request of a connection, when it is known whether it uses TLS.
  virtual void connected(std::uint64_t /*connection*/, const HttpPeer& /*peer*/) {}
  // Called twice a second for each connection, when its client changes, and when it has ended. Must
  // not call the server.
  virtual void carried(std::uint64_t /*connection*/, const HttpTraffic& /*traffic*/) {}
  // The last call about a connection, even if connected() was never called.
  virtual void disconnected(std::uint64_t /*connection*/) {}
  // Called after the server has written its output, and so each time before its loop waits.
  virtual void flushed() {}

  // Called when it is the request's turn. If the result is true, handle() follows immediately.
  // Otherwise the request and all later ones of its connection wait for HttpServer::proceed(), and
  // then this function is called again.
  virtual bool admit(const HttpRequest& /*request*/, std::uint64_t /*connection*/) { return true; }

  // Handles a request, which must be answered exactly once under `ticket`, during this call or
  // later. The views in `request` are valid only during this call, and only until the answer.
  virtual void handle(const HttpRequest& request, HttpTicket ticket) = 0;
  // Returns the answer to bytes that are not an acceptable request. `partial` is the part that was
  // understood, or null. For a gRPC call the result is ignored: the connection sends a status.
  virtual HttpResponse refuse(const HttpRefusal& refusal, const HttpRequest* partial) = 0;
  // The client of an unanswered request has closed the connection, or its own side of it, which
  // mostly means the same. The request must be answered nevertheless.
  virtual void abandoned(HttpTicket /*ticket*/) {}

  // Returns whether the client of this gRPC call sends a stream of messages. If so, the call is
  // admitted and handled as soon as its headers have arrived. This function and kind_of() are asked
  // before a call's message arrives, and must not call the server.
  virtual bool streams_input(const HttpRequest& /*request*/) { return false; }
  // Called before each message of such a call. If the result is false, the messages of all calls of
  // the connection wait for HttpServer::proceed_messages(). Must not call the server.
  virtual bool admit_message(std::uint64_t /*connection*/, std::size_t /*bytes*/) { return true; }
  // Takes the next message of such a call, after handle(). The number of further messages is
  // limited until HttpServer::messages_taken() is called. `kind` is kind_of() the call.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep the message
  virtual void message(HttpTicket /*ticket*/, std::size_t /*kind*/, Bytes /*message*/) {}
  // The connection has reached HttpLimits::grpc_streams. Must not call the server.
  virtual void streams_exhausted(std::uint64_t /*connection*/) {}
  // The client has sent its last message. The answer goes on.
  virtual void messages_ended(HttpTicket /*ticket*/) {}

  // Returns with which unanswered requests this one may overlap; it waits for all others. gRPC
  // calls never wait for each other.
  virtual HttpOverlap overlap_of(const HttpRequest& request) {
    const bool reads = request.method == HttpMethod::kGet || request.method == HttpMethod::kHead;
    return reads ? HttpOverlap::kReads : HttpOverlap::kNone;
  }

  // Returns whole header lines for the answer to this request, whatever that answer is. The request
  // may be one that is refused.
  virtual std::string header_lines_for(const HttpRequest& /*request*/) { return {}; }
  // Returns whether this request is answered even when there are too many connections. Such
  // requests are answered without delay.
  virtual bool answers_when_full(const HttpRequest& /*request*/) { return false; }

  // Returns a number for this kind of request. Later calls find it in HttpRequest::kind.
  virtual std::size_t kind_of(const HttpRequest& /*request*/) { return 0; }
  // For metrics: these answers are about to be written. Their parts, if any, are still to come.
  virtual void answered(std::span<const HttpAnswered> /*answers*/, Instant /*now*/) {}
};

// An HTTP connection without its socket: it takes and returns bytes, and gets the time as an
// argument. Requests may be answered in any order; the answers leave in the order of the requests
// (RFC 9112, 9.3.2). What it holds is bounded: at the limit, reads() is false.
//
// The class has many fields because input, answers and time limits all depend on one queue of
// requests.
class HttpConnection {
 public:
  // All references must outlive the connection. `common_lines` are header lines for every response.
  HttpConnection(std::uint64_t id, const HttpLimits& limits, const std::string& common_lines,
                 HttpHandler& handler, Instant now);

  // Takes bytes that arrived. May call the handler.
  void receive(Instant now, std::string_view bytes);
  // Call when the client has closed its side. It may still be reading. Requires: reads().
  void end_of_input();
  // Offers the request that the handler has not admitted yet again.
  void proceed(Instant now);
  // Answers with this refusal instead of reading a request, and ends the connection.
  void reject(const HttpRefusal& refusal);
  // Answers a request. Requires: the handler was given the request and has not answered it.
  HttpAnswered respond(std::uint64_t sequence, HttpResponse&& response);
  // Accepts one more request if one is arriving or no answer is due, and ends the connection with
  // its answer. Otherwise ends the connection with the answers that are due.
  void drain(Instant now);
  // Ends the connection with the answer to its next request. The usual timeouts apply.
  void limit_to_one_request() { one_request_ = true; }
  // Call when the connection is gone. Tells the handler about each unanswered request.
  void abandon();

  // Returns whether the socket should be read.
  bool reads() const;
  bool has_output() const { return !output_.empty(); }
  // Returns how many bytes requests and answers hold, without the output that was taken.
  std::size_t held_bytes() const {
    return held_bytes_ + output_.size_bytes() + (next_ ? next_->body.size() : 0);
  }
  // Returns whether the next part of an answer must be made before anything more is written. A
  // server with many connections lets them take turns.
  bool part_due() const { return part_due_; }
  // Requires: part_due().
  void make_part();
  // Returns whether an answer ended too early, so that the connection must be aborted.
  bool broken() const { return broken_; }
  // Continues a paused answer in parts: call when its next part is ready. No effect on other
  // answers.
  void resume(std::uint64_t sequence);
  // Moves the output to `output`, which must be empty, and starts the time limit for writing it.
  // Requires: the output that was taken before is written.
  void take_output(Instant now, HttpOutput& output);
  // Call when the taken output is written. Continues with requests that had to wait, and may call
  // the handler for them.
  void written(Instant now);
  // Takes the waiting requests that need not wait any longer. May call the handler. Call after
  // answers; written() does this too.
  void take_waiting(Instant now);

  // Marks the connection as one beyond the limit. It takes one request, and refuses that one unless
  // the handler answers it when full. Clear the mark when there is room.
  void set_surplus(bool surplus) { surplus_ = surplus; }
  // Sets HttpRequest::port in all requests.
  void set_port(HttpPort port) { codec_.set_port(port); }

  // Returns whether the connection waits for a next request, with nothing left to answer or write.
  bool idle() const;
  // Returns whether the last answer is written. The socket must then be closed for writing, and
  // read until the client closes it; the input has no effect.
  bool finished() const { return !accepts_ && slots_.empty() && output_.empty() && !write_began_; }
  // Applies the time limits. Returns whether the connection must be aborted. A request that takes
  // too long to arrive is refused.
  bool expire(Instant now);

 private:
  // A request or an interim response, until its answer is serialised.
  struct Slot {
    HttpFraming framing{};
    HttpAnswered asked{};
    bool interim = false;  // "100 Continue"
    std::size_t held_bytes = 0;
    std::optional<HttpResponse> response{};
    bool begun = false;  // the head is serialised, and the body follows in parts
  };

  bool full() const {
    return slots_.size() >= limits_.waiting_requests || held_bytes_ >= limits_.waiting_bytes;
  }
  // Takes requests from `input` while there is room for them.
  void take_requests(Instant now, std::string_view& input);
  // Returns whether next_ must wait for answers to earlier requests.
  bool next_waits() const;
  void take(Instant now, const HttpRequest& request);
  void take(const HttpRefusal& refusal);
  // Returns whether the received input must be refused because there are too many connections.
  bool is_too_many(const HttpParsed& parsed) const;
  // Serialises the answers whose turn has come.
  void serialise();
  // Serialises one answer. Returns false if its body follows in parts.
  bool serialise(Slot& slot);
  void drop_first_slot();

  const std::uint64_t id_;
  const HttpLimits& limits_;
  const std::string& common_lines_;
  HttpHandler& handler_;
  HttpCodec codec_;

  RingQueue<Slot> slots_;
  std::uint64_t first_sequence_ = 1;  // of slots_.front()
  std::size_t held_bytes_ = 0;        // the sum over the slots
  std::size_t unanswered_ = 0;        // requests in the slots without an answer
  HttpOverlap overlap_{};             // of all unanswered requests
  // The request after the slots. It views the codec, so nothing is parsed until it is taken.
  std::optional<HttpRequest> next_;
  bool awaits_admission_ = false;
  std::optional<Instant> offered_;  // when the handler was first asked to admit next_
  // Bytes that arrived while there was no room, or after next_.
  std::string unparsed_;
  HttpOutput output_;
  bool part_due_ = false;
  bool broken_ = false;
  bool accepts_ = true;
  bool surplus_ = false;
  bool one_request_ = false;

  // When the arriving request began, or when its client was last able to continue; between
  // requests, when the last one ended.
  Instant since_;
  std::optional<Instant> draining_since_;
  std::optional<Instant> write_began_;
  std::optional<Instant> finished_since_;
};

}  // namespace anchor::io
