#pragma once

// What clients of etcd's API do in a world, and what its witnesses are told about them.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "core/etcd/observer.h"
#include "core/etcd/queues.h"
#include "core/etcd/watch_session.h"

namespace anchor::sim {

// A call with one request to the replica. A stale read is a serializable one.
struct EtcdRequest {
  RequestBody body{};
};
// Lock or Campaign.
struct EtcdLock {
  std::string name{};
  kv::LeaseId lease{};
  Bytes value{};
  bool needs_leader = false;
  std::optional<Duration> timeout{};
};
// Proclaim, or without a value Resign.
struct EtcdLead {
  etcd::LeaderKey leader{};
  std::optional<Bytes> value{};
};
struct EtcdObserve {
  std::string name{};
};
// Ends the client's wait or stream.
struct EtcdLeave {};
// A WatchCommand opens the client's stream if it has none.
using EtcdMethod =
    std::variant<EtcdRequest, EtcdLock, EtcdLead, EtcdObserve, EtcdLeave, etcd::WatchCommand>;

// Small limits, so that simulations reach them.
struct EtcdLimits {
  static constexpr Duration kTick = 100ms;
  static std::uint64_t connection_of(std::uint64_t client) { return client % 2; }
  static EtcdLimits of_seed(std::uint64_t seed) {
    const auto either = [seed](int bit, std::size_t small, std::size_t large) {
      return (seed >> bit & 1) != 0 ? small : large;
    };
    return {.pump = {either(1, 2, 20), either(2, 1, 1000), either(3, 1, 1000), either(0, 1, 1000)},
            .watches = {200ms, either(4, 1, 800), either(5, 5, 20)},
            .queues = {either(6, 4, 100), either(7, 2, 100)}};
  }

  PumpLimits pump;
  etcd::WatchLimits watches;
  etcd::QueueLimits queues;
};

struct EtcdEvent {
  struct Called {
    const EtcdMethod& method;
    Caller caller;
  };
  // The server is about to make this request for a queue or an observer, or to catch up.
  struct Submitting {
    RequestId id;
  };
  // Answers an EtcdRequest or an EtcdLead. Errors have no header.
  struct Answered {
    const Outcome& outcome;
    std::optional<kv::Revision> header;
    bool proclaims = false;
  };
  // The stream's oldest WatchCommand was served. Its response follows directly, if it has one.
  struct Served {};
  // The stream has nothing to send, and the pump has nothing left to search.
  struct Drained {};
  struct Closed {};
  // These two concern no client. The first: the server has ended all waits and streams.
  struct Unavailable {};
  struct Ticked {
    bool pump_has_work = false;
    std::size_t watches = 0;  // in the pump
  };

  std::uint64_t client = 0;
  std::variant<Called, Submitting, Answered, Served, Drained, Closed, Unavailable, Ticked,
               etcd::Queues::Answer, etcd::WatchResponse, etcd::Observer::Response>
      what;
};

}  // namespace anchor::sim
