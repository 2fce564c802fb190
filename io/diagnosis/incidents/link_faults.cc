// Finds the links that were cut or slow although both of their ends were well.
#include "io/diagnosis/incidents/found_faults.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/text/human_text.h"

namespace anchor::incidents::rules {
namespace {

// What one end has seen of a link in one sample.
struct Sighting {
  Span span;
  const record::Link* link;
};

struct LinkTrouble {
  LinkEnds ends{};
  Span span{};
  Ms length = 0;  // without pauses
  // Sums over both ends.
  double silent_ms = 0;
  double slow_ms = 0;
  std::uint64_t longest_us = 0;
  std::uint64_t usual_us = 0;

  bool is_serious() const { return length >= kLasting || (silent_ms > 0 && length > 1500); }
};

// Returns when a new member, which has not answered yet, is awaited.
Spans first_wait(const ClusterPast& past, const LinkEnds& ends,
                 const std::vector<Sighting>& sightings) {
  constexpr Ms kPatience = 600'000;
  const Ms added = std::max(past.members.at(ends.first).membership.from,
                            past.members.at(ends.second).membership.from);
  Span wait{kNever, kNever};
  for (const auto& [span, link] : sightings) {
    wait.from = std::min(wait.from, span.from);
    if (!is_silent(*link)) wait.until = std::min(wait.until, span.from);
  }
  if (added != -kNever) wait.until = std::min(wait.until, added + kPatience);
  return added != -kNever || wait.length() < kPatience / 10 ? Spans({wait}) : Spans();
}

void add_troubles(const ClusterPast& past, const FoundFaults& found, const LinkEnds& ends,
                  const std::vector<Sighting>& sightings, std::vector<LinkTrouble>& troubles) {
  UsualValue usual;
  for (const auto& [span, link] : sightings) usual.add(link->slowest_round_trip_us, span);
  const std::uint64_t usual_us = usual.get();
  const Spans absent = found.absent.at(ends.first)
                           .with(found.absent.at(ends.second))
                           .widened(kBlur, kRecovery)
                           .with(first_wait(past, ends, sightings));
  const Spans hampered = found.hampered.at(ends.first)
                             .with(found.hampered.at(ends.second))
                             .widened(kBlur, 2 * kBlur)
                             .with(found.overloaded);
  std::vector<Sighting> odd;
  std::vector<Span> times;
  for (const auto& [span, link] : sightings) {
    const std::uint64_t delay_us = round_trip_us(*link);
    if (!is_silent(*link) && !(is_slow(*link) && is_unusual(delay_us, usual_us))) continue;
    Spans rest = Spans({span}).without(absent);
    if (!link->disconnected) {
      rest = rest.without(hampered)
                 .without(standstills_behind(past.members.at(ends.first), span, delay_us))
                 .without(standstills_behind(past.members.at(ends.second), span, delay_us));
    }
    for (const Span part : rest) {
      odd.push_back({part, link});
      times.push_back(part);
    }
  }
  const Spans exact(times);
  std::map<Ms, LinkTrouble> by_end;
  for (const Span span : Spans(times, kBlur))
    by_end[span.until] = {
        .ends = ends, .span = span, .length = exact.length_in(span), .usual_us = usual_us};
  for (const auto& [span, link] : odd) {
    LinkTrouble& trouble = by_end.lower_bound(span.until)->second;
    trouble.longest_us = std::max(trouble.longest_us, round_trip_us(*link));
    if (is_silent(*link)) {
      trouble.silent_ms += static_cast<double>(span.length());
    } else if (link->slowest_round_trip_us >= link->oldest_pending_us / 2) {
      trouble.slow_ms += static_cast<double>(span.length());
    }
  }
  for (auto& [time, trouble] : by_end) troubles.push_back(std::move(trouble));
}

// Returns the members that are an end of every link: both ends of a single link.
Names common_ends(const std::set<LinkEnds>& links) {
  Names common{links.begin()->first, links.begin()->second};
  for (const LinkEnds& ends : links)
    std::erase_if(
        common, [&](const std::string& name) { return name != ends.first && name != ends.second; });
  return common;
}

std::string between_text(const Fault& fault) {
  Names parts;
  const bool has_hub = fault.members.size() == 1;
  for (const auto& [one, other] : fault.links)
    parts.push_back(!has_hub                       ? "between " + one + " and " + other
                    : one == fault.members.front() ? other
                                                   : one);
  return (has_hub ? "from " + fault.members.front() + " to " : "") + listed(parts);
}

// Without the record of one end, a fault of that member looks like a fault of its links.
void allow_for_missing_records(const ClusterPast& past, Fault& fault) {
  Names missing;
  Names witnesses;
  for (const auto& [one, other] : fault.links) {
    for (const std::string& name : {one, other})
      add_name(past.members.at(name).is_recorded(fault.span) ? witnesses : missing, name);
  }
  const bool has_hub = fault.members.size() == 1 && has_name(witnesses, fault.members.front());
  if (missing.empty() || (has_hub && witnesses.size() > 1)) return;
  const bool silent = fault.cause == Cause::kCutLink;
  fault.cause = silent ? Cause::kUnreachable : Cause::kUnknown;
  fault.members = witnesses.size() > 1 ? missing : Names();
  if (silent) {
    const bool still = fault.span.until >= past.span.until - kRecovery;
    fault.evidence = {listed(missing) + " did not answer " +
                      (witnesses.empty() ? "" : listed(witnesses) + " ") + "for " +
                      length_text(fault.span.length()) +
                      (still ? ", up to the end of the records" : "")};
  }
  fault.evidence.emplace_back(
      "the records do not tell a fault of a server from one of the network");
}

Fault fault_of_links(const ClusterPast& past, std::span<const LinkTrouble> troubles) {
  const LinkTrouble& worst = *std::ranges::max_element(troubles, {}, &LinkTrouble::length);
  Fault fault{.span = worst.span, .serious = worst.is_serious()};
  double silent_ms = 0;
  double slow_ms = 0;
  for (const LinkTrouble& trouble : troubles) {
    if (!trouble.is_serious() && 3 * trouble.length < worst.length) continue;
    fault.span.include(trouble.span);
    fault.links.insert(trouble.ends);
    fault.delay_us = std::max(fault.delay_us, trouble.longest_us);
    silent_ms += trouble.silent_ms;
    slow_ms += trouble.slow_ms;
  }
  fault.members = common_ends(fault.links);
  const bool one = fault.links.size() == 1;
  if (2 * silent_ms > slow_ms) {
    fault.cause = Cause::kCutLink;
    fault.delay_us = static_cast<std::uint64_t>(fault.span.length()) * 1000;
    fault.evidence = {(one ? "the link " : "the links ") + between_text(fault) +
                      (one ? " was" : " were") + " cut for " + length_text(fault.span.length())};
  } else {
    fault.cause = Cause::kSlowLink;
    fault.evidence = {"round trips " + between_text(fault) + " took up to " +
                      monitor::latency(fault.delay_us) +
                      (worst.usual_us == 0 ? "" : ", usually " + monitor::latency(worst.usual_us))};
  }
  allow_for_missing_records(past, fault);
  return fault;
}

}  // namespace

void find_link_faults(const ClusterPast& past, FoundFaults& found) {
  std::map<LinkEnds, std::vector<Sighting>> sightings;
  for (const auto& [name, member] : past.members) {
    for (const auto& [span, sample] : member.moments) {
      for (const record::Link& link : sample->links)
        sightings[std::minmax(name, link.peer)].push_back({span, &link});
    }
  }
  std::vector<LinkTrouble> troubles;
  for (const auto& [ends, seen] : sightings) add_troubles(past, found, ends, seen, troubles);
  std::ranges::stable_sort(troubles, {}, [](const LinkTrouble& each) { return each.span.from; });
  std::vector<Span> odd;
  for (auto first = troubles.begin(); first != troubles.end();) {
    Span group = first->span;
    auto last = first;
    for (; last != troubles.end() &&
           last->span.from <= std::min(group.until, group.from + 2 * kRecovery);
         ++last)
      group.include(last->span);
    found.faults.push_back(fault_of_links(past, {first, last}));
    odd.push_back(group);
    first = last;
  }
  found.odd_links = Spans(std::move(odd));
}

}  // namespace anchor::incidents::rules
