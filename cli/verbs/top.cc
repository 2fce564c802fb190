#include <algorithm>
#include <cstdlib>
#include <string>

#include "cli/top/print_once.h"
#include "cli/top/screen.h"
#include "cli/top/terminal.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

int size_in_environment(const char* name, int otherwise) {
  constexpr std::uint64_t kMost = 10'000;
  const char* const text = std::getenv(name);
  const auto number = parse_number(text == nullptr ? "" : text);
  return number && *number > 0 ? static_cast<int>(std::min(*number, kMost)) : otherwise;
}

// Returns the servers whose state the model lacks, as text; empty if there are none.
std::string missing_servers(const top::Model& model) {
  std::string names;
  for (const top::Node& node : model.cluster.nodes()) {
    if (!node.answers()) names += (names.empty() ? "" : ", ") + node.name();
  }
  return names.empty() ? "" : "the state of these servers is missing: " + names;
}

struct TopVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "top", "show the state of the cluster on a live screen, and manage it",
      "anchorctl top                              ? shows the keys\n"
      "anchorctl top --once                       prints the screen once\n"
      "anchorctl top -o json --interval 10s       a JSON object every ten seconds"};
  void declare(Arguments& arguments) override {
    arguments.flag("--once", "print the present state and exit", once);
    partial.declare(arguments, "with --once: exit with 0 although some servers do not answer");
    arguments.flag("--read-only", "disable commands, and keys that change the cluster", read_only);
    arguments.duration("--interval", "how often to ask every node (default 1s)", {.least = 100ms},
                       interval);
  }
  Result<void> check(const GlobalOptions& options) const override {
    if (options.format == OutputFormat::kRaw) return failure("top does not support -o raw");
    return {};
  }
  VerbResult run(const Context& context) const override;

  bool once = false;
  bool read_only = false;
  Duration interval = 1s;
  Allowance partial = Allowance::partial();
};

// Shows the current state of the cluster: interactively on a terminal, otherwise as lines.
VerbResult TopVerb::run(const Context& context) const {
  const GlobalOptions& options = context.options;
  const Console& console = context.console;
  top::Model model{.cluster = top::Cluster(options.endpoints, options.security.explicit_scheme())};
  model.view.read_only = read_only;
  model.view.interval = interval;
  const bool color = console.color && !options.no_color;
  if (once) {
    const bool terminal = console.out_is_terminal;
    model.view.size = {size_in_environment("LINES", 30), size_in_environment("COLUMNS", 100)};
    const top::Caps caps{.unicode = terminal && top::locale_is_utf8(), .color = terminal && color};
    const ExitCode code = top::print_once(model, caps, context);
    return code == ExitCode::kOk ? exit_code_for(missing_servers(model), partial, context) : code;
  }
  const bool screen =
      console.in_is_terminal && console.out_is_terminal && options.format == OutputFormat::kTable;
  auto terminal = screen ? top::Terminal::open(color) : nullptr;
  if (!terminal) return top::print_lines(model, context);
  const auto code = top::run_screen(options, model, *terminal);
  terminal.reset();  // a message would disappear with the screen
  return code ? *code : report(code.error(), context);
}

}  // namespace

Verbs top_verbs() {
  return make_verbs<TopVerb>();
}

}  // namespace anchor::cli
