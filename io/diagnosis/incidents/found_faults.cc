#include "io/diagnosis/incidents/found_faults.h"

#include <tuple>

namespace anchor::incidents::rules {

std::vector<Fault> joined_faults(std::vector<Fault> faults) {
  const auto kind = [](const Fault& fault) {
    return std::tie(fault.cause, fault.serious, fault.client);
  };
  std::ranges::stable_sort(
      faults, {}, [&](const Fault& fault) { return std::pair(kind(fault), fault.span.from); });
  std::vector<Fault> joined;
  for (Fault& fault : faults) {
    if (joined.empty() || kind(joined.back()) != kind(fault) ||
        !joined.back().span.overlaps(fault.span) ||
        fault.span.from > joined.back().span.from + kRecovery) {
      joined.push_back(std::move(fault));
      continue;
    }
    Fault& group = joined.back();
    group.span.include(fault.span);
    group.delay_us = std::max(group.delay_us, fault.delay_us);
    for (const std::string& name : fault.members) add_name(group.members, name);
    if (constexpr std::size_t kMostLines = 16; group.evidence.size() >= kMostLines) continue;
    for (const std::string& line : fault.evidence) add_name(group.evidence, line);
  }
  return joined;
}

Spans standstills_behind(const MemberPast& member, Span span, std::uint64_t delay_us) {
  std::vector<Span> spans;
  for (const Moment& moment : member.during(span.blurred())) {
    if ((*moment.sample)["standstill_us"] >= delay_us / 2) spans.push_back(moment.span.blurred());
  }
  return Spans(std::move(spans));
}

}  // namespace anchor::incidents::rules
