#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// A log without its commands: the terms and sizes of the entries after its base, the last compacted
// entry, and their configurations. It takes eight bytes for each entry, and answers every question
// by a binary search at most.
// Invariants: entries are contiguous from base().index + 1, and their terms do not fall.
class LogOutline {
 public:
  struct Configured {
    Index index;
    SharedConfiguration configuration;
  };

  LogOutline(LogPosition base, Configured base_configuration);

  LogPosition base() const { return terms_.front(); }
  LogPosition last() const { return {base().index + (ends_.size() - 1), terms_.back().term}; }

  // Returns nullopt before the base and after the end.
  std::optional<Term> term_at(Index index) const;
  bool contains(LogPosition position) const { return term_at(position.index) == position.term; }

  // Returns the last position in this log whose index and term are both at most those of
  // `position`. Below a mismatch at `position`, this is the last place where two logs can match.
  // The result lets the leader skip whole terms in one round trip (dissertation 3.5). If the search
  // passes the base, returns a position before the base, with the term of `position`.
  LogPosition possible_agreement(LogPosition position) const;

  // The size of all entries.
  std::uint64_t bytes() const { return ends_.back() - ends_.front(); }
  // The indexes given to the next three functions must lie between the base and the end.
  // Returns the size of the entries after `after`, up to `last`.
  std::uint64_t bytes_between(Index after, Index last) const {
    return end_of(last) - end_of(after);
  }
  // Returns the lowest index after which the entries up to `last` have at most `max_bytes`.
  Index reach_back(Index last, std::uint64_t max_bytes) const;
  // Returns the highest index up to which the entries after `after` have at most `max_bytes`.
  Index reach_forward(Index after, std::uint64_t max_bytes) const;

  // The newest configuration in the log, committed or not (dissertation 4.1), or else the base's.
  // Null only on a server that was never told any configuration.
  const SharedConfiguration& configuration() const { return configurations_.back().configuration; }
  Index configuration_index() const { return configurations_.back().index; }
  // On a founder, returns the index of the entry with the first configuration, which every founder
  // stores before it sends its first message. Returns zero on other servers, and after that entry
  // is compacted.
  Index founding_index() const {
    return configurations_.front().configuration == nullptr ? base().index.next() : Index();
  }
  // Returns the newest configuration up to `index`. Same precondition as configurations_from().
  const Configured& configuration_at(Index index) const;
  // Returns the newest configuration up to `index` and all later ones in the log, ascending.
  // Requires: `index` is not before the base, nor before the snapshot that the log was recovered
  // with.
  std::span<const Configured> configurations_from(Index index) const;

  // Requires: the entry follows last().
  void extend(const Entry& entry);
  // Removes the entries after `index`, or up to it. Requires: base().index <= index <=
  // last().index.
  void drop_after(Index index);
  void drop_up_to(Index index);

 private:
  std::uint64_t end_of(Index index) const;

  // The base, then the first entry of each later term.
  std::vector<LogPosition> terms_;
  // For the base and for each entry: the running total of the entries' sizes.
  std::deque<std::uint64_t> ends_{0};
  // Ascending by index; the first is the base's.
  std::vector<Configured> configurations_;
};

}  // namespace anchor::raft
