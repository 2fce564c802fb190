#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace anchor::record {

struct FigureRow {
  enum Merge : std::uint8_t { kHighest, kSum };
  std::string_view name;
  Merge merge = kHighest;  // how two samples become one
};

// What a server measures each second. Files have the names of figures, not their positions.
inline constexpr auto kFigures = std::to_array<FigureRow>({
    // Sums over the sample's time.
    {"writes", FigureRow::kSum},  // answered to this server's clients
    {"reads", FigureRow::kSum},
    {"failed_requests", FigureRow::kSum},  // for a cause in the cluster, such as no leader
    {"syncs", FigureRow::kSum},
    {"loop_cpu_us", FigureRow::kSum},
    {"run_queue_us", FigureRow::kSum},  // the loop's thread waited for a processor
    {"throttled_us", FigureRow::kSum},
    {"major_faults", FigureRow::kSum},
    {"cpu_pressure_us", FigureRow::kSum},
    {"memory_pressure_us", FigureRow::kSum},
    {"io_pressure_us", FigureRow::kSum},

    // The highest values in the sample's time.
    {"write_p99_us"},  // of one second
    {"read_p99_us"},
    {"slowest_write_us"},
    {"slowest_read_us"},
    {"oldest_request_us"},  // that is still pending
    {"standstill_us"},      // the lateness of the loop's timer
    {"standstill_cpu_us"},  // the processor time that the loop has used meanwhile
    {"slowest_step_us"},
    {"slowest_sync_us"},
    {"oldest_sync_us"},  // that is still pending
    {"slowest_commit_us"},
    {"election_timeout_ms"},  // as configured
    {"leader_silence_us"},    // when the server has lost its leader, since it had last heard it
    {"clock_ahead_ms"},       // of the majority's
    {"clock_behind_ms"},
    {"resident_bytes"},
    {"swapped_bytes"},

    // 1 if it was so at any moment of the sample's time.
    {"leads"},
    {"leaderless"},
    {"stopping"},
    {"repairing"},
    {"slow_disk"},  // this and the next four as in the status, from which the verdict follows
    {"starved"},
    {"short_of_disk"},
    {"short_of_memory"},
    {"overloaded"},
    {"over_quota"},
    {"near_byte_limit"},  // this and the next five: kSharedLimits
    {"near_lease_limit"},
    {"near_session_limit"},
    {"near_login_limit"},
    {"near_connection_limit"},
    {"near_watch_limit"},
    {"saves_snapshot"},
    {"knows_throttling"},  // the kernel tells it
    {"knows_pressure"},
});

// A row of kFigures. Code gives its name, as in sample["writes"]; an unknown name does not compile.
class Figure {
 public:
  consteval Figure(const char* name) : Figure(named(name).value()) {}

  static constexpr std::optional<Figure> named(std::string_view name) {
    for (std::size_t index = 0; index < kFigures.size(); ++index) {
      if (kFigures[index].name == name) return Figure(index);
    }
    return std::nullopt;
  }
  constexpr std::size_t index() const { return index_; }

 private:
  constexpr explicit Figure(std::size_t index) : index_(index) {}

  std::size_t index_;
};

// A limit that all clients share.
struct SharedLimit {
  std::string_view name;  // of what it limits
  Figure is_near;         // or reached
};
inline constexpr auto kSharedLimits = std::to_array<SharedLimit>({
    {"bytes", "near_byte_limit"},
    {"leases", "near_lease_limit"},
    {"sessions", "near_session_limit"},
    {"logins", "near_login_limit"},
    {"connections", "near_connection_limit"},
    {"watches", "near_watch_limit"},
});

// The connection to another member, at its worst in the sample's time.
struct Link {
  std::string peer{};
  std::uint64_t slowest_round_trip_us = 0;  // zero if none has ended
  std::uint64_t oldest_pending_us = 0;      // the age of the oldest message without an answer
  std::uint64_t match_lag = 0;              // known only to a leader
  bool disconnected = false;
  // How far the peer's wall clock is ahead of this record's times, give or take the error.
  std::int64_t clock_ahead_ms = 0;
  std::uint64_t clock_error_ms = 0;  // zero if the peer's clock is unknown
};

// Calls `visit` with the name that each figure of a link has in files, and with its member.
void for_each_link_figure(const auto& visit) {
  visit("slowest_round_trip_us", &Link::slowest_round_trip_us);
  visit("oldest_pending_us", &Link::oldest_pending_us);
  visit("match_lag", &Link::match_lag);
  visit("disconnected", &Link::disconnected);
  visit("clock_ahead_ms", &Link::clock_ahead_ms);
  visit("clock_error_ms", &Link::clock_error_ms);
}

// The client that has caused the most work on this server. Rates are per second.
struct BusiestClient {
  std::string kind{};  // as in monitor::ClientLoad; empty if there was no client
  std::string name{};
  std::uint64_t requests = 0;
  std::uint64_t work = 0;
  std::uint64_t percent = 0;  // of all clients' work
};

// The figures of about one second. A sample is longer if the server stood still, or after merge().
struct Sample {
  std::uint64_t end_ms = 0;
  std::uint64_t length_ms = 0;  // by the boot clock
  std::array<std::uint64_t, kFigures.size()> figures{};
  std::vector<Link> links{};  // to every other member, ascending by name
  BusiestClient busiest{};

  std::uint64_t& operator[](Figure figure) { return figures[figure.index()]; }
  std::uint64_t operator[](Figure figure) const { return figures[figure.index()]; }

  // Extends this sample by the one that follows it.
  void merge(const Sample& next);
};

}  // namespace anchor::record
