#pragma once

#include <string_view>

namespace anchor::sim {

// What an invariant stands for.
struct Promise {
  std::string_view invariants;  // their ids, with spaces between them
  // What has gone wrong if one of them is violated, in a user's words; a headline.
  std::string_view harm;
  std::string_view text;
  // In Ongaro's dissertation; empty if the promise goes beyond Raft.
  std::string_view section;
  // Whether its checks run between the events, so that no step of a server is to blame.
  bool checked_afterwards = false;
};

// Returns null if there is no such invariant.
const Promise* promise_of(std::string_view invariant);

}  // namespace anchor::sim
