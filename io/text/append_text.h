#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace anchor::io {

// A text or a decimal number, as an argument of append_text().
struct TextPiece {
  static constexpr std::size_t kDigits = 20;

  static std::size_t max_size(std::string_view text) { return text.size(); }
  static std::size_t max_size(std::uint64_t /*number*/) { return kDigits; }
  static std::size_t max_size(char) = delete;  // would be written as a number
  static char* write(char* at, std::string_view text) {
    return std::copy_n(text.data(), text.size(), at);
  }
  static char* write(char* at, std::uint64_t number) {
    return std::to_chars(at, at + kDigits, number).ptr;
  }
  template <std::size_t size>
  static std::size_t max_size(const char (& /*literal*/)[size]) {
    return size - 1;
  }
  template <std::size_t size>
  static char* write(char* at, const char (&literal)[size]) {
    std::memcpy(at, literal, size - 1);
    return at + size - 1;
  }
};

// Appends texts and unsigned numbers, much faster than one append() for each. Requires: no piece is
// a part of `text`, and arrays of characters are literals.
template <typename... Pieces>
void append_text(std::string& text, const Pieces&... pieces) {
  const std::size_t size = text.size();
  text.resize_and_overwrite(size + (TextPiece::max_size(pieces) + ...),
                            [&](char* begin, std::size_t) {
                              char* at = begin + size;
                              ((at = TextPiece::write(at, pieces)), ...);
                              return static_cast<std::size_t>(at - begin);
                            });
}

}  // namespace anchor::io
