#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/discovery/standing.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"

namespace anchor {
namespace raft {
class Raft;
}

// Finds another cluster that serves the same clients as this server's, and decides which of the two
// yields (docs/internals/decisions/0026-a-successor-has-a-derived-id.md). Pure: no clock, no I/O.
//
// A stranger must never stop a healthy cluster. So what a caller says is only a reason to ask, and
// only the answer to this server's own question counts:
//
//   this server        the answer                                               this server yields
//   any member         a recovered successor, at a committed member's address   yes
//   any member         another successor                                        no; see Successor
//   a restored one     the predecessor's leader lists this server's address     yes
//   a lone founder     a leader lists this server's id and address              yes
//   one without data   any member lists this lone founder's id and address      yes
//
// No successor is both recovered and restored, so two clusters never yield to each other.
class SplitWatch {
 public:
  // What this server knows about itself.
  struct Own {
    raft::ClusterId cluster_id;
    raft::ServerId id;
    std::string address;
    // The other members that both the committed configuration and the newest one list, by address.
    std::map<std::string, raft::ServerId> members{};
    // This server has created its cluster alone, without --bootstrap-expect, and no server has
    // joined. It may be a member of another cluster that has lost its disk.
    bool is_lone_founder = false;
    bool holds_data = true;
  };

  // This server must stop serving, also after a restart.
  struct Yield {
    enum class Cause : std::uint8_t { kClusterWasRecovered, kRestoredMember, kFoundedMember };
    Cause cause{};
    std::string address;         // of the server that has answered
    raft::ServerId listed_as{};  // the member for which the other cluster takes this server
  };
  // A successor that stops only a process that has known no leader (raft::Raft::cluster_replaced).
  struct Successor {};
  using Finding = std::variant<std::monostate, Successor, Yield>;

  // The time between two questions to one address.
  static constexpr Duration kInterval = std::chrono::seconds(1);

  // Returns what the member knows. `expects_founders`: it has --bootstrap-expect.
  static Own own_of(const raft::Raft& raft, std::string address, bool expects_founders,
                    bool holds_data);

  // Call if this server was restored or recovered from that cluster. While a restored server is
  // alone at a member's address, it asks the old members regularly: their calls may not reach it.
  void set_old_cluster(MemberStanding old) { old_ = std::move(old); }
  // Call when the server at the address claims to belong to a successor.
  void suspect(const std::string& address);
  // Call when a member of another cluster connects, and gives this address as its own.
  void called_by(const Own& own, raft::ClusterId cluster_id, const std::string& address);

  // Returns whether take_questions() has work.
  bool is_due(Instant now) const;
  // Returns the addresses to ask for their standing. Each needs one call of replied(). Members
  // without a connection are asked regularly, since a successor may refuse a connection without
  // naming the cause. Requires: `now` does not go back.
  std::vector<std::string> take_questions(
      const Own& own, Instant now, const std::function<bool(const raft::ServerId&)>& is_connected);
  // `standing` is nullopt if the call has failed.
  Finding replied(const Own& own, const std::string& address,
                  const std::optional<Standing>& standing);

 private:
  Finding judge_listing(const Own& own, const std::string& address, const MemberStanding& other);

  std::optional<MemberStanding> old_;
  std::optional<Instant> next_round_;
  std::set<std::string> suspects_;  // to be asked
  std::set<std::string> asked_;     // in this round
  std::set<std::string> open_;      // not answered yet
};

}  // namespace anchor
