#include "io/http/trace_parent.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "core/base/text.h"

namespace anchor::io {
namespace {

constexpr std::string_view kTraceHeader = "traceparent";
// Version, trace id, span id and flags.
constexpr std::string_view kTraceLayout = "vv-hhhhhhhhhhhhhhhhllllllllllllllll-ssssssssssssssss-ff";
constexpr std::size_t kTraceWordDigits = 16;

bool has_trace_layout(std::string_view value) {
  const auto fits = [](char c, char place) {
    return place == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
  };
  if (!std::ranges::equal(value.substr(0, kTraceLayout.size()), kTraceLayout, fits)) return false;
  if (value.starts_with("ff")) return false;
  // Versions after 00 may append fields.
  const std::string_view rest = value.substr(kTraceLayout.size());
  return rest.empty() || (rest.starts_with('-') && !value.starts_with("00"));
}

// Returns the number whose digits kTraceLayout marks with `place`.
std::uint64_t trace_word(std::string_view value, char place) {
  const char* digits = value.data() + kTraceLayout.find(place);
  std::uint64_t word = 0;
  std::from_chars(digits, digits + kTraceWordDigits, word, 16);
  return word;
}

}  // namespace

std::optional<TraceParent> TraceParent::find(std::span<const HttpHeader> headers) {
  std::optional<std::string_view> value;
  for (const HttpHeader& header : headers) {
    // Every request passes here; the length excludes most headers without a call.
    if (header.name.size() != kTraceHeader.size()) continue;
    if (!equals_ignoring_case(header.name, kTraceHeader)) continue;
    if (value) return std::nullopt;
    value = header.value;
  }
  if (!value || !has_trace_layout(*value)) return std::nullopt;
  TraceParent parent;
  parent.trace_high_ = trace_word(*value, 'h');
  parent.trace_low_ = trace_word(*value, 'l');
  parent.span_ = trace_word(*value, 's');
  if ((parent.trace_high_ | parent.trace_low_) == 0 || parent.span_ == 0) return std::nullopt;
  return parent;
}

std::string TraceParent::trace_id() const {
  return hex16(trace_high_) + hex16(trace_low_);
}

std::string TraceParent::span_id() const {
  return hex16(span_);
}

}  // namespace anchor::io
