#include "tests/core/raft/raft_generators.h"

#include <memory>
#include <utility>

#include "core/raft/types/admin.h"

// The templates of base_generators.h do not find functions in an unnamed namespace.
namespace anchor::raft {

using anchor::randomise;

// --- Parts of logs and messages ------------------------------------------------------------------

void randomise(ServerId& id) {
  id = ServerId(*rc::gen::nonEmpty<std::string>());
}
void randomise(Peer& peer) {
  randomise_all(peer.id, peer.incarnation);
}
void randomise(LogPosition& position) {
  randomise_all(position.index, position.term);
}
void randomise(HardState& state) {
  randomise_all(state.term, state.vote, state.distrusted);
  randomise(state.longest_promise, std::chrono::hours(24));
}
void randomise(Member& member) {
  randomise_all(member.id, member.incarnation, member.address, member.http_address,
                member.join_token, member.awaits_promotion);
}
void randomise(SharedConfiguration& configuration) {
  Configuration drawn{.members = draw_sorted_by_id<Member>()};
  for (const Member& member : drawn.members) {
    const std::uint64_t part = drawn.voters.empty() ? 0 : draw_below(4);
    if (part == 0 || part == 2) drawn.voters.push_back(member.id);
    if (part == 1 || part == 2) drawn.outgoing_voters.push_back(member.id);
    if (part == 3) drawn.learners.push_back(member.id);
  }
  configuration = std::make_shared<const Configuration>(std::move(drawn));
}
void randomise(NoOp&) {}
void randomise(Command& command) {
  randomise(command.payload);
}
void randomise(Entry& entry) {
  randomise_all(entry.index, entry.term, entry.payload);
}

// --- Administrators' requests and their answers --------------------------------------------------

void randomise(AddServer& add) {
  randomise_all(add.id, add.address, add.http_address, add.join_token, add.learner);
}
void randomise(MoveServer& move) {
  randomise_all(move.member, move.address, move.http_address);
}
void randomise(RemoveServer& remove) {
  randomise_all(remove.id, remove.force);
}
void randomise(PromoteServer& promote) {
  randomise(promote.id);
}
void randomise(TransferLeadership& transfer) {
  randomise(transfer.target);
}
void randomise(ConfigurationChanged& changed) {
  randomise_all(changed.index, changed.configuration);
}
void randomise(LeadershipTransferred& transferred) {
  randomise(transferred.leader);
}
void randomise(AdminRefused& refusal) {
  using enum AdminRefusal;
  refusal.reason =
      draw_one_of({kChangeInProgress, kNotReady, kNotFound, kQuorumAtRisk, kIdentityTaken});
  randomise(refusal.message);
}

// --- Messages ------------------------------------------------------------------------------------

void randomise(RequestVote& request) {
  randomise_all(request.campaign_term, request.pre_vote, request.transfer, request.last);
}
void randomise(VoteReply& reply) {
  randomise_all(reply.campaign_term, reply.pre_vote, reply.granted);
}
void randomise(FreshnessStamp& stamp) {
  randomise_all(stamp.boot, stamp.echo, stamp.age);
}
void randomise(AppendEntries& append) {
  randomise_all(append.previous, append.commit_index, append.round, append.entries, append.stamp,
                append.allows_short_promise);
  append.timeout = static_cast<int>(draw_below(60'000)) * 1ms;
}
void randomise(AppendAccepted& accepted) {
  randomise_all(accepted.match_index, accepted.round, accepted.promise, accepted.sent,
                accepted.snapshot_wanted, accepted.short_of_disk, accepted.awaits_commits);
}
void randomise(AppendRejected& rejected) {
  randomise_all(rejected.previous_index, rejected.hint, rejected.round, rejected.promise,
                rejected.sent);
}
void randomise(InstallSnapshot& install) {
  randomise_all(install.file.position, install.file.size_bytes, install.file.checksum,
                install.offset, install.chunk);
}
void randomise(SnapshotAccepted& accepted) {
  randomise_all(accepted.position, accepted.received_bytes, accepted.gap);
}
void randomise(ReadIndexRequest& request) {
  randomise_all(request.context, request.lease);
}
void randomise(ReadIndexReply& reply) {
  randomise_all(reply.context, reply.requester_boot, reply.read_index, reply.by_lease);
}
void randomise(TimeoutNow& request) {
  randomise(request.chosen);
}
void randomise(Heartbeat& heartbeat) {
  randomise_all(heartbeat.round, heartbeat.silence, heartbeat.allows_short_promise);
  heartbeat.timeout = static_cast<int>(draw_below(60'000)) * 1ms;
}
void randomise(HeartbeatReply& reply) {
  randomise_all(reply.round, reply.promise, reply.sent, reply.receiving);
}
void randomise(Ping& ping) {
  randomise(ping.sent);
}
void randomise(Pong& pong) {
  Fitness& fitness = pong.fitness;
  randomise_all(pong.echo, pong.unix_time, fitness.lag, fitness.sync_time, fitness.distance,
                fitness.rests);
  pong.blocked_for = Duration(draw_below(UINT32_MAX));
  fitness.unreached = static_cast<std::uint32_t>(draw_below(4));
  fitness.priority = static_cast<std::uint32_t>(draw_below(UINT32_MAX));
}
void randomise(MembershipQuery&) {}
void randomise(NotMember& answer) {
  randomise(answer.configuration_index);
}
void randomise(Query& query) {
  randomise(query.payload);
}
void randomise(ForwardRequest& request) {
  randomise_all(request.sequence, request.connection, request.withdraws, request.leader_boot,
                request.leader_term, request.caller, request.proposal);
}
void randomise(ForwardReply& reply) {
  using enum ForwardOutcome;
  reply.outcome =
      draw_one_of({kApplied, kNotApplied, kOverloaded, kShortOfDisk, kUnknown, kDenied});
  randomise_all(reply.requester_boot, reply.sequence, reply.result);
}
void randomise(DigestReport& report) {
  randomise_all(report.index, report.digest);
}
void randomise(Message& message) {
  randomise_all(message.from, message.from_boot, message.to, message.term, message.body);
}

}  // namespace anchor::raft
