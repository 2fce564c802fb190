#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "core/base/result.h"
#include "core/codec/standing_codec.h"
#include "core/discovery/founding.h"
#include "core/discovery/joining.h"
#include "core/discovery/standing.h"
#include "core/discovery/takeover.h"
#include "core/repair/repair.h"
#include "core/storage/salvage.h"

// What a data directory holds, as far as that decides how its server starts (start_plan.h).
namespace anchor::start {

// The position of the snapshot with which a cluster begins that is made from existing data.
// Released versions use it too, so it is frozen. A configuration at index 1 would mark a bootstrap,
// and a server that is alone after a bootstrap may exit when a member of another cluster calls it.
inline constexpr raft::LogPosition kCopyStart{raft::Index(2), raft::Term(1)};

// The data was not loaded: no plan has needed it yet, or another process uses the directory.
struct Unknown {};

// --- anchor's log, hard state and snapshots ---

// They do not exist, or their creation was interrupted before the member sent anything.
struct NoMember {};
// LMDB cannot read the database until its meta pages are written again.
struct InterruptedCommit {};
struct IntactMember {
  raft::ServerId id;
  bool knows_members = true;
  bool accepts_hosts = false;
  // A restore or an import has written the directory, and no server has led with it.
  bool is_unused_copy = false;
  // False until the member has taken part in an election. An unused copy never has.
  bool has_served = true;
};
struct DamagedMember {
  raft::ServerId id;
  Error cause;
  raft::SharedConfiguration members{};  // may be null
  // Set if no answer of another server could change the outcome.
  std::optional<repair::Outcome> outcome{};
};
// An error means that the files can neither be used nor be repaired.
using MemberData =
    std::variant<Unknown, NoMember, InterruptedCommit, IntactMember, DamagedMember, Error>;

// The same files as a new cluster would get them (storage::Salvaged).
struct SalvagedMember {
  raft::ServerId id;
  raft::SharedConfiguration members;
  bool has_entries = true;
  bool diverged = false;
  std::string gap{};
  std::optional<Error> unsound_value{};
};

// --- etcd's folder "member" ---

struct EtcdFolder {
  Result<std::optional<TakeoverMark>> mark{};
  // Nullopt if the database cannot be read. An operator may delete it to free space.
  std::optional<std::uint64_t> consistent_index{};

  bool has_mark() const { return !mark || *mark; }
  // Returns whether the folder has other data than that for which it was marked.
  bool is_foreign() const;
};
struct EtcdData {
  EtcdHoldings holdings;
  // As in Takeover::Options.
  std::optional<raft::ClusterId> predecessor{};
  bool has_access_control = false;
  DataRoom room{};
};

struct Contents {
  // Set if the directory was moved away under its server: where the server continued, or empty if
  // no other path is known.
  std::optional<std::string> successor{};
  // Set if the server has yielded to another cluster (core/discovery/split_watch.h): the reason,
  // or empty if that is unknown.
  std::optional<std::string> yielded{};
  // A forced start was interrupted while it replaced the files.
  bool has_replacement = false;
  bool has_database = false;
  bool has_hard_state = false;
  bool has_snapshots = false;
  std::optional<raft::ServerId> id_in_hard_state{};
  // The member's last start had --force-new-cluster.
  bool was_forced = false;
  // These are nullopt if the file or folder does not exist.
  std::optional<Result<FoundingProposal>> proposal{};
  std::optional<Result<JoinToken>> join_token{};
  std::optional<EtcdFolder> etcd_folder{};
  // The cluster from which a restore or a recovery has made the directory.
  std::optional<Result<MemberStanding>> old_cluster{};

  // Each of these takes the time and the memory for all keys.
  MemberData member{};
  std::variant<Unknown, SalvagedMember, Error> salvaged{};
  std::variant<Unknown, EtcdData, Error> etcd_data{};
};

IntactMember summary_of(const raft::Recovered& recovered);
// `cause` says why the member's files could not be loaded.
DamagedMember summary_of(const repair::Repair& repair, Error cause);
SalvagedMember summary_of(const storage::Salvaged& data);

}  // namespace anchor::start
