#include "io/incidents/what_if_command.h"

namespace anchor::incidents::rules {
namespace {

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

}  // namespace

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

}  // namespace anchor::incidents::rules
