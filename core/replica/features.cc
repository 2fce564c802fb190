#include "core/replica/features.h"

#include <algorithm>
#include <string>

namespace anchor {

std::optional<kv::ChangeRefused> refuse_feature_level(const ReplicaState& replica,
                                                      std::uint64_t level) {
  if (level <= replica.store.settings().feature_level) return std::nullopt;
  const raft::State& state = replica.raft.state();
  std::string others;
  for (const raft::Member& member : state.configuration().members) {
    // Only a running process counts: a stopped server may return with another version.
    const raft::ServerStart* process = state.member_records.connected(member.peer());
    if (member.peer() == state.self || (process != nullptr && process->feature_level >= level))
      continue;
    others += (others.empty() ? "" : ", ") + member.id.name() +
              (process == nullptr ? " (not connected)" : " (older version)");
  }
  if (others.empty()) return std::nullopt;
  return kv::ChangeRefused{kv::ChangeRefused::Reason::kLevelUnknown,
                           "these members have not reported feature level " +
                               std::to_string(level) + ": " + others +
                               "; upgrade, start or remove them first"};
}

void LowestLevel::raise(ReplicaState& replica) {
  const raft::Raft& raft = replica.raft;
  if (!raft.is_leader() || raised_in_ == raft.term() || !replica.serves()) return;
  // An earlier term may have left an operator's raise in the log, whose compression must stay on.
  if (raft.log().term_at(replica.applied_index) != raft.term()) return;
  if (!replica.propose(kv::ChangeSettings{kv::raise_to_lowest_level()})) return;
  raised_in_ = raft.term();
  replica.events.push_back(raft::LevelRaised{
      .term = raft.term(), .from = replica.store.settings().feature_level, .to = kv::kLowestLevel});
}

bool LowestLevel::asks_to_lead(const ReplicaState& replica) {
  // Each failed transfer holds up writes for an election timeout.
  constexpr int kTimeoutsBetweenRequests = 30;
  const raft::State& state = replica.raft.state();
  if (!replica.leader || !state.is_voter() || !replica.serves() || replica.now < next_request_)
    return false;
  const raft::ServerStart* leader = state.member_records.connected(replica.leader->peer);
  if (leader == nullptr || leader->feature_level > kv::kOldestPeerLevel) return false;
  // A voter that is not connected may be too old for this server, and would lose its leader.
  const auto is_missing = [&](const raft::Member& member) {
    return member.peer() != state.self && state.configuration().is_voter(member.id) &&
           state.member_records.connected(member.peer()) == nullptr;
  };
  if (std::ranges::any_of(state.configuration().members, is_missing)) return false;
  next_request_ = replica.now + kTimeoutsBetweenRequests * state.timeout;
  return true;
}

void FeatureNotes::note_state(ReplicaState& replica) {
  const kv::Access& access = replica.store.access();
  note_.level = std::max(note_.level, replica.store.settings().feature_level);
  if (rights_known(replica) &&
      std::exchange(access_version_, access.version()) != access.version()) {
    note_.access_index = access.enabled() ? replica.applied_index : raft::Index();
  }
  if (note_ != stored_) replica.raft.request_write();
}

void FeatureNotes::add_to(raft::PersistBatch& batch, const raft::State& state) {
  for (const raft::Entry& entry : batch.entries) {
    if (note_.level == kv::kFeatureLevel) break;
    const auto* command = std::get_if<raft::Command>(&entry.payload);
    if (command != nullptr)
      note_.level = std::max(note_.level, kv::feature_level_set_by(command->payload));
  }
  const bool raised = stored_.level != note_.level;
  if (std::exchange(stored_, note_) != note_ || batch.rewrites_log) batch.features = note_;
  const raft::SharedConfiguration& members = state.log.configuration();
  if (std::exchange(members_, members) != members || raised) batch.members = members;
  if (raised && state.trust.contradicted()) batch.contradicted = true;
}

}  // namespace anchor
