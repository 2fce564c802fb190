#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/start/directory_contents.h"

// Decides how a server starts. tests/core/start/start_plan_test.cc has all cases as a table.
namespace anchor::start {

// The server's options that concern its start (server/options/options.h).
struct Options {
  Founder self;
  bool id_given = false;
  std::string dir{};  // for messages
  std::vector<std::string> peers{};
  std::vector<raft::ServerId> founders{};
  std::optional<std::size_t> bootstrap_expect{};
  std::map<raft::ServerId, std::string> peer_addresses{};
  std::uint64_t feature_level = kv::kFeatureLevel;
  bool as_etcd = false;
  bool force_new_cluster = false;
  bool skip_size_check = false;
  // --accept-older-copies or --forget-contradiction.
  bool forgets_other_histories = false;
  std::string first_start_error{};
  std::uint64_t seed = 0;
};

// A write to the directory. Each is durable before the next begins.
enum class Step : std::uint8_t {
  kFinishReplacement,
  kLock,  // creates the lock file
  // These two record whether this start has --force-new-cluster.
  kNoteForce,
  kForgetForce,
  kCompleteCommit,  // see InterruptedCommit
  kMend,            // carries out a repair that needs no other server
  kBeginRepair,
  kCountStart,
  // Removes the proposal and the token. If the member's files are lost later, these must not decide
  // how the server begins.
  kForgetRequests,
  kStoreJoinToken,
  // The first start creates the cluster of an unused copy. It stores whether that cluster accepts
  // hosts, which the certificate decides.
  kStoreAcceptsHosts,
};

// A write that needs the member's files, and is done before the member sends a message.
enum class MemberStep : std::uint8_t {
  kForgetOtherHistories,
  // Repeats kNoteForce or kForgetForce: the note may have vanished during a long phase.
  kRecordForce,
  // Makes the mark in etcd's folder final. With etcd's command line, creates a missing folder.
  kKeepEtcdOut,
  // Adds the damage that the start has found to its history, and sets damaged snapshots aside.
  kRecordDamage,
  // Writes only to the log that --feature-level is too low to have an effect.
  kIgnoreLevel,
};

// --- What follows the steps ---

struct Refuse {
  enum class Fault : std::uint8_t { kOptions, kStorage, kIdentity };
  Fault fault;
  // Has the next step too, unless that follows from its kind.
  Error why;
};
// The plan depends on data that is unknown. Plan again when it is loaded.
enum class Load : std::uint8_t { kMember, kSalvaged, kEtcdData };
// The steps change what the directory holds.
struct PlanAgain {};

struct Resume {};
// Resumes a restored or recovered directory, unless a member of the old cluster objects.
struct ResumeCopy {
  MemberStanding old;
};
// Asks the other members for what the damaged directory lacks.
struct AskForRepair {};
// Bootstraps a cluster together with other servers, or alone if none are expected.
struct Create {
  Founding::Options options;
  // A proposal that an earlier start accepted without learning the outcome.
  std::optional<FoundingProposal> accepted{};
};
// Asks the members of a cluster to admit this server.
struct Join {
  Joining::Options options;
  JoinToken token;
};
struct TakeOver {
  Takeover::Options options;
  // The plan for which an earlier start has marked the directory.
  std::optional<TakeoverPlan> marked{};
  bool ignores_force = false;
  // Says why the data may not fit, although the takeover goes on; else empty.
  std::string shortage{};
  // How the takeover will end, if no other server can change that. The server listens first, so
  // that the others learn the cause.
  std::optional<Refuse> foreseen{};
};
// Makes a cluster of one member from the data, unless another server objects.
struct Force {};

struct Plan {
  std::vector<Step> steps{};  // none before Refuse and Load
  std::variant<Refuse, Load, PlanAgain, Resume, ResumeCopy, AskForRepair, Create, Join, TakeOver,
               Force>
      next;
  // The server's certificate must fit these two, which are assumptions before Load and PlanAgain.
  raft::ServerId id{};
  // Whether the cluster identifies members by their hosts; nullopt if the certificate decides.
  std::optional<bool> accepts_hosts{};
  // These follow when `next` has made the server a member.
  std::vector<MemberStep> member_steps{};
};

Plan plan_start(const Contents& contents, const Options& options);

// Returns the plan of a server without data that has learned that its cluster exists.
Plan plan_join(const Options& options);
// Returns why a member cannot start whose repair has this outcome.
Refuse refusal_of_repair(const std::string& cause, const repair::Refused& refused);
// Returns why a server does not start that has yielded. `reason` ends with what must be done before
// the server may serve again, or is empty.
Refuse refusal_after_yield(const std::string& dir, const std::string& reason);

inline constexpr const char* kSeeEtcdPage = ". See docs/operate/in-place-of-etcd.md";

}  // namespace anchor::start
