#include "server/process/server_log.h"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <nlohmann/json.hpp>

#include "io/system/wall_clock.h"
#include "io/text/human_text.h"
#include "io/text/json_fields.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Thousands of lines. If more are waiting, the reader of the log is too slow.
constexpr std::size_t kQueueBytes = 1 << 20;
// For the last lines before the process exits without cleanup.
constexpr Duration kFlushPatience = 1s;

// Quotes a value unless it is one word. Control characters are escaped, to protect terminals.
std::string logfmt_value(std::string_view value) {
  const auto plain = [](unsigned char c) { return c > ' ' && c < 0x7f && c != '"' && c != '='; };
  if (!value.empty() && std::ranges::all_of(value, plain)) return std::string(value);
  return nlohmann::json(value).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

spdlog::level::level_enum spdlog_level(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarn:
      return spdlog::level::warn;
    case LogLevel::kError:
      break;
  }
  return spdlog::level::err;
}

std::string_view level_name(LogLevel level) {
  constexpr std::array<std::string_view, 4> kNames = {"debug", "info", "warn", "error"};
  return kNames.at(static_cast<std::size_t>(level));
}

class LineSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit LineSink(io::LineWriter& writer) : writer_(writer) {}

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    writer_.write({message.payload.data(), message.payload.size()});
  }
  void flush_() override {}

 private:
  io::LineWriter& writer_;
};

nlohmann::ordered_json line_json(std::string_view time, std::string_view level,
                                 std::string_view node, std::string_view message,
                                 const Fields& fields) {
  nlohmann::ordered_json line;
  line["time"] = time;
  line["level"] = level;
  line["node"] = node;
  line["message"] = message;
  for (const Fields::Field& field : fields.all()) {
    if (field.number) {
      line[field.name] = std::stoull(field.value);
    } else {
      line[field.name] = field.value;
    }
  }
  return line;
}

LogFormat settled(LogFormat format) {
  if (format != LogFormat::kAuto) return format;
  return isatty(STDERR_FILENO) != 0 ? LogFormat::kLogfmt : LogFormat::kJson;
}

}  // namespace

Fields& Fields::add(std::string_view name, std::string_view value) {
  fields_.push_back({std::string(name), std::string(value), false});
  return *this;
}

Fields& Fields::add(std::string_view name, std::uint64_t value) {
  fields_.push_back({std::string(name), std::to_string(value), true});
  return *this;
}

Fields& Fields::add_secret(std::string_view name, std::string_view value) {
  add(name, value).fields_.back().secret = true;
  return *this;
}

Fields& Fields::set_event_message(std::string message) {
  event_message_ = std::move(message);
  return *this;
}

std::string format_line(LogFormat format, std::string_view time, std::string_view level,
                        std::string_view node, std::string_view message, const Fields& fields) {
  if (format == LogFormat::kJson) {
    return line_json(time, level, node, message, fields)
        .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  std::string line = "time=" + std::string(time) + " level=" + std::string(level) +
                     " node=" + logfmt_value(node) + " message=" + logfmt_value(message);
  for (const Fields::Field& field : fields.all()) {
    line += " " + field.name + "=" + (field.number ? field.value : logfmt_value(field.value));
  }
  return line;
}

std::string rfc3339_of(std::uint64_t unix_ms) {
  return monitor::time_text(std::chrono::sys_days() + std::chrono::milliseconds(unix_ms));
}

void RecentEvents::add(const nlohmann::ordered_json& event) {
  nlohmann::ordered_json numbered{{"id", next_id_++}};
  numbered.update(event);
  events_.push_back({numbered.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace),
                     io::text_in(event, "level"), io::text_in(event, "event"), boottime_now()});
  if (events_.size() > kKeptCount) events_.pop_front();
}

std::uint64_t RecentEvents::from(std::uint64_t id) const {
  return id > next_id_ ? first_id() : std::max(id, first_id());
}

Log::Log(LogLevel level, LogFormat format, std::string node)
    : format_(settled(format)),
      node_(std::move(node)),
      events_(io::unix_now_ms()),
      writer_(STDERR_FILENO, kQueueBytes, describe_lost("stderr was not read in time")) {
  logger_ = std::make_unique<spdlog::logger>("anchor", std::make_shared<LineSink>(writer_));
  logger_->set_level(spdlog_level(level));
}

Log::~Log() = default;

io::LineWriter::DescribeLost Log::describe_lost(std::string cause) const {
  return [format = format_, name = node_, cause = std::move(cause)](std::uint64_t count) {
    return format_line(format, rfc3339_of(io::unix_now_ms()), level_name(LogLevel::kWarn), name,
                       "log lines were lost because " + cause, Fields().add("count", count)) +
           "\n";
  };
}

Result<void> Log::open_files(const Options& options) {
  Result<void> opened;
  for (const std::string& path : options.log_files) {
    auto file = open_log_file(path, options, reopenings_);
    if (!file) {
      opened = std::unexpected(file.error());
      continue;
    }
    files_.push_back(std::make_unique<io::LineWriter>(
        *std::move(file), kQueueBytes, describe_lost("this file could not be written in time")));
    logger_->sinks().push_back(std::make_shared<LineSink>(*files_.back()));
  }
  return opened;
}

void Log::debug(std::string_view message, const Fields& fields) {
  write(LogLevel::kDebug, message, fields);
}
void Log::info(std::string_view message, const Fields& fields) {
  write(LogLevel::kInfo, message, fields);
}
void Log::warn(std::string_view message, const Fields& fields) {
  write(LogLevel::kWarn, message, fields);
}
void Log::error(std::string_view message, const Fields& fields) {
  write(LogLevel::kError, message, fields);
}

void Log::flush() {
  writer_.flush(kFlushPatience);
  for (const auto& file : files_) file->flush(kFlushPatience);
}

void Log::exit(int code) {
  flush();
  if (exit_handler_) exit_handler_(code);
  ::_exit(code);
}

void Log::write(LogLevel level, std::string_view message, const Fields& fields) {
  const bool logged = logger_->should_log(spdlog_level(level));
  const bool kept = level >= LogLevel::kInfo;
  if (!logged && !kept) return;
  const std::string time = rfc3339_of(io::unix_now_ms());
  if (kept) {
    nlohmann::ordered_json event = line_json(time, level_name(level), node_, message, fields);
    for (const Fields::Field& field : fields.all()) {
      if (field.secret) event.erase(field.name);
    }
    if (!fields.event_message().empty()) event["message"] = fields.event_message();
    events_.add(event);
  }
  if (!logged) return;
  const std::string line = format_line(format_, time, level_name(level), node_, message, fields);
  logger_->log(spdlog_level(level), spdlog::string_view_t(line));
}

bool LogLimit::admits(Instant now) {
  advance(now);
  if (admitted_ < lines_) {
    ++admitted_;
    return true;
  }
  ++left_out_;
  return false;
}

std::uint64_t LogLimit::take_left_out(Instant now) {
  advance(now);
  return std::exchange(untold_, 0);
}

void LogLimit::advance(Instant now) {
  if (now < began_ + period_) return;
  began_ = now;
  admitted_ = 0;
  untold_ += std::exchange(left_out_, 0);
}

}  // namespace anchor::server
