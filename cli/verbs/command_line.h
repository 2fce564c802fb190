#pragma once

#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/context.h"
#include "cli/process/failure.h"
#include "cli/verbs/verbs.h"

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace anchor::cli {

// Runs anchorctl: parses the command line and runs its verb. `arguments` are without the program's
// name.
ExitCode run(const std::vector<std::string>& arguments, const Environment& environment,
             Console& console);

// The result if there is no verb to run: the command line asked for help, or is invalid.
struct NoVerb {
  ExitCode code = ExitCode::kUsage;
  std::string text{};  // for standard output if the code is kOk, otherwise for standard error
};

// The verbs and flags of anchorctl, and their values after parsing.
class CommandLine {
 public:
  explicit CommandLine(const Environment& environment);
  ~CommandLine();
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  struct Invocation {
    GlobalOptions options{};
    const Verb& verb;  // valid as long as the CommandLine
  };
  // Parses the arguments, without the program's name. Call once.
  std::expected<Invocation, NoVerb> parse(const std::vector<std::string>& arguments);

  // Returns all verbs with their flags, as CLI11 objects.
  const CLI::App& tree() const { return *app_; }

 private:
  struct Declared {
    std::unique_ptr<Verb> verb;
    CLI::App* app;
    Arguments arguments;
  };

  void declare(std::unique_ptr<Verb> verb, const char* title);
  CLI::App& parent_of(std::string_view& name, const char* title);
  void declare_global_flags();
  std::optional<std::string> unknown_word(const std::vector<std::string>& arguments) const;
  std::string complaint(const CLI::ParseError& error,
                        const std::vector<std::string>& arguments) const;
  std::expected<GlobalOptions, NoVerb> global_options(const Verb& verb);

  const std::unique_ptr<CLI::App> app_;
  std::deque<Declared> verbs_;

  Arguments global_arguments_{*app_};
  GlobalOptions global_{};
  std::string format_ = "table";
  std::optional<Duration> timeout_;
};

}  // namespace anchor::cli
