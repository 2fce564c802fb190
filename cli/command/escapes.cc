#include "cli/command/escapes.h"

#include <unistr.h>

#include <algorithm>
#include <cstdint>
#include <ostream>

#include "core/base/text.h"

namespace anchor::cli {
namespace {

constexpr ucs4_t kNotUtf8 = UINT32_MAX;

bool is_control(ucs4_t c) {
  return c < 0x20 || (c >= 0x7f && c < 0xa0);
}

// The property Bidi_Control of Unicode.
bool is_direction_mark(ucs4_t c) {
  return c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e) ||
         (c >= 0x2066 && c <= 0x2069);
}

// Joiners are not included: scripts and emoji need them.
bool is_invisible(ucs4_t c) {
  return c == 0xad || c == 0x200b || c == 0x2028 || c == 0x2029 || c == 0x2060 || c == 0xfeff;
}

bool misleads(ucs4_t c) {
  return is_control(c) || is_direction_mark(c) || is_invisible(c) || c == kNotUtf8;
}

// Returns the length of the visible ASCII and spaces at the start of the text.
std::size_t plain_length(std::string_view text) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
}

// Copies visible ASCII and spaces. For each other character, calls `append` with the result so far,
// the character, its bytes, and the text after it.
template <typename Append>
std::string by_characters(std::string_view text, const Append& append) {
  std::string result;
  result.reserve(text.size());
  while (true) {
    const std::size_t plain = plain_length(text);
    result += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) return result;
    ucs4_t c = 0;
    const int size =
        u8_mbtoucr(&c, reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
    const std::string_view bytes = text.substr(0, size < 0 ? 1 : size);
    text.remove_prefix(bytes.size());
    append(result, size < 0 ? kNotUtf8 : c, bytes, text);
  }
}

template <typename Needs>
std::string escaped_where(std::string_view text, const Needs& needs_escape) {
  return by_characters(
      text, [&](std::string& result, ucs4_t c, std::string_view bytes, std::string_view rest) {
        if (!needs_escape(c, rest)) {
          result += bytes;
          return;
        }
        for (const char byte : bytes)
          result += "\\x" + hexadecimal(as_bytes(std::string_view(&byte, 1)));
      });
}

}  // namespace

std::string printable(std::string_view text) {
  return escaped_where(text, [](ucs4_t c, std::string_view) { return misleads(c); });
}

bool has_control_character(std::string_view text) {
  return escaped_where(text, [](ucs4_t c, std::string_view) { return is_control(c); }) != text;
}

std::string list_text(std::string_view bytes, const Console& console) {
  if (console.out_is_terminal) return printable(bytes);
  return escaped_where(
      bytes, [](ucs4_t c, std::string_view) { return is_control(c) || is_direction_mark(c); });
}

std::string cell_text(std::string_view bytes, const Console& console) {
  const std::size_t kept = bytes.find_last_not_of(' ') + 1;
  std::string text = list_text(bytes.substr(0, kept), console);
  for (std::size_t i = kept; i < bytes.size(); ++i) text += "\\x20";
  return text;
}

std::string for_terminal(std::string_view bytes) {
  return escaped_where(bytes, [](ucs4_t c, std::string_view rest) {
    return misleads(c) && c != '\n' && c != '\t' && !(c == '\r' && rest.starts_with('\n'));
  });
}

std::string json_for_terminal(std::string_view json) {
  return by_characters(json,
                       [](std::string& result, ucs4_t c, std::string_view bytes, std::string_view) {
                         if (c < 0x20 || !misleads(c)) {
                           result += bytes;
                         } else {
                           result += "\\u" + hex16(c == kNotUtf8 ? 0xfffd : c).substr(12);
                         }
                       });
}

void write_data(std::string_view bytes, const Console& console) {
  console.out_is_terminal ? console.out << for_terminal(bytes) : console.out << bytes;
}

void write_json_text(std::string_view json, const Console& console) {
  console.out_is_terminal ? console.out << json_for_terminal(json) : console.out << json;
}

}  // namespace anchor::cli
