#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/kv/types/item.h"
#include "io/http/http_message.h"
#include "io/text/append_text.h"

namespace anchor::io {

// Output for a socket: text, with large values in between. Plain values are shared with the store
// and not copied.
class HttpOutput {
 public:
  template <typename... Pieces>
  void append(const Pieces&... pieces) {
    append_text(text_, pieces...);
  }
  // Makes room for this much text in all.
  void reserve(std::size_t bytes) { text_.reserve(bytes); }
  void append_value(kv::ItemRef item);
  // Keeps the text without copying it, if it is very large.
  void append_owned(std::string text);
  // Exchanges the text for another one. Requires: this object holds no values.
  void swap_text(std::string& text) { text_.swap(text); }

  bool empty() const { return size_bytes_without_text_ == 0 && text_.empty(); }
  std::size_t size_bytes() const { return size_bytes_without_text_ + text_.size(); }
  // Collects the output after the first `skip_bytes`, in order. Valid until this object changes.
  void collect(std::size_t skip_bytes, std::vector<ByteView>& pieces) const;
  // Empties this object. Keeps the text's buffer unless that is unusually large.
  void clear();

 private:
  struct Value {
    std::size_t text_offset;  // the value comes before this position of the text
    kv::ItemRef item{};
    std::string owned{};  // if there is no item
  };

  std::string text_;
  std::vector<Value> values_;
  std::size_t size_bytes_without_text_ = 0;
};

// How a response is framed, which depends on the request.
struct HttpFraming {
  bool head = false;  // the request was a HEAD: the body is announced and not sent
  bool version_1_0 = false;
  bool keep_alive = true;
  // How long an idle connection is kept, as the client is told; zero: the client is not told.
  std::chrono::seconds idle_timeout{};
  // Whole header lines that the request asks for, whatever its answer is.
  std::string header_lines{};
};

// Appends a whole response, or only its head if the body is made in parts. `common_lines` are
// header lines that every response carries.
void append_response(const HttpResponse& response, const HttpFraming& framing,
                     std::string_view common_lines, HttpOutput& output);
// Append one part of a body, which must not be empty, and the end of the body.
void append_chunk(std::string part, HttpOutput& output);
void append_last_chunk(HttpOutput& output);
void append_continue(HttpOutput& output);

// Returns the Date header line, which an origin server with a clock must send (RFC 9110, 6.6.1).
std::string date_line();

}  // namespace anchor::io
