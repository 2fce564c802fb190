// The command that writes the lessons as pages, each beside its trace.

#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>
#include <system_error>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "sim/program/sim_commands.h"
#include "sim/report/chronicler.h"
#include "sim/report/lessons.h"
#include "sim/report/page_assembly.h"
#include "sim/report/report_page.h"
#include "sim/trace/replay.h"

namespace anchor::sim {
namespace {

std::string page_of(const LessonPage& page) {
  const Lesson& lesson = lessons().at(page.place);
  const Result<Trace> trace = parse_trace(lesson.text);
  ANCHOR_ASSERT(trace.has_value());
  Chronicler chronicler;
  ReplayOptions options{[&](Driver& driver) { chronicler.observe(driver); }};
  chronicler.read_along(*trace, options);
  const SimulationResult result = replay(*trace, options);
  return report_page(chronicler.finish(Instant(result.simulated)), result.violation,
                     lesson.name + ".trace", page);
}

// Returns a path as a word of a command that works in any directory.
std::string absolute_word(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return shell_word((error ? path : absolute).string());
}

// Each lesson asks its reader to edit the trace, so an existing file stays.
Result<void> write_trace(const std::string& path, const Lesson& lesson) {
  const std::ifstream existing(path, std::ios::binary);
  if (!existing) return write_output(path, lesson.text);
  if ((std::ostringstream() << existing.rdbuf()).str() != lesson.text)
    std::cerr << harmless(path) << " differs from the lesson; delete it to get the original\n";
  return {};
}

}  // namespace

Exit lessons_command(const Arguments& arguments) {
  const std::filesystem::path directory = arguments.output.empty() ? "lessons" : arguments.output;
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return failure("cannot create " + directory.string() + ": " + error.message());
  // The shell finds a name without a slash in PATH.
  const std::string program = arguments.program.contains('/') ? absolute_word(arguments.program)
                                                              : shell_word(arguments.program);
  for (std::size_t place = 0; place < lessons().size(); ++place) {
    const Lesson& lesson = lessons()[place];
    const std::string trace = directory / (lesson.name + ".trace");
    const std::string command = program + " report " + absolute_word(trace) + " -o " +
                                absolute_word(directory / "changed.html");
    auto written = write_trace(trace, lesson);
    if (written)
      written = write_output(directory / (lesson.name + ".html"), page_of({place, command}));
    if (!written) return std::unexpected(written.error());
  }
  const std::string index = directory / "index.html";
  TRY(write_output(index, assemble_lessons_index()));
  std::cout << "wrote " << lessons().size() << " lessons; open " << harmless(index)
            << " in a browser\n";
  return ExitCode::kHeld;
}

}  // namespace anchor::sim
