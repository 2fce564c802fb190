#include "cli/backup/typed_time.h"

#include <array>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <optional>
#include <regex>
#include <set>
#include <utility>

#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

constexpr std::time_t kDaySeconds = 86'400;

// The fields of a typed date and time.
struct Typed {
  std::tm fields{};
  bool has_date = false;
  int days_ago = 0;
  std::uint64_t milliseconds = 0;
  std::optional<std::time_t> zone_s{};  // east of UTC; nullopt for the local zone
};

int number_of(const std::ssub_match& digits) {
  return static_cast<int>(parse_number(digits.str()).value_or(0));
}

std::optional<Typed> parse_fields(const std::string& text) {
  static const std::regex kPattern(
      R"((?:(\d{4})[-/](\d\d?)[-/](\d\d?)|(today|yesterday))?(?:t|_|,? at |,? )?)"
      R"((?:(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)? ?(am|pm)?)? ?)"
      R"((z|utc|gmt)? ?(?:([-+])(\d\d?):?(\d\d)?)?(?: utc)?)");
  std::smatch part;
  if (!std::regex_match(text, part, kPattern)) return std::nullopt;
  Typed typed{.has_date = part[1].matched || part[4].matched,
              .days_ago = part[4] == "yesterday" ? 1 : 0};
  // An hour alone could be anything.
  if (part[5].matched ? !part[6].matched && !part[9].matched : !typed.has_date) return std::nullopt;
  if (!part[5].matched && part[11].matched) return std::nullopt;
  if (part[1].matched) {
    typed.fields.tm_year = number_of(part[1]) - 1900;
    typed.fields.tm_mon = number_of(part[2]) - 1;
    typed.fields.tm_mday = number_of(part[3]);
    if (typed.fields.tm_mday == 0) return std::nullopt;
  }
  int hour = number_of(part[5]);
  if (part[9].matched && (hour == 0 || hour > 12)) return std::nullopt;
  if (part[9].matched) hour = hour % 12 + (part[9] == "pm" ? 12 : 0);
  typed.fields.tm_hour = hour;
  typed.fields.tm_min = number_of(part[6]);
  typed.fields.tm_sec = number_of(part[7]);
  typed.milliseconds = parse_number((part[8].str() + "000").substr(0, 3)).value_or(0);
  if (number_of(part[12]) > 14 || number_of(part[13]) > 59) return std::nullopt;
  if (part[10].matched || part[11].matched)
    typed.zone_s = (part[11] == "-" ? -60 : 60) * (60 * number_of(part[12]) + number_of(part[13]));
  return typed;
}

std::tm fields_at(std::time_t time, std::optional<std::time_t> zone_s) {
  std::tm fields{};
  const std::time_t shifted = time + zone_s.value_or(0);
  zone_s ? gmtime_r(&shifted, &fields) : localtime_r(&time, &fields);
  return fields;
}

// Takes the date that it was in the time's zone, `days_ago` days before now.
void fill_in_date(Typed& typed, std::time_t now) {
  std::tm today = fields_at(now, typed.zone_s);
  const std::tm day = fields_at(timegm(&today) - typed.days_ago * kDaySeconds, 0);
  typed.fields.tm_year = day.tm_year;
  typed.fields.tm_mon = day.tm_mon;
  typed.fields.tm_mday = day.tm_mday;
}

// Returns all moments with these fields: none or two when the clocks change.
std::set<std::time_t> moments_of(const Typed& typed) {
  const auto key = [](const std::tm& of) {
    return std::array{of.tm_year, of.tm_mon, of.tm_mday, of.tm_hour, of.tm_min, of.tm_sec};
  };
  std::set<std::time_t> moments;
  for (const int summer : {0, 1}) {
    std::tm fields = typed.fields;
    fields.tm_isdst = summer;
    const std::time_t time = typed.zone_s ? timegm(&fields) - *typed.zone_s : std::mktime(&fields);
    if (time >= 0 && key(fields_at(time, typed.zone_s)) == key(typed.fields)) moments.insert(time);
  }
  return moments;
}

// The C library takes a zone that it does not know for UTC.
Result<void> check_local_zone() {
  const char* variable = std::getenv("TZ");
  std::string zone = variable != nullptr ? variable : "";
  if (zone.starts_with(':')) zone.erase(0, 1);
  const char* folder = std::getenv("TZDIR");
  const std::filesystem::path zones = folder != nullptr ? folder : "/usr/share/zoneinfo";
  const bool is_rule = zone.find_first_of("0123456789") < zone.find('/');
  std::error_code missing;
  if (zone.empty() || zone == "UTC" || is_rule || is_regular_file(zones / zone, missing)) return {};
  return failure("this machine does not know the time zone TZ=" + in_quotes(zone) +
                 "; correct it, or give the time with an offset such as +01:00");
}

