#include "cli/http/own_cluster.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "cli/http/cluster_probe.h"
#include "cli/process/pause.h"
#include "cli/process/start_thread.h"
#include "core/raft/types/successor.h"

namespace anchor::cli {
namespace {

// Replacing a majority of the members takes longer.
constexpr Duration kMemberUpdateInterval = 10s;
// A server that is silent for this time counts as gone. It allows for TLS between continents.
constexpr Duration kSurveyPatience = 2s;
constexpr Duration kPauseBetweenSurveys = 1s;

using Sighted = std::function<bool(const std::string& endpoint, raft::ClusterId shown)>;

// Probes all endpoints at the same time, until `sighted` returns true. Returns whether it has.
bool survey(const std::set<std::string>& endpoints, const Security& security,
            const std::stop_token& stop, const Sighted& sighted) {
  bool found = false;
  HttpExchanges exchanges(security);
  for (const std::string& endpoint : endpoints) {
    probe_cluster(
        exchanges, endpoint, {kSurveyPatience, kSurveyPatience},
        [&](const ShownCluster& shown) { found = found || (shown && sighted(endpoint, *shown)); });
  }
  while (!found && exchanges.count() > 0 && !stop.stop_requested()) exchanges.wait({}, 100ms);
  return found;
}

}  // namespace

raft::ClusterId OwnCluster::first() const {
  const std::scoped_lock lock(mutex_);
  return lineage_.empty() ? raft::ClusterId() : lineage_.front().id;
}

raft::ClusterId OwnCluster::current() const {
  const std::scoped_lock lock(mutex_);
  return lineage_.empty() ? raft::ClusterId() : lineage_.back().id;
}

std::vector<OwnCluster::Generation> OwnCluster::lineage() const {
  const std::scoped_lock lock(mutex_);
  return lineage_;
}

void OwnCluster::reach(raft::ClusterId id) {
  const std::scoped_lock lock(mutex_);
  if (lineage_.empty() && id != raft::ClusterId()) lineage_.push_back({id});
}

OwnCluster::Endpoints OwnCluster::members(raft::ClusterId id) const {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(lineage_, id, &Generation::id);
  return found == lineage_.end() ? Endpoints() : found->members;
}

void OwnCluster::set_members(raft::ClusterId id, Endpoints members) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(lineage_, id, &Generation::id);
  if (found != lineage_.end()) found->members = std::move(members);
}

bool OwnCluster::claim_member_update(raft::ClusterId id) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(lineage_, id, &Generation::id);
  if (found == lineage_.end()) return false;
  const auto now = std::chrono::steady_clock::now();
  // While the members are unknown, a single endpoint is all that the clients have.
  const Duration interval = found->members.empty() ? 1s : kMemberUpdateInterval;
  if (found->members_asked && now - *found->members_asked < interval) return false;
  found->members_asked = now;
  return true;
}

bool OwnCluster::is_replaced_by(raft::ClusterId id, const Endpoints& given,
                                const Security& security, const std::stop_token& stop) const {
  const std::vector<Generation> own = lineage();
  const auto precedes = [id](const Generation& each) { return is_successor(id, each.id); };
  if (std::ranges::none_of(own, precedes)) return false;
  std::set<std::string> endpoints(given.begin(), given.end());
  for (const Generation& each : own) endpoints.insert(each.members.begin(), each.members.end());
  const auto is_own = [&](const std::string& /*endpoint*/, raft::ClusterId shown) {
    return std::ranges::count(own, shown, &Generation::id) > 0;
  };
  return !survey(endpoints, security, stop, is_own) && !stop.stop_requested();
}

void OwnCluster::follow(raft::ClusterId id, const Endpoints& given, const Security& security) {
  const std::scoped_lock lock(mutex_);
  if (std::ranges::count(lineage_, id, &Generation::id) > 0) return;
  if (!lookout_.joinable()) {
    const auto look_out = [this, given, security](const std::stop_token& stop) {
      while (pause_for(kPauseBetweenSurveys, stop)) return_if_served(given, security, stop);
    };
    // Without the thread there would be no way back.
    if (!start_thread(lookout_, look_out)) return;
  }
  has_followed_ = true;
  lineage_.push_back({id});
}

void OwnCluster::return_if_served(const Endpoints& given, const Security& security,
                                  const std::stop_token& stop) {
  std::vector<Generation> earlier = lineage();
  earlier.pop_back();
  if (earlier.empty()) return;
  std::set<std::string> endpoints(given.begin(), given.end());
  for (const Generation& each : earlier) endpoints.insert(each.members.begin(), each.members.end());
  survey(endpoints, security, stop, [&](const std::string& endpoint, raft::ClusterId shown) {
    if (std::ranges::count(earlier, shown, &Generation::id) == 0) return false;
    const auto ready = HttpSender(security).exchange(
        endpoint, {.target = "/readyz", .stop = stop, .anonymous = true},
        {kSurveyPatience, kSurveyPatience});
    if (!ready || ready->status != 200) return false;
    const std::scoped_lock lock(mutex_);
    while (lineage_.back().id != shown) lineage_.pop_back();
    return true;
  });
}

}  // namespace anchor::cli
