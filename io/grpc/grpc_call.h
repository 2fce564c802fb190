#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "io/grpc/grpc_codec.h"
#include "io/http/http_connection.h"
#include "io/loop/ring_queue.h"

namespace anchor::io {

// One call of a GrpcConnection. Exists until its stream is closed and the handler, if it was given
// the call, has answered. It has many fields because it is a plain record of both directions, which
// the connection reuses with one assignment.
struct GrpcCall {
  enum class Stage : std::uint8_t {
    kHeaders,   // the headers are arriving
    kHeaded,    // the headers are complete, and not examined yet
    kArriving,  // the message of a unary call is arriving
    kReady,     // waits for the handler
    kHandled,
    kRefused,  // without being handled
  };

  std::size_t unsent_bytes() const { return data.size() - data_sent; }
  // Only an answer without an end may stay unread for any time.
  bool is_endless() const { return in_parts && parts_hold_bytes == 0; }
  // Returns whether the client can send the rest of an incomplete message.
  bool awaits_client() const {
    if (!takes_input || awaits_room || message_waits) return false;
    if (stage == Stage::kArriving) return true;
    return stage == Stage::kHandled && untaken.empty() && input.size_bytes() > 0;
  }

  std::int32_t stream = 0;
  std::size_t index = 0;  // among the connection's calls
  Stage stage = Stage::kHeaders;
  bool open = true;  // the stream is
  bool in_changed = false;
  Instant since{};  // when the client was last able to continue
  // As counted in the connection's sums.
  std::size_t held_bytes = 0;
  std::size_t unanswered_bytes = 0;
  std::size_t unread_bytes = 0;

  GrpcHead head{};
  GrpcInput input{};
  Bytes body{};  // the message of a unary call, until it is handled
  bool streams_input = false;
  bool takes_input = true;
  bool input_ended = false;
  RingQueue<std::size_t> untaken{};  // the sizes of messages
  std::size_t untaken_bytes = 0;
  bool message_waits = false;  // for HttpHandler::admit_message()
  bool awaits_room = false;
  std::size_t reserved_bytes = 0;  // for a large message, until it is handled or taken

  HttpAnswered asked{};
  bool counted = false;  // as started
  bool offered = false;  // to HttpHandler::admit()
  bool unanswered = false;
  bool abandoned = false;

  bool head_sent = false;
  bool is_grpc = true;
  std::string data{};  // the whole body, or one part
  std::size_t data_sent = 0;
  HttpParts parts{};
  bool in_parts = false;
  std::size_t parts_hold_bytes = 0;
  std::optional<Instant> unread_since{};  // since when no byte of the answer has left
  bool wants_part = false;
  bool in_parts_due = false;
  bool ending = false;  // the trailers follow `data`
  bool refused = false;
  GrpcStatus status{};
};

}  // namespace anchor::io
