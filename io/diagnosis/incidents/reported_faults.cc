// Finds the faults that servers know themselves, and from which the verdict follows too.
#include <array>

#include "io/diagnosis/incidents/found_faults.h"
#include "io/diagnosis/incidents/symptoms.h"

namespace anchor::incidents {
namespace rules {
namespace {

struct FlagRule {
  Figure flag;
  Cause cause;
  std::string (*text)(const Names&, monitor::Tense);
};
constexpr std::array kFlagRules{
    FlagRule{"short_of_disk", Cause::kFullDisk, monitor::full_disk_text},
    FlagRule{"short_of_memory", Cause::kFullMemory, monitor::full_memory_text},
    FlagRule{"repairing", Cause::kDamage,
             [](const Names& names, monitor::Tense) {
               return listed(names) + " repaired damaged or incomplete data";
             }},
    FlagRule{
        "over_quota", Cause::kOverQuota,
        [](const Names&, monitor::Tense) { return std::string("the store was at its quota"); }},
};

struct EventRule {
  std::string_view kind;
  Cause cause;
  const char* text;
};
constexpr std::array kEventRules{
    EventRule{"disk_damaged", Cause::kDamage, " found damaged data"},
    EventRule{"log_damaged", Cause::kDamage, " could not read an entry of its log"},
    EventRule{"files_vanished", Cause::kDamage, " lost files of its data directory"},
    EventRule{"state_differs", Cause::kStateDiffers, " differed from the majority's data"},
    EventRule{"history_contradicts", Cause::kStateDiffers,
              " had committed writes that a leader's log contradicts"},
    EventRule{"writes_delayed", Cause::kLongLog, " delayed writes, because its log was too long"},
    EventRule{"writes_refused", Cause::kLongLog, " refused writes, because its log was too long"},
};

void apply_flag_rule(const FlagRule& rule, const ClusterPast& past, FoundFaults& found) {
  std::vector<Fault> faults;
  for (const auto& [name, member] : past.members) {
    for (const Span span : member.when(rule.flag)) faults.push_back({rule.cause, span, {name}});
  }
  for (Fault& fault : joined_faults(std::move(faults))) {
    fault.evidence = {rule.text(fault.members, monitor::Tense::kPast) + " for " +
                      length_text(fault.span.length())};
    if (rule.cause == Cause::kOverQuota) fault.members.clear();
    found.faults.push_back(std::move(fault));
  }
}

void find_shared_limits(const ClusterPast& past, FoundFaults& found) {
  std::vector<Fault> faults;
  for (const auto& [name, member] : past.members) {
    for (const record::SharedLimit& limit : record::kSharedLimits) {
      for (const Span span : member.when(limit.is_near))
        faults.push_back({Cause::kSharedLimit, span, {name}});
    }
  }
  for (Fault& fault : joined_faults(std::move(faults))) {
    Names limits;
    for (const record::SharedLimit& limit : record::kSharedLimits) {
      if (past.peak(limit.is_near, fault.span) != 0) limits.emplace_back(limit.name);
    }
    fault.evidence = {"the clients used nine tenths or more of the limit on " + listed(limits) +
                      " for " + length_text(fault.span.length())};
    found.faults.push_back(std::move(fault));
  }
}

void apply_event_rules(const MemberPast& member, FoundFaults& found) {
  const Spans repairs = member.when("repairing");
  for (const Process& process : member.processes) {
    for (const record::Event& event : process.run->events) {
      const auto rule = std::ranges::find(kEventRules, event.kind, &EventRule::kind);
      if (rule == kEventRules.end()) continue;
      const Ms time = process.time_of(event.time_ms);
      const Span span{time, time + 1000};
      if (rule->cause == Cause::kDamage && repairs.overlaps(span.blurred())) continue;
      found.faults.push_back({.cause = rule->cause,
                              .span = span,
                              .members = {member.name},
                              .evidence = {member.name + rule->text}});
    }
  }
}

// Returns how far each wrong clock is ahead. Without a majority, the name is empty.
std::map<std::string, Ms> wrong_clocks_in(const Sample& sample, const std::string& observer) {
  std::map<std::string, Ms> wrong;
  std::size_t known = 1;
  if (has_wrong_clock(sample))
    wrong[observer] = limited(sample["clock_ahead_ms"]) - limited(sample["clock_behind_ms"]);
  for (const record::Link& link : sample.links) {
    known += link.clock_error_ms != 0 ? 1 : 0;
    if (shows_wrong_clock(link))
      wrong[link.peer] = std::clamp(link.clock_ahead_ms, -kNever, kNever);
  }
  if (known == 1 || wrong.empty() || 2 * wrong.size() < known) return wrong;
  return {{"", wrong.begin()->second}};
}

void find_wrong_clocks(const ClusterPast& past, FoundFaults& found) {
  std::map<std::string, std::vector<Span>> times;
  std::map<std::pair<std::string, Ms>, Ms> ahead_since;
  for (const auto& [observer, member] : past.members) {
    for (const auto& [span, sample] : member.moments) {
      for (const auto& [name, ahead] : wrong_clocks_in(*sample, observer)) {
        times[name].push_back(span);
        ahead_since[{name, span.from}] = ahead;
      }
    }
  }
  for (const auto& [name, spans] : times) {
    for (const Span span : Spans(spans, kRecovery)) {
      // When all clocks jump together, they differ until the next pings.
      if (span.length() < (name.empty() ? kLasting : kBlur)) continue;
      const Ms ahead = ahead_since[{name, span.from}];
      const std::string distance = length_text((std::abs(ahead) + 500) / 1000 * 1000);
      Fault& fault = found.faults.emplace_back(Fault{Cause::kWrongClock, span});
      if (name.empty()) {
        fault.evidence = {"the clocks differed by " + distance +
                          ", and no majority agreed on the time"};
        continue;
      }
      fault.members = {name};
      fault.evidence = {"the clock of " + name + " was " + distance +
                        (ahead > 0 ? " ahead of" : " behind") + " the majority's for " +
                        length_text(span.length())};
    }
  }
}

}  // namespace

void find_reported_faults(const ClusterPast& past, FoundFaults& found) {
  for (const FlagRule& rule : kFlagRules) apply_flag_rule(rule, past, found);
  for (const auto& [name, member] : past.members) apply_event_rules(member, found);
  find_shared_limits(past, found);
  find_wrong_clocks(past, found);
}

}  // namespace rules

bool is_evidence(const record::Event& event) {
  return std::ranges::count(rules::kEventRules, event.kind, &rules::EventRule::kind) > 0;
}

}  // namespace anchor::incidents
