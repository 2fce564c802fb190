#include "server/etcd/handlers/etcd_probes.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>

#include "io/http/percent_encoding.h"
#include "server/node/node.h"
#include "server/options/version.h"

namespace anchor::etcd {
namespace {

using Checks = std::vector<server::HealthCheck>;

constexpr std::array<std::string_view, 6> kEtcdNames{"data_corruption",   "serializable_read",
                                                     "linearizable_read", "non_learner",
                                                     "NOSPACE",           "CORRUPT"};

io::HttpResponse plain_json(int status, const nlohmann::ordered_json& body) {
  io::HttpResponse response{.status = status, .body = body.dump()};
  response.add_header("Content-Type", "application/json");
  return response;
}

io::HttpResponse plain_text(int status, std::string text) {
  io::HttpResponse response{.status = status, .body = std::move(text)};
  response.add_header("Content-Type", "text/plain; charset=utf-8");
  response.add_header("X-Content-Type-Options", "nosniff");
  return response;
}

bool has_etcd_parameter(const Probe& probe, std::string_view target) {
  const auto of_etcd = [](const std::string& name) {
    return std::ranges::count(kEtcdNames, name) > 0;
  };
  return probe.verbose || target.contains("serializable=") ||
         std::ranges::any_of(probe.excluded, of_etcd);
}

// Returns the first failure among the checks with these names, or among all.
std::optional<std::string> failure_in(const Checks& checks,
                                      const std::vector<std::string_view>& names = {}) {
  const auto failed = std::ranges::find_if(checks, [&](const server::HealthCheck& check) {
    return check.failure && !check.bearable &&
           (names.empty() || std::ranges::count(names, check.name) > 0);
  });
  return failed == checks.end() ? std::nullopt : failed->failure;
}

// A state that waits for the leader's snapshot is missing, not wrong.
bool is_corrupt(const server::Node* node) {
  return node != nullptr && !node->serves() && !node->raft().state().state_is_dropped();
}

// Returns why /health fails; nullopt if it does not.
std::optional<std::string> why_unhealthy(const Probe& probe, const Checks& checks,
                                         const server::Node* node) {
  if (probe.as_readiness) return failure_in(checks);
  const auto counts = [&](const char* alarm) {
    return std::ranges::count(probe.excluded, alarm) == 0;
  };
  if (node != nullptr && out_of_space(*node) && counts("NOSPACE")) return "ALARM NOSPACE";
  if (is_corrupt(node) && counts("CORRUPT")) return "ALARM CORRUPT";
  if (probe.serializable) return std::nullopt;
  if (node == nullptr || !node->raft().leader()) return "RAFT NO LEADER";
  return failure_in(checks).transform([](const std::string& why) { return "RANGE ERROR:" + why; });
}

Checks readiness(const Checks& checks, const server::Node* node) {
  const auto unless = [](bool holds, const char* why) {
    return holds ? std::nullopt : std::optional<std::string>(why);
  };
  return {{"data_corruption", unless(!is_corrupt(node), "alarm activated: CORRUPT")},
          {"serializable_read", failure_in(checks, {"member", "state", "shutdown"})},
          {"linearizable_read", failure_in(checks)},
          {"non_learner", unless(node != nullptr && node->raft().state().is_voter(),
                                 "not supported for learner")}};
}

}  // namespace

bool is_probe(const io::HttpRequest& request) {
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  if (path.starts_with("/livez/") || path.starts_with("/readyz/")) return true;
  if (path != "/health" && path != "/livez" && path != "/readyz") return false;
  if (request.port == io::HttpPort::kAsEtcd || request.port == io::HttpPort::kMetrics) return true;
  return (path == "/health" && request.port == io::HttpPort::kBesideUsual) ||
         has_etcd_parameter(parse_probe(request), request.target);
}

// Like etcd, ignores unknown parameters and names.
Probe parse_probe(const io::HttpRequest& request) {
  const std::size_t question = std::min(request.target.find('?'), request.target.size());
  Probe probe{std::string(request.target.substr(0, question))};
  for (const auto part :
       std::views::split(request.target.substr(question) | std::views::drop(1), '&')) {
    const std::string_view text(part);
    probe.verbose |= text == "verbose" || text.starts_with("verbose=");
    probe.serializable |= text == "serializable=true";
    constexpr std::string_view kExclude = "exclude=";
    if (text.starts_with(kExclude))
      probe.excluded.push_back(io::percent_decoded(text.substr(kExclude.size())).value_or(""));
  }
  probe.as_readiness =
      request.port == io::HttpPort::kBesideUsual && !has_etcd_parameter(probe, request.target);
  return probe;
}

io::HttpResponse render_probe(const Probe& probe, const Checks& checks, const server::Node* node) {
  if (probe.path == "/health") {
    const auto why = why_unhealthy(probe, checks, node);
    return plain_json(why ? 503 : 200,
                      {{"health", why ? "false" : "true"}, {"reason", why.value_or("")}});
  }
  // The answer itself shows that the loop runs, and a restart would cure no other check.
  Checks asked = probe.path.starts_with("/livez") ? Checks(1, {.name = "serializable_read"})
                                                  : readiness(checks, node);
  if (const std::size_t slash = probe.path.find('/', 1); slash != std::string::npos) {
    std::erase_if(asked,
                  [&](const auto& each) { return each.name != probe.path.substr(slash + 1); });
    if (asked.empty()) return plain_text(404, "404 page not found\n");
  }
  std::erase_if(
      asked, [&](const auto& each) { return std::ranges::count(probe.excluded, each.name) > 0; });
  std::string lines;
  for (const server::HealthCheck& check : asked) {
    lines += check.failure ? "[-]" + check.name + " failed: " + *check.failure + "\n"
                           : "[+]" + check.name + " ok\n";
  }
  if (failure_in(asked)) return plain_text(503, lines + "\n");
  return plain_text(200, (probe.verbose ? lines : "") + "ok\n");
}

io::HttpResponse render_version() {
  return plain_json(
      200, {{"etcdserver", server::kEtcdVersion}, {"etcdcluster", server::kEtcdClusterVersion}});
}

// A write is refused before the quota is reached exactly, so the last percent counts as reached.
bool out_of_space(const server::Node& node) {
  const std::uint64_t quota = node.settings().quota_bytes;
  const std::uint64_t margin = std::min<std::uint64_t>(quota / 100, kv::kLargeValueBytes);
  return node.store().size_bytes() + margin >= quota ||
         node.replica().admission().quorum_short_of_disk() ||
         node.replica().admission().quorum_short_of_memory();
}

}  // namespace anchor::etcd
