#include "io/diagnosis/health/client_load.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include "core/base/text.h"
#include "io/text/human_text.h"
#include "io/text/json_bytes.h"

namespace anchor::monitor {
namespace {

constexpr std::array kClientRates{
    std::pair("requests_per_second", &ClientLoad::requests),
    std::pair("work_per_second", &ClientLoad::work),
    std::pair("received_bytes_per_second", &ClientLoad::received_bytes),
    std::pair("sent_bytes_per_second", &ClientLoad::sent_bytes),
    std::pair("refusals_per_second", &ClientLoad::refusals)};

void add_load(ClientLoad& sum, const ClientLoad& load) {
  for (const auto& [name, rate] : kClientRates) sum.*rate += load.*rate;
  sum.watches += load.watches;
}

}  // namespace

ClientLoads summed_up(ClientLoads loads) {
  constexpr std::size_t kRows = 100;
  // A client keeps the prefix and the address that it has on its busiest server.
  std::ranges::stable_sort(loads, std::greater(), &ClientLoad::work);
  ClientLoad others{.kind = "others"};
  std::map<std::string, ClientLoad> by_title;
  for (const ClientLoad& load : loads) {
    if (load.kind == others.kind) {
      add_load(others, load);
    } else if (const auto [sum, is_new] = by_title.try_emplace(load.title(), load); !is_new) {
      add_load(sum->second, load);
    }
  }
  loads.clear();
  for (auto& [title, load] : by_title) loads.push_back(std::move(load));
  std::ranges::stable_sort(loads, std::greater(), &ClientLoad::work);
  for (; loads.size() > kRows; loads.pop_back()) add_load(others, loads.back());
  if (others.work >= 1 || others.watches > 0) loads.push_back(others);
  return loads;
}

io::Json clients_json(const ClientLoads& loads) {
  io::Json list = io::Json::array();
  for (const ClientLoad& load : loads) {
    io::Json json{{"kind", load.kind}, {"name", load.name}, {"address", load.address}};
    for (const auto& [name, rate] : kClientRates) json[name] = std::round(load.*rate * 10) / 10;
    json["watches"] = load.watches;
    if (load.prefix) io::put_bytes(json, "prefix", "prefix_encoding", *load.prefix);
    list.push_back(std::move(json));
  }
  return list;
}

std::optional<ClientLoads> parse_clients(std::string_view answer) {
  const auto shallow = [](int depth, io::Json::parse_event_t, io::Json&) { return depth < 4; };
  const io::Json json = io::Json::parse(answer, shallow, /*allow_exceptions=*/false);
  if (!json.contains("clients")) return std::nullopt;
  ClientLoads loads;
  for (const io::Json& each : io::list_in(json, "clients")) {
    ClientLoad& load = loads.emplace_back(io::text_in(each, "kind"), io::text_in(each, "name"),
                                          io::text_in(each, "address"));
    for (const auto& [name, rate] : kClientRates) {
      if (each.contains(name) && each[name].is_number())
        load.*rate = std::clamp(each[name].get<double>(), 0.0, 1e15);
    }
    load.watches = io::number_in(each, "watches");
    if (!each.contains("prefix")) continue;
    const std::string prefix = io::text_in(each, "prefix");
    load.prefix = each.contains("prefix_encoding") ? base64_decoded(prefix) : prefix;
  }
  return loads;
}

std::vector<std::vector<std::string>> client_rows(const ClientLoads& loads) {
  std::vector<std::vector<std::string>> rows{{"CLIENT", "FROM", "SHARE", "WORK/s", "REQ/s", "IN/s",
                                              "OUT/s", "WATCHES", "REFUSED/s", "PREFIX"}};
  double all = 0;
  for (const ClientLoad& load : loads) all += load.work;
  for (const ClientLoad& load : loads) {
    rows.push_back({load.title(), load.address,
                    std::to_string(std::lround(100 * load.work / std::max(all, 1.0))) + "%",
                    short_number(load.work), short_number(load.requests),
                    amount(static_cast<std::uint64_t>(load.received_bytes)),
                    amount(static_cast<std::uint64_t>(load.sent_bytes)), grouped(load.watches),
                    short_number(load.refusals),
                    load.prefix == "" ? "(top level)" : load.prefix.value_or("-")});
  }
  return rows;
}

}  // namespace anchor::monitor
