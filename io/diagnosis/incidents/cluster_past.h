// The records of a cluster on one axis of time, prepared for the rules' questions.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "io/diagnosis/health/troubles.h"
#include "io/diagnosis/incidents/time_spans.h"
#include "io/diagnosis/record/record.h"

namespace anchor::incidents::rules {

using monitor::listed;
using monitor::Names;
using record::Figure;
using record::Sample;

// A sample, with its time on the common axis.
struct Moment {
  Span span{};
  const Sample* sample = nullptr;
};

struct Process {
  Span span{};
  Ms shift = 0;  // from the record's times to the common axis
  const record::Run* run = nullptr;

  Ms time_of(std::uint64_t recorded_ms) const {
    return std::clamp(limited(recorded_ms) + shift, span.from, span.until);
  }
};

// Finds what a figure is in good times, even if a fault fills most of the period.
class UsualValue {
 public:
  // Ignores zero, which means that nothing was measured.
  void add(std::uint64_t value, Span span);
  // Returns zero if nothing was measured.
  std::uint64_t get() const;

 private:
  std::map<std::uint64_t, double> lengths_;
  double total_ = 0;
};

constexpr bool is_unusual(std::uint64_t value, std::uint64_t usual) {
  return value / 3 >= usual;
}

// A member without a record has only its name.
struct MemberPast {
  std::string name{};
  std::vector<Moment> moments{};  // disjoint and ascending
  std::vector<Process> processes{};
  Spans recorded{};
  Span membership{-kNever, kNever};
  std::uint64_t usual_sync_us = 0;
  std::uint64_t usual_write_us = 0;
  std::uint64_t usual_read_us = 0;

  std::span<const Moment> during(Span span) const;
  std::uint64_t peak(Figure figure, Span span) const;
  std::uint64_t peak(std::uint64_t (*measure)(const Sample&), Span span) const;
  // A sample that lies partly in the span counts in proportion.
  std::uint64_t sum(Figure figure, Span span) const;
  Spans when(const std::function<bool(const Sample&)>& holds) const;
  Spans when(Figure flag) const;
  bool is_recorded(Span span) const { return 2 * recorded.length_in(span) >= span.length(); }
  bool has_unusual_sync(const Sample& sample) const;
};

// A term of Raft that has had a leader.
struct LedTerm {
  std::string leader{};
  Ms began = kNever;
  bool handed_over = false;
  // When the new leader, and when the first witness of this term, lost the old leader.
  std::optional<Ms> leader_lost{};
  Ms witness_lost = 0;
};

// Refers to the records, which must outlive it.
struct ClusterPast {
  explicit ClusterPast(std::span<const record::Record> records);

  Names members_in(Span span) const;
  Names unrecorded_in(Span span) const;
  std::uint64_t peak(Figure figure, Span span) const;

  std::map<std::string, MemberPast> members;
  std::map<std::uint64_t, LedTerm> led_terms;
  Span span{kNever, 0};
  std::vector<std::string> notes;
};

bool has_name(const Names& names, const std::string& name);
// Keeps the names sorted and distinct.
void add_name(Names& names, const std::string& name);
// Returns "40 ms", "0.6 s" or "5m 03s".
std::string length_text(Ms length);

}  // namespace anchor::incidents::rules
