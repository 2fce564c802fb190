#include "io/http/http_output.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <format>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

// For smaller values a copy costs less than another piece in the write.
constexpr std::size_t kCopiedValueBytes = 8 << 10;
constexpr std::size_t kKeptBufferBytes = 64 << 10;

// Returns an empty text for an unlisted status: the phrase is optional (RFC 9112, section 4).
std::string_view reason_phrase(int status) {
  struct Reason {
    int status;
    std::string_view phrase;
  };
  static constexpr std::array kReasons = std::to_array<Reason>({
      {200, "OK"},
      {204, "No Content"},
      {304, "Not Modified"},
      {307, "Temporary Redirect"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {408, "Request Timeout"},
      {409, "Conflict"},
      {410, "Gone"},
      {411, "Length Required"},
      {412, "Precondition Failed"},
      {413, "Content Too Large"},
      {414, "URI Too Long"},
      {415, "Unsupported Media Type"},
      {417, "Expectation Failed"},
      {421, "Misdirected Request"},
      {429, "Too Many Requests"},
      {431, "Request Header Fields Too Large"},
      {500, "Internal Server Error"},
      {503, "Service Unavailable"},
      {504, "Gateway Timeout"},
      {507, "Insufficient Storage"},
  });
  const auto found = std::ranges::find(kReasons, status, &Reason::status);
  return found == kReasons.end() ? "" : found->phrase;
}

std::size_t body_size(const HttpResponse& response) {
  if (const auto* text = std::get_if<std::string>(&response.body)) return text->size();
  const auto& item = std::get<kv::ItemRef>(response.body);
  return item ? item->value_size() : 0;
}

// Keep-Alive is valid only if Connection names it (RFC 9110, 7.6.1).
void append_connection_lines(const HttpFraming& framing, HttpOutput& output) {
  if (!framing.keep_alive) return output.append("Connection: close\r\n");
  const bool tells_time = framing.idle_timeout.count() > 0;
  if (framing.version_1_0 || tells_time) output.append("Connection: keep-alive\r\n");
  if (!tells_time) return;
  output.append("Keep-Alive: timeout=", static_cast<std::uint64_t>(framing.idle_timeout.count()),
                "\r\n");
}

}  // namespace

void HttpOutput::append_value(kv::ItemRef item) {
  if (!item) return;
  if (item->is_compressed()) return append_owned(item->copy_of_value());
  if (item->value_size() <= kCopiedValueBytes) return append(as_text(item->stored_value()));
  size_bytes_without_text_ += item->value_size();
  values_.push_back({text_.size(), std::move(item)});
}

void HttpOutput::append_owned(std::string text) {
  constexpr std::size_t kCopiedTextBytes = 256 << 10;
  if (text.size() <= kCopiedTextBytes) return append(text);
  size_bytes_without_text_ += text.size();
  values_.push_back({.text_offset = text_.size(), .owned = std::move(text)});
}

void HttpOutput::collect(std::size_t skip_bytes, std::vector<ByteView>& pieces) const {
  pieces.clear();
  const auto add = [&](ByteView piece) {
    const std::size_t skipped = std::min(skip_bytes, piece.size());
    skip_bytes -= skipped;
    if (piece.size() > skipped) pieces.push_back(piece.subspan(skipped));
  };
  const ByteView text = as_bytes(text_);
  std::size_t text_done = 0;
  for (const Value& value : values_) {
    add(text.subspan(text_done, value.text_offset - text_done));
    add(value.item ? value.item->stored_value() : as_bytes(value.owned));
    text_done = value.text_offset;
  }
  add(text.subspan(text_done));
}

void HttpOutput::clear() {
  if (text_.capacity() > kKeptBufferBytes) {
    std::string().swap(text_);
  } else {
    text_.clear();
  }
  values_.clear();
  size_bytes_without_text_ = 0;
}

void append_response(const HttpResponse& response, const HttpFraming& framing,
                     std::string_view common_lines, HttpOutput& output) {
  ANCHOR_ASSERT(response.status >= 200 && response.status <= 999);
  // The space before the phrase is required, even if the phrase is empty.
  output.append("HTTP/1.1 ", static_cast<std::uint64_t>(response.status), " ",
                reason_phrase(response.status), "\r\n", common_lines, framing.header_lines,
                response.header_lines);
  append_connection_lines(framing, output);
  // Neither status has a body or a Content-Length. That of a 304 would be the length of the body
  // which it makes unnecessary (RFC 9110, 8.6).
  if (response.status == 204 || response.status == 304) return output.append("\r\n");

  const bool in_parts = std::holds_alternative<HttpParts>(response.body);
  if (in_parts && !response.parts_bytes) {
    return output.append("Transfer-Encoding: chunked\r\n\r\n");
  }
  const std::uint64_t length = in_parts ? *response.parts_bytes : body_size(response);
  output.append("Content-Length: ", length, "\r\n\r\n");
  if (framing.head || in_parts) return;
  if (const auto* text = std::get_if<std::string>(&response.body)) return output.append(*text);
  output.append_value(std::get<kv::ItemRef>(response.body));
}

void append_chunk(std::string part, HttpOutput& output) {
  std::array<char, 16> size{};
  const auto end = std::to_chars(size.data(), size.data() + size.size(), part.size(), 16).ptr;
  output.append(std::string_view(size.data(), end), "\r\n");
  output.append_owned(std::move(part));
  output.append("\r\n");
}

void append_last_chunk(HttpOutput& output) {
  output.append("0\r\n\r\n");
}

void append_continue(HttpOutput& output) {
  output.append("HTTP/1.1 100 Continue\r\n\r\n");
}

std::string date_line() {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return std::format("Date: {:%a, %d %b %Y %T} GMT\r\n", now);
}

}  // namespace anchor::io
