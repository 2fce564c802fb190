#pragma once

#include <map>
#include <optional>

#include "core/base/time.h"
#include "core/raft/types/configuration.h"

namespace anchor {

// Finds the cluster's time: the time of day on which a quorum of the voters agree. It dates the log
// and ends logins; consensus, leases and locks do not depend on it.
//
// A clock is kept as its offset: its Unix time minus this server's Instant. So what is known about
// the other clocks stays true when this server's wall clock jumps.
class WallClocks {
 public:
  // Clocks agree if they differ by at most this time, beyond the errors of their measurements.
  static constexpr Duration kTolerance = 2s;
  // How long a voter's answer counts. It covers several lost pings.
  static constexpr Duration kAnswerCounts = 10s;
  // A later time is nonsense, and sums with it could overflow.
  static constexpr Duration kLatestTime = std::chrono::years(10'000);
  // The extra questions after a start, and the pause between them. They are limited, since voters
  // may be down, and frequent pings distort raft::Measurements.
  static constexpr int kFirstQuestions = 15;
  static constexpr Duration kQuestionPause = 100ms;
  static_assert(kTolerance < kAnswerCounts, "the slowest answer that is taken must still count");

  struct Clock {
    Duration offset{};
    Duration error{};
    // From then on it counts for no quorum, because this server's own timers may have stood still
    // meanwhile. Nullopt after that time, and for the own clock.
    std::optional<Instant> counts_until{};
  };
  struct Reading {
    // This server's own clock if a quorum agrees with it, or else another one with a quorum. If
    // there is none, the clock that continues the last reading, and so has not jumped.
    Duration offset{};
    bool agreed = false;
    // The latest time that the clocks of a quorum have reached; nullopt if too few are known.
    std::optional<Duration> reached{};
  };

  // Call follow() after each of these two.
  void set_own(Duration offset);
  // Takes the Unix time that a voter has read between `asked` and `now`.
  void add(const raft::ServerId& id, Duration time, Instant asked, Instant now);
  // Updates reading(), if a clock or the configuration has changed.
  void follow(const raft::ServerId& self, const raft::SharedConfiguration& configuration,
              Instant now);
  // Returns whether to ask the voters now, before the next regular pings: this server has just
  // started, or its clock has jumped, as the others may have too.
  bool take_question_due(Instant now);

  // These two return nullopt before set_own().
  std::optional<Duration> own() const { return own_; }
  const std::optional<Reading>& reading() const { return reading_; }
  // Returns what reading() will be if this server's clock has this offset.
  Reading reading_with(Duration own) const;
  const std::map<raft::ServerId, Clock>& of_others() const { return others_; }
  // That of the last follow(); may be null.
  const raft::SharedConfiguration& configuration() const { return configuration_; }

 private:
  raft::ServerId self_;
  raft::SharedConfiguration configuration_;
  std::optional<Duration> own_;
  std::map<raft::ServerId, Clock> others_;
  std::optional<Reading> reading_;
  bool changed_ = false;
  int questions_left_ = kFirstQuestions;
  Instant next_question_{};
};

}  // namespace anchor
