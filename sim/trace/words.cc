#include "sim/trace/words.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "core/base/text.h"

namespace anchor::sim {
namespace {

constexpr auto kBandwidthUnits = std::to_array<std::pair<std::string_view, std::uint64_t>>(
    {{"Gbit", 1'000'000'000}, {"Mbit", 1'000'000}, {"kbit", 1000}});

bool ends_word(char c) {
  return std::string_view(" \t()\"#").contains(c);
}

// Returns the size of the escape at the start of the text; zero if it is invalid.
std::size_t escape_size(std::string_view text) {
  if (text.starts_with("\\\\") || text.starts_with("\\\"")) return 2;
  const bool hexadecimal =
      text.size() >= 4 && text[1] == 'x' &&
      text.substr(2, 2).find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
  return hexadecimal ? 4 : 0;
}

Result<std::size_t> quoted_size(std::string_view text) {
  for (std::size_t at = 1; at < text.size();) {
    if (text[at] == '"') return at + 1;
    const std::size_t size = text[at] == '\\' ? escape_size(text.substr(at)) : 1;
    if (size == 0) return failure(R"(the escapes in quotes are \\, \" and \xNN)");
    at += size;
  }
  return failure("a quote is not closed");
}

// Returns the size of the character at the start of the text; zero if it must be escaped.
std::size_t visible_size(std::string_view text) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (byte(0) < 0x80) return byte(0) >= ' ' && byte(0) < 0x7f ? 1 : 0;
  const std::size_t size = byte(0) < 0xe0 ? 2 : byte(0) < 0xf0 ? 3 : 4;
  if (text.size() < size || !valid_utf8(text.substr(0, size))) return 0;
  std::uint32_t code = byte(0) & (0xffU >> (size + 1));
  for (std::size_t at = 1; at < size; ++at) code = code << 6 | (byte(at) & 0x3fU);
  const bool invisible = code <= 0xa0 || code == 0x61c || code == 0xfeff ||
                         (code >= 0x2000 && code <= 0x200f) || (code >= 0x2028 && code <= 0x202f) ||
                         (code >= 0x2060 && code <= 0x206f);
  return invisible ? 0 : size;
}

// Returns why the word, which `rest` follows, may not be what its writer meant; or an empty text.
std::string note_on_word(std::string_view word, std::string_view rest) {
  const bool quoted = word.front() == '"';
  if (!quoted && ends_word(word.front())) return {};
  const auto about = [&](const char* before, const char* after) {
    return before + harmless(in_quotes(word)) + after;
  };
  if (rest.starts_with('"') || (quoted && !rest.empty() && !ends_word(rest.front())))
    return about("a new word begins after ", "; put quotes around a whole word");
  if (quoted) return {};
  if (rest.starts_with('#'))
    return about("'#' begins a comment after ", "; put the word in quotes, or a space before '#'");
  if (word.front() == '\'') return "single quotes are part of a word; use double quotes";
  return word.contains('\\') ? about("the backslash in ", " is an escape only in quotes") : "";
}

}  // namespace

Result<Words> split_words(std::string_view line, std::string* note, std::string_view* comment) {
  Words words;
  while (!line.empty() && line.front() != '#') {
    Result<std::size_t> size =
        std::max<std::size_t>(1, std::ranges::find_if(line, ends_word) - line.begin());
    if (line.front() == '"') size = quoted_size(line);
    if (!size) return std::unexpected(size.error());
    if (line.front() != ' ' && line.front() != '\t') words.emplace_back(line.substr(0, *size));
    if (note != nullptr && note->empty())
      *note = note_on_word(line.substr(0, *size), line.substr(*size));
    line.remove_prefix(*size);
  }
  if (comment != nullptr) *comment = line;
  return words;
}

std::string join_words(const Words& words) {
  std::string line;
  for (const std::string& word : words) {
    if (!line.empty() && line.back() != '(' && word != ")") line += ' ';
    line += word;
  }
  return line;
}

std::string harmless(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const std::size_t size = visible_size(text);
    shown += size == 0 ? "\\x" + hexadecimal(as_bytes(text.substr(0, 1)))
                       : std::string(text.substr(0, size));
    text.remove_prefix(std::max<std::size_t>(1, size));
  }
  return shown;
}

std::string word_of(std::string_view bytes, bool always_quoted) {
  std::string escaped;
  for (const char c : bytes) {
    if (c == '"' || c == '\\') escaped += '\\';
    escaped += c;
  }
  escaped = harmless(escaped);
  const bool plain = !always_quoted && !bytes.empty() && escaped == bytes &&
                     std::ranges::none_of(bytes, ends_word);
  return plain ? escaped : '"' + escaped + '"';
}

std::string bytes_of_word(std::string_view word) {
  if (!word.starts_with('"')) return std::string(word);
  std::string bytes;
  for (word = word.substr(1, word.size() - 2); !word.empty();) {
    const std::size_t size = word.front() == '\\' ? escape_size(word) : 1;
    auto byte = static_cast<unsigned char>(word[size - 1]);
    if (size == 4) std::from_chars(word.data() + 2, word.data() + 4, byte, 16);
    bytes += static_cast<char>(byte);
    word.remove_prefix(size);
  }
  return bytes;
}

std::string seconds_word(Instant time, std::size_t decimals) {
  const auto count = time.time_since_epoch().count();
  const std::string fraction = std::to_string(1'000'000 + count % 1'000'000).substr(1, decimals);
  return std::to_string(count / 1'000'000) + (fraction.empty() ? "" : ".") + fraction + "s";
}

std::string time_word(Duration time) {
  if (time < 1ms || (time < 1s && time % 1ms == 0us)) return duration_text(time);
  std::size_t decimals = 6;
  for (auto count = time.count(); decimals > 0 && count % 10 == 0; count /= 10) --decimals;
  return seconds_word(Instant(time), decimals);
}

Result<Bandwidth> parse_bandwidth(std::string_view word) {
  if (word == "unlimited") return Bandwidth();
  if (word.ends_with("/s")) word.remove_suffix(2);
  for (const auto& [unit, bits] : kBandwidthUnits) {
    if (!lower_case(word).ends_with(lower_case(unit))) continue;
    const auto number = parse_number(word.substr(0, word.size() - unit.size()), 1, 1'000'000);
    if (number) return Bandwidth{*number * bits};
  }
  return failure("expected a bandwidth such as 500kbit, 20Mbit or 1Gbit, or 'unlimited'");
}

std::string bandwidth_word(Bandwidth bandwidth) {
  for (const auto& [unit, bits] : kBandwidthUnits) {
    if (bandwidth.limited() && bandwidth.bits_per_second % bits == 0)
      return std::to_string(bandwidth.bits_per_second / bits) + std::string(unit);
  }
  return "unlimited";
}

}  // namespace anchor::sim
