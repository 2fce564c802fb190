#pragma once

#include <cstddef>
#include <cstdint>

#include "sim/actors/profile.h"
#include "sim/world/choices.h"

// The parts of which the profiles draw their mixes.
namespace anchor::sim {

inline bool coin(Choices& choices) {
  return choices.below(2, Stream::kMix) == 0;
}

template <typename T, std::size_t N>
T one_of(const T (&values)[N], Choices& choices) {
  return values[choices.below(N, Stream::kMix)];
}

inline std::uint64_t scaled(std::uint64_t least, std::uint64_t most, Choices& choices) {
  return choices.scaled(least, most, Stream::kMix);
}

// Returns a limit that simulations reach; one time in four the usual one, which they do not.
inline std::uint64_t limit(std::uint64_t usual, std::uint64_t least, std::uint64_t most,
                           Choices& choices) {
  return choices.below(4, Stream::kMix) == 0 ? usual : scaled(least, most, choices);
}

// Returns a cluster with its options and clients, and without faults.
Mix draw_cluster(Choices& choices);

void add_access_control(Mix& mix, Choices& choices);
// The cluster begins with the data of an earlier release.
void add_upgrade(Mix& mix, Choices& choices);
// Small snapshots, so that there are many.
void add_snapshots(Mix& mix, Choices& choices);
// While a snapshot is sent, clients write more than the log keeps after the next snapshot.
void add_slow_snapshots(Mix& mix, Choices& choices);
// Leaders are deposed with long logs that no other server shares. The others write little
// meanwhile, and compact their logs immediately.
void add_deposed_leaders(Mix& mix, Choices& choices);
void add_network_faults(Mix& mix, Choices& choices);
void add_node_faults(Mix& mix, Choices& choices);
void add_disk_faults(Mix& mix, Choices& choices);
void add_copies(Mix& mix, Choices& choices);
void add_rot(Mix& mix, Choices& choices);
void add_changes(Mix& mix, Choices& choices);
// Dictionaries are trained, retired and dropped so quickly that writes in flight meet each change.
void add_compression(Mix& mix, Choices& choices);
Mix with_sound_clocks(Mix mix);
void add_wrong_states(Mix& mix, Duration every, Choices& choices);
// With few requests and little data, a run costs a fraction of the others.
void make_brief(Mix& mix);

}  // namespace anchor::sim
