#include "io/diagnosis/incidents/cluster_past.h"

#include <cstdlib>
#include <optional>

#include "core/base/text.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/text/human_text.h"

namespace anchor::incidents::rules {
namespace {

// Adjacent samples may be this far apart, since two clocks date them.
constexpr Ms kSeam = 200;
constexpr Ms kLongGap = 5000;

Ms lower_median(std::vector<Ms> values) {
  std::ranges::sort(values);
  return values[(values.size() - 1) / 2];
}

// Returns how far the median of the members' clocks is ahead of the sample's time; nullopt if too
// few are known. All members find the same clock, so no record has to serve as the reference.
std::optional<Ms> median_clock(const Sample& sample) {
  std::vector<Ms> clocks{limited(sample["clock_ahead_ms"]) - limited(sample["clock_behind_ms"])};
  Ms error = 0;
  for (const record::Link& link : sample.links) {
    if (link.clock_error_ms == 0) continue;
    clocks.push_back(std::clamp(link.clock_ahead_ms, -kNever, kNever));
    error = std::max(error, limited(link.clock_error_ms));
  }
  if (clocks.size() < (sample.links.size() == 1 ? 2U : 3U)) return std::nullopt;
  const Ms median = lower_median(std::move(clocks));
  return std::abs(median) > error ? median : 0;
}

std::optional<Ms> shift_of(const record::Run& run) {
  std::vector<Ms> shifts;
  for (const Sample& sample : run.samples) {
    if (const auto shift = median_clock(sample)) shifts.push_back(*shift);
  }
  if (shifts.empty()) return std::nullopt;
  return lower_median(std::move(shifts));
}

std::vector<Moment> moments_of(const record::Run& run, Ms shift) {
  std::vector<Moment> moments;
  for (const Sample& sample : run.samples) {
    const Ms end = limited(sample.end_ms) + shift;
    moments.push_back({{end - limited(sample.length_ms), end}, &sample});
  }
  // A server uses its own clock until it knows the majority's.
  const auto knows = std::ranges::find_if(
      moments, [](const Moment& moment) { return median_clock(*moment.sample).has_value(); });
  if (knows == moments.end() || !has_wrong_clock(*knows->sample)) return moments;
  for (auto next = knows; next != moments.begin() && next->span.from > 0; --next) {
    Span& span = std::prev(next)->span;
    span = {next->span.from - span.length(), next->span.from};
  }
  return moments;
}

void add_process(MemberPast& member, const record::Run& run, Ms shift) {
  const std::vector<Moment> moments = moments_of(run, shift);
  Span span{limited(run.started_ms) + shift, limited(run.last_ms) + shift};
  if (!moments.empty()) {
    const bool overlaps =
        !member.processes.empty() && span.from < member.processes.back().span.until;
    if (overlaps || span.from > moments.front().span.until) span.from = moments.front().span.from;
    span.until = std::max(span.until, moments.back().span.until);
  }
  span.until = std::max(span.from, span.until);
  member.processes.push_back({span, shift, &run});
  member.moments.insert(member.moments.end(), moments.begin(), moments.end());
}

void add_record(MemberPast& member, const record::Record& record, std::vector<std::string>& notes) {
  Ms shift = 0;
  Ms largest_shift = 0;
  Ms gaps = 0;
  for (const record::Run& run : record.runs) {
    shift = shift_of(run).value_or(shift);
    largest_shift = std::max(largest_shift, std::abs(shift));
    const std::size_t first = member.moments.size();
    add_process(member, run, shift);
    for (std::size_t i = first + 1; i < member.moments.size(); ++i) {
      const Ms gap = std::abs(member.moments[i].span.from - member.moments[i - 1].span.until);
      if (gap >= kLongGap) gaps = std::min(gaps + gap, kNever);
    }
  }
  const auto note = [&](const std::string& text) {
    notes.push_back("the record of " + record.member + text);
  };
  if (largest_shift >= kSeam)
    note(" was moved by up to " + length_text(largest_shift) + " to match the other clocks");
  if (gaps > 0)
    note(" skips " + length_text(gaps) + ": the server could not write it, or its clock jumped");
  if (record.damaged_bytes > 0)
    note(" is damaged: " + monitor::amount(record.damaged_bytes) + " could not be read");
  if (record.dropped_events > 0)
    note(" lacks " + grouped(record.dropped_events) +
         " of its events, because there were too many");
}

// Only a leader is sure to know the members.
void find_memberships(std::map<std::string, MemberPast>& members) {
  std::map<std::string, Span> named;
  Span led{kNever, 0};
  for (const auto& [name, member] : members) {
    for (const auto& [span, sample] : member.moments) {
      if ((*sample)["leads"] == 0) continue;
      led.include(span);
      named.try_emplace(name, span).first->second.include(span);
      for (const record::Link& link : sample->links)
        named.try_emplace(link.peer, span).first->second.include(span);
    }
  }
  for (const auto& [name, span] : named) {
    if (span.from > led.from) members[name].membership.from = span.from;
    if (span.until < led.until - kBlur) members[name].membership.until = span.until;
  }
}

void settle_moments(MemberPast& member) {
  std::ranges::stable_sort(member.moments, {},
                           [](const Moment& moment) { return moment.span.until; });
  std::erase_if(member.moments,
                [&](const Moment& moment) { return !moment.span.overlaps(member.membership); });
  UsualValue sync;
  UsualValue write;
  UsualValue read;
  Ms last = -kNever;
  for (auto& [span, sample] : member.moments) {
    if (span.from < last + kSeam) span.from = last;
    last = span.until;
    sync.add((*sample)["slowest_sync_us"], span);
    write.add((*sample)["write_p99_us"], span);
    read.add((*sample)["read_p99_us"], span);
  }
  member.usual_sync_us = sync.get();
  member.usual_write_us = write.get();
  member.usual_read_us = read.get();
  member.recorded = member.when([](const Sample&) { return true; });
}

std::map<std::uint64_t, LedTerm> find_led_terms(const std::map<std::string, MemberPast>& members) {
  std::map<std::uint64_t, LedTerm> terms;
  for (const auto& [name, member] : members) {
    for (const Process& process : member.processes) {
      Ms lost = kNever;
      for (const record::LeaderChange& change : process.run->leader_changes) {
        const Ms time = process.time_of(change.time_ms);
        LedTerm& term = terms[change.term];
        term.handed_over |= change.handed_over && (change.campaigns || !change.leader.empty());
        lost = std::min(lost, time);
        if (change.leader.empty()) continue;
        term.leader = change.leader;
        if (time < term.began) term.witness_lost = lost;
        term.began = std::min(term.began, time);
        if (change.leader == name && !term.leader_lost) term.leader_lost = lost;
        lost = kNever;
      }
    }
  }
  std::erase_if(terms, [](const auto& term) { return term.second.leader.empty(); });
  return terms;
}

}  // namespace

void UsualValue::add(std::uint64_t value, Span span) {
  if (value == 0) return;
  lengths_[value] += static_cast<double>(span.length());
  total_ += static_cast<double>(span.length());
}

std::uint64_t UsualValue::get() const {
  double below = 0;
  for (const auto& [value, length] : lengths_) {
    below += length;
    if (below >= total_ / 8) return value;
  }
  return 0;
}

std::span<const Moment> MemberPast::during(Span span) const {
  const auto first = std::ranges::partition_point(
      moments, [&](const Moment& moment) { return moment.span.until <= span.from; });
  return {first, std::partition_point(first, moments.end(), [&](const Moment& moment) {
            return moment.span.from < span.until;
          })};
}

std::uint64_t MemberPast::peak(Figure figure, Span span) const {
  std::uint64_t most = 0;
  for (const Moment& moment : during(span)) most = std::max(most, (*moment.sample)[figure]);
  return most;
}

std::uint64_t MemberPast::peak(std::uint64_t (*measure)(const Sample&), Span span) const {
  std::uint64_t most = 0;
  for (const Moment& moment : during(span)) most = std::max(most, measure(*moment.sample));
  return most;
}

std::uint64_t MemberPast::sum(Figure figure, Span span) const {
  double total = 0;
  for (const auto& [whole, sample] : during(span)) {
    const Ms part = std::min(whole.until, span.until) - std::max(whole.from, span.from);
    if (part <= 0) continue;
    total += static_cast<double>(part) / static_cast<double>(whole.length()) *
             static_cast<double>((*sample)[figure]);
  }
  return static_cast<std::uint64_t>(std::min(total, static_cast<double>(kNever)));
}

Spans MemberPast::when(const std::function<bool(const Sample&)>& holds) const {
  std::vector<Span> spans;
  for (const auto& [span, sample] : moments) {
    if (holds(*sample)) spans.push_back(span);
  }
  return Spans(std::move(spans));
}

Spans MemberPast::when(Figure flag) const {
  return when([flag](const Sample& sample) { return sample[flag] != 0; });
}

bool MemberPast::has_unusual_sync(const Sample& sample) const {
  return has_slow_sync(sample) &&
         is_unusual(sync_us(sample), std::min(usual_sync_us, kLongDelayUs / 2));
}

ClusterPast::ClusterPast(std::span<const record::Record> records) {
  for (const record::Record& record : records) {
    MemberPast& member = members[record.member];
    if (!member.processes.empty()) {
      notes.push_back("there are several records of " + record.member + "; only the first is used");
      continue;
    }
    add_record(member, record, notes);
    for (const Moment& moment : member.moments) {
      span.include(moment.span);
      for (const record::Link& link : moment.sample->links) members.try_emplace(link.peer);
    }
  }
  find_memberships(members);
  for (auto& [name, member] : members) {
    member.name = name;
    settle_moments(member);
  }
  led_terms = find_led_terms(members);
}

Names ClusterPast::members_in(Span time) const {
  Names names;
  for (const auto& [name, member] : members) {
    if (member.membership.overlaps(time)) names.push_back(name);
  }
  return names;
}

Names ClusterPast::unrecorded_in(Span time) const {
  Names names = members_in(time);
  std::erase_if(names, [&](const std::string& name) { return members.at(name).is_recorded(time); });
  return names;
}

std::uint64_t ClusterPast::peak(Figure figure, Span time) const {
  std::uint64_t most = 0;
  for (const auto& [name, member] : members) most = std::max(most, member.peak(figure, time));
  return most;
}

bool has_name(const Names& names, const std::string& name) {
  return std::ranges::contains(names, name);
}

void add_name(Names& names, const std::string& name) {
  const auto place = std::ranges::lower_bound(names, name);
  if (place == names.end() || *place != name) names.insert(place, name);
}

std::string length_text(Ms length) {
  if (length >= 100 && length < 1000) return "0." + std::to_string(length / 100) + " s";
  return monitor::span_of_time(std::clamp<Ms>(length, 0, kNever >> 4) * 1ms);
}

}  // namespace anchor::incidents::rules
