#include "core/raft/inspect/peer_checks.h"

#include <utility>

#include "core/raft/membership.h"
#include "core/raft/raft.h"
#include "core/raft/types/successor.h"

namespace anchor::raft {
namespace {

// No server is started this often. If the number were recorded, it would keep out all later
// processes.
constexpr std::uint64_t kBootsMost = std::uint64_t{1} << 62;

// Returns whether the process has been heard within an election timeout. A follower hears only its
// leader.
bool answers(const State& state, const Role& role, const ServerStart& process) {
  if (const auto* leader = std::get_if<Leader>(&role))
    return follower_answers(state, *leader, process);
  const auto* follower = std::get_if<Follower>(&role);
  return follower != nullptr && follower->leader == process.peer &&
         follower->leader_boot == process.boot && state.now - follower->heard < state.timeout;
}

}  // namespace

std::optional<StartRefusal> refuse_start(const Raft& raft, const ServerStart& start) {
  const State& state = raft.state();
  const Role& role = raft.role();
  if (start.boot.value() > kBootsMost) {
    return StartRefusal{StartRefusal::Kind::kDuplicate, "its boot number is impossibly high"};
  }
  // These records may belong to a history that the majority does not have.
  if (state.trust.contradicted()) return std::nullopt;
  // Each record is checked alone: merged, a later boot would hide the other's term and index.
  const MemberRecord* stored = state.member_records.find(start.peer);
  auto why = stored != nullptr ? outdated(*stored, start) : std::nullopt;
  if (const auto* leader = std::get_if<Leader>(&role); leader != nullptr && !why) {
    const Progress* progress = leader->follower(start.peer.id);
    const bool current = progress != nullptr && progress->peer == start.peer;
    const auto seen =
        current ? state.member_records.seen_in_term(*progress, state.term(), state.commit_index)
                : std::nullopt;
    if (seen) why = outdated(*seen, start);
  }
  if (why) return StartRefusal{StartRefusal::Kind::kOutdated, *std::move(why)};
  // A copied data directory can pass the checks above if its boot number exceeds the original's. A
  // process that is connected and answers has priority.
  const ServerStart* connected = state.member_records.connected(start.peer);
  const bool other = connected != nullptr && start.number != 0 && connected->number != start.number;
  if (!other || !answers(state, role, *connected)) return std::nullopt;
  return StartRefusal{StartRefusal::Kind::kDuplicate, "another process of this server answers"};
}

std::optional<HelloRefusal> refuse_hello(const Raft& raft, ClusterId cluster_id,
                                         const ServerId& receiver, const ServerStart& start) {
  using Kind = HelloRefusal::Kind;
  const State& state = raft.state();
  const std::string& self = state.self.id.name();
  const std::string& sender = start.peer.id.name();
  if (is_successor(state.cluster_id, cluster_id)) {
    return HelloRefusal{
        Kind::kReplaced,
        "its cluster was restored or recovered from this server's cluster, and replaces it"};
  }
  if (receiver != state.self.id) {
    return HelloRefusal{Kind::kWrongReceiver, "this is " + self + ", not " + receiver.name()};
  }
  if (cluster_id != state.cluster_id) {
    return HelloRefusal{Kind::kOtherCluster, self + " belongs to another cluster"};
  }
  if (removed_at(raft, start.peer)) {
    return HelloRefusal{Kind::kRemoved, sender + " was removed from the cluster"};
  }
  const Member* known = raft.configuration().find(start.peer.id);
  if (known != nullptr && start.peer.incarnation < known->incarnation) {
    return HelloRefusal{Kind::kRejoined,
                        sender + " has since joined the cluster again, as a new member"};
  }
  std::optional<StartRefusal> refusal = refuse_start(raft, start);
  if (!refusal) return std::nullopt;
  const bool is_outdated = refusal->kind == StartRefusal::Kind::kOutdated;
  ServerStart any_log = start;
  any_log.log_end_unknown = true;
  const auto other_cause = refuse_start(raft, any_log);
  return HelloRefusal{is_outdated ? Kind::kOutdated : Kind::kDuplicate, std::move(refusal->reason),
                      is_outdated && !other_cause};
}

std::optional<Index> removed_at(const Raft& raft, const Peer& peer) {
  const auto leader = raft.leader();
  if (leader && leader->peer == peer) return std::nullopt;
  return raft.state().removal_index(peer);
}

}  // namespace anchor::raft
