#include "io/diagnosis/incidents/incident.h"

#include <array>

#include "core/base/text.h"
#include "io/diagnosis/incidents/attribution.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/text/human_text.h"

namespace anchor::incidents {
namespace rules {
namespace {

struct CauseRow {
  Cause cause;
  std::string_view name;
  std::string_view runbook;
};
constexpr std::array kCauseRows{
    CauseRow{Cause::kUnknown, "unknown", "the-cause-is-unknown"},
    CauseRow{Cause::kStandstill, "standstill", "a-server-stood-still"},
    CauseRow{Cause::kThrottled, "throttled", "a-server-stood-still"},
    CauseRow{Cause::kSlowDisk, "slow_disk", "anchordiskslow"},
    CauseRow{Cause::kFullDisk, "full_disk", "anchordisknearlyfull"},
    CauseRow{Cause::kFullMemory, "full_memory", "anchormemorynearlyfull"},
    CauseRow{Cause::kCutLink, "cut_link", "a-link-was-cut-or-slow"},
    CauseRow{Cause::kSlowLink, "slow_link", "a-link-was-cut-or-slow"},
    CauseRow{Cause::kGreedyClient, "greedy_client", "anchorwritesslow"},
    CauseRow{Cause::kKilled, "killed", "a-server-was-killed"},
    CauseRow{Cause::kCrashed, "crashed", "anchorserverdown"},
    CauseRow{Cause::kWrongClock, "wrong_clock", "a-clock-was-wrong"},
    CauseRow{Cause::kRestart, "restart", ""},
    CauseRow{Cause::kRollingRestart, "rolling_restart", ""},
    CauseRow{Cause::kHandOver, "hand_over", ""},
    CauseRow{Cause::kUnreachable, "unreachable", "anchorserverdown"},
    CauseRow{Cause::kOverload, "overload", "anchorwritesslow"},
    CauseRow{Cause::kLongLog, "long_log", "anchorwritesslow"},
    CauseRow{Cause::kOverQuota, "over_quota", "anchorquotanearlyreached"},
    CauseRow{Cause::kSharedLimit, "shared_limit", "anchorlimitnearlyreached"},
    CauseRow{Cause::kDamage, "damage", "anchordiskdamaged"},
    CauseRow{Cause::kStateDiffers, "state_differs", "anchorstatediffers"},
};
static_assert(kCauseRows.size() == std::to_underlying(Cause::kStateDiffers) + 1);

const CauseRow& row_of(Cause cause) {
  return *std::ranges::find(kCauseRows, cause, &CauseRow::cause);
}

// Returns "; links and processors were normal", for example; empty if nothing was.
std::string normal_text(const ClusterPast& past, const FoundFaults& found, Span span) {
  bool disks = past.peak("slowest_sync_us", span) != 0;
  bool processors = true;
  for (const auto& [name, member] : past.members) {
    for (const Moment& moment : member.during(span)) {
      disks &= !member.has_unusual_sync(*moment.sample);
      processors &= !is_late(*moment.sample) && !is_busy(*moment.sample);
    }
  }
  Names normal;
  if (disks) normal.emplace_back("disks");
  if (past.members.size() > 1 && !found.odd_links.overlaps(span)) normal.emplace_back("links");
  if (processors) normal.emplace_back("processors");
  return normal.empty() ? "" : "; " + listed(normal) + " were normal";
}

std::vector<std::string> evidence_of(const ClusterPast& past, const FoundFaults& found,
                                     const Episode& episode, Span span) {
  const Cause cause = episode.fault.cause;
  std::vector<std::string> lines = episode.fault.evidence;
  if (lines.empty()) {
    lines.emplace_back(cause == Cause::kHandOver
                           ? "the leader was asked to hand over, was stopping, or found a server "
                             "that is better placed"
                           : "the records show no cause");
  }
  Names missing = past.unrecorded_in(span);
  std::erase_if(missing, [&](const std::string& name) {
    return found.absent.at(name).overlaps(span.blurred());
  });
  if (missing.empty() &&
      (cause == Cause::kUnknown || cause == Cause::kSlowDisk || !episode.fault.links.empty()))
    lines.front() += normal_text(past, found, span);
  if (episode.fault_count > 1)
    lines.push_back("this was the worst of " + grouped(episode.fault_count) + " cases in " +
                    length_text(span.length()));
  if (!missing.empty())
    lines.push_back("there is no record of " + listed(missing) + " for this time");
  return lines;
}

std::string no_effect_text(const ClusterPast& past, const FoundFaults& found,
                           const Episode& episode, Span span) {
  if (episode.shares_effects)
    return "clients noticed nothing beyond the other incidents of this time";
  Names left;
  for (const std::string& name : episode.fault.members) {
    const MemberPast& member = past.members.at(name);
    const bool had_clients =
        member.peak("writes", span.blurred()) != 0 || member.peak("reads", span.blurred()) != 0;
    if (had_clients && found.absent.at(name).overlaps({span.from, span.from + 1}))
      left.push_back(name);
  }
  if (!left.empty()) return "clients noticed nothing, unless they used " + listed(left);
  const bool idle = past.peak("writes", span) == 0 && past.peak("reads", span) == 0;
  return idle ? "clients noticed nothing: no requests are recorded" : "clients noticed nothing";
}

// Returns the time with two significant digits. Longer faults than 30 s show nothing new.
std::string simulated_time(std::uint64_t us) {
  const Ms time = std::clamp<Ms>(limited(us), 100, 30'000'000);
  Ms unit = 1;
  while (time / unit >= 100) unit *= 10;
  const Ms rounded = time / unit * unit;
  return rounded < 10'000 ? std::to_string(rounded) + "us" : std::to_string(rounded / 1000) + "ms";
}

std::string fault_option(const Fault& fault) {
  const std::string length = simulated_time(static_cast<std::uint64_t>(fault.span.length()) * 1000);
  const std::string delay = simulated_time(fault.delay_us);
  switch (fault.cause) {
    case Cause::kStandstill:
    case Cause::kThrottled:
      return "--pause leader@10s+" + delay;
    case Cause::kKilled:
    case Cause::kCrashed:
      return "--kill leader@10s+" + length;
    case Cause::kCutLink:
      return "--isolate leader@10s+" + length;
    case Cause::kSlowLink:
      return "--line '10s link leader to others rtt " + delay + " for " + length + "'";
    case Cause::kSlowDisk:
      return "--line '10s slow-disk leader " + delay + " for " + length + "'";
    default:
      return "";
  }
}

// Returns the command of anchor-sim for the measured conditions, with which an operator can try
// another timeout. Empty unless the fault has caused an election and can be simulated.
std::string what_if_command(const ClusterPast& past, const Episode& episode) {
  const Fault& fault = episode.fault;
  const auto ended_leader = [&](const Effect& effect) {
    return effect.kind == Effect::Kind::kElection && fault.members == Names{effect.member};
  };
  if (std::ranges::none_of(episode.effects, ended_leader)) return "";
  const std::size_t servers = past.members_in(fault.span).size();
  const std::string option = fault_option(fault);
  if (option.empty() || servers < 3 || servers > 9) return "";
  const MemberPast& leader = past.members.at(fault.members.front());
  const Span before{fault.span.from - 60'000, fault.span.from};
  UsualValue round_trip;
  for (const auto& [span, sample] : leader.during(before)) {
    for (const record::Link& link : sample->links) round_trip.add(link.slowest_round_trip_us, span);
  }
  std::string command = "anchor-sim try --nodes " + std::to_string(servers);
  if (const std::uint64_t timeout_ms = leader.peak("election_timeout_ms", before)) {
    command += " --election-timeout " + std::to_string(timeout_ms) + "ms";
    // The default interval needs the default timeout.
    if (timeout_ms < 300)
      command += " --heartbeat-interval " + simulated_time(timeout_ms * 1000 / 6);
  }
  if (round_trip.get() != 0) command += " --rtt " + simulated_time(round_trip.get());
  if (leader.usual_sync_us != 0) command += " --disk " + simulated_time(leader.usual_sync_us);
  return command + " " + option;
}

Incident incident_of(const ClusterPast& past, const FoundFaults& found, const Episode& episode) {
  const Fault& fault = episode.fault;
  const Ms from = std::max<Ms>(episode.span.from, 0);
  const Span span{from, std::max(from + 1, std::min(episode.span.until, past.span.until))};
  const std::string_view runbook = row_of(fault.cause).runbook;
  Incident incident{
      .period = {static_cast<std::uint64_t>(span.from), static_cast<std::uint64_t>(span.until)},
      .effect = effects_text(past, episode.effects),
      .cause = fault.cause,
      .planned = runbook.empty(),
      .members = fault.members,
      .client = fault.client,
      .evidence = evidence_of(past, found, episode, span),
      .runbook = runbook.empty() ? "" : "docs/operate/runbooks.md#" + std::string(runbook),
      .what_if = what_if_command(past, episode)};
  if (incident.effect.empty()) incident.effect = no_effect_text(past, found, episode, span);
  return incident;
}

// Shorter times without a record get no note.
constexpr Ms kMuchLater = 120'000;

void add_notes_on_period(const ClusterPast& past, const FoundFaults& found, Span wanted,
                         std::vector<std::string>& notes) {
  if (past.span.length() < 0) return;
  if (const Ms late = past.span.from - wanted.from; wanted.from > 0 && late > kMuchLater)
    notes.push_back("nothing is recorded for the first " + length_text(late) + " of this period");
  if (!found.last_stop.all().empty()) {
    notes.emplace_back("the records end with a stop of all servers");
  } else if (const Ms early = wanted.until - past.span.until;
             wanted.until < kNever && early > kMuchLater) {
    notes.push_back("nothing is recorded for the last " + length_text(early) + " of this period");
  }
}

std::vector<std::string> notes_on(const ClusterPast& past, const FoundFaults& found, Span wanted) {
  std::vector<std::string> notes = past.notes;
  Names missing;
  for (const auto& [name, member] : past.members) {
    if (member.moments.empty()) {
      missing.push_back(name);
      continue;
    }
    const Ms late =
        member.moments.front().span.from - std::max(past.span.from, member.membership.from);
    if (late > kMuchLater)
      notes.push_back("the record of " + name + " begins " + length_text(late) +
                      " after the others");
    const Ms early =
        std::min(past.span.until, member.membership.until) - member.moments.back().span.until;
    if (early > kMuchLater && member.processes.back().run->ending == record::Ending::kUnknown)
      notes.push_back("the record of " + name + " ends " + length_text(early) +
                      " before the others");
    if (limited(member.usual_sync_us) >= monitor::kSlowSync / 1us)
      notes.push_back("the disk of " + name + " was slow all the time: syncs usually took " +
                      monitor::latency(member.usual_sync_us));
  }
  if (!missing.empty())
    notes.push_back("there are no figures of " + listed(missing) +
                    " for this period, so causes there cannot be seen");
  add_notes_on_period(past, found, wanted, notes);
  return notes;
}

}  // namespace
}  // namespace rules

std::string_view name_of(Cause cause) {
  return rules::row_of(cause).name;
}

Findings find_incidents(std::span<const record::Record> records, record::Period period) {
  const rules::ClusterPast past(records);
  // Several steps take time for each pair of members, and records may come from a damaged file.
  if (constexpr std::size_t kMostMembers = 256; past.members.size() > kMostMembers)
    return {.notes = {"the records name too many members to be examined; choose a shorter period"}};
  rules::FoundFaults found;
  find_downtime(past, found);
  find_reported_faults(past, found);
  find_slow_members(past, found);
  find_link_faults(past, found);
  const rules::Span wanted{rules::limited(period.from_ms), rules::limited(period.until_ms)};
  Findings findings{.notes = rules::notes_on(past, found, wanted)};
  for (const rules::Episode& episode : episodes_of(past, found)) {
    if (episode.span.overlaps(wanted))
      findings.incidents.push_back(rules::incident_of(past, found, episode));
  }
  return findings;
}

io::Json json_of(const Incident& incident) {
  return {{"from_ms", incident.period.from_ms}, {"until_ms", incident.period.until_ms},
          {"effect", incident.effect},          {"cause", name_of(incident.cause)},
          {"planned", incident.planned},        {"members", incident.members},
          {"client", incident.client},          {"evidence", incident.evidence},
          {"runbook", incident.runbook},        {"what_if", incident.what_if}};
}

}  // namespace anchor::incidents
