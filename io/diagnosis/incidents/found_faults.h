// Faults are found in the order in which they can mimic each other: downtime, load, standstills,
// disks, links. Each step leaves out the symptoms that an earlier step explains.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/diagnosis/incidents/cluster_past.h"
#include "io/diagnosis/incidents/incident.h"

namespace anchor::incidents::rules {

// A mild symptom is an incident if it lasts this long.
inline constexpr Ms kLasting = 2800;
// Members have connected again this long after a fault.
inline constexpr Ms kRecovery = 3000;

using LinkEnds = std::pair<std::string, std::string>;

struct Fault {
  Cause cause = Cause::kUnknown;
  Span span{};
  Names members{};
  // Other faults are reported only if they explain something that clients have noticed.
  bool serious = true;
  std::uint64_t delay_us = 0;  // the longest standstill, sync or round trip
  std::vector<std::string> evidence{};
  std::string client{};
  std::set<LinkEnds> links{};
};

struct FoundFaults {
  std::vector<Fault> faults;
  // When a member could not answer at all, and when it could answer only slowly.
  std::map<std::string, Spans> absent;
  std::map<std::string, Spans> hampered;
  Spans all_down;
  Spans last_stop;  // of all servers, at the end of the records
  Spans overloaded;
  Spans odd_links;  // without an explanation
};

// Call these in this order.
void find_downtime(const ClusterPast& past, FoundFaults& found);
void find_reported_faults(const ClusterPast& past, FoundFaults& found);
void find_slow_members(const ClusterPast& past, FoundFaults& found);
void find_link_faults(const ClusterPast& past, FoundFaults& found);

// Returns one fault for each group that has one cause, overlaps, and begins at about the same time.
std::vector<Fault> joined_faults(std::vector<Fault> faults);
// Returns when the member stood still for long enough to explain a delay in the span.
Spans standstills_behind(const MemberPast& member, Span span, std::uint64_t delay_us);

}  // namespace anchor::incidents::rules
