#include "server/options/help.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "core/base/assert.h"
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

struct OptionGroup {
  std::string_view title;
  std::string_view names;  // of the option table, with spaces between them
};

// Each option of the table is in one group.
constexpr auto kOptionGroups = std::to_array<OptionGroup>({
    {"Basic", "id dir listen port advertise http-port peers"},
    {"Bootstrap", "bootstrap-expect founders peer-addresses"},
    {"Client",
     "http-listen http-advertise http-idle-timeout io-threads cors-origin host-whitelist "
     "no-console"},
    {"Basic TLS", "tls-cert tls-key tls-ca tls-transition insecure-peers"},
    {"Client TLS",
     "tls-client-auth tls-client-ca tls-client-crl tls-client-allowed-cn tls-client-allowed-host "
     "tls-auto"},
    {"Peer TLS",
     "tls-peer-cert tls-peer-key tls-peer-ca tls-peer-crl tls-peer-allowed-cn "
     "tls-peer-allowed-host tls-peer-client-cert tls-peer-client-key tls-peer-skip-host "
     "tls-peer-auth tls-peer-auto peer-identity"},
    {"Other TLS", "tls-system-ca tls-min-version tls-max-version tls-cipher-suites tls-auto-years"},
    {"Election",
     "election-timeout heartbeat-interval leader-priority no-moves-for-speed max-clock-drift"},
    {"Storage",
     "auto-compaction snapshot-bytes snapshot-rate disk-reserve digest-interval scrub-interval "
     "disk-scrub-interval torn-commit-grace"},
    {"New cluster",
     "feature-level history-revisions history-bytes quota-bytes compression etcd-rules session-ttl "
     "session-count"},
    {"Logging",
     "log-level log-format log-files log-file-bytes old-log-files slow-request record-bytes "
     "core-dumps"},
    {"Compatibility",
     "etcd-port listen-peer-urls listen-client-urls listen-metrics-urls "
     "initial-advertise-peer-urls advertise-client-urls peer-urls max-request-bytes max-txn-ops "
     "watch-progress-interval no-etcd-gateway login-ttl login-renewal bcrypt-cost"},
    {"Emergency", "accept-older-copies forget-contradiction give-up-commit"},
});

std::string row_text(const HelpRow& row, std::size_t columns) {
  return "  " + std::string(row.term) + "\n" + paragraph(row.description, 6, columns);
}

std::string option_text(std::string_view name, std::size_t columns) {
  const auto option = std::ranges::find(option_table(), name, &Option::name);
  ANCHOR_ASSERT(option != option_table().end());
  std::string help(option->help);
  if (!option->usual.empty()) help += " (default: " + std::string(option->usual) + ")";
  return row_text({"--" + std::string(name) + " " + std::string(option->placeholder), help},
                  columns);
}

}  // namespace

std::string help_text(std::size_t columns) {
  std::string text = "anchor: a distributed key-value store on Raft\nUsage: anchor [OPTIONS]\n";
  text += "\nExamples:\n";
  for (const HelpRow& example : kExamples) text += row_text(example, columns);
  for (const OptionGroup& group : kOptionGroups) {
    text += "\n" + std::string(group.title) + " options:\n";
    for (const auto name : std::views::split(group.names, ' '))
      text += option_text(std::string_view(name), columns);
  }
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
