#include "io/text/json_bytes.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "io/text/append_text.h"

namespace anchor::io {
namespace {

// Escapes only what JSON requires (RFC 8259, section 7).
void append_escaped(std::string& json, std::string_view text) {
  constexpr std::string_view kHex = "0123456789abcdef";
  // Escapes a piece at a time on the stack: values that are JSON themselves have many quotes.
  constexpr std::size_t kPiece = 256;
  std::array<char, 6 * kPiece> escaped;
  for (std::size_t done = 0; done < text.size(); done += kPiece) {
    char* at = escaped.data();
    for (const char character : text.substr(done, kPiece)) {
      const auto byte = static_cast<unsigned char>(character);
      if (byte < 0x20) {
        at = TextPiece::write(at, "\\u00");
        *at++ = kHex[byte >> 4];
        *at++ = kHex[byte & 15];
        continue;
      }
      if (byte == '"' || byte == '\\') *at++ = '\\';
      *at++ = character;
    }
    json.append(escaped.data(), at);
  }
}

}  // namespace

bool is_plain_json(std::string_view bytes) {
  // As a signed number, a byte outside ASCII is below the space too.
  const auto special = [](auto byte) { return (byte < ' ') | (byte == '"') | (byte == '\\'); };
  using Block [[gnu::vector_size(16)]] = signed char;
  if (bytes.size() < sizeof(Block)) {
    return std::ranges::none_of(bytes, special,
                                [](char byte) { return static_cast<signed char>(byte); });
  }
  const auto special_at = [&](std::size_t at) {
    Block block{};
    std::memcpy(&block, bytes.data() + at, sizeof(block));
    return special(block);
  };
  const std::size_t last = bytes.size() - sizeof(Block);
  auto found = special_at(last);
  for (std::size_t at = 0; at < last; at += sizeof(Block)) found |= special_at(at);
  std::array<std::uint64_t, 2> halves{};
  std::memcpy(halves.data(), &found, sizeof(found));
  return (halves[0] | halves[1]) == 0;
}

void append_bytes(std::string& json, std::string_view name, std::string_view encoding_name,
                  std::string_view bytes) {
  if (is_plain_json(bytes)) return append_text(json, "\"", name, "\":\"", bytes, "\",");
  const bool text = valid_utf8(bytes);
  json.append(1, '"').append(name).append("\":\"");
  if (text) {
    append_escaped(json, bytes);
  } else {
    json.append(base64(as_bytes(bytes)));
  }
  json.append("\",");
  if (!text) json.append(1, '"').append(encoding_name).append("\":\"base64\",");
}

}  // namespace anchor::io
