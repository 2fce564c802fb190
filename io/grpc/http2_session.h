#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "io/grpc/grpc_call.h"
#include "io/http/http_output.h"

struct nghttp2_session;

namespace anchor::io {

// HTTP/2's default, which a client may use before it knows the server's settings.
inline constexpr std::size_t kStreamWindow = 65'535;

// The HTTP/2 frames of one gRPC connection, through nghttp2. Ends a client that sends too many
// frames which achieve nothing.
class Http2Session {
 public:
  // Called during receive() and serialise(), which must not be called from here.
  class Events {
   public:
    virtual ~Events() = default;
    // Returns the call of a new stream; null refuses the stream.
    virtual GrpcCall* on_request(std::int32_t stream) = 0;
    virtual void on_header(GrpcCall& call, std::string_view name, std::string_view value) = 0;
    virtual void on_data(GrpcCall& call, std::string_view bytes) = 0;
    // A frame of the stream is complete. It may complete the request's headers, or end the input.
    virtual void on_frame(GrpcCall& call, bool ends_head, bool ends_input) = 0;
    // The client has enlarged the stream's window.
    virtual void on_window(GrpcCall& call) = 0;
    // More of the call's data is serialised, and counted in `data_sent`.
    virtual void on_data_sent(GrpcCall& call) = 0;
    virtual void on_closed(GrpcCall& call) = 0;
  };

  // Both references must outlive the session.
  Http2Session(const HttpLimits& limits, Events& events, Instant now);
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // Returns false after end(). Then only the output may be used, and find().
  bool open() const { return session_ != nullptr; }
  void end() { session_.reset(); }
  // Returns whether the client's settings have arrived.
  bool greeted() const { return greeted_; }
  // Returns whether settings have arrived since the last call. They may open any stream's window.
  bool take_windows_changed() { return std::exchange(windows_changed_, false); }
  // Returns null if the stream is not open.
  GrpcCall* find(std::int32_t stream) const;

  enum class Received : std::uint8_t { kTaken, kWasteful, kMalformed };
  // After kWasteful, the frame that ends the connection is submitted.
  Received receive(Instant now, std::string_view bytes);
  // Returns whether serialise() may have frames to write.
  bool unserialised() const { return unserialised_; }
  void mark_unserialised() { unserialised_ = true; }
  enum class Serialised : std::uint8_t { kGoesOn, kOver, kBroken };
  // Appends submitted frames to output(). A session that is not open is over.
  Serialised serialise();
  HttpOutput& output() { return output_; }
  const HttpOutput& output() const { return output_; }

  // Returns how many bytes the client may send on the stream.
  std::size_t input_window(const GrpcCall& call) const;
  void widen_input_window(const GrpcCall& call, std::size_t bytes);
  // Return whether the client has room for data: on the connection, and on the stream.
  bool may_send() const;
  bool may_send(const GrpcCall& call) const;

  // These functions submit frames.
  void send_head(const GrpcCall& call);
  // Begins an answer with status 415 to a request that is not gRPC.
  void send_text_head(const GrpcCall& call, bool has_body);
  // Sends `call.data`, which must stay until it is serialised.
  void send_data(GrpcCall& call);
  // Sends the call's status. If `call.head_sent` is false, the trailers are the whole answer.
  void send_trailers(const GrpcCall& call);
  void cancel(const GrpcCall& call);

  // Tells the client to start no more calls. Has no effect a second time, or after end().
  void announce_leaving(Instant now);
  // Refuses further calls if the client has not confirmed that announcement in time.
  void expire(Instant now);

 private:
  // The callbacks of nghttp2.
  struct Callbacks;
  struct Deleter {
    void operator()(nghttp2_session* session) const;
  };
  enum class Leaving : std::uint8_t { kNo, kAnnounced, kFinal };

  void submitted(int result);
  void finish_leaving();

  const HttpLimits& limits_;
  Events& events_;
  std::unique_ptr<nghttp2_session, Deleter> session_;
  HttpOutput output_;
  bool unserialised_ = true;
  bool greeted_ = false;
  bool windows_changed_ = false;
  // The cost of the frames that have achieved nothing since waste_since_.
  std::size_t waste_ = 0;
  Instant waste_since_;
  Leaving leaving_ = Leaving::kNo;
  Instant leaving_since_{};
};

}  // namespace anchor::io
