#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "sim/choices.h"
#include "sim/profile.h"

namespace anchor::sim {

// How often each kind of fault happened.
struct FaultCounts {
  std::uint64_t lost = 0;
  std::uint64_t duplicated = 0;  // immediately, or much later
  std::uint64_t corrupted = 0;
  std::uint64_t delayed = 0;
  std::uint64_t cut = 0;  // lost in a partition
  std::uint64_t partitions = 0;
  std::uint64_t crowds = 0;
  std::uint64_t resets = 0;
  std::uint64_t crashes = 0;
  std::uint64_t crashes_in_step = 0;
  std::uint64_t pauses = 0;
  std::uint64_t slow_disks = 0;
  std::uint64_t disk_shortages = 0;
  std::uint64_t memory_shortages = 0;
  std::uint64_t damaged_records = 0;
  std::uint64_t clock_jumps = 0;
  std::uint64_t damages = 0;
  std::uint64_t copies = 0;
  std::uint64_t clones = 0;
  // Actions of the operator.
  std::uint64_t changes = 0;
  std::uint64_t transfers = 0;
  std::uint64_t moves = 0;
  std::uint64_t snapshots_saved = 0;
  std::uint64_t saves_failed = 0;
  std::uint64_t snapshots_received = 0;
  std::uint64_t states_dropped = 0;
  // Entries that leaders have read from their disks, and that starts have applied from there.
  std::uint64_t entries_read = 0;
  std::uint64_t entries_replayed = 0;

  void add(const FaultCounts& other);
};

// One copy of a frame in transit.
struct Delivery {
  Instant at;
  Bytes frame;
  // Number of the connection that carries the frame.
  std::uint64_t connection = 0;
};

// The links between nodes, one for each direction.
class Network {
 public:
  Network(std::size_t nodes, const Faults& faults, Choices& choices, FaultCounts& counts);

  // Returns what arrives, and when: nothing, or the frame and sometimes a duplicate.
  // `by_copy`: whether a process with a copy of the node's disk sends it. Duplicates may be much
  // older frames, but never those of the other process, which has connections of its own.
  std::vector<Delivery> send(std::size_t from, std::size_t to, const Bytes& frame, Instant now,
                             bool by_copy = false);
  // Returns whether the connection that carries the delivery still exists.
  bool alive(std::size_t from, std::size_t to, const Delivery& delivery) const {
    return link(from, to).connection == delivery.connection;
  }

  // Cuts links in one or both directions, in a random pattern. If the pattern isolates one node,
  // that is `node`.
  void partition(std::size_t node);
  void heal();
  bool connected(std::size_t from, std::size_t to) const {
    return !link(from, to).cut && !link(to, from).cut;
  }
  // Loses everything in transit on this link.
  void reset(std::size_t from, std::size_t to) { ++link(from, to).connection; }

  // Ends all faults between nodes of the core permanently.
  void heal_within(const std::vector<bool>& core);
  void set_cut(std::size_t from, std::size_t to, bool cut) { link(from, to).cut = cut; }

 private:
  struct Link {
    bool cut = false;
    bool perfect = false;
    std::uint64_t connection = 0;
    Instant last_arrival{};
    // Some earlier frames, to be sent again: the node's own, and those of a process with a copy.
    std::array<std::array<Bytes, 8>, 2> past{};
  };

  Link& link(std::size_t from, std::size_t to) { return links_[from * nodes_ + to]; }
  const Link& link(std::size_t from, std::size_t to) const { return links_[from * nodes_ + to]; }
  // Returns the frame again, or a much older one.
  Bytes duplicate(std::array<Bytes, 8>& past, const Bytes& frame, std::size_t of);
  Duration delay(std::size_t of);
  Bytes corrupted(const Bytes& frame, std::size_t of);

  std::size_t nodes_;
  const Faults& faults_;
  Choices& choices_;
  FaultCounts& counts_;
  std::vector<Link> links_;
};

}  // namespace anchor::sim
