#include "sim/checks/access_checks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sim/checks/client_history.h"
#include "sim/world/violation.h"
#include "sim/world/witness.h"

namespace anchor::sim {
namespace {

std::string caller_at(const Caller& caller, raft::Index index) {
  return "user " + std::to_string(caller.user.value()) + " with credential " +
         std::to_string(caller.credential) + " at index " + std::to_string(index.value());
}

const char* verdict_text(bool denied) {
  return denied ? " is wrongly denied" : " is wrongly allowed";
}

// Returns the invariant that covers the request, and the case that counts its denials.
std::pair<const char*, AccessCounts::Case> subject_of(const RequestBody& body) {
  using enum AccessCounts::Case;
  if (std::holds_alternative<kv::Command>(body)) return {"write-rights", kDeniedWrites};
  if (std::holds_alternative<Read>(body)) return {"read-rights", kDeniedReads};
  if (std::holds_alternative<kv::LeaseQuery>(body)) return {"lease-rights", kDeniedLeaseQueries};
  if (std::holds_alternative<raft::AdminRequest>(body))
    return {"member-rights", kDeniedMemberChanges};
  return {"lock-rights", kDeniedLocks};
}

// Returns whether the outcome shows that the request was allowed or denied.
bool shows_verdict(const Outcome& outcome) {
  const auto* admin = std::get_if<AdminDone>(&outcome);
  if (admin != nullptr) return !std::holds_alternative<raft::AdminRefused>(admin->answer);
  return !std::holds_alternative<NotApplied>(outcome) &&
         !std::holds_alternative<OutcomeUnknown>(outcome);
}

bool has_command_of_client(const raft::Entry& entry) {
  const auto* command = std::get_if<raft::Command>(&entry.payload);
  return command != nullptr && !kv::decode_command(command->payload).value().caller.is_server();
}

// Returns the feature level that the entry sets; zero if it sets none.
std::uint64_t level_set_by(const raft::Entry& entry) {
  const auto* bytes = std::get_if<raft::Command>(&entry.payload);
  if (bytes == nullptr) return 0;
  const auto command = kv::decode_command(bytes->payload);
  const auto* change = command ? std::get_if<kv::ChangeSettings>(&command->body) : nullptr;
  if (change == nullptr || !is_valid(*change, {})) return 0;
  const auto level = std::ranges::find(change->values, "feature_level", &kv::SettingValue::name);
  return level == change->values.end() ? 0 : level->value;
}

template <typename Change>
bool asks_for(const RequestBody& body, const raft::ServerId& id) {
  const auto* change = std::get_if<Change>(std::get_if<raft::AdminRequest>(&body));
  return change != nullptr && change->id == id;
}

// A server that takes the place of an unnamed member keeps what was asked for that member.
bool is_added_as_asked(const RequestBody& body, const raft::Member& member) {
  const auto* add = std::get_if<raft::AddServer>(std::get_if<raft::AdminRequest>(&body));
  return add != nullptr && add->id == member.id && add->address == member.address &&
         add->http_address == member.http_address && add->join_token == member.join_token &&
         (add->number != member.number || add->learner != member.awaits_promotion);
}

}  // namespace

AccessChecks::AccessChecks(const ClusterChecker& checker, kv::Store store)
    : checker_(checker),
      model_(checker.model()),
      store_(std::move(store)),
      stored_(checker.commit_index()),
      etcd_(checker),
      compression_(checker),
      stores_(checker) {
  for (raft::Index index; index < stored_; ++index) stores_.reached(kv::Store());
  stores_.reached(store_);
}

void AccessChecks::booted(std::size_t node, const Replica& replica,
                          const raft::FeatureNote& stored) {
  processes_[node] = {.applied = replica.applied_index(), .note_at_start = stored, .note = stored};
  if (replica.applied_index() < stored.access_index) ++counts_.of[AccessCounts::kStartsBehindNote];
  check_state(replica, true);
}

void AccessChecks::requested(const ClientRequest& request) {
  raft::Index oldest = checker_.commit_index();
  // A deposed leader may answer an administrator, although its changes are never committed.
  if (std::holds_alternative<raft::AdminRequest>(request.body)) {
    for (const auto& [node, process] : processes_) {
      if (!process.follows) oldest = std::min(oldest, process.applied);
    }
  }
  requests_.emplace(request.id, Request{request.body, request.caller, oldest});
}

void AccessChecks::stepped(std::size_t node, const Replica& replica,
                           const std::vector<Input>& inputs, const Output& output) {
  while (stored_ < checker_.commit_index()) {
    const raft::Index index = ++stored_;
    digest_ = store_.digest();
    const raft::Entry& entry = replica.raft().log().at(index);
    if (std::holds_alternative<raft::Command>(entry.payload)) check_command(entry);
    if (const auto* members = std::get_if<raft::SharedConfiguration>(&entry.payload)) {
      if (members_) check_member_change(index, **members);
      members_ = *members;
    }
    stores_.reached(store_);
  }
  Process& process = processes_.at(node);
  process.applied_before = std::exchange(process.applied, replica.applied_index());
  process.follows = std::holds_alternative<raft::Follower>(replica.raft().role());
  if (output.persist) process.note = output.persist->features.value_or(process.note);
  check_state(replica, has_event<raft::SnapshotInstalled>(output));
  check_level(process, replica, inputs, output);
  check_note(process, replica);
  CompressionChecks::check_output(output);
  for (const auto& [id, outcome, work, queued] : output.replies) {
    const Request& request = requests_.at(id);
    etcd_.answered(request.body, outcome, process.follows);
    if (shows_verdict(outcome)) check_answer(process, request, outcome);
    const bool may_take_effect = std::holds_alternative<raft::AdminRequest>(request.body) &&
                                 std::holds_alternative<OutcomeUnknown>(outcome);
    if (!may_take_effect) requests_.erase(id);
  }
}

// --- Committed entries --------------------------------------------------------------------------

void AccessChecks::check_command(const raft::Entry& entry) {
  const auto command =
      kv::command_to_apply(std::get<raft::Command>(entry.payload).payload, entry.term.value());
  if (!command) return;
  const kv::CommandResult result = store_.apply(*command);
  const kv::CommandResult& expected = checker_.committed_at(entry.index).expected;
  const bool denied = std::holds_alternative<kv::Denied>(result);
  const std::string who = caller_at(command->caller, entry.index);
  const bool has_rights = model_.rights(entry.index.previous()).allows(*command);
  check(denied == std::holds_alternative<kv::Denied>(expected),
        has_rights && !denied ? "owner-rights" : "write-rights", who + verdict_text(denied));
  etcd_.applied(entry.index, *command, result, store_, digest_);
  if (!std::holds_alternative<kv::ChangeAccess>(command->body))
    stores_.applied(entry.index, result);
  compression_.applied(entry.index, *command, result, store_);
  // A login is also denied for a wrong token.
  const bool lacks_right = denied && !std::holds_alternative<kv::LogIn>(command->body);
  check(!lacks_right || model_.rights(entry.index.previous())
                            .explains(command->caller, std::get<kv::Denied>(result)),
        "write-rights", [&] { return who + " is denied for a wrong reason"; });
  if (lacks_right && has_rights) {
    ++counts_.of[AccessCounts::kDeniedNotOwner];
    const kv::SessionWrite write = command->session.value_or(kv::SessionWrite());
    const auto session = store_.sessions().find(write.session);
    if (session && !session->answer.empty() && session->last_sequence == write.sequence) {
      ++counts_.of[AccessCounts::kDeniedRetries];
    }
  }
  if (!std::holds_alternative<kv::ChangeAccess>(command->body)) return;
  check(same(result, expected) && model_.rights(entry.index).same_as(store_.access()),
        "users-match-log", who);
  if (!std::holds_alternative<kv::AccessChanged>(result)) return;
  check(store_.digest() != digest_, "users-in-digest", who);
  ++counts_.of[AccessCounts::kChanges];
  if (store_.access().enabled()) counts_.of[AccessCounts::kRuns] = 1;
}

// A configuration does not name its caller. So some open request must ask for the change, and have
// the right after all entries before the configuration.
void AccessChecks::check_member_change(raft::Index index, const raft::Configuration& to) const {
  const auto need = [&](const auto& asks, const raft::ServerId& id) {
    const bool allowed = std::ranges::any_of(requests_, [&](const auto& each) {
      return asks(each.second.body, id) && allows(each.second, index);
    });
    check(allowed, "member-rights",
          "no caller may change " + id.name() + " at index " + std::to_string(index.value()));
  };
  if (members_->joint()) return;
  for (const raft::Member& member : to.members) {
    const raft::Member* before = members_->find(member.id);
    if (before == nullptr) need(asks_for<raft::AddServer>, member.id);
    const auto adds = [&](const auto& each) { return is_added_as_asked(each.second.body, member); };
    check(before != nullptr ? before->awaits_promotion == member.awaits_promotion
                            : std::ranges::any_of(requests_, adds),
          "members-as-asked", member.id.name() + " at index " + std::to_string(index.value()));
  }
  for (const raft::Member& member : members_->members) {
    if (member.is_unnamed() &&
        std::ranges::count(to.members, member.number, &raft::Member::number) > 0)
      continue;
    const bool votes = std::ranges::count(to.voters, member.id) > 0;
    if (!votes && !to.is_learner(member.id)) need(asks_for<raft::RemoveServer>, member.id);
    if (votes && members_->is_learner(member.id) && !member.awaits_promotion) {
      need(asks_for<raft::PromoteServer>, member.id);
    }
  }
}

// --- Each server --------------------------------------------------------------------------------

void AccessChecks::check_state(const Replica& replica, bool restored) {
  const raft::Index index = replica.applied_index();
  const std::string& who = replica.raft().state().self.id.name();
  if (restored) {
    check(model_.rights(index).same_as(replica.store().access()), "users-match-log", who);
    if (!model_.rights(index).users.empty()) ++counts_.of[AccessCounts::kRestores];
  }
  // The step that has installed a snapshot may drop its keys again, to make room for the next.
  if (replica.raft().state().state_is_dropped()) return;
  if (restored) etcd_.restored(replica);
  stores_.compare(replica);
  compression_.compare(replica, restored, store_);
}

void AccessChecks::check_note(const Process& process, const Replica& replica) const {
  const raft::Index applied = process.applied;
  raft::Index needed;
  if (model_.rights(applied).enabled) needed = model_.rights_changed(applied);
  if (applied < process.note_at_start.access_index) needed = process.note_at_start.access_index;
  check(process.note.access_index >= needed &&
            process.note.level >= replica.store().settings().feature_level,
        "features-noted", replica.raft().state().self.id.name());
}

void AccessChecks::check_level(Process& process, const Replica& replica,
                               const std::vector<Input>& inputs, const Output& output) {
  const std::uint64_t current = replica.store().settings().feature_level;
  if (current == kv::kFeatureLevel) return;
  // The processes that were connected at any time during this step.
  std::vector<raft::ServerStart> seen;
  if (output.persist && !output.persist->entries.empty()) {
    for (const auto& [peer, start] : process.connected) seen.push_back(start);
  }
  for (const Input& input : inputs) {
    if (const auto* hello = std::get_if<PeerConnected>(&input)) {
      process.connected[hello->start.peer] = hello->start;
      seen.push_back(hello->start);
    } else if (const auto* gone = std::get_if<PeerDisconnected>(&input)) {
      std::erase_if(process.connected,
                    [&](const auto& each) { return each.second == gone->start; });
    }
  }
  if (!output.persist) return;
  const raft::Raft& raft = replica.raft();
  for (const raft::Entry& entry : output.persist->entries) {
    if (current < kv::kLowestLevel && raft.is_leader() && entry.term == raft.term())
      check(!has_command_of_client(entry), "raised-before-writes", raft.state().self.id.name());
    const std::uint64_t level = level_set_by(entry);
    if (level <= current) continue;
    check(process.note.level >= level, "features-noted", raft.state().self.id.name());
    if (!raft.is_leader() || entry.term != raft.term() || level == kv::kLowestLevel) continue;
    // A rewritten database gets its entries a second time.
    if (raft::at_least_as_up_to_date(process.last_raise, {entry.index, entry.term})) continue;
    process.last_raise = {entry.index, entry.term};
    for (const auto& member : raft.log().configuration_at(entry.index).configuration->members) {
      const bool reported = std::ranges::any_of(seen, [&](const raft::ServerStart& start) {
        return start.peer == member.peer() && start.feature_level >= level;
      });
      check(reported || member.peer() == raft.state().self, "level-reported", member.id.name());
    }
  }
}

// --- Answers ------------------------------------------------------------------------------------

bool AccessChecks::States::any(const std::function<bool(raft::Index)>& holds) const {
  for (raft::Index index = first; index <= last; ++index) {
    if (holds(index)) return true;
  }
  return false;
}

bool AccessChecks::allows(const Request& request, raft::Index index) const {
  const Rights& rights = model_.rights(index);
  const Caller& caller = request.caller;
  if (const auto* command = std::get_if<kv::Command>(&request.body)) {
    kv::Command sent = *command;
    sent.caller = caller;
    return rights.allows(sent);
  }
  if (const auto* read = std::get_if<Read>(&request.body)) {
    if (const auto* key = std::get_if<std::string>(&read->of))
      return rights.allows_read(caller, *key);
    const auto* range = std::get_if<kv::KeyRange>(&read->of);
    if (range != nullptr && read->accepts_parts)
      return !rights.readable_parts(caller, *range).empty();
    if (range != nullptr) return rights.allows(caller, kv::Right::kRead, *range);
    if (const auto* transaction = std::get_if<ReadTransaction>(&read->of)) {
      // An invalid transaction is refused before its keys are looked at.
      const bool valid = is_valid(**transaction, kv::kFeatureLevel);
      kv::Command reading(valid ? **transaction : kv::Transaction());
      reading.caller = caller;
      return rights.allows(reading);
    }
    const auto* state = std::get_if<AccessState>(&read->of);
    return rights.allows(caller, state != nullptr ? state->right : kv::Right::kUser);
  }
  if (const auto* query = std::get_if<kv::LeaseQuery>(&request.body)) {
    return rights.allows_use(caller, model_.lease_owner(query->id, index).value_or(UserId())) ||
           (!query->keep_alive && rights.allows(caller, kv::Right::kOperate));
  }
  if (std::holds_alternative<raft::AdminRequest>(request.body)) {
    return rights.allows(caller, kv::Right::kOperate);
  }
  const auto* acquire = std::get_if<AcquireLock>(&request.body);
  const auto& name = acquire != nullptr ? acquire->name : std::get<ReleaseLock>(request.body).name;
  return rights.allows(caller, kv::Right::kWrite, kv::KeyRange::of_prefix("lock/" + name + "/"));
}

AccessChecks::States AccessChecks::deciding_states(const Process& process, const Request& request,
                                                   const Outcome& outcome) const {
  States step{process.applied_before, process.applied};
  const auto* read = std::get_if<Read>(&request.body);
  if (read == nullptr) {
    // The receiving server grants locks, and may deny a write before it is proposed.
    const bool local = std::holds_alternative<kv::Command>(request.body) ||
                       std::get_if<LockAcquired>(std::get_if<LockAnswer>(&outcome)) != nullptr;
    return local ? step : States{request.oldest, checker_.commit_index()};
  }
  std::visit(
      [&](const auto& told) {
        if constexpr (requires { told.applied_index; }) {
          step = {told.applied_index, told.applied_index};
        }
      },
      outcome);
  check(step.last >= process.note_at_start.access_index, "rights-survive-restart",
        caller_at(request.caller, step.last));
  // History reports a lease read that is too old.
  if (read->consistency == Consistency::kLinearizable) {
    step.first = std::max(step.first, request.oldest);
  }
  return step;
}

void AccessChecks::check_answer(const Process& process, const Request& request,
                                const Outcome& outcome) {
  count(request, outcome);
  // History compares the answer to a write with its entry, which check_command() has checked.
  if (std::holds_alternative<kv::Command>(request.body) &&
      std::holds_alternative<WriteApplied>(outcome)) {
    return;
  }
  const bool denied = denial_in(outcome) != nullptr;
  const States states = deciding_states(process, request, outcome);
  const std::string who = caller_at(request.caller, states.last);
  if (states.first > states.last) {
    violated(ExitCode::kNotLinearizable, "linearizability", who + " reads an outdated state");
  }
  check(states.any([&](raft::Index index) { return allows(request, index) != denied; }),
        subject_of(request.body).first, who + verdict_text(denied));
  check_shown(request, outcome, states);
}

// Checks the answers whose content depends on users and roles.
void AccessChecks::check_shown(const Request& request, const Outcome& outcome,
                               const States& states) const {
  const Caller& caller = request.caller;
  const auto* read = std::get_if<Read>(&request.body);
  if (const kv::Denied* denied = denial_in(outcome); denied != nullptr && read != nullptr) {
    check(states.any([&](raft::Index at) { return model_.rights(at).explains(caller, *denied); }),
          "read-rights", caller_at(caller, states.last) + " is denied for a wrong reason");
  } else if (const auto* range = std::get_if<RangeRead>(&outcome); range && read->accepts_parts) {
    const auto& keys = std::get<kv::KeyRange>(read->of);
    check(range->readable == model_.rights(states.last).readable_parts(caller, keys), "read-rights",
          caller_at(caller, states.last) + " is shown wrong parts of a range");
  } else if (const auto* list = std::get_if<LeasesRead>(&outcome)) {
    const bool operates = model_.rights(states.last).allows(caller, kv::Right::kOperate);
    bool right = operates ? !list->owner : list->owner == caller.user;
    for (auto at = list->leases.table().tree().begin(); at.valid(); at.next()) {
      const kv::Lease lease = *kv::Leases::lease_of(*at.item());
      right &= model_.lease_owner(lease.id, states.last) == lease.owner;
    }
    check(right, "lease-rights", caller_at(caller, states.last) + " gets a wrong list");
  } else if (const auto* users = std::get_if<AccessRead>(&outcome)) {
    check(states.any([&](raft::Index at) { return model_.rights(at).same_as(users->access); }),
          "users-match-log", caller_at(caller, states.last));
  } else if (const auto* told = std::get_if<LeaseQueryDone>(&outcome)) {
    const auto& query = std::get<kv::LeaseQuery>(request.body);
    const auto explains = [&](raft::Index index) {
      const bool exists = model_.lease_owner(query.id, index).has_value();
      if (!allows(request, index) || exists != told->answer.has_value()) return false;
      if (!exists || query.keep_alive) return true;
      constexpr std::size_t kKeysMost = 1000;
      std::vector<std::string> keys;
      std::size_t count = 0;
      for (const auto& [key, state] : model_.range({}, index)) {
        if (state.lease != query.id || ++count > kKeysMost) continue;
        if (model_.rights(index).allows_read(caller, key)) keys.push_back(key);
      }
      return keys == told->answer->keys && told->answer->more_keys == (count > kKeysMost) &&
             told->answer->owner == model_.lease_owner(query.id, index);
    };
    check(states.any(explains), "lease-rights",
          caller_at(caller, states.last) + " gets a wrong answer about a lease");
  }
}

void AccessChecks::watched(std::size_t node, const Caller& caller, const kv::KeyRange& keys,
                           bool denied) {
  const Process& process = processes_.at(node);
  const std::string who = caller_at(caller, process.applied);
  check(process.applied >= process.note_at_start.access_index, "rights-survive-restart", who);
  check(model_.rights(process.applied).allows(caller, kv::Right::kRead, keys) != denied,
        "watch-rights", who + verdict_text(denied));
  if (denied) ++counts_.of[AccessCounts::kDeniedWatches];
}

void AccessChecks::count(const Request& request, const Outcome& outcome) {
  if (const kv::Denied* denied = denial_in(outcome)) {
    ++counts_.of[subject_of(request.body).second];
    const bool revoked =
        allows(request, request.oldest) && !allows(request, checker_.commit_index());
    if (revoked && denied->right != kv::Right::kOwner) ++counts_.of[AccessCounts::kRevokedInFlight];
  } else if (refuses_level(outcome)) {
    ++counts_.of[AccessCounts::kLevelRefused];
  } else if (model_.rights(request.oldest).enabled) {
    ++counts_.of[AccessCounts::kAllowed];
  }
}

}  // namespace anchor::sim
