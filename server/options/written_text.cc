#include "server/options/written_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "core/base/text.h"

namespace anchor::server {
namespace {

bool continues(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0) == 0x80;
}

void append_utf8(std::string& text, std::uint32_t character) {
  const auto add = [&text](std::uint32_t byte) { text.push_back(static_cast<char>(byte)); };
  const auto add_rest = [&](int bits) { add(0x80 | (character >> bits & 0x3f)); };
  if (character < 0x80) return add(character);
  if (character < 0x800) {
    add(0xc0 | character >> 6);
    return add_rest(0);
  }
  if (character < 0x10000) {
    add(0xe0 | character >> 12);
    add_rest(6);
    return add_rest(0);
  }
  add(0xf0 | character >> 18);
  for (const int bits : {12, 6, 0}) add_rest(bits);
}

enum class Utf16 : std::uint8_t { kLittleEndian, kBigEndian };

// Returns the order of the bytes if the text is UTF-16. All text that is read here begins with an
// ASCII character.
std::optional<Utf16> utf16_order(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return Utf16::kLittleEndian;
  if (bytes.starts_with("\xfe\xff")) return Utf16::kBigEndian;
  if (bytes.size() < 2 || (bytes[0] == 0) == (bytes[1] == 0)) return std::nullopt;
  return bytes[1] == 0 ? Utf16::kLittleEndian : Utf16::kBigEndian;
}

Result<std::string> from_utf16(std::string_view bytes, Utf16 order) {
  if (bytes.size() % 2 != 0)
    return failure("the text is UTF-16, but its last character is incomplete");
  const auto unit_at = [&](std::size_t i) -> std::uint32_t {
    const auto first = static_cast<unsigned char>(bytes[i]);
    const auto second = static_cast<unsigned char>(bytes[i + 1]);
    return order == Utf16::kLittleEndian ? first | second << 8 : first << 8 | second;
  };
  std::string text;
  text.reserve(bytes.size() / 2);
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    std::uint32_t character = unit_at(i);
    if (character >= 0xd800 && character < 0xe000) {
      const std::uint32_t next = i + 2 < bytes.size() ? unit_at(i + 2) : 0;
      if (character >= 0xdc00 || next < 0xdc00 || next >= 0xe000) {
        return failure(place_in(text, text.size()) + ": half of a UTF-16 character is missing");
      }
      character = 0x10000 + ((character - 0xd800) << 10) + (next - 0xdc00);
      i += 2;
    }
    append_utf8(text, character);
  }
  return text;
}

// Returns the number of bytes before the first one that is not UTF-8.
std::size_t utf8_size(std::string_view text) {
  constexpr std::size_t kLongestCharacter = 4;
  std::size_t size = 0;
  for (std::size_t next = 1; next <= kLongestCharacter && size < text.size();) {
    const bool sound = valid_utf8(text.substr(size, next));
    if (sound) size += next;
    next = sound ? 1 : next + 1;
  }
  return size;
}

std::string hex(unsigned value) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  return {'0', 'x', kDigits[value >> 4 & 15], kDigits[value & 15]};
}

}  // namespace

Result<std::string> read_written_text(std::string_view bytes) {
  std::string text(bytes);
  if (const auto order = utf16_order(bytes)) {
    text = TRY(from_utf16(bytes, *order));
  }
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  if (valid_utf8(text)) return text;
  const std::size_t sound = utf8_size(text);
  return failure(place_in(text, sound) + ": the byte " +
                 hex(static_cast<unsigned char>(text[sound])) +
                 " is not UTF-8; save the text as UTF-8");
}

std::string place_in(std::string_view text, std::size_t offset) {
  const std::string_view before = text.substr(0, offset);
  const auto line = std::ranges::count(before, '\n') + 1;
  const std::string_view in_line = before.substr(before.rfind('\n') + 1);
  const auto column = std::ranges::count_if(in_line, [](char c) { return !continues(c); }) + 1;
  return "line " + std::to_string(line) + ", column " + std::to_string(column);
}

std::string_view character_at(std::string_view text, std::size_t offset) {
  if (offset >= text.size()) return {};
  std::size_t end = offset + 1;
  while (end < text.size() && continues(text[end])) ++end;
  return text.substr(offset, end - offset);
}

std::string lookalike(std::string_view character) {
  constexpr auto kQuotationMarks =
      std::to_array<std::string_view>({"“", "”", "„", "‟", "«", "»", "‘", "’", "‚", "‛", "′", "″"});
  constexpr auto kBlanks = std::to_array<std::string_view>(
      {"\u00a0", "\u2009", "\u200b", "\u200e", "\u202f", "\u2060", "\ufeff"});
  if (std::ranges::contains(kQuotationMarks, character)) {
    return "the quotation mark " + std::string(character) + " must be a plain \"";
  }
  if (std::ranges::contains(kBlanks, character)) {
    return "an invisible character that is not a plain space";
  }
  return {};
}

}  // namespace anchor::server
