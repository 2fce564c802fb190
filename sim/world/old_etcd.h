#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/discovery/standing.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// The cluster of etcd that a takeover finds. Of its files, only the kinds of entries exist.
class OldEtcd {
 public:
  // `choices` must outlive this object.
  OldEtcd(std::size_t voters, Choices& choices);

  // Lets these members catch up and write, and kills them at any moment. Requires: they are a
  // quorum.
  void run_until_killed(const std::vector<std::size_t>& running);
  // Stops all members as the manual says. Leases may expire while only the leader runs.
  void stop_cleanly();

  EtcdHoldings holdings_of(std::size_t member) const;
  // Returns the last entry that may have been acknowledged.
  std::uint64_t acknowledged() const;

 private:
  enum class Entry : std::uint8_t { kWrite, kRevocation, kMemberChange };
  struct Member {
    std::uint64_t logged = 0;
    std::uint64_t committed = 0;  // as stored
    std::uint64_t applied = 0;
  };

  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kStarts); }

  Choices& choices_;
  std::vector<Entry> log_{Entry::kWrite};  // each member has a prefix
  std::vector<Member> members_;
};

}  // namespace anchor::sim
