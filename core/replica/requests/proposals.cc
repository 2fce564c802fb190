#include "core/replica/requests/proposals.h"

#include <algorithm>

#include "core/replica/features.h"

namespace anchor {
namespace {

// Returns the outcome of a command that would copy more values than fit into the memory. Once it is
// in the log, it would end every server, again after each restart.
std::optional<Outcome> refuse_copies(const ReplicaState& replica, const Bytes& encoded,
                                     const kv::Cost& cost) {
  // What a key takes beyond its counted size.
  constexpr std::uint64_t kBesideKey = 32;
  const kv::Store& store = replica.store;
  const std::uint64_t limit = replica.options.memory_bytes;
  const std::uint64_t used = store.snapshot_bytes() + kBesideKey * store.tree().size();
  // A snapshot that any server is saving may keep a third version of the values.
  const std::uint64_t room = (limit - std::min(limit, used)) / 2;
  const std::uint64_t most = replica.unapplied.afterwards(cost).copied_bytes;
  // Any write may bring this much.
  if (most <= kv::kLargeValueBytes || most + replica.unapplied.growth_bytes() <= room)
    return std::nullopt;
  const kv::Command command = kv::decode_command(encoded).value();
  if (auto denied = store.check_rights(command)) return WriteApplied{*std::move(denied)};
  const auto session =
      command.session ? store.sessions().find(command.session->session) : std::nullopt;
  if (session && command.session->sequence <= session->last_sequence) return std::nullopt;
  if (cost.copied_bytes <= std::max<std::uint64_t>(room, kv::kLargeValueBytes))
    return NotApplied{Refusal::kOverloaded};
  // The sizes are stored ones, which not every writer may see.
  return WriteApplied{kv::ChangeRefused{kv::ChangeRefused::Reason::kLimit,
                                        "the transaction would copy more kept values than the "
                                        "leader has memory for; split it, or compact the history"}};
}

}  // namespace

std::optional<Outcome> Proposals::append(ReplicaState& replica, SessionExpiry& sessions,
                                         const Proposer& proposer, const Bytes& command, Lane lane,
                                         kv::Cost cost) {
  const bool own_client = std::holds_alternative<RequestId>(proposer);
  if (!own_client && kv::only_leaders_propose(command)) return WriteApplied{kv::InvalidCommand{}};
  if (replica.store.settings().feature_level < kv::kFeatureLevel) {
    auto refused = refuse_feature_level(replica, kv::feature_level_set_by(command));
    if (refused) return WriteApplied{*std::move(refused)};
  }
  // Once in the log, a value that was damaged on its way here would be damaged on every server.
  if (!replica.store.compression().held().empty() && !kv::values_are_intact(command))
    return NotApplied{Refusal::kOverloaded};
  const bool short_of_disk = replica.policy.admission().quorum_short_of_disk();
  if (short_of_disk || replica.policy.admission().quorum_short_of_memory()) {
    const auto decoded = kv::decode_command(command);
    if (decoded && kv::may_grow(decoded->body)) {
      // Sessions must not expire because of refused writes.
      if (!replica.store.check_rights(*decoded)) {
        sessions.used_by(*decoded, replica.store.sessions(), replica.now);
      }
      return NotApplied{short_of_disk ? Refusal::kShortOfDisk : Refusal::kShortOfMemory};
    }
  }
  if (cost.depends_on_state()) {
    // The state may have changed while the command waited.
    cost = kv::cost_of(replica.store, command);
    if (auto refused = refuse_copies(replica, command, cost)) return refused;
    cost = replica.unapplied.afterwards(cost);
  }
  const auto position = replica.append(command);
  if (!position) return NotApplied{Refusal::kOverloaded};
  replica.unapplied.appended(position->index, lane, cost, command.size(), replica.now);
  // Proposals of an earlier term may remain at later indexes, after the log was cut.
  auto place = appended_.end();
  if (!appended_.empty() && appended_.back().index > position->index) {
    place = std::ranges::upper_bound(appended_, position->index, {}, &Appended::index);
  }
  appended_.insert(place, {position->index, position->term, proposer});
  return std::nullopt;
}

std::optional<Settled> Proposals::applied(const ReplicaState& replica, const raft::Entry& entry,
                                          std::optional<kv::CommandResult>& result) {
  if (appended_.empty() || appended_.front().index > entry.index) return std::nullopt;
  Appended& first = appended_.front();
  std::optional<Settled> settled(std::in_place, std::move(first.proposer), std::nullopt);
  if (first.index == entry.index && first.term == entry.term && result) {
    settled->outcome.emplace(WriteApplied{*std::move(result)});
    // Withhold the result if it was computed from a state that may be wrong.
    if (!replica.serves()) settled->outcome = OutcomeUnknown{};
  }
  appended_.pop_front();
  return settled;
}

std::vector<Settled> Proposals::replaced(raft::Index index) {
  std::vector<Settled> settled;
  for (; !appended_.empty() && appended_.front().index <= index; appended_.pop_front()) {
    settled.push_back({std::move(appended_.front().proposer), OutcomeUnknown{}});
  }
  return settled;
}

// Only a founder can tell that there was no command before, because its log begins with the first
// entry. A log that has outgrown the memory has commands. A command directly after the first
// configuration is from the bootstrap, which has set the feature level with it: a leader's first
// entry is never a command.
void propose_first_settings(ReplicaState& replica) {
  const std::vector<kv::SettingValue>& settings = replica.options.first_settings;
  const raft::Log& log = replica.raft.log();
  const bool founder = replica.raft.state().self.incarnation == raft::Incarnation();
  if (settings.empty() || !founder || log.released_index() > raft::Index()) return;
  for (raft::Index index(1); index <= log.last().index; ++index) {
    const bool from_bootstrap =
        index == raft::Index(2) &&
        std::holds_alternative<raft::SharedConfiguration>(log.at(index.previous()).payload);
    if (!from_bootstrap && std::holds_alternative<raft::Command>(log.at(index).payload)) return;
  }
  // The log is nearly empty, so the proposal is not refused.
  replica.propose(kv::ChangeSettings{settings});
}

}  // namespace anchor
