#include "core/base/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

namespace anchor {
namespace {

constexpr std::string_view kBase64Digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

struct TimeUnit {
  std::string_view name;
  Duration size;
};
constexpr std::array kTimeUnits = std::to_array<TimeUnit>({{"d", std::chrono::hours(24)},
                                                           {"h", std::chrono::hours(1)},
                                                           {"m", std::chrono::minutes(1)},
                                                           {"s", 1s},
                                                           {"ms", 1ms},
                                                           {"us", 1us}});

// The sum of two durations must not overflow.
constexpr Duration kLongestDuration = std::chrono::hours(1'000'000'000);

struct SizeUnit {
  std::string_view name;
  std::uint64_t bytes;
};
constexpr std::array kSizeUnits = std::to_array<SizeUnit>({{"TiB", std::uint64_t{1} << 40},
                                                           {"GiB", 1 << 30},
                                                           {"MiB", 1 << 20},
                                                           {"KiB", 1 << 10},
                                                           {"", 1}});

std::string quoted(std::string_view text) {
  return "'" + std::string(text) + "'";
}

// Returns `unit` times a number such as "90" or "1.5"; nullopt if it is invalid or too long.
std::optional<Duration> times(std::string_view number, Duration unit) {
  constexpr std::size_t kFractionDigits = 6;
  const std::size_t point = std::min(number.find('.'), number.size());
  const auto whole = parse_number(number.substr(0, point));
  if (!whole || *whole > static_cast<std::uint64_t>(kLongestDuration / unit)) return std::nullopt;
  const Duration product = unit * static_cast<Duration::rep>(*whole);
  if (point == number.size()) return product;
  std::string fraction(number.substr(point + 1));
  if (fraction.empty() || fraction.find_first_not_of("0123456789") != std::string::npos) {
    return std::nullopt;
  }
  fraction.resize(kFractionDigits, '0');
  const auto millionths = static_cast<Duration::rep>(*parse_number(fraction));
  return product + unit * millionths / 1'000'000;
}

// Takes "gib" and "gi" for powers of 1,024, and "gb" for those of 1,000. A lone "g" is refused,
// since programs disagree about it.
std::optional<std::uint64_t> bytes_of_unit(std::string_view name) {
  if (name.empty() || name == "b") return 1;
  const std::size_t power = std::string_view("kmgt").find(name.front());
  name.remove_prefix(1);
  if (power == std::string_view::npos || (name != "b" && name != "i" && name != "ib"))
    return std::nullopt;
  std::uint64_t bytes = 1;
  for (std::size_t i = 0; i <= power; ++i) bytes *= name == "b" ? 1000 : 1024;
  return bytes;
}

// "4KiB", in the largest unit of which it is a whole number.
std::string size_text(std::uint64_t bytes) {
  const auto* unit = std::ranges::find_if(kSizeUnits, [bytes](const SizeUnit& each) {
    return each.bytes == 1 || (bytes > 0 && bytes % each.bytes == 0);
  });
  return std::to_string(bytes / unit->bytes) + std::string(unit->name);
}

// Returns the size of the first UTF-8 character of `text`; zero if it is invalid (RFC 3629, section
// 4).
std::size_t character_bytes(std::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const auto continues = [&](std::size_t i, unsigned low = 0x80, unsigned high = 0xbf) {
    return i < text.size() && byte(i) >= low && byte(i) <= high;
  };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  if (first >= 0xc2 && first <= 0xdf) return continues(1) ? 2 : 0;
  if (first >= 0xe0 && first <= 0xef) {
    const unsigned low = first == 0xe0 ? 0xa0 : 0x80;
    const unsigned high = first == 0xed ? 0x9f : 0xbf;
    return continues(1, low, high) && continues(2) ? 3 : 0;
  }
  if (first >= 0xf0 && first <= 0xf4) {
    const unsigned low = first == 0xf0 ? 0x90 : 0x80;
    const unsigned high = first == 0xf4 ? 0x8f : 0xbf;
    return continues(1, low, high) && continues(2) && continues(3) ? 4 : 0;
  }
  return 0;
}

}  // namespace

bool valid_utf8(std::string_view text) {
  constexpr std::uint64_t kHighBits = 0x8080808080808080;
  while (!text.empty()) {
    // Most text is ASCII, and long values are checked on every read.
    if (text.size() >= 8) {
      std::uint64_t eight = 0;
      std::memcpy(&eight, text.data(), sizeof(eight));
      if ((eight & kHighBits) == 0) {
        text.remove_prefix(8);
        continue;
      }
    }
    const std::size_t size = character_bytes(text);
    if (size == 0) return false;
    text.remove_prefix(size);
  }
  return true;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kWhiteSpace = " \t\r\n\v\f";
  text.remove_prefix(std::min(text.find_first_not_of(kWhiteSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kWhiteSpace) + 1);
}

std::string_view unquoted(std::string_view text) {
  text = trimmed(text);
  if (text.size() < 2 || (text.front() != '"' && text.front() != '\'')) return text;
  if (text.find(text.front(), 1) != text.size() - 1) return text;
  return trimmed(text.substr(1, text.size() - 2));
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

std::string base64(ByteView bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '=');
  char* out = text.data();
  const auto encode = [&](std::size_t at, std::size_t count) {
    const auto byte = [&](std::size_t i) {
      return i < count ? std::to_integer<unsigned>(bytes[at + i]) : 0;
    };
    const unsigned group = byte(0) << 16 | byte(1) << 8 | byte(2);
    *out++ = kBase64Digits[group >> 18];
    *out++ = kBase64Digits[group >> 12 & 63];
    if (count > 1) *out++ = kBase64Digits[group >> 6 & 63];
    if (count > 2) *out++ = kBase64Digits[group & 63];
  };
  const std::size_t whole = bytes.size() / 3 * 3;
  for (std::size_t at = 0; at < whole; at += 3) encode(at, 3);
  if (whole < bytes.size()) encode(whole, bytes.size() - whole);
  return text;
}

std::string without_line_breaks(std::string_view text) {
  std::string joined(text);
  std::erase_if(joined, [](char c) { return c == '\n' || c == '\r'; });
  return joined;
}

std::optional<std::string> base64_decoded(std::string_view text) {
  if (text.contains('\n') || text.contains('\r')) return base64_decoded(without_line_breaks(text));
  if (text.size() % 4 != 0) return std::nullopt;
  std::string_view digits = text;
  for (int padding = 0; padding < 2 && digits.ends_with('='); ++padding) digits.remove_suffix(1);
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  // Bits that do not make a byte yet.
  unsigned rest = 0;
  unsigned rest_bits = 0;
  for (const char digit : digits) {
    const std::size_t value = kBase64Digits.find(digit);
    if (value == std::string_view::npos) return std::nullopt;
    rest = rest << 6 | static_cast<unsigned>(value);
    rest_bits += 6;
    if (rest_bits < 8) continue;
    rest_bits -= 8;
    bytes.push_back(static_cast<char>(rest >> rest_bits));
    rest &= (1U << rest_bits) - 1;
  }
  // Padding bits must be zero, so that the encoding is unique (RFC 4648, section 3.5).
  if (rest != 0) return std::nullopt;
  return bytes;
}

std::string hexadecimal(ByteView bytes) {
  std::string text;
  for (const std::byte byte : bytes) text += hex16(std::to_integer<unsigned>(byte)).substr(14);
  return text;
}

std::string hex16(std::uint64_t value) {
  std::string digits(16, '0');
  for (std::size_t i = 16; i-- > 0; value >>= 4) digits[i] = "0123456789abcdef"[value & 15];
  return digits;
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || rest != end) return std::nullopt;
  return number;
}

Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t low, std::uint64_t high) {
  const auto number = parse_number(text);
  if (number && *number >= low && *number <= high) return *number;
  return failure(quoted(text) + " is not a number from " + std::to_string(low) + " to " +
                 std::to_string(high));
}

Result<std::uint64_t> parse_size(std::string_view text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = parse_number(text.substr(0, digits));
  std::string_view name = text.substr(digits);
  if (name.size() > 1 && name.front() == ' ') name.remove_prefix(1);
  const auto unit = bytes_of_unit(lower_case(name));
  if (!number || !unit || *number > UINT64_MAX / *unit) {
    return failure(quoted(text) + " is not a size such as 64MiB, 512KiB or 4096");
  }
  return *number * *unit;
}

Result<std::uint64_t> parse_size(std::string_view text, std::uint64_t low, std::uint64_t high) {
  auto size = parse_size(text);
  const std::string range = " from " + size_text(low) + " to " + size_text(high);
  if (!size) return failure(size.error().message + "," + range);
  if (*size < low || *size > high) return failure(quoted(text) + " is not" + range);
  return size;
}

Result<Duration> parse_duration(std::string_view text) {
  const auto bad = failure(quoted(text) + " is not a duration such as 300ms, 1.5s, 1h30m or 1d");
  constexpr std::string_view kNumber = "0123456789.";
  Duration sum{};
  const auto* next_unit = kTimeUnits.begin();
  std::string_view rest = text;
  do {
    const std::size_t number_size = std::min(rest.find_first_not_of(kNumber), rest.size());
    const std::size_t size = std::min(rest.find_first_of(kNumber, number_size), rest.size());
    const auto* unit = std::ranges::find(
        next_unit, kTimeUnits.end(), rest.substr(number_size, size - number_size), &TimeUnit::name);
    if (unit == kTimeUnits.end()) return bad;
    const auto part = times(rest.substr(0, number_size), unit->size);
    if (!part || *part > kLongestDuration - sum) return bad;
    sum += *part;
    next_unit = unit + 1;
    rest.remove_prefix(size);
  } while (!rest.empty());
  return sum;
}

Result<Duration> parse_duration(std::string_view text, Duration low, Duration high) {
  auto duration = parse_duration(text);
  const std::string range = " from " + duration_text(low) + " to " + duration_text(high);
  if (!duration) return failure(duration.error().message + "," + range);
  if (*duration < low || *duration > high) return failure(quoted(text) + " is not" + range);
  return duration;
}

std::string duration_text(Duration duration) {
  std::string text;
  for (const TimeUnit& unit : kTimeUnits) {
    const auto count = duration / unit.size;
    if (count > 0) text += std::to_string(count) + std::string(unit.name);
    duration %= unit.size;
  }
  return text.empty() ? "0s" : text;
}

Result<std::uint32_t> parse_percent_ppm(std::string_view text) {
  constexpr std::size_t kFractionDigits = 4;
  constexpr std::uint64_t kMostPercent = 100;
  const auto bad = failure(quoted(text) + " is not a percentage such as 1% or 0.5%");
  if (!text.ends_with('%')) return bad;
  text.remove_suffix(1);
  const std::size_t point = std::min(text.find('.'), text.size());
  std::string fraction(text.substr(std::min(point + 1, text.size())));
  const bool point_alone = point < text.size() && fraction.empty();
  if (point_alone || fraction.size() > kFractionDigits) return bad;
  fraction.resize(kFractionDigits, '0');
  const auto whole = parse_number(text.substr(0, point));
  const auto rest = parse_number(fraction);
  if (!whole || !rest || *whole > kMostPercent) return bad;
  return static_cast<std::uint32_t>(*whole * 10'000 + *rest);
}

std::string in_quotes(std::string_view text) {
  constexpr std::size_t kQuotedBytes = 64;
  const std::string_view shown = text.substr(0, kQuotedBytes);
  return '\'' + std::string(shown) + (shown.size() < text.size() ? "...'" : "'");
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/.-_:";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos)
    return std::string(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? R"('\'')" : std::string(1, c);
  return word + "'";
}

std::string wrapped(std::string line, std::size_t indentation, std::size_t columns) {
  std::string text;
  while (line.size() > columns) {
    const std::size_t earliest = std::max(line.find_first_not_of(' '), indentation);
    std::size_t end = line.rfind(' ', columns);
    if (end == std::string::npos || end <= earliest)
      end = line.find(' ', std::max(earliest, columns));
    if (end == std::string::npos) break;
    text.append(line, 0, end).push_back('\n');
    line.replace(0, end + 1, indentation, ' ');
  }
  return text + line + "\n";
}

std::string grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t i = digits.size(); i > 3; i -= 3) digits.insert(i - 3, 1, ',');
  return digits;
}

}  // namespace anchor
