#include "io/grpc/grpc_codec.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <utility>

#include "io/http/http_request_line.h"

namespace anchor::io {
namespace {

constexpr std::size_t kKeptCallBufferBytes = 2 << 10;

void clear_call_buffer(std::string& buffer) {
  if (buffer.capacity() > kKeptCallBufferBytes) std::string().swap(buffer);
  buffer.clear();
}

bool is_valid_field(std::string_view name, std::string_view value) {
  const auto octets = [](std::string_view text) {
    return reinterpret_cast<const std::uint8_t*>(text.data());
  };
  return nghttp2_check_header_name(octets(name), name.size()) == 1 &&
         nghttp2_check_header_value(octets(value), value.size()) == 1;
}

bool is_valid_path(std::string_view path) {
  return path.starts_with('/') && std::ranges::all_of(path, [](char c) {
           return c > ' ' && c <= '~' && c != '#' && c != '"' && c != '<' && c != '>';
         });
}

bool is_grpc_type(std::string_view type) {
  constexpr std::string_view kType = "application/grpc";
  if (!type.starts_with(kType)) return false;
  type.remove_prefix(kType.size());
  return type.empty() || type.starts_with('+') || type.starts_with(';');
}

HttpMethod method_named(std::string_view name) {
  using enum HttpMethod;
  for (const HttpMethod method : {kPost, kGet, kHead, kPut, kDelete}) {
    if (name == method_name(method)) return method;
  }
  return kOther;
}

}  // namespace

std::string grpc_message_value(std::string_view message) {
  // Clients accept 8 KiB of trailers, and encoding may triple the size.
  constexpr std::size_t kMessageBytes = 2 << 10;
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  message = message.substr(0, kMessageBytes);
  std::string value;
  for (std::size_t i = 0; i < message.size(); ++i) {
    const auto byte = static_cast<unsigned char>(message[i]);
    // A header value must not begin or end with a space (RFC 9113, 8.2.1).
    const bool inner_space = byte == ' ' && i > 0 && i + 1 < message.size();
    if (inner_space || (byte > ' ' && byte <= '~' && byte != '%')) {
      value.push_back(message[i]);
    } else {
      value.append({'%', kDigits[byte >> 4], kDigits[byte & 15]});
    }
  }
  return value;
}

// --- Headers ------------------------------------------------------------------------------------

void GrpcHead::add(std::string_view name, std::string_view value, const HttpLimits& limits) {
  too_large_ |= fields_.size() >= limits.header_count ||
                text_.size() + name.size() + value.size() > limits.header_bytes;
  if (too_large_ || malformed_) return;
  const bool is_path = name == ":path";
  malformed_ = !is_valid_field(name, value) || (is_path && (has_path_ || !is_valid_path(value)));
  if (malformed_) return;
  has_path_ |= is_path;
  while (value.starts_with(' ') || value.starts_with('\t')) value.remove_prefix(1);
  value = without_trailing_space(value);
  text_.append(name).append(value);
  fields_.push_back({name.size(), value.size()});
}

HttpRequest GrpcHead::request(std::vector<HttpHeader>& headers) const {
  HttpRequest request;
  headers.clear();
  std::string_view rest = text_;
  bool has_grpc_type = false;
  for (const Field& field : fields_) {
    const std::string_view name = rest.substr(0, field.name_bytes);
    const std::string_view value = rest.substr(field.name_bytes, field.value_bytes);
    rest.remove_prefix(field.name_bytes + field.value_bytes);
    if (!name.starts_with(':')) {
      headers.push_back({name, value});
      if (name == "content-type") has_grpc_type = is_grpc_type(value);
    } else if (name == ":path") {
      request.target = value;
    } else if (name == ":method") {
      request.method = method_named(value);
    } else if (name == ":authority" && valid_host(value)) {
      request.host = value;
    }
  }
  request.headers = headers;
  // Headers that were not stored may have included the type.
  request.grpc = too_large_ || malformed_ || (has_grpc_type && request.method == HttpMethod::kPost);
  return request;
}

std::optional<GrpcRefusal> GrpcHead::refusal(const HttpLimits& limits) const {
  if (too_large_) {
    return GrpcRefusal{GrpcCode::kResourceExhausted,
                       {431, "too_large",
                        "the metadata has more than " + std::to_string(limits.header_bytes) +
                            " bytes or " + std::to_string(limits.header_count) + " entries"}};
  }
  if (!malformed_ && has_path_) return std::nullopt;
  return GrpcRefusal{GrpcCode::kInternal, {400, "bad_request", "malformed path or metadata"}};
}

void GrpcHead::clear() {
  clear_call_buffer(text_);
  fields_.clear();
  too_large_ = malformed_ = has_path_ = false;
}

// --- Messages -----------------------------------------------------------------------------------

void GrpcInput::append(std::string_view bytes) {
  // Moves no more bytes than were taken.
  if (taken_ > 0 && taken_ >= size_bytes()) bytes_.erase(0, std::exchange(taken_, 0));
  bytes_.append(bytes);
}

std::optional<std::size_t> GrpcInput::first_bytes() const {
  if (size_bytes() < kGrpcPrefixBytes) return std::nullopt;
  std::size_t length = 0;
  for (std::size_t i = 1; i < kGrpcPrefixBytes; ++i) {
    length = length << 8 | static_cast<unsigned char>(bytes_[taken_ + i]);
  }
  return kGrpcPrefixBytes + length;
}

std::optional<GrpcRefusal> GrpcInput::refusal(const HttpLimits& limits) const {
  const std::optional<std::size_t> bytes = first_bytes();
  if (!bytes) return std::nullopt;
  if (bytes_[taken_] == 1) {
    return GrpcRefusal{
        GrpcCode::kUnimplemented,
        {400, "bad_request", "compressed messages are not supported; turn compression off"}};
  }
  if (bytes_[taken_] != 0) {
    return GrpcRefusal{GrpcCode::kInternal, {400, "bad_request", "malformed message prefix"}};
  }
  const std::size_t length = *bytes - kGrpcPrefixBytes;
  if (length <= limits.body_bytes) return std::nullopt;
  return GrpcRefusal{GrpcCode::kResourceExhausted,
                     {413, "too_large",
                      "the message has " + std::to_string(length) + " bytes; the limit is " +
                          std::to_string(limits.body_bytes)}};
}

Bytes GrpcInput::take() {
  const std::size_t bytes = *first_bytes();
  Bytes message = Bytes::copy_of(
      std::string_view(bytes_).substr(taken_ + kGrpcPrefixBytes, bytes - kGrpcPrefixBytes));
  taken_ += bytes;
  if (size_bytes() == 0) {
    clear();
  } else if (taken_ > kPartBytes) {
    // The rest must not keep the buffer of a large message.
    bytes_.erase(0, std::exchange(taken_, 0));
    bytes_.shrink_to_fit();
  }
  return message;
}

void GrpcInput::clear() {
  clear_call_buffer(bytes_);
  taken_ = 0;
}

}  // namespace anchor::io
