#include "cli/verbs/owners.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli {

std::string owner_text(const Json& object, const Context& context) {
  const std::string name = text_in(object, "owner");
  if (!name.empty()) return cell_text(name, context.console);
  const std::uint64_t id = number_in(object, "owner_id");
  return id == 0 ? "-" : "(removed user with the id " + std::to_string(id) + ")";
}

std::expected<Json, Failure> ask_for_quotas(const Context& context, const std::string& target) {
  auto quotas = ask_json(context.client, {.target = target});
  if (quotas || quotas.error().code != ExitCode::kNotFound) return quotas;
  return std::unexpected(Failure{ExitCode::kFailed, "the server knows neither quotas nor owners",
                                 "upgrade the servers; 'anchorctl status' shows their versions"});
}

std::expected<Json, Failure> ask_for_owner(const char* field, const Json& value,
                                           const Context& context) {
  const Json quotas = TRY(ask_for_quotas(context));
  for (const Json& owner : list_in(quotas, "owners")) {
    if (owner.contains(field) && owner.at(field) == value) return owner;
  }
  return Json::object();
}

std::string leases_text(const Json& owner) {
  const auto some = [&](const char* field, const std::string& noun) {
    const std::uint64_t count = number_in(owner, field);
    return grouped(count) + " " + noun + (count == 1 ? "" : "s");
  };
  return some("leases", "lease") + " with " + some("leased_keys", "key");
}

void print_owners(const Json& owners, bool follows, const Context& context) {
  if (owners.empty()) return;
  const auto right = [](std::string text) { return Cell{.text = std::move(text), .right = true}; };
  std::vector<std::vector<Cell>> rows(1);
  for (const char* heading : {"LEASES", "LEASED KEYS", "SESSIONS", "LOGINS", "SIZE"})
    rows.front().push_back(right(heading));
  rows.front().push_back({"OWNER"});
  std::vector<std::reference_wrapper<const Json>> sorted(owners.begin(), owners.end());
  std::ranges::stable_sort(sorted, std::greater(),
                           [](const Json& owner) { return number_in(owner, "bytes"); });
  for (const Json& owner : sorted) {
    const auto count = [&](const std::string& field) {
      const std::string limit = field + "_limit";
      const bool is_limited = owner.contains(limit) && !owner.at(limit).is_null();
      return right(grouped(number_in(owner, field.c_str())) +
                   (is_limited ? " of " + grouped(number_in(owner, limit.c_str())) : ""));
    };
    rows.push_back({count("leases"),
                    count("leased_keys"),
                    count("sessions"),
                    count("logins"),
                    right(monitor::amount(number_in(owner, "bytes"))),
                    {owner_text(owner, context)}});
  }
  if (follows) context.console.out << "\n";
  print_table(rows, context);
}

}  // namespace anchor::cli
