#include "io/diagnosis/incidents/client_effects.h"

#include <optional>

#include "core/base/text.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/text/human_text.h"

namespace anchor::incidents::rules {
namespace {

// A new cluster or member may take this long to find its leader.
constexpr Ms kBootstrap = 60'000;

// Returns who led before the first term of the records; empty if that is unknown.
std::string leader_before(const ClusterPast& past, const LedTerm& term) {
  for (const auto& [name, member] : past.members) {
    if (member.peak("leads", {-kNever, term.began - kBlur}) != 0) return name;
  }
  return "";
}

// `calm` is when leaders move because the cluster takes shape.
void add_leader_changes(const ClusterPast& past, const Spans& led, const Spans& calm,
                        std::vector<Effect>& effects) {
  std::optional<std::string> last;
  for (const auto& [number, term] : past.led_terms) {
    const std::string old = last ? *last : leader_before(past, term);
    // A member that returns also notes a leader, although that one has led all the time.
    const bool is_new = last || (led.overlaps({-kNever, term.began - kBlur}) &&
                                 (term.leader_lost || (!old.empty() && old != term.leader)));
    last = term.leader;
    if (!is_new) continue;
    // Longer times without a leader show in the samples.
    Span span{std::clamp(term.leader_lost.value_or(term.witness_lost), term.began - kRecovery,
                         term.began - 1),
              term.began};
    if (term.handed_over) {
      effects.push_back({Effect::Kind::kHandOver, span, old, !calm.overlaps(span), 0, term.leader});
      continue;
    }
    const std::uint64_t timeout_ms = past.peak("election_timeout_ms", span.blurred());
    // A leader whose process has ended is given up before the timeout.
    const std::uint64_t silence_ms = past.peak("leader_silence_us", span.blurred()) / 1000;
    span.from -= limited(silence_ms != 0 ? std::min(silence_ms, timeout_ms) : timeout_ms);
    const auto known = past.members.find(old);
    const bool removed =
        known != past.members.end() && known->second.membership.until < span.until + kRecovery;
    effects.push_back(
        {Effect::Kind::kElection, span, old, !removed, timeout_ms * 1000, term.leader});
  }
}

void add_request_effects(const MemberPast& member, const Spans& ignored,
                         std::vector<Effect>& effects) {
  const auto is_slower = [&](const Sample& sample) {
    const std::uint64_t usual_us =
        std::min(std::max(member.usual_write_us, member.usual_read_us), kLongDelayUs);
    return request_us(sample) >= kSlowRequestUs &&
           (is_unusual(request_us(sample), usual_us) || sample["overloaded"] != 0);
  };
  for (const Span span : member.when(is_slower).without(ignored)) {
    const std::uint64_t longest = member.peak(request_us, span);
    const bool serious = longest >= kLongDelayUs || member.peak("overloaded", span) != 0;
    effects.push_back({Effect::Kind::kSlow, span, member.name, serious, longest});
  }
  for (const Span span : member.when("failed_requests").without(ignored))
    effects.push_back(
        {Effect::Kind::kFailures, span, member.name, span.length() > kBlur, kLongDelayUs});
}

// A leader that stands still and is not replaced cannot measure how long its clients wait.
void add_frozen_leaders(const ClusterPast& past, const FoundFaults& found,
                        std::vector<Effect>& effects) {
  std::vector<Span> changes;
  for (const Effect& effect : effects) {
    if (!effect.successor.empty()) changes.push_back({effect.span.until, effect.span.until + 1});
  }
  const Spans replaced(std::move(changes));
  for (const Fault& fault : found.faults) {
    if (fault.cause != Cause::kStandstill && fault.cause != Cause::kThrottled) continue;
    if (fault.delay_us < kLongDelayUs || replaced.overlaps(fault.span)) continue;
    for (const std::string& name : fault.members) {
      if (past.members.at(name).peak("leads", fault.span) == 0) continue;
      effects.push_back({Effect::Kind::kNoWrites,
                         {fault.span.from, fault.span.from + limited(fault.delay_us / 1000)},
                         name});
    }
  }
}

bool knows_leader(const Sample& sample) {
  return sample["leaderless"] == 0 && sample["repairing"] == 0;
}

// Returns when the member was new and waited for its first leader.
Span joining_time(const MemberPast& member) {
  if (member.moments.empty()) return {};
  Span span{member.moments.front().span.from,
            std::max(member.processes.front().span.from, member.membership.from) + kBootstrap};
  const Spans led = member.when(knows_leader);
  if (!led.all().empty()) span.until = std::min(span.until, led.begin()->from);
  return span;
}

Ms length_of(const std::vector<Effect>& effects, std::initializer_list<Effect::Kind> kinds) {
  std::vector<Span> spans;
  for (const Effect& effect : effects) {
    if (std::ranges::contains(kinds, effect.kind)) spans.push_back(effect.span);
  }
  return Spans(std::move(spans)).length_in({-4 * kNever, 4 * kNever});
}

std::string slowness_text(const ClusterPast& past, const std::vector<Effect>& effects, Ms length) {
  // The highest p99, and what is usual on that member.
  std::pair<std::uint64_t, std::uint64_t> writes;
  std::pair<std::uint64_t, std::uint64_t> reads;
  std::uint64_t longest = 0;
  for (const Effect& effect : effects) {
    if (effect.kind != Effect::Kind::kSlow) continue;
    const MemberPast& member = past.members.at(effect.member);
    writes = std::max(writes,
                      std::pair(member.peak("write_p99_us", effect.span), member.usual_write_us));
    reads =
        std::max(reads, std::pair(member.peak("read_p99_us", effect.span), member.usual_read_us));
    longest = std::max(longest, effect.delay_us);
  }
  const bool of_writes = writes.first >= kSlowRequestUs;
  const auto [p99, usual] = of_writes ? writes : reads;
  if (p99 < kSlowRequestUs) return "requests waited for up to " + monitor::latency(longest);
  return (of_writes ? "slow writes for " : "slow reads for ") + length_text(length) + " (p99 " +
         monitor::latency(p99) + (usual < p99 / 2 ? ", usually " + monitor::latency(usual) : "") +
         ")";
}

std::string change_text(const Effect& change) {
  if (change.member.empty()) return change.successor + " took over";
  if (change.member == change.successor) return change.successor + " was elected again";
  if (change.kind == Effect::Kind::kHandOver)
    return change.member + " handed over to " + change.successor;
  return change.successor + " took over from " + change.member;
}

}  // namespace

std::vector<Effect> find_effects(const ClusterPast& past, const FoundFaults& found) {
  std::vector<Effect> effects;
  std::vector<Span> led;
  std::vector<Span> leaderless;
  std::vector<Span> calm;
  for (const auto& [name, member] : past.members) {
    const Span joining = joining_time(member);
    const Span leaving{member.membership.until - kBlur, member.membership.until + kRecovery};
    if (joining.length() > 0) calm.push_back(joining.widened(0, kBootstrap));
    calm.push_back(leaving.widened(kRecovery, 0));
    const Spans ignored({joining, leaving});
    add_request_effects(member, ignored, effects);
    for (const Span span : member.when(knows_leader).without(found.absent.at(name)))
      led.push_back(span);
    for (const Span span : member.when("leaderless").without(ignored)) leaderless.push_back(span);
  }
  const Spans with_leader(std::move(led));
  add_leader_changes(past, with_leader, Spans(std::move(calm)), effects);
  add_frozen_leaders(past, found, effects);
  for (const Span span : Spans(std::move(leaderless)).without(with_leader)) {
    if (span.length() < kLasting) continue;
    Names unknown = past.unrecorded_in(span);
    std::erase_if(unknown,
                  [&](const std::string& name) { return found.absent.at(name).overlaps(span); });
    const bool sure = 2 * unknown.size() <= past.members_in(span).size();
    effects.push_back({.kind = sure ? Effect::Kind::kNoWrites : Effect::Kind::kNoLeaderKnown,
                       .span = span,
                       .delay_us = 2 * kLongDelayUs});
  }
  for (const Span span : found.all_down) effects.push_back({Effect::Kind::kNoWrites, span});
  std::erase_if(effects, [&](const Effect& effect) {
    return found.last_stop.overlaps({effect.span.from, effect.span.from + 1});
  });
  std::ranges::stable_sort(effects, {}, [](const Effect& effect) { return effect.span.from; });
  return effects;
}

std::string effects_text(const ClusterPast& past, const std::vector<Effect>& effects) {
  using enum Effect::Kind;
  std::string text;
  const auto add = [&](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  std::vector<const Effect*> changes;
  std::uint64_t failures = 0;
  bool endless = false;
  for (const Effect& effect : effects) {
    endless |= effect.span.until == kNever;
    if (!effect.successor.empty()) changes.push_back(&effect);
    if (effect.kind == kFailures)
      failures += past.members.at(effect.member).sum("failed_requests", effect.span);
  }
  const Ms stopped = length_of(effects, {kElection, kNoWrites});
  if (stopped > 0)
    add(endless ? "no writes from then on" : "no writes for " + length_text(stopped));
  if (const Ms length = length_of(effects, {kNoLeaderKnown}); length > 0)
    add("the members with a record knew no leader for " + length_text(length));
  if (const Ms length = length_of(effects, {kSlow});
      length > (stopped > 0 ? stopped + kLasting : 0))
    add(slowness_text(past, effects, length));
  if (failures > 0)
    add(grouped(failures) + (failures == 1 ? " request failed" : " requests failed"));
  if (changes.size() == 1) add(change_text(*changes.front()));
  if (changes.size() > 1) add("the leader changed " + grouped(changes.size()) + " times");
  return text;
}

}  // namespace anchor::incidents::rules
