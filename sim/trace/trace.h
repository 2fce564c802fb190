#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "sim/trace/story.h"
#include "sim/trace/words.h"
#include "sim/world/setup.h"

namespace anchor::sim {

struct TraceLine {
  const std::string& verb() const { return words.front(); }

  // Nullopt: when the line before is done.
  std::optional<Instant> at{};
  Words words{};
  std::size_t number = 0;  // in its file; zero if it is from none
};

using LineReport = std::function<void(const TraceLine&, const std::string& reason)>;

// Tells why a valid line may not mean what its writer meant.
struct LineNote {
  TraceLine line;
  std::string text;
};

// A run as an explicit schedule (docs/internals/traces.md). The steps stay text until they are due,
// since their names stand for what earlier answers bring.
struct Trace {
  static constexpr std::size_t kMostBytes = 256 << 20;

  // Returns the number of lines in the trace's text.
  std::size_t line_count() const;

  Setup setup{};
  std::vector<TraceLine> lines{};
  std::vector<LineNote> notes{};  // on its text; a replay reports them
  // Whether the simulator wrote the steps. Its clients and faults do much that would be a slip in a
  // person's trace, so a replay gives no notes.
  bool recorded = false;
  Story story{};  // trace_text() leaves it out
};

// An error begins with the number of its line and a colon.
Result<Trace> parse_trace(std::string_view text);
// Applies a setting, or appends a step whatever its time. The step can use no name of another line.
Result<void> add_line(Trace& trace, std::string_view text, std::size_t number);
std::string trace_text(const Trace& trace);
// Removes the lines that parse_trace() would refuse, such as those that use the name of a request
// that is gone. A replay skips them anyway.
void drop_invalid_lines(Trace& trace);

}  // namespace anchor::sim
