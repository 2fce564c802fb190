#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include "core/base/large_variant.h"
#include "core/replica/replica_io.h"
#include "sim/world/disk.h"
#include "sim/world/etcd_action.h"
#include "sim/world/message_kind.h"
#include "sim/world/setup.h"

namespace anchor::sim {

// A server's number, from zero, or one of the two roles. A role stands for the server that has it
// when the action is performed.
struct Server {
  static constexpr std::size_t kLeader = kMostServers;
  static constexpr std::size_t kFollower = kMostServers + 1;
  friend bool operator==(const Server&, const Server&) = default;

  std::size_t number = 0;
};

// A set of servers, with a bit for each number of a Server.
struct Servers {
  // In the second set of an action: all servers that are not in the first.
  static constexpr std::size_t kOthers = kMostServers + 2;

  static Servers all() { return {(1U << kMostServers) - 1}; }
  static Servers of(std::size_t number) { return {1U << number}; }
  bool has(std::size_t number) const { return (bits >> number & 1) != 0; }
  void add(std::size_t number) { bits |= 1U << number; }
  friend bool operator==(const Servers&, const Servers&) = default;

  std::uint32_t bits = 0;
};

// After this time the world undoes the fault. Nullopt: it lasts until another action ends it.
using Lasting = std::optional<Duration>;

// --- Processes ----------------------------------------------------------------------------------

// When a crash takes place.
enum class CrashMoment : std::uint8_t {
  kNow,
  kInStep,
  kInChange,  // a step with an event, such as an election
  kInWrite,   // a step with something to store
  kAfterWrite,
  kAfterFileOperation,  // on a snapshot
};

struct Crash {
  // A step's output is carried out in parts: the write, the messages, the answers.
  static constexpr std::uint64_t kParts = 3;

  Server server{};
  // Otherwise only the process ends: its peers notice, and unsynced files stay.
  bool power_lost = false;
  Surviving surviving = Surviving::kNothing;
  CrashMoment moment = CrashMoment::kNow;
  std::uint64_t skips = 0;  // of such moments
  std::uint64_t parts = 0;  // that are carried out before a crash within a step
  Lasting down{};
};

// Stops the process in order. It runs on for a while, as a server does that finishes its requests.
struct Stop {
  Server server{};
  Duration drain = 1s;
  Lasting down{};
};

struct Restart {
  Server server{};
};

// Settings that one server may have for itself. Nullopt: as in the setup.
struct OwnLimits {
  std::optional<Duration> heartbeat_interval{};
  std::optional<Duration> digest_interval{};
  std::optional<std::uint64_t> append_bytes{};
  std::optional<std::uint64_t> window_messages{};
  std::optional<std::uint64_t> snapshot_bytes{};
  std::optional<std::uint64_t> apply_bytes{};
  std::optional<std::uint64_t> work_per_step{};

  friend bool operator==(const OwnLimits&, const OwnLimits&) = default;
};

// Returns the setup as a server with these limits has it.
Setup with_limits(Setup setup, const OwnLimits& own);

// Sets the options of the server's later starts.
struct Configure {
  // Compares all but the server, and the two flags that only repairs use.
  bool has_options_of(const Configure& other) const {
    return election_timeout == other.election_timeout && feature_level == other.feature_level &&
           leader_priority == other.leader_priority && limits == other.limits;
  }

  Server server{};
  std::optional<Duration> election_timeout{};  // nullopt: that of the setup
  // An old version differs only in the level that it reports.
  std::uint64_t feature_level = kv::kFeatureLevel;
  std::uint64_t leader_priority = 0;
  bool forces = false;  // --force-new-cluster
  // --give-up-commit, with the name of the commit that is damaged at a start.
  bool gives_up_commit = false;
  OwnLimits limits{};
};

struct Pause {
  Server server{};
  Lasting lasts{};
};

struct Resume {
  Server server{};
};

// Lets the server's processes run only for a part of each period, as a limit on processor time
// does.
struct Starve {
  Server server{};
  Duration runs = 10ms;
  Duration every = 100ms;
  Lasting lasts{};
};

struct JumpClock {
  Server server{};
  Duration forward{};
};

// Sets the time of day on the server's machine, relative to the true one. Its timers do not change.
struct SetWallClock {
  Server server{};
  Duration ahead{};
  Duration behind{};
};

// Restarts the server at a new address, which no other server knows.
struct Move {
  Server server{};
};

// --- Disks --------------------------------------------------------------------------------------

struct SlowDisk {
  Server server{};
  Duration most{};  // for a write
  Lasting lasts{};
};

// Each sync takes from half to one and a half times the average.
struct SetSyncs {
  Servers servers{};
  Duration average{};
  Lasting lasts{};
};

enum class Room : std::uint8_t { kAmple, kShortOfDisk, kShortOfMemory, kTightMemory };

struct SetRoom {
  Server server{};
  Room room = Room::kAmple;
  Lasting lasts{};
};

// Deletes all data of the server, whether or not it is still a member.
struct Wipe {
  Server server{};
};

// Crashes the server. It starts with a state that its log and snapshot do not produce.
struct Damage {
  Server server{};
  // Changes only the ID of the next session, and not the revision.
  bool of_sessions = false;
  Lasting down{};
};

// Damages what the server has stored. Unless it keeps running, it crashes first.
struct Rot {
  Server server{};
  Decay decay{};
  // The server goes on, and its scrub finds the damage within two seconds.
  bool running = false;
  Lasting down{};
};

// Deletes files under the running server, which writes them again.
struct Vanish {
  Server server{};
  Vanishing what{};
  std::optional<Duration> lasts{};  // for this time, writing them fails
};

// An operator purges the server's log and snapshots of what its state no longer has.
struct Purge {
  Server server{};
};

// Copies the server's disk, and drops an earlier copy.
struct CopyDisk {
  Server server{};
};

// Starts a process with that copy, which every other member must know to be outdated. It has the
// address of the copied server, and ends as soon as a member refuses it.
struct StartCopy {
  bool in_place = false;  // the server is down meanwhile
  Lasting lasts{};
};

// Starts a process with a current copy of the server's disk, at an address of its own. Nothing is
// promised for it among other faults, so the next fault ends it.
struct Clone {
  Server server{};
  Lasting lasts{};
};

// --- The network --------------------------------------------------------------------------------

struct Cut {
  Servers first{};
  Servers second{};
  bool one_way = false;  // only from the first to the second
  Lasting lasts{};
  // Unless this is zero, only larger messages are dropped, as with a wrong MTU. Such a message
  // holds up its connection, until the sender gives that up and makes a new one.
  std::uint64_t above_bytes = 0;
};

// Changes the speed of the links between the two sets, in both directions.
struct SetLink {
  Servers first{};
  Servers second{};
  // Nullopt: as before.
  std::optional<Duration> round_trip{};
  std::optional<Bandwidth> bandwidth{};
  Lasting lasts{};
};

// Ends all cuts, and all Intercepts that have not ended yet.
struct Heal {};

// Breaks a connection. The sender notices.
struct Reset {
  Server from{};
  Server to{};
};

// Lets all servers that can reach this one connect to it. Otherwise a connection begins with its
// first message.
struct Connect {
  Server server{};
};

// Changes the fate of the next messages that match.
struct Intercept {
  enum class Effect : std::uint8_t { kDrop, kDelay, kRepeat };

