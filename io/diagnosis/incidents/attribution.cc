#include "io/diagnosis/incidents/attribution.h"

#include <cstdlib>
#include <tuple>

namespace anchor::incidents::rules {
namespace {

// Similar episodes with shorter pauses between them are one storm.
constexpr Ms kStormPause = 60'000;
// Maximum episodes that compete for one effect. Only a forged file has more at one time.
constexpr std::size_t kMostCandidates = 128;

bool touches(const Fault& fault, const std::string& member) {
  return fault.members.empty() || member.empty() || has_name(fault.members, member);
}

// The fault of a single follower concerns only its own clients, unless another member is missing.
bool reaches(const ClusterPast& past, const Fault& fault, const Effect& effect) {
  if (touches(fault, effect.member)) return true;
  const Span onset = Span{effect.span.from, effect.span.from}.blurred();
  const std::size_t missing = fault.serious ? past.unrecorded_in(onset).size() : 0;
  if (2 * (fault.members.size() + missing) >= past.members_in(onset).size()) return true;
  return effect.successor.empty() &&
         std::ranges::any_of(fault.members, [&](const std::string& name) {
           return past.members.at(name).peak("leads", onset) != 0;
         });
}

bool can_explain(const ClusterPast& past, const FoundFaults& found, const Fault& fault,
                 const Effect& effect) {
  using enum Effect::Kind;
  if (!fault.serious && (effect.kind == kHandOver || fault.delay_us < effect.delay_us / 2))
    return false;
  const auto is_near = [&](Ms time) { return std::abs(effect.span.from - time) <= kRecovery; };
  switch (fault.cause) {
    case Cause::kWrongClock:
    case Cause::kSharedLimit:
      return false;
    case Cause::kFullDisk:
    case Cause::kFullMemory:
    case Cause::kOverQuota:
      return effect.kind == kFailures ||
             (effect.kind == kHandOver && has_name(fault.members, effect.member));
    case Cause::kGreedyClient:
    case Cause::kOverload:
      return fault.serious || effect.kind == kSlow || effect.kind == kFailures;
    case Cause::kRollingRestart:
      return std::ranges::any_of(fault.members, [&](const std::string& name) {
        return found.absent.at(name).overlaps(effect.span.widened(kRecovery, kBlur));
      });
    case Cause::kKilled:
    case Cause::kCrashed:
    case Cause::kRestart:
    case Cause::kUnreachable:
      return is_near(fault.span.from) || is_near(fault.span.until) || effect.kind == kNoWrites ||
             effect.kind == kNoLeaderKnown ||
             2 * fault.members.size() >= past.members_in(effect.span).size();
    default:
      return reaches(past, fault, effect);
  }
}

// The fault with the lowest rank is the likeliest cause.
auto rank_of(const Fault& fault, const Effect& effect) {
  const bool is_load = fault.cause == Cause::kGreedyClient || fault.cause == Cause::kOverload;
  const bool ended_leader = !effect.successor.empty() && touches(fault, effect.member);
  return std::tuple(!fault.serious, !fault.serious && is_load, !fault.span.overlaps(effect.span),
                    !ended_leader, std::abs(fault.span.from - effect.span.from));
}

// A time without writes, and the episode that explains it.
struct Outage {
  Span span{};
  Episode* episode = nullptr;

  // Requests wait and fail for as long as it lasts, however long ago its cause began.
  bool explains(const Effect& effect) const {
    return (effect.kind == Effect::Kind::kFailures || effect.kind == Effect::Kind::kSlow) &&
           span.widened(kBlur, kRecovery).overlaps(effect.span);
  }
};

// Gives each effect to one of the episodes, which ascend. Returns episodes for the other effects.
std::vector<Episode> attribute(const ClusterPast& past, const FoundFaults& found,
                               std::vector<Episode>& episodes) {
  std::vector<Episode> unexplained;
  std::vector<Episode*> current;
  std::vector<Span> noticed;
  Outage outage;
  auto next = episodes.begin();
  for (const Effect& effect : find_effects(past, found)) {
    const auto is_over = [&](const Episode* each) {
      return each->span.until + (each->fault.serious ? kRecovery : kBlur) < effect.span.from;
    };
    std::erase_if(current, is_over);
    // An effect begins with its sample, which may be before its cause.
    for (; next != episodes.end() && next->span.from <= effect.span.from + 2 * kBlur; ++next) {
      if (!is_over(&*next) && current.size() < kMostCandidates) current.push_back(&*next);
    }
    Episode* best = nullptr;
    for (Episode* each : current) {
      if (each->span.from > effect.span.until + kBlur ||
          !can_explain(past, found, each->fault, effect))
        continue;
      if (best == nullptr || rank_of(each->fault, effect) < rank_of(best->fault, effect))
        best = each;
    }
    const bool stops_writes =
        effect.kind == Effect::Kind::kNoWrites || effect.kind == Effect::Kind::kNoLeaderKnown;
    if (best != nullptr && stops_writes && effect.span.until > outage.span.until)
      outage = {effect.span, best};
    if (best == nullptr && outage.explains(effect)) best = outage.episode;
    if (best == nullptr) {
      const Cause cause =
          effect.kind == Effect::Kind::kHandOver ? Cause::kHandOver : Cause::kUnknown;
      best = &unexplained.emplace_back(Episode{{cause, effect.span, {}, false}, effect.span, 0});
    }
    best->effects.push_back(effect);
    if (effect.serious) noticed.push_back(effect.span);
  }
  const Spans all_noticed(std::move(noticed));
  for (Episode& episode : episodes) episode.shares_effects = all_noticed.overlaps(episode.span);
  return unexplained;
}

std::vector<Episode> joined_storms(std::vector<Episode> episodes) {
  std::vector<Episode> storms;
  std::map<std::tuple<Cause, Names, std::string>, std::size_t> newest;
  for (Episode& episode : episodes) {
    const Fault& fault = episode.fault;
    const auto [known, is_first] = newest.try_emplace({fault.cause, fault.members, fault.client});
    if (is_first || storms[known->second].span.until + kStormPause < episode.span.from) {
      known->second = storms.size();
      storms.push_back(std::move(episode));
      continue;
    }
    Episode& storm = storms[known->second];
    storm.span.include(episode.span);
    storm.shares_effects |= episode.shares_effects;
    storm.effects.insert(storm.effects.end(), episode.effects.begin(), episode.effects.end());
    const auto weight = [](const Fault& each) {
      return std::pair(each.delay_us, each.span.length());
    };
    if (weight(fault) > weight(storm.fault)) storm.fault = fault;
    storm.fault_count += episode.fault_count;
  }
  return storms;
}

void sort_by_beginning(std::vector<Episode>& episodes) {
  std::ranges::stable_sort(episodes, {}, [](const Episode& each) { return each.span.from; });
}

}  // namespace

std::vector<Episode> episodes_of(const ClusterPast& past, const FoundFaults& found) {
  std::vector<Episode> episodes;
  for (const Fault& fault : found.faults) episodes.push_back({fault, fault.span});
  sort_by_beginning(episodes);
  for (Episode& episode : attribute(past, found, episodes)) episodes.push_back(std::move(episode));
  std::erase_if(episodes, [](const Episode& episode) {
    return !episode.fault.serious && std::ranges::none_of(episode.effects, &Effect::serious);
  });
  for (Episode& episode : episodes) {
    for (const Effect& effect : episode.effects)
      episode.span.until = std::max(episode.span.until, effect.span.until);
  }
  sort_by_beginning(episodes);
  return joined_storms(std::move(episodes));
}

}  // namespace anchor::incidents::rules
