// Records of an imagined cluster, with the side effects that real faults have on other figures.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/diagnosis/incidents/symptoms.h"
#include "io/diagnosis/record/record.h"

namespace anchor::incidents {

// The members n1, n2, ... serve a light load for ten minutes, and n1 leads.
class StagedRecords {
 public:
  using Figure = record::Figure;
  using Sample = record::Sample;
  struct Seconds {
    int from = 0;
    int until = 600;
  };
  static constexpr int kAll = 0;

  explicit StagedRecords(int size) {
    for (int member = 1; member <= size; ++member) {
      Sample sample{.length_ms = 1000, .busiest = {"user", "app", 50, 500, 100}};
      sample["writes"] = 50;
      sample["write_p99_us"] = 4000;
      sample["slowest_sync_us"] = 2000;
      sample["election_timeout_ms"] = 300;
      sample["knows_throttling"] = 1;
      sample["leads"] = member == 1 ? 1 : 0;
      for (int peer = 1; peer <= size; ++peer) {
        if (peer != member)
          sample.links.push_back(
              {.peer = name(peer), .slowest_round_trip_us = 400, .clock_error_ms = 1});
      }
      record::Run run{.started_ms = at(-1000), .last_ms = at(600)};
      for (int second = 1; second <= 600; ++second)
        run.samples.emplace_back(sample).end_ms = at(second);
      records.push_back({.member = name(member), .runs = {run}});
    }
  }

  static std::uint64_t at(std::int64_t second) { return 1'800'000'000'000 + second * 1000; }
  static std::string name(int member) { return "n" + std::to_string(member); }
  record::Run& run(int member) { return records[member - 1].runs.back(); }

  void change(int member, Seconds time, const std::function<void(Sample&)>& edit) {
    for (record::Record& record : records) {
      if (member != kAll && record.member != name(member)) continue;
      for (record::Run& each : record.runs) {
        const auto after = [&](int second) {
          return std::ranges::upper_bound(each.samples, at(second), {}, &Sample::end_ms);
        };
        std::for_each(after(time.from), after(time.until), edit);
      }
    }
  }
  void set(int member, Seconds time, Figure figure, std::uint64_t value) {
    change(member, time, [&](Sample& sample) { sample[figure] = value; });
  }
  void change_links(int from, int to, Seconds time,
                    const std::function<void(record::Link&)>& edit) {
    change(from, time, [&](Sample& sample) {
      for (record::Link& link : sample.links) {
        if (to == kAll || link.peer == name(to)) edit(link);
      }
    });
  }
  void delay(int one, int other, Seconds time, std::uint64_t us, std::uint64_t pending_us = 0) {
    const auto edit = [&](record::Link& link) {
      link.slowest_round_trip_us = us;
      link.oldest_pending_us = pending_us;
    };
    change_links(one, other, time, edit);
    change_links(other, one, time, edit);
  }
  void cut(int one, int other, Seconds time) { delay(one, other, time, 0, 2'000'000); }
  void drop(int member, Seconds time) {
    std::erase_if(run(member).samples, [&](const Sample& sample) {
      return sample.end_ms > at(time.from) && sample.end_ms <= at(time.until);
    });
  }
  void unlist(int member, Seconds time) {
    change(kAll, time, [&](Sample& sample) {
      std::erase_if(sample.links,
                    [&](const record::Link& link) { return link.peer == name(member); });
    });
  }
  void freeze(int member, Seconds time) {
    cut(member, kAll, time);
    drop(member, {time.from, time.until - 1});
    change(member, time, [&](Sample& sample) {
      sample.length_ms = at(time.until) - at(time.from);
      sample["standstill_us"] = sample["slowest_sync_us"] = sample.length_ms * 1000;
    });
  }
  void end(int member, Seconds time, record::Ending ending) {
    cut(member, kAll, {time.from, time.until + 1});
    const record::Run next{
        .started_ms = at(time.until), .last_ms = at(600), .samples = run(member).samples};
    drop(member, {time.from});
    run(member).last_ms = at(time.from);
    run(member).ending = ending;
    if (time.until == 600) return;
    records[member - 1].runs.push_back(next);
    drop(member, {0, time.until});
  }
  void elect(int member, int second, bool handed_over = false) {
    set(kAll, {second}, "leads", 0);
    set(member, {second}, "leads", 1);
    run(member).leader_changes.push_back({at(second) + 300, ++term_, "", true, handed_over});
    run(member).leader_changes.push_back(
        {at(second) + 600, term_, name(member), false, handed_over});
  }
  // The member's record keeps the times of its own clock, as it does for small differences.
  void advance_clock(int member, std::int64_t ms) {
    change_links(kAll, member, {}, [&](record::Link& link) { link.clock_ahead_ms = ms; });
    change_links(member, kAll, {}, [&](record::Link& link) { link.clock_ahead_ms = -ms; });
    record::for_each_time(run(member), [&](std::uint64_t& time) { time += ms; });
  }

  // Merges as many samples as a reader may.
  void condense() {
    for (record::Record& record : records) {
      for (record::Run& each : record.runs) {
        std::vector<Sample> merged;
        for (const Sample& sample : each.samples) {
          if (!merged.empty() && merged.back().end_ms + sample.length_ms == sample.end_ms &&
              symptoms_of(merged.back()) == symptoms_of(sample)) {
            merged.back().merge(sample);
          } else {
            merged.push_back(sample);
          }
        }
        each.samples = std::move(merged);
      }
    }
  }

  std::vector<record::Record> records;

 private:
  std::uint64_t term_ = 1;
};

}  // namespace anchor::incidents
