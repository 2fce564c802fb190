#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/text/json_fields.h"

namespace anchor::monitor {

// What a client causes, on one server or on all. Rates are per second.
struct ClientLoad {
  std::string kind{};  // "user", "certificate", "address", or "others" for those without a row
  std::string name{};
  std::string address{};  // the host of one of its connections
  double requests = 0;
  double work = 0;  // in the units of kv::Work
  double received_bytes = 0;
  double sent_bytes = 0;
  double refusals = 0;
  std::uint64_t watches = 0;
  // Where it causes the most work; nullopt if that is unknown, or must not be shown.
  std::optional<std::string> prefix{};

  // Returns "user alice", for example.
  std::string title() const { return name.empty() ? kind : kind + " " + name; }
};
using ClientLoads = std::vector<ClientLoad>;

// Returns one row for each of the heaviest hundred clients, descending by work, and one for all
// others.
ClientLoads summed_up(ClientLoads loads);

// The list "clients" of GET /clients, and its parser, which takes the whole answer.
io::Json clients_json(const ClientLoads& loads);
std::optional<ClientLoads> parse_clients(std::string_view answer);

// Returns the headings and a row for each client. The first two columns and the last one have text
// of users, and the others numbers.
std::vector<std::vector<std::string>> client_rows(const ClientLoads& loads);

}  // namespace anchor::monitor
