// Finds the times between the processes of a member: kills, crashes and restarts.
#include <utility>

#include "io/diagnosis/incidents/found_faults.h"
#include "io/diagnosis/incidents/symptoms.h"

namespace anchor::incidents::rules {
namespace {

using record::Ending;

// The longest pause between two steps of one restart of several servers.
constexpr Ms kNextRestart = 600'000;
constexpr Ms kNextStop = 60'000;

struct Downtime {
  std::string member;
  Span span;
  const record::Run* before;
  const record::Run* after;  // null if the member has not started again
};

std::vector<Downtime> downtimes_of(const MemberPast& member) {
  std::vector<Downtime> downtimes;
  for (std::size_t i = 0; i < member.processes.size(); ++i) {
    const Process& process = member.processes[i];
    const Ms end = process.span.until;
    if (end >= member.membership.until - kBlur) break;
    if (i + 1 < member.processes.size()) {
      const Process& next = member.processes[i + 1];
      downtimes.push_back(
          {member.name, {end, std::max(end + 1, next.span.from)}, process.run, next.run});
    } else if (process.run->ending != Ending::kUnknown) {
      downtimes.push_back({member.name, {end, member.membership.until}, process.run, nullptr});
    }
  }
  return downtimes;
}

// Returns whether a server with this name had answered, and has failed as leader in the span.
bool failed_as_leader(const ClusterPast& past, const std::string& name, Span span) {
  const auto answers = [&](const record::Link& link) {
    return link.peer == name && !is_silent(link);
  };
  // The records may begin after that server's election.
  std::string last_leader = name;
  for (const auto& [number, term] : past.led_terms) {
    const bool follows_it = std::exchange(last_leader, term.leader) == name;
    const auto winner = past.members.find(term.leader);
    if (!follows_it || term.handed_over || winner == past.members.end() ||
        !span.overlaps({term.began, term.began + 1}))
      continue;
    // A leader with a record is not the server in question.
    if (past.peak("leads", {term.began - kRecovery, term.began - kBlur}) != 0) continue;
    for (const Moment& moment : winner->second.during({-kNever, term.began - kBlur})) {
      if (std::ranges::any_of(moment.sample->links, answers)) return true;
    }
  }
  return false;
}

std::pair<Cause, std::string> ending_of(const record::Run& run) {
  switch (run.ending) {
    case Ending::kStopped:
      return {Cause::kRestart, " was stopped on request"};
    case Ending::kFailed:
      return {Cause::kCrashed, " exited with code " + std::to_string(run.code)};
    case Ending::kCrashed:
      return {Cause::kCrashed, " crashed with signal " + std::to_string(run.code)};
    case Ending::kKilled:
      return {Cause::kKilled, " was killed, as by kill -9 or for lack of memory"};
    case Ending::kMachineRestarted:
      return {Cause::kKilled, " ended when its machine restarted or lost power"};
    case Ending::kUnknown:
      break;
  }
  return {Cause::kUnreachable, " ended for a reason that its record does not tell"};
}

std::string new_version_text(const Downtime& down) {
  if (down.after == nullptr || down.after->version == down.before->version) return "";
  return "; the version changed from " + down.before->version + " to " + down.after->version;
}

Fault fault_of(const Downtime& down) {
  auto [cause, text] = ending_of(*down.before);
  if (down.after != nullptr) {
    text += ", and started again after " + length_text(down.span.length());
  } else {
    text += down.span.until == kNever ? ", and is still down at the end of the records"
                                      : ", and was later removed";
  }
  return {.cause = cause,
          .span = down.span,
          .members = {down.member},
          .evidence = {down.member + text + new_version_text(down)}};
}

// Takes the stops that have left no server running out of the list.
void take_full_stops(std::vector<Downtime>& stops, FoundFaults& found) {
  std::map<Ms, Fault> restarts;
  std::erase_if(stops, [&](const Downtime& stop) {
    const auto outages = found.all_down.overlapping(stop.span);
    if (outages.empty() || outages.front().from > stop.span.from + kNextStop) return false;
    const Span outage = outages.front();
    if (outage.until == kNever) {
      found.last_stop = found.last_stop.with(Spans({stop.span.blurred()}));
      return true;
    }
    Fault& fault = restarts.try_emplace(outage.from, Fault{Cause::kRestart, outage}).first->second;
    const bool returns = stop.span.until <= outage.until + kNextRestart;
    if (returns) fault.span.include(stop.span);
    add_name(fault.members, stop.member);
    fault.evidence = {"all servers were stopped, and started again after " +
                      length_text(outage.length()) + new_version_text(stop)};
    if (fault.members.size() == 1) fault.evidence = fault_of(stop).evidence;
    return returns;
  });
  for (auto& [time, fault] : restarts) found.faults.push_back(std::move(fault));
}

void add_restarts(const std::vector<Downtime>& stops, FoundFaults& found) {
  std::vector<Fault> restarts;
  for (const Downtime& stop : stops) {
    // Stopping a server just before its removal is part of the removal.
    if (stop.after == nullptr && stop.span.length() < kNextStop) continue;
    const Ms pause = restarts.empty() ? -1 : stop.span.from - restarts.back().span.until;
    if (pause < 0 || pause > kNextRestart || stop.after == nullptr ||
        has_name(restarts.back().members, stop.member)) {
      restarts.push_back(fault_of(stop));
      continue;
    }
    Fault& rolling = restarts.back();
    rolling.cause = Cause::kRollingRestart;
    rolling.span.include(stop.span);
    add_name(rolling.members, stop.member);
    rolling.evidence = {"a rolling restart of " + listed(rolling.members) + " took " +
                        length_text(rolling.span.length()) + new_version_text(stop)};
  }
  for (Fault& fault : joined_faults(std::move(restarts))) found.faults.push_back(std::move(fault));
}

}  // namespace

void find_downtime(const ClusterPast& past, FoundFaults& found) {
  std::vector<Downtime> stops;
  std::vector<Fault> failures;
  std::vector<Span> maybe_up;
  for (const auto& [name, member] : past.members) {
    std::vector<Span> spans;
    for (const Downtime& down : downtimes_of(member)) {
      spans.push_back(down.span);
      if (down.before->ending == Ending::kStopped) {
        stops.push_back(down);
      } else {
        failures.push_back(fault_of(down));
      }
    }
    for (const Span span : Spans({member.membership}).without(Spans(spans)))
      maybe_up.push_back(span);
    if (!member.processes.empty()) {
      // Before its record begins, a server is about to join, or is upgraded from a version without
      // a record. But it may also take the name of a leader that has failed.
      const Ms start = member.processes.front().span.from;
      const Span before{start - kNextStop, start};
      if (!failed_as_leader(past, name, before)) spans.push_back(before);
    }
    spans.push_back({member.membership.until, kNever});
    found.absent[name] =
        Spans(std::move(spans)).with(member.when("stopping")).with(member.when("repairing"));
  }
  found.all_down = Spans({Span{past.span.from, kNever}}).without(Spans(std::move(maybe_up)));
  std::ranges::stable_sort(stops, {}, [](const Downtime& stop) { return stop.span.from; });
  take_full_stops(stops, found);
  add_restarts(stops, found);
  for (Fault& fault : joined_faults(std::move(failures))) found.faults.push_back(std::move(fault));
}

}  // namespace anchor::incidents::rules
