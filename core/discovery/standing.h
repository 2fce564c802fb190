#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/discovery/founding.h"
#include "core/discovery/takeover_room.h"
#include "core/kv/types/capabilities.h"
#include "core/raft/types/configuration.h"

// What a server tells any other about itself. A server asks for that before it makes a cluster from
// the data in its directory: in a takeover (takeover.h), and for --force-new-cluster.
namespace anchor {

// A member as etcd lists it.
struct EtcdMember {
  std::uint64_t id = 0;
  std::string name{};     // may be outdated or empty
  std::string address{};  // the one of its peer URLs to connect to
  raft::MemberUrls urls{};
  bool is_learner = false;

  friend bool operator==(const EtcdMember&, const EtcdMember&) = default;
};

// The last entries in the log of a member of etcd.
struct EtcdLogEnd {
  std::uint64_t commit_index = 0;  // a lower bound
  std::uint64_t last_index = 0;
  // The writes after `last_other_write` are exactly these revocations of leases, ascending.
  std::uint64_t last_other_write = 0;
  std::vector<std::uint64_t> revocations{};

  friend bool operator==(const EtcdLogEnd&, const EtcdLogEnd&) = default;
};

// What a directory of etcd holds. Ids and indexes are etcd's.
struct EtcdHoldings {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  std::vector<EtcdMember> members{};  // after `applied_index`
  std::uint64_t consistent_index = 0;
  // The database lacks nothing up to this entry. etcd 3.4 stores its consistent index only with
  // some changes, so this index may be higher.
  std::uint64_t applied_index = 0;
  // The last entries of these kinds in the log after `consistent_index`; zero if there are none.
  std::uint64_t last_write = 0;
  std::uint64_t last_member_change = 0;
  // The digest of the data, if a restore has written the directory and no etcd has changed it.
  std::optional<std::uint64_t> restored_digest{};
  // Only a server that is too old lacks it.
  std::optional<EtcdLogEnd> log_end{};
  DataSize size{};

  friend bool operator==(const EtcdHoldings&, const EtcdHoldings&) = default;
};

// The cluster that one member of etcd, the source, will make from its database.
struct TakeoverPlan {
  raft::ClusterId cluster_id;
  std::uint64_t source = 0;
  // Each member's number is its id in etcd. Learners are unnamed, and join as usual.
  raft::Configuration members{};
  // For each voter, a hash of what it held when the plan was made.
  std::vector<std::uint64_t> fingerprints{};
  bool has_access_control = false;

  // Returns null if no member has this id in etcd.
  const raft::Member* find(std::uint64_t member) const;
  friend bool operator==(const TakeoverPlan&, const TakeoverPlan&) = default;
};

// The server has a directory of etcd.
struct EtcdStanding {
  Founder self;  // as its options say
  EtcdHoldings holdings{};
  // The source's open plan, or the plan for which another server has marked its directory.
  std::optional<TakeoverPlan> plan{};
  // Set if the newest database, which may be larger than this server's, must fit it.
  std::optional<DataRoom> room{};
  // The newest feature level that the server knows. Version 0.5.0 does not report it.
  std::uint64_t feature_level = kv::kOldestPeerLevel;

  friend bool operator==(const EtcdStanding&, const EtcdStanding&) = default;
};

// The server is a member of a cluster of anchor.
struct MemberStanding {
  raft::ClusterId cluster_id;
  raft::Configuration members{};
  std::optional<raft::ServerId> leader{};

  friend bool operator==(const MemberStanding&, const MemberStanding&) = default;
};

// No server sends kTooOld: the server that asks concludes it from the answer.
enum class OtherStanding : std::uint8_t { kEmpty, kDamaged, kForcing, kTooOld };

// Continues the name of a server below kv::kOldestPeerLevel.
inline constexpr const char* kIsTooOld =
    "runs a version older than 0.5.0, which cannot work with a version after 0.5.0: upgrade it to "
    "0.5.0 first, or stop all servers and start them with the newest version";

using Standing = std::variant<EtcdStanding, MemberStanding, OtherStanding>;

// Returns why the member `self` of the cluster must not become a cluster of its own while another
// server has this standing; nullopt if it may. The text continues that server's address.
std::optional<std::string> objection_to_force(raft::ClusterId cluster_id,
                                              const raft::ServerId& self, const Standing& other);

}  // namespace anchor
