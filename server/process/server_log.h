#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/system/line_writer.h"
#include "server/options/options.h"
#include "server/process/log_files.h"

namespace spdlog {
class logger;
}

namespace anchor::server {

// The fields of a log line, in order. A value is text or a number.
class Fields {
 public:
  Fields& add(std::string_view name, std::string_view value);
  Fields& add(std::string_view name, std::uint64_t value);

  // Adds a field that is only in the log, and not in the events, which clients can read.
  Fields& add_secret(std::string_view name, std::string_view value);
  // Gives the event another message than the line, which has a secret.
  Fields& set_event_message(std::string message);
  const std::string& event_message() const { return event_message_; }

  struct Field {
    std::string name;
    std::string value;
    bool number = false;
    bool secret = false;
  };
  const std::vector<Field>& all() const { return fields_; }

 private:
  std::vector<Field> fields_;
  std::string event_message_;  // empty: that of the line
};

// The last thousand events of the log, with ascending ids.
class RecentEvents {
 public:
  static constexpr std::size_t kKeptCount = 1000;

  struct Kept {
    std::string json;
    std::string level;
    std::string kind;  // the field `event`; may be empty
    Instant at;
  };

  // Requires: `first_id` is above the ids of earlier starts, which clients may have seen.
  explicit RecentEvents(std::uint64_t first_id = 1) : next_id_(first_id) {}

  // Adds a JSON object, and gives it the next id.
  void add(const nlohmann::ordered_json& event);

  // The kept events have the ids from first_id() up to, but without, next_id().
  std::uint64_t first_id() const { return next_id_ - events_.size(); }
  std::uint64_t next_id() const { return next_id_; }
  // Returns the event as one line of JSON. Requires: the event is still kept.
  const std::string& at(std::uint64_t id) const { return kept(id).json; }
  const Kept& kept(std::uint64_t id) const { return events_.at(id - first_id()); }
  // Returns the first id to show to a client that wants all events from `id` on. An id above
  // next_id() means that the clock was set back between two starts: all kept events are new then.
  std::uint64_t from(std::uint64_t id) const;

 private:
  std::deque<Kept> events_;
  std::uint64_t next_id_;
};

// The log on stderr: one line per event, in logfmt for people or JSON for programs. It never
// blocks: lines that stderr does not take in time are lost, and counted. Recent events at info
// level and above are also kept in memory, whatever the log's level is.
class Log {
 public:
  // kAuto: logfmt if stderr is a terminal, otherwise JSON.
  Log(LogLevel level, LogFormat format, std::string node);
  ~Log();

  // Writes all further lines to the files of the options too.
  Result<void> open_files(const Options& options);
  // Opens those paths again before the next line, because their files may have been renamed.
  void reopen_files() { ++*reopenings_; }

  void debug(std::string_view message, const Fields& fields = {});
  void info(std::string_view message, const Fields& fields = {});
  void warn(std::string_view message, const Fields& fields = {});
  void error(std::string_view message, const Fields& fields = {});

  const RecentEvents& events() const { return events_; }
  LogFormat format() const { return format_; }

  // Waits up to a second until all lines are written.
  void flush();
  // Flushes the log, calls the exit handler, and ends the process without running destructors.
  [[noreturn]] void exit(int code);
  void set_exit_handler(std::function<void(int code)> handler) {
    exit_handler_ = std::move(handler);
  }

 private:
  io::LineWriter::DescribeLost describe_lost(std::string cause) const;
  void write(LogLevel level, std::string_view message, const Fields& fields);

  const LogFormat format_;
  const std::string node_;
  RecentEvents events_;  // the first id is the time in milliseconds since 1970
  io::LineWriter writer_;
  std::vector<std::unique_ptr<io::LineWriter>> files_;
  std::shared_ptr<Reopenings> reopenings_ = std::make_shared<Reopenings>();
  std::unique_ptr<spdlog::logger> logger_;
  std::function<void(int)> exit_handler_;
};

// Limits log lines that others can cause at any rate: admits `lines` of them in each period, and
// counts the others.
class LogLimit {
 public:
  LogLimit(std::uint64_t lines, Duration period) : lines_(lines), period_(period) {}

  // Returns whether a line may be written. If not, it counts as left out. Requires: `now` does not
  // go back.
  bool admits(Instant now);
  // Returns the number of lines left out in past periods, and resets it.
  std::uint64_t take_left_out(Instant now);

 private:
  void advance(Instant now);

  std::uint64_t lines_;
  Duration period_;
  Instant began_{};
  std::uint64_t admitted_ = 0;  // in this period
  std::uint64_t left_out_ = 0;  // in this period
  std::uint64_t untold_ = 0;    // in past periods, and not reported yet
};

// Returns "2026-01-01T00:00:00.000Z", for example.
std::string rfc3339_of(std::uint64_t unix_ms);

// Returns a line of the log without its newline. `time` is in RFC 3339.
std::string format_line(LogFormat format, std::string_view time, std::string_view level,
                        std::string_view node, std::string_view message, const Fields& fields);

}  // namespace anchor::server
