#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor {

// Conversions between values and text, independent of the locale.

// Returns whether the text is well-formed UTF-8 (RFC 3629): no overlong forms, no surrogates,
// nothing above U+10FFFF.
bool valid_utf8(std::string_view text);

// Returns the text without white space at its ends.
std::string_view trimmed(std::string_view text);
// Returns the text without white space and without one pair of quotes around all of it, which env
// files and YAML lists leave in values. Text such as "a","b" has two pairs and is only trimmed.
std::string_view unquoted(std::string_view text);
// Returns a user's text in quotes for an error message, shortened if it is long.
std::string in_quotes(std::string_view text);
// Returns the text with A to Z in lower case.
std::string lower_case(std::string_view text);
// Returns the text as one word of a shell's command line.
std::string shell_word(std::string_view text);
// Returns the line with a line end, broken at spaces to fit this many bytes. Further lines get the
// indentation. A word is never broken.
std::string wrapped(std::string line, std::size_t indentation, std::size_t columns);

// Returns the bytes in base64 with padding (RFC 4648, section 4).
std::string base64(ByteView bytes);
std::string without_line_breaks(std::string_view text);
// Returns nullopt if `text` is not valid output of base64().
// Line breaks are ignored, since many encoders add them.
std::optional<std::string> base64_decoded(std::string_view text);

// Returns two lower-case hexadecimal digits for each byte.
std::string hexadecimal(ByteView bytes);

// Returns 16 lower-case hexadecimal digits.
std::string hex16(std::uint64_t value);

// Parses a number that consists of decimal digits only. Returns nullopt if `text` is not such a
// number or the number is too large.
std::optional<std::uint64_t> parse_number(std::string_view text);
// Parses a number from `low` to `high`. An error names both limits.
Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t low, std::uint64_t high);

// Parses "300ms", "1.5s", "1h30m" or "1d": numbers with the units d, h, m, s, ms and us, the
// longest first. Digits below a microsecond are ignored.
Result<Duration> parse_duration(std::string_view text);
// Parses a duration from `low` to `high`. An error names both limits.
Result<Duration> parse_duration(std::string_view text, Duration low, Duration high);
// Returns a text that parse_duration() accepts, such as "1h30m". Requires: `duration` is not
// negative.
std::string duration_text(Duration duration);

// Parses a percentage such as "1%" or "0.05%", with at most four digits after the point. Returns
// parts per million.
Result<std::uint32_t> parse_percent_ppm(std::string_view text);

// Parses a number of bytes such as "64MiB", "512KiB" or "4096": a whole number with one of the
// units B, KiB, MiB, GiB and TiB, or with none.
Result<std::uint64_t> parse_size(std::string_view text);
// Parses a size from `low` to `high`. An error names both limits.
Result<std::uint64_t> parse_size(std::string_view text, std::uint64_t low, std::uint64_t high);

// Formats 1234567 as "1,234,567".
std::string grouped(std::uint64_t number);

}  // namespace anchor
