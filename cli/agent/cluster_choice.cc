#include "cli/agent/cluster_choice.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cli/backup/catalog.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kReachingTask = "reaching the cluster";
constexpr const char* kChoosingTask = "choosing the cluster";
constexpr const char* kStrangerMark = "stranger";

const Failure* failure_in(const Sighting& sighting) {
  return sighting.answer && !*sighting.answer ? &sighting.answer->error() : nullptr;
}

bool is_denial(const Sighting& sighting) {
  return failure_in(sighting) != nullptr && failure_in(sighting)->denied_permanently();
}

bool is_silent(const Sighting& sighting) {
  return !sighting.answer || (!*sighting.answer && !is_denial(sighting));
}

}  // namespace

std::vector<ClusterChoice::Candidate> ClusterChoice::candidates_in(
    const std::vector<Sighting>& sightings) {
  std::vector<Candidate> all;
  for (const auto& [endpoint, answer] : sightings) {
    if (!answer || !*answer) continue;
    const Position& position = **answer;
    auto same = std::ranges::find(all, position.cluster_id,
                                  [](const Candidate& each) { return each.position.cluster_id; });
    if (same == all.end()) same = all.insert(same, {position});
    if (position.asked_ms > same->position.asked_ms) same->position = position;
    same->endpoints.push_back(endpoint);
  }
  return all;
}

Result<void> ClusterChoice::read_url(const std::vector<Candidate>& candidates) {
  ObjectStore& store = *agent_.archive.store;
  const auto ids = TRY(list_clusters(store));
  for (const Candidate& each : candidates) {
    const raft::ClusterId id = each.position.cluster_id;
    if (ids.size() < 2 || std::ranges::count(ids, id) == 0) continue;
    const auto listed = TRY(store.list(cluster_folder(id), {}));
    if (std::ranges::count(listed, kStrangerMark, &Listed::name) == 0) continue;
    strangers_.insert(id);
    marked_.insert(id);
  }
  known_.insert(ids.begin(), ids.end());
  return {};
}

// Returns false if the URL cannot be read.
bool ClusterChoice::learn_known(const std::vector<Candidate>& candidates) {
  constexpr const char* kTask = "listing the backup";
  const auto is_listed = [this](const Candidate& each) {
    return listed_for_.contains(each.position.cluster_id);
  };
  if (std::ranges::all_of(candidates, is_listed)) return true;
  if (const Result<void> read = read_url(candidates); !read) {
    agent_.log.failed(kTask, read.error().message);
    return false;
  }
  agent_.log.succeeded(kTask);
  for (const Candidate& each : candidates) listed_for_.insert(each.position.cluster_id);
  return true;
}

bool ClusterChoice::is_related(raft::ClusterId id) const {
  return std::ranges::any_of(known_, [id](raft::ClusterId known) {
    return id == known || is_successor(id, known) || is_successor(known, id);
  });
}

const ClusterChoice::Candidate& ClusterChoice::best_of(
    const std::vector<Candidate>& candidates) const {
  const auto rank = [&](const Candidate& candidate) {
    const raft::ClusterId id = candidate.position.cluster_id;
    const bool is_replaced = std::ranges::any_of(candidates, [id](const Candidate& other) {
      return is_successor(other.position.cluster_id, id);
    });
    const bool succeeds =
        std::ranges::any_of(known_, [id](raft::ClusterId old) { return is_successor(id, old); });
    const bool is_own = is_related(id) && !strangers_.contains(id);
    return std::tuple(is_own, !is_replaced, succeeds, candidate.endpoints.size(), id == current_);
  };
  return *std::ranges::max_element(candidates, {}, rank);
}

// The first answer may be that of a stranger, and the cluster may be electing a leader.
bool ClusterChoice::has_waited_for_others(const Candidate& best,
                                          const std::vector<Sighting>& sightings) {
  const raft::ClusterId id = best.position.cluster_id;
  const bool succeeds = current_ && is_successor(id, *current_);
  const bool is_own = is_related(id) && !strangers_.contains(id);
  const bool has_majority = 2 * best.endpoints.size() > sightings.size();
  if (id == current_ || succeeds || std::ranges::none_of(sightings, is_silent) ||
      (has_majority && (is_own || known_.empty())) || (is_own && known_.size() == 1)) {
    waits_since_.reset();
    return true;
  }
  if (!waits_since_) waits_since_ = BootClock::now();
  return BootClock::now() - *waits_since_ > std::min<Duration>(agent_.options.claim_lasts(), 10s);
}