  Effect effect = Effect::kDrop;
  MessageKind kind = MessageKind::kAny;
  Servers from = Servers::all();
  Servers to = Servers::all();
  std::optional<raft::Term> term{};
  std::optional<raft::Index> index{};
  Duration late{};  // of the delayed or repeated message
  // Nullopt: one message, or with `lasts` all in that time.
  std::optional<std::uint64_t> count{};
  // Ends when a server that is not in `from` leads.
  bool until_elected = false;
  Lasting lasts{};
};

// Ends all new faults: the background's on disks and between these servers, pending crashes, held
// messages, copies and forced starts. What is broken stays broken, even if it was to end by itself.
struct Calm {
  Servers servers = Servers::all();
};

// --- Clients and operators ----------------------------------------------------------------------

struct Request {
  Server server{Server::kLeader};
  RequestBody body{};
  Caller caller{};
  Duration timeout = 5s;
  // This many clients send it at once. The values of puts get a suffix, so that they differ.
  std::uint64_t clients = 1;
  // For AddServer: the new server does not start when it is admitted.
  bool never_starts = false;
};

// The client of this request disconnects.
struct Abandon {
  RequestId request{};
  bool may_listen = false;  // it may have closed only its own side
};

// Connects a watcher to a server. It then reads from time to time, until the server is gone or ends
// the watch.
struct Watch {
  std::uint64_t watcher = 0;
  Server server{Server::kLeader};
  kv::KeyRange range{};
  bool hides_puts = false;
  bool hides_deletes = false;
  // Zero: after the last revision that the watcher has seen completely.
  kv::Revision from{};
  Caller caller{};
  Duration every = 20ms;
  std::uint64_t bytes = 1 << 10;  // for each read
  bool whole_revisions = false;
  bool drains = false;  // reads until nothing is left
};

// A call of etcd's API. A client has one call or stream at a time.
struct EtcdCall {
  Server server{Server::kLeader};
  std::uint64_t client = 0;
  EtcdMethod method{};
  // A stream keeps these two from its first call.
  Caller caller{};
  Duration every = 100us;  // between two responses that the client reads
};

// Everything that can be done to a world. Actors decide on actions, and traces list them.
using Action = LargeVariant<Crash, Restart, Configure, Pause, Resume, JumpClock, Move, SlowDisk,
                            SetRoom, Wipe, Damage, CopyDisk, StartCopy, Clone, Cut, Heal, Reset,
                            Connect, Intercept, Calm, Request, Abandon, Watch, Rot, EtcdCall,
                            Vanish, SetLink, SetSyncs, Starve, Purge, SetWallClock, Stop>;

// Returns whether the action is a client's, as opposed to a fault or an operator's request.
inline bool is_of_client(const Action& action) {
  const auto* request = std::get_if<Request>(&action);
  if (request != nullptr) return !std::holds_alternative<raft::AdminRequest>(request->body);
  return std::holds_alternative<Abandon>(action) || std::holds_alternative<Watch>(action) ||
         std::holds_alternative<Connect>(action) || std::holds_alternative<EtcdCall>(action);
}

// Returns the time after which the fault ends by itself.
inline Lasting length_of(const Action& action) {
  return std::visit(
      [](const auto& kind) -> Lasting {
        if constexpr (requires { kind.lasts; }) return kind.lasts;
        if constexpr (requires { kind.down; }) return kind.down;
        return {};
      },
      action);
}

}  // namespace anchor::sim
