#include "io/http/http_message.h"

#include <algorithm>

#include "io/text/append_text.h"

namespace anchor::io {
namespace {

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

}  // namespace

std::string_view method_name(HttpMethod method) {
  switch (method) {
    case HttpMethod::kGet:
      return "GET";
    case HttpMethod::kHead:
      return "HEAD";
    case HttpMethod::kPut:
      return "PUT";
    case HttpMethod::kPost:
      return "POST";
    case HttpMethod::kDelete:
      return "DELETE";
    case HttpMethod::kOther:
      break;
  }
  return "other";
}

bool equals_ignoring_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](char x, char y) { return lower(x) == lower(y); });
}

std::string_view without_trailing_space(std::string_view text) {
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

std::optional<std::string_view> find_header(std::span<const HttpHeader> headers,
                                            std::string_view name) {
  const auto found = std::ranges::find_if(headers, [name](const HttpHeader& header) {
    return equals_ignoring_case(header.name, name);
  });
  if (found == headers.end()) return std::nullopt;
  return found->value;
}

void HttpResponse::add_header(std::string_view name, std::string_view value) {
  append_text(header_lines, name, ": ", value, "\r\n");
}

void HttpResponse::add_header(std::string_view name, std::uint64_t value) {
  append_text(header_lines, name, ": ", value, "\r\n");
}

}  // namespace anchor::io
