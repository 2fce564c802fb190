#include "io/text/human_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <format>

namespace anchor::monitor {
namespace {

// Formats a number with one decimal below ten, and without decimals above.
std::string digits(double number) {
  const auto tenths = static_cast<std::uint64_t>(std::llround(number * 10));
  if (tenths >= 100 || tenths % 10 == 0) return std::to_string(std::llround(number));
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

std::string two_digits(std::int64_t number) {
  return (number < 10 ? "0" : "") + std::to_string(number);
}

}  // namespace

std::string short_number(double number) {
  for (const char* unit : {"", "k", "M", "G"}) {
    if (number < 999.5)
      return (*unit == '\0' ? std::to_string(std::llround(number)) : digits(number)) + unit;
    number /= 1000;
  }
  return "999G";
}

std::string latency(std::uint64_t us) {
  if (us == 0) return "-";
  if (us < 1000) return std::to_string(us) + " us";
  const double ms = static_cast<double>(us) / 1000;
  return ms < 999.5 ? digits(ms) + " ms" : digits(ms / 1000) + " s";
}

std::string span_of_time(Duration time) {
  const std::int64_t ms = time / 1ms;
  if (ms < 1000) return std::to_string(ms) + " ms";
  const std::int64_t seconds = ms / 1000;
  if (seconds < 60) return digits(static_cast<double>(ms - ms % 100) / 1000) + " s";
  const std::int64_t minutes = seconds / 60;
  if (minutes < 60) return std::to_string(minutes) + "m " + two_digits(seconds % 60) + "s";
  const std::int64_t hours = minutes / 60;
  if (hours < 24) return std::to_string(hours) + "h " + two_digits(minutes % 60) + "m";
  return std::to_string(hours / 24) + "d " + two_digits(hours % 24) + "h";
}

std::string age(Duration time) {
  const std::int64_t seconds = time / 1s;
  if (seconds < 60) return std::to_string(seconds) + "s";
  if (seconds < 3600) return std::to_string(seconds / 60) + "m";
  if (seconds < 86'400) return std::to_string(seconds / 3600) + "h";
  return std::to_string(seconds / 86'400) + "d";
}

std::string amount(std::uint64_t bytes) {
  auto number = static_cast<double>(bytes);
  constexpr std::array kUnits{" B", " KiB", " MiB", " GiB"};
  for (const char* unit : kUnits) {
    if (number < 1023.5) return digits(number) + unit;
    number /= 1024;
  }
  return digits(number) + " TiB";
}

std::string stored_amount(std::uint64_t stored_bytes, std::uint64_t plain_bytes) {
  // The dictionaries can be larger than what remains of the data.
  if (stored_bytes >= plain_bytes) return amount(stored_bytes);
  const double share = static_cast<double>(stored_bytes) / static_cast<double>(plain_bytes);
  return amount(stored_bytes) + " (" + digits(100 * share) + "%)";
}

std::string with_size_units(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789";
  constexpr std::string_view kField = "_bytes=";
  constexpr std::string_view kUnit = " bytes";
  std::string result;
  while (true) {
    const std::size_t start = text.find_first_of(kDigits);
    result += text.substr(0, start);
    if (start == std::string_view::npos) return result;
    const std::string_view digits =
        text.substr(start, text.find_first_not_of(kDigits, start) - start);
    text.remove_prefix(start + digits.size());
    std::uint64_t bytes = 0;
    const bool fits =
        std::from_chars(digits.data(), digits.data() + digits.size(), bytes).ec == std::errc();
    if (fits && result.ends_with(kField)) {
      result.resize(result.size() - kField.size());
      result += "=" + amount(bytes);
    } else if (fits && text.starts_with(kUnit) && (result.empty() || result.ends_with(' '))) {
      text.remove_prefix(kUnit.size());
      result += amount(bytes);
    } else {
      result += digits;
    }
  }
}

std::string version_with_commit(const std::string& version, const std::string& commit) {
  constexpr std::size_t kShownDigits = 7;
  if (commit.empty()) return version;
  const std::size_t digits = std::min(commit.find('-'), commit.size());
  return version + "+" + commit.substr(0, std::min(digits, kShownDigits)) + commit.substr(digits);
}

std::string time_text(std::chrono::sys_time<std::chrono::milliseconds> time) {
  return std::format("{:%FT%T}Z", time);
}

}  // namespace anchor::monitor
