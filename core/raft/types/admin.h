#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/base/large_variant.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// Requests to the leader from an operator, or from a server on its own behalf, and the answers.

// Adds a server as a learner. Unless `learner` is set, it becomes a voter when it has caught up. A
// repeated request changes only the addresses, if they differ.
struct AddServer {
  ServerId id;
  // host:port, for peers and for HTTP clients.
  std::string address;
  std::string http_address;
  // A random number that identifies the joining server when it repeats its request. Zero if an
  // operator asks on behalf of a server that will join.
  std::uint64_t join_token = 0;
  bool learner = false;
  // If not zero, the member is unnamed (Member::is_unnamed), and has this number and these URLs.
  std::uint64_t number = 0;
  MemberUrls urls{};
  // The request is refused unless an operator has added this server at this address.
  bool only_if_added = false;

  friend bool operator==(const AddServer&, const AddServer&) = default;
};

// Changes the addresses of a member.
struct MoveServer {
  Peer member;
  std::string address;
  std::string http_address;
  // Identifies the process that has moved (ServerStart in message.h). The leader refuses the
  // request while another process of this member is connected and responding, so a copy of the data
  // directory cannot displace the original. Zero if an operator asks.
  std::uint64_t start_number = 0;
  // An empty list changes nothing while its address stays the same.
  MemberUrls urls{};
  // Only the addresses for clients change.
  bool keeps_address = false;

  friend bool operator==(const MoveServer&, const MoveServer&) = default;
};

// Removes a voter or a learner. The request is refused if all remaining voters are waiting for a
// snapshot. Unless `force` is set, it is also refused if fewer than a majority of them respond.
struct RemoveServer {
  ServerId id;
  bool force = false;

  friend bool operator==(const RemoveServer&, const RemoveServer&) = default;
};

// Promotes a learner that has caught up to a voter.
struct PromoteServer {
  ServerId id;

  friend bool operator==(const PromoteServer&, const PromoteServer&) = default;
};

// Transfers leadership to another voter (dissertation 3.10).
struct TransferLeadership {
  // If nullopt, the leader chooses the responsive voter with the highest match index.
  std::optional<ServerId> target;

  friend bool operator==(const TransferLeadership&, const TransferLeadership&) = default;
};

using AdminRequest =
    LargeVariant<AddServer, MoveServer, RemoveServer, PromoteServer, TransferLeadership>;

// The change is committed, and the configuration is not joint.
struct ConfigurationChanged {
  Index index;
  SharedConfiguration configuration;

  friend bool operator==(const ConfigurationChanged& a, const ConfigurationChanged& b);
};
// Another server leads now: the requested target, if there was one.
struct LeadershipTransferred {
  ServerId leader;

  friend bool operator==(const LeadershipTransferred&, const LeadershipTransferred&) = default;
};
enum class AdminRefusal : std::uint8_t {
  kChangeInProgress,  // another change, or a transfer
  kNotReady,          // not yet; try again
  kNotFound,          // no such member
  kQuorumAtRisk,
  kIdentityTaken,  // the id belongs to another server, or to this one before it lost its disk
};
// Nothing was changed; `message` gives the reason.
struct AdminRefused {
  AdminRefusal reason = AdminRefusal::kNotReady;
  std::string message;

  friend bool operator==(const AdminRefused&, const AdminRefused&) = default;
};
inline std::unexpected<AdminRefused> refused(AdminRefusal reason, std::string message) {
  return std::unexpected(AdminRefused{reason, std::move(message)});
}
using AdminAnswer = LargeVariant<ConfigurationChanged, LeadershipTransferred, AdminRefused>;

}  // namespace anchor::raft