void ClusterChoice::adopt(const Candidate& best, const std::vector<Sighting>& sightings) {
  const raft::ClusterId id = best.position.cluster_id;
  const std::string name = "cluster " + hex16(id.value());
  if (id != current_ && !known_.empty() && (!is_related(id) || strangers_.contains(id))) {
    strangers_.insert(id);
    ++agent_.meters.failures;
    agent_.log.warn("only " + name + " answers, at " + best.endpoints.front() +
                    ", and it is unrelated to those at this URL. It gets a folder of its own, and "
                    "they are not backed up; check --endpoints");
  }
  // All endpoints agree, so no other cluster can be meant.
  if (best.endpoints.size() == sightings.size() && !marked_.contains(id)) strangers_.erase(id);
  current_ = id;
  known_.insert(id);
  std::vector<std::string> usable;
  std::string trouble;
  for (const Sighting& each : sightings) {
    const Failure* failure = failure_in(each);
    if (!is_silent(each) && std::ranges::count(best.endpoints, each.endpoint) == 0) {
      trouble = each.endpoint + (failure != nullptr ? " denies access" : " serves another cluster");
    } else if (failure == nullptr || failure->code != ExitCode::kNotFound) {
      usable.push_back(each.endpoint);
    }
    if (failure != nullptr && strangers_.contains(id) && trouble.empty())
      trouble = each.endpoint + " does not answer, and may belong to the cluster that is meant";
  }
  agent_.endpoints.set(std::move(usable));
  if (trouble.empty()) return agent_.log.succeeded(kChoosingTask);
  agent_.log.failed(kChoosingTask, name + " is backed up, but " + trouble + "; check --endpoints");
}

void ClusterChoice::mark_if_stranger() {
  if (!current_ || !strangers_.contains(*current_) || marked_.contains(*current_)) return;
  const Result<void> written =
      agent_.archive.store->write(cluster_folder(*current_) + kStrangerMark, "");
  if (!written) return agent_.log.failed(kChoosingTask, written.error().message);
  marked_.insert(*current_);
}

std::expected<std::optional<Position>, Failure> ClusterChoice::choose(
    const std::vector<Sighting>& sightings) {
  const std::vector<Candidate> candidates = candidates_in(sightings);
  const bool is_informed = learn_known(candidates);
  guess_.reset();
  for (const Candidate& each : candidates) {
    const raft::ClusterId id = each.position.cluster_id;
    const auto precedes = [id](raft::ClusterId old) { return is_successor(id, old); };
    if (id != current_ && std::ranges::any_of(strangers_, precedes)) strangers_.insert(id);
  }
  const Candidate* best = candidates.empty() ? nullptr : &best_of(candidates);
  const auto denials = static_cast<std::size_t>(std::ranges::count_if(sightings, is_denial));
  const bool is_outvoted = best == nullptr || (is_informed && denials > best->endpoints.size() &&
                                               !is_related(best->position.cluster_id));
  if (is_outvoted && denials > 0 &&
      (2 * denials > sightings.size() || std::ranges::none_of(sightings, is_silent)))
    return std::unexpected(*failure_in(*std::ranges::find_if(sightings, is_denial)));
  if (best == nullptr) {
    const auto failed = std::ranges::find_if(sightings, failure_in);
    if (failed != sightings.end()) agent_.log.failed(kReachingTask, failure_in(*failed)->cause);
    return std::nullopt;
  }
  agent_.log.succeeded(kReachingTask);
  if (!is_informed && best->position.cluster_id != current_) {
    guess_ = best->position.cluster_id;
    return std::nullopt;
  }
  if (!has_waited_for_others(*best, sightings)) return std::nullopt;
  adopt(*best, sightings);
  return best->position;
}

}  // namespace anchor::cli::backup
