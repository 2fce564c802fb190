// Finds what slows a running member down: a client, its processor or its disk.
#include "io/diagnosis/health/client_load.h"
#include "io/diagnosis/incidents/found_faults.h"
#include "io/diagnosis/incidents/standstill.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/text/human_text.h"

namespace anchor::incidents::rules {
namespace {

// Returns the work of the cluster's busiest client before a rise at this time; zero if unknown.
std::uint64_t work_before(const ClusterPast& past, Ms time) {
  std::uint64_t most = 0;
  for (const auto& [name, member] : past.members) {
    const auto moments = member.during({time - kRecovery, time});
    if (moments.empty()) continue;
    std::uint64_t least = UINT64_MAX;
    for (const Moment& moment : moments) least = std::min(least, moment.sample->busiest.work);
    most = std::max({most, least, std::uint64_t{1}});
  }
  return most;
}

// Any fault makes requests queue up, and some client is always the busiest. So the load is a cause
// only if it rose when the trouble began, or if there is no other.
Fault overload_in(const ClusterPast& past, const MemberPast& member, Span span) {
  record::BusiestClient client;
  for (const Moment& moment : member.during(span)) {
    if (moment.sample->busiest.work > client.work) client = moment.sample->busiest;
  }
  const std::uint64_t before = work_before(past, span.from);
  Fault fault{.cause = Cause::kOverload,
              .span = span,
              .members = {member.name},
              .serious = before != 0 && is_unusual(client.work, before) && span.length() > kBlur,
              .delay_us = member.peak(request_us, span)};
  if (client.percent < 50 || client.kind == "others") {
    fault.evidence = {member.name + " was overloaded; no single client caused most of the work"};
    return fault;
  }
  fault.cause = Cause::kGreedyClient;
  fault.client = monitor::ClientLoad{.kind = client.kind, .name = client.name}.title();
  fault.evidence = {monitor::overload_text(fault.members, fault.client, monitor::Tense::kPast) +
                    ", with " + std::to_string(client.percent) + "% of the work and " +
                    monitor::short_number(static_cast<double>(client.requests)) +
                    " requests a second"};
  return fault;
}

void find_overloads(const ClusterPast& past, FoundFaults& found) {
  const auto is_strained = [](const Sample& sample) {
    return sample["overloaded"] != 0 || (is_busy(sample) && request_us(sample) >= kSlowRequestUs);
  };
  std::vector<Fault> faults;
  std::vector<Span> overloaded;
  for (const auto& [name, member] : past.members) {
    for (const Span span : Spans(member.when(is_strained).all(), kBlur)) {
      faults.push_back(overload_in(past, member, span));
      if (faults.back().serious) overloaded.push_back(span.widened(kRecovery, kRecovery));
    }
  }
  found.overloaded = Spans(std::move(overloaded));
  for (Fault& fault : joined_faults(std::move(faults))) found.faults.push_back(std::move(fault));
}

// If standstills repeat, the whole span counts as lost.
Standstill standstill_in(const MemberPast& member, Span span, bool repeats) {
  const std::uint64_t lost_ms = repeats ? static_cast<std::uint64_t>(span.length())
                                        : member.peak("standstill_us", span) / 1000;
  const std::uint64_t worked_us =
      repeats ? member.sum("loop_cpu_us", span) : member.peak("standstill_cpu_us", span);
  // Another thread reads the host's counters, so they may be one sample late.
  const Span widened = span.widened(0, kBlur);
  return {.lost_ms = lost_ms,
          .throttled_ms = member.sum("throttled_us", widened) / 1000,
          .memory_pressure_ms = member.sum("memory_pressure_us", widened) / 1000,
          .major_faults = member.sum("major_faults", span),
          .worked_ms = worked_us / 1000,
          .queued_ms = member.sum("run_queue_us", span) / 1000};
}

std::string standstill_cause_text(const MemberPast& member, Span span, const Standstill& lost) {
  using enum Standstill::Cause;
  const auto share = [&](std::uint64_t ms) {
    return " for " + length_text(limited(std::min(ms, lost.lost_ms))) + " of them";
  };
  switch (lost.cause()) {
    case kThrottling:
      return "its control group was throttled" + share(lost.throttled_ms);
    case kMemoryPressure:
      return "it waited for memory" + share(lost.memory_pressure_ms);
    case kPaging: {
      const std::uint64_t swapped = member.peak("swapped_bytes", span);
      return "it read " + std::to_string(lost.major_faults) + " pages of its memory from disk" +
             (swapped == 0 ? "" : ", and " + monitor::amount(swapped) + " were swapped out");
    }
    case kWork:
      return "its main thread was busy";
    case kOtherProcesses:
      return "it waited for a processor" + share(lost.queued_ms);
    case kUnknown:
      break;
  }
  if (member.peak("knows_throttling", span) == 0)
    return "it was paused, blocked or throttled; its kernel does not report throttling";
  return "it was not busy, throttled or swapping, so it was paused or blocked";
}

void add_standstill(const MemberPast& member, Span span, const FoundFaults& found,
                    std::vector<Fault>& faults) {
  using enum Standstill::Cause;
  Fault fault{.cause = Cause::kStandstill,
              .span = span,
              .members = {member.name},
              .delay_us = member.peak("standstill_us", span)};
  const Ms longest = limited(fault.delay_us / 1000);
  const bool repeats = span.length() >= longest + kLasting;
  const Standstill lost = standstill_in(member, span, repeats);
  const Standstill::Cause why = lost.cause();
  if ((why == kWork || why == kOtherProcesses) && found.overloaded.overlaps(span)) return;
  const bool is_long = fault.delay_us >= kLongDelayUs;
  const bool starved = member.peak("starved", span) != 0;
  fault.serious = is_long || (repeats && why != kWork && (why != kOtherProcesses || starved));
  if (why == kThrottling || (repeats && (why == kOtherProcesses || (why == kUnknown && !is_long))))
    fault.cause = Cause::kThrottled;
  std::string text = member.name + " stood still for " + length_text(longest);
  if (repeats) {
    text = (fault.cause == Cause::kThrottled
                ? monitor::starved_text(fault.members, monitor::Tense::kPast)
                : member.name + " stood still repeatedly") +
           " for " + length_text(span.length()) + " (timers up to " +
           monitor::latency(fault.delay_us) + " late)";
  } else if (longest >= 1000 && span.length() <= longest + kBlur) {
    // The sample was overdue, so it has ended with the standstill.
    fault.span.from = span.until - longest;
  }
  fault.evidence = {text + ": " + standstill_cause_text(member, span, lost)};
  faults.push_back(std::move(fault));
}

void find_standstills(const ClusterPast& past, FoundFaults& found) {
  std::vector<Fault> faults;
  for (const auto& [name, member] : past.members) {
    const Spans frozen =
        member.when([](const Sample& sample) { return sample["standstill_us"] >= kLongDelayUs; });
    const std::size_t first = faults.size();
    for (const Spans& spans : {frozen, member.when(is_late).without(frozen)}) {
      for (const Span span : spans.without(found.absent[name]))
        add_standstill(member, span, found, faults);
    }
    std::vector<Span> serious;
    for (const Fault& fault : std::span(faults).subspan(first)) {
      if (fault.serious) serious.push_back(fault.span);
    }
    found.hampered[name] = Spans(std::move(serious));
    found.absent[name] = found.absent[name].with(frozen);
  }
  for (Fault& fault : joined_faults(std::move(faults))) {
    if (fault.members.size() > 1 && fault.members == past.members_in(fault.span))
      fault.evidence.emplace_back(
          "all members were affected together: look for a machine or a limit that they share");
    found.faults.push_back(std::move(fault));
  }
}

Spans slow_syncs_of(const MemberPast& member) {
  std::vector<Span> slow;
  for (const auto& [span, sample] : member.moments) {
    if (!member.has_unusual_sync(*sample)) continue;
    for (const Span rest :
         Spans({span}).without(standstills_behind(member, span, sync_us(*sample))))
      slow.push_back(rest);
  }
  return Spans(std::move(slow));
}

void find_slow_disks(const ClusterPast& past, FoundFaults& found) {
  std::vector<Fault> faults;
  for (const auto& [name, member] : past.members) {
    const Spans slow =
        slow_syncs_of(member).without(found.hampered[name]).without(found.overloaded);
    for (const Span span : Spans(slow.all(), kBlur)) {
      const std::uint64_t longest = member.peak(sync_us, span);
      const bool lasts =
          slow.length_in(span) >= kLasting &&
          (member.peak("saves_snapshot", span) == 0 || member.peak("slow_disk", span) != 0);
      faults.push_back(
          {Cause::kSlowDisk, span, {name}, lasts || longest >= 2 * kLongDelayUs, longest});
    }
    found.hampered[name] = found.hampered[name].with(slow);
  }
  for (Fault& fault : joined_faults(std::move(faults))) {
    fault.evidence = {"syncs on " + listed(fault.members) + " took up to " +
                      monitor::latency(fault.delay_us)};
    found.faults.push_back(std::move(fault));
  }
}

}  // namespace

void find_slow_members(const ClusterPast& past, FoundFaults& found) {
  find_overloads(past, found);
  find_standstills(past, found);
  find_slow_disks(past, found);
}

}  // namespace anchor::incidents::rules