// Parses the duration before " ago".
std::optional<Duration> parse_age(const std::string& text) {
  static const std::regex kUnit(R"( ?(?:(s)ec(?:ond)?|(m)in(?:ute)?|(h)(?:ou)?r|(d)ay)s?\b ?)");
  static const std::regex kArticle("^an? ");
  static const std::regex kWeeks(R"((\d{1,4}) ?w(?:eeks?)?)");
  const std::string counted = std::regex_replace(text, kArticle, "1 ");
  if (std::smatch weeks; std::regex_match(counted, weeks, kWeeks))
    return std::chrono::weeks(number_of(weeks[1]));
  std::string brief = std::regex_replace(counted, kUnit, "$1$2$3$4");
  std::erase(brief, ' ');
  const auto age = parse_duration(brief);
  return age ? std::optional(*age) : std::nullopt;
}

}  // namespace

Result<std::uint64_t> parse_typed_time(std::string_view text, std::uint64_t now_ms) {
  const Error invalid{in_quotes(text) +
                      " is not a time such as '2026-03-01 14:30', '2026-03-01T14:30:05Z', "
                      "'yesterday 14:30' or '10 minutes ago'"};
  // std::regex needs stack for each character.
  if (text.size() > 100) return std::unexpected(invalid);
  const std::string plain =
      std::regex_replace(lower_case(unquoted(text)), std::regex(R"(\s+)"), " ");
  if (plain == "now") return now_ms;
  if (plain.starts_with('@')) {
    const auto seconds = parse_number(plain.substr(1), 0, UINT32_MAX);
    return seconds ? Result<std::uint64_t>(*seconds * 1000) : std::unexpected(invalid);
  }
  if (plain.ends_with(" ago")) {
    const auto age = parse_age(plain.substr(0, plain.size() - 4));
    if (!age || std::cmp_greater(*age / 1ms, now_ms)) return std::unexpected(invalid);
    return now_ms - static_cast<std::uint64_t>(*age / 1ms);
  }
  auto typed = parse_fields(plain);
  if (!typed) return std::unexpected(invalid);
  if (auto known = check_local_zone(); !known && !typed->zone_s)
    return std::unexpected(known.error());
  tzset();
  const auto now = static_cast<std::time_t>(now_ms / 1000);
  if (typed->fields.tm_mday == 0) fill_in_date(*typed, now);
  std::set<std::time_t> moments = moments_of(*typed);
  if (!typed->has_date && !moments.empty() && *moments.begin() > now) {
    typed->days_ago = 1;
    fill_in_date(*typed, now);
    moments = moments_of(*typed);
  }
  const auto in_ms = [](std::time_t time) { return static_cast<std::uint64_t>(time) * 1000; };
  if (moments.size() == 1) return in_ms(*moments.begin()) + typed->milliseconds;
  if (moments.empty()) return failure("the time " + in_quotes(text) + " does not exist");
  return failure(in_quotes(text) + " occurs twice, because the clocks change; write " +
                 local_time_text(in_ms(*moments.begin())) + " or " +
                 local_time_text(in_ms(*moments.rbegin())));
}

bool is_relative_time(std::string_view text) {
  const std::string plain = lower_case(unquoted(text));
  return plain == "now" || plain.ends_with("ago");
}

std::string local_time_text(std::uint64_t time_ms) {
  tzset();
  const std::tm fields = fields_at(static_cast<std::time_t>(time_ms / 1000), std::nullopt);
  std::array<char, 64> buffer{};
  std::string text(buffer.data(), std::strftime(buffer.data(), buffer.size(), "%FT%T%z", &fields));
  if (text.ends_with("+0000")) return text.replace(text.size() - 5, 5, "Z");
  return text.insert(text.size() - 2, ":");
}

std::string interval_text(Interval interval) {
  const std::string end = local_time_text(interval.to_ms + 999);
  if (interval.from_ms == 0) return "before " + end;
  const std::string begin = local_time_text(interval.from_ms);
  return interval.to_ms <= interval.from_ms / 1000 * 1000 + 1000 ? begin : begin + " to " + end;
}

}  // namespace anchor::cli::backup
