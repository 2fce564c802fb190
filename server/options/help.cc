#include "server/options/help.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/base/text.h"
#include "server/options/option_table.h"

namespace anchor::server {
namespace {

struct HelpRow {
  std::string_view term;
  std::string_view description;
};

constexpr auto kExamples = std::to_array<HelpRow>({
    {"anchor --id n1", "run a single server; its console is at http://localhost:10001/console"},
    {"anchor --id n2 --port 9002 --peers localhost:9001", "add a second server to its cluster"},
    {"anchor --config /etc/anchor/anchor.toml", "take the options from a file"},
});

// These exist only on the command line, so the option table lacks them.
constexpr auto kCommandLineOptions = std::to_array<HelpRow>({
    {"--config FILE", "a TOML file whose keys are the names of these options"},
    {"--print-config", "print every option with its value and source, in the form of such a file"},
    {"--tui",
     "show the cluster in this terminal, and stop the server when you leave this screen; the log "
     "goes to anchor.log in the data directory"},
    {"--version", "print the versions of anchor and its libraries"},
    {"-h,--help", "print this help"},
});

constexpr auto kGroupTitles = std::to_array<std::pair<OptionGroup, std::string_view>>({
    {OptionGroup::kBasic, "Basic"},
    {OptionGroup::kBootstrap, "Bootstrap"},
    {OptionGroup::kClient, "Client"},
    {OptionGroup::kBasicTls, "Basic TLS"},
    {OptionGroup::kClientTls, "Client TLS"},
    {OptionGroup::kPeerTls, "Peer TLS"},
    {OptionGroup::kOtherTls, "Other TLS"},
    {OptionGroup::kElection, "Election"},
    {OptionGroup::kStorage, "Storage"},
    {OptionGroup::kNewCluster, "New cluster"},
    {OptionGroup::kLogging, "Logging"},
    {OptionGroup::kCompatibility, "Compatibility"},
    {OptionGroup::kEmergency, "Emergency"},
});

std::string row_text(const HelpRow& row, std::size_t columns) {
  return "  " + std::string(row.term) + "\n" + paragraph(row.description, 6, columns);
}

std::string group_text(OptionGroup group, std::size_t columns) {
  std::multimap<int, const Option*> by_rank;
  for (const Option& option : option_table()) {
    if (option.place.group == group) by_rank.emplace(option.place.rank, &option);
  }
  std::string text;
  for (const auto& [rank, option] : by_rank) {
    const std::string term =
        "--" + std::string(option->name) + " " + std::string(option->placeholder);
    std::string help(option->help);
    if (!option->usual.empty()) help += " (default: " + std::string(option->usual) + ")";
    text += row_text({term, help}, columns);
  }
  return text;
}

}  // namespace

std::string help_text(std::size_t columns) {
  std::string text = "anchor: a distributed key-value store on Raft\nUsage: anchor [OPTIONS]\n";
  text += "\nExamples:\n";
  for (const HelpRow& example : kExamples) text += row_text(example, columns);
  for (const auto& [group, title] : kGroupTitles)
    text += "\n" + std::string(title) + " options:\n" + group_text(group, columns);
  text += "\nCommand line options:\n";
  for (const HelpRow& option : kCommandLineOptions) text += row_text(option, columns);
  return text + "\n" +
         paragraph("'anchor etcd --help' shows how the server takes etcd's command line.", 0,
                   columns);
}

std::size_t help_columns() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return 80;
  return std::clamp<std::size_t>(size.ws_col, 52, 100);
}

std::string paragraph(std::string_view text, std::size_t indentation, std::size_t columns) {
  return wrapped(std::string(indentation, ' ').append(text), indentation, columns);
}

}  // namespace anchor::server
