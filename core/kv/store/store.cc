#include "core/kv/store/store.h"

#include <algorithm>
#include <expected>
#include <set>
#include <string>

#include "core/base/assert.h"
#include "core/kv/store/quota_checks.h"
#include "core/kv/store/quota_setting.h"
#include "core/kv/store/store_rights.h"
#include "core/kv/store/transaction_run.h"

namespace anchor::kv {
namespace {

Revision mod_revision_of(const ItemRef* item) {
  return item == nullptr ? Revision() : (*item)->mod_revision();
}

bool holds(const Condition& condition, const ItemRef* item) {
  struct Check {
    const ItemRef* item;
    bool operator()(const Always&) const { return true; }
    bool operator()(const IfAbsent&) const { return item == nullptr; }
    bool operator()(const IfPresent&) const { return item != nullptr; }
    bool operator()(const IfModRevision& wanted) const {
      return item != nullptr && (*item)->mod_revision() == wanted.revision;
    }
  };
  return std::visit(Check{item}, condition);
}

bool allowed_in_session(const CommandBody& body) {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return fits_session(*transaction);
  return std::holds_alternative<Put>(body) || std::holds_alternative<Delete>(body) ||
         std::holds_alternative<DeleteRange>(body);
}

// Returns the prefixes without those that the command removes, and with those that it adds.
std::expected<std::vector<std::string>, ChangeRefused> with_changes(
    const std::vector<std::string>& before, const ChangeCompression& command) {
  std::set<std::string> prefixes(before.begin(), before.end());
  for (const std::string& prefix : std::set(command.removed.begin(), command.removed.end())) {
    if (prefixes.erase(prefix) > 0) continue;
    return std::unexpected(
        ChangeRefused{ChangeRefused::Reason::kNotFound,
                      "a prefix to remove is not excluded; nothing was changed"});
  }
  prefixes.insert(command.added.begin(), command.added.end());
  if (prefixes.size() <= Compression::kExcludedMost)
    return std::vector(prefixes.begin(), prefixes.end());
  return std::unexpected(ChangeRefused{
      ChangeRefused::Reason::kLimit, "at most " + std::to_string(Compression::kExcludedMost) +
                                         " prefixes can be excluded; use fewer and shorter ones"});
}

template <typename Run = Writing, typename Body>
CommandResult run_whole(StoreState& store, const Body& command) {
  Work work = Work::unlimited();
  return *Run(store).run_slice(command, work);
}

}  // namespace

// --- Commands -----------------------------------------------------------------------------------

CommandResult Store::apply(const Bytes& command) {
  const auto decoded = decode_command(command);
  if (!decoded) return InvalidCommand{};
  return apply(*decoded);
}

CommandResult Store::apply(const Command& command) {
  if (auto refusal = refuse(command)) return *std::move(refusal);
  if (!command.session) return run(command.body, caller_of(command));
  return run_in_session(*command.session, command.body, caller_of(command));
}

std::optional<Denied> Store::check_rights(const Command& command) const {
  if (access_.enabled()) return missing_right(*this, command);
  const auto* change = std::get_if<ChangeAccess>(&command.body);
  if (change == nullptr || !settings_.has(Capability::kAccessControl)) return std::nullopt;
  return access_.check(command.caller, *change);
}

std::optional<CommandResult> Store::refuse(const Command& command) const {
  // Servers that know only a lower level give the same answer.
  if (!settings_.has(Capability::kExtendedCommands) && is_extended(command.body)) {
    return InvalidCommand{};
  }
  if (is_too_new_for(command.body, settings_)) return InvalidCommand{};
  const auto* change = std::get_if<ChangeAccess>(&command.body);
  if (change != nullptr && change->is_of_own_credential() &&
      !settings_.has(Capability::kOwnCredentials)) {
    return InvalidCommand{};
  }
  if (change != nullptr && change->is_of_etcd() && !settings_.has(Capability::kEtcdUsers)) {
    return InvalidCommand{};
  }
  const auto* login = std::get_if<LogIn>(&command.body);
  if (login != nullptr && login->renews != 0 && !settings_.has(Capability::kRenewedLogins)) {
    return InvalidCommand{};
  }
  if (auto denied = check_rights(command)) return *std::move(denied);
  return refuse_compression(command.body);
}

std::optional<CommandResult> Store::refuse_compression(const CommandBody& body) const {
  bool needs_level =
      std::holds_alternative<ChangeCompression>(body) || std::holds_alternative<Recompress>(body);
  bool lacks_dictionary = false;
  for_each_put(body, [&](const auto& put) {
    needs_level = needs_level || put.compressed;
    lacks_dictionary = lacks_dictionary || (put.compressed && !value_of(put).dictionary);
  });
  if (needs_level && !settings_.has(Capability::kCompression)) return InvalidCommand{};
  if (lacks_dictionary) return DictionaryDropped{};
  return std::nullopt;
}

CommandResult Store::run(const CommandBody& body, const Caller& caller) {
  struct Run {
    Store& store;
    const Caller& caller;
    UserId user;
    CommandResult operator()(const Put& command) { return store.put(command, user); }
    CommandResult operator()(const Delete& command) { return store.erase(command); }
    CommandResult operator()(const DeleteRange& command) { return run_whole(store, command); }
    CommandResult operator()(const Transaction& command) { return store.transact(command); }
    CommandResult operator()(const GrantLease& command) { return store.grant_lease(command, user); }
    CommandResult operator()(const RevokeLease& command) { return run_whole(store, command); }
    CommandResult operator()(const ExpireLeases& command) { return run_whole(store, command); }
    CommandResult operator()(const RevokeLeasesOf& command) { return run_whole(store, command); }
    CommandResult operator()(const SetPrefixQuota& command) {
      return run_whole<QuotaSetting>(store, command);
    }
    CommandResult operator()(const SetUserQuota& command) {
      return QuotaSetting(store).run(command);
    }
    CommandResult operator()(const OpenSession&) { return store.open_session(user); }
    CommandResult operator()(const CloseSession& command) { return store.close_session(command); }
    CommandResult operator()(const ExpireSessions& command) {
      return store.expire_sessions(command);
    }
    CommandResult operator()(const ChangeSettings& command) {
      return store.change_settings(command);
    }
    CommandResult operator()(const ChangeAccess& command) {
      return store.change_access(command, caller);
    }
    CommandResult operator()(const CheckDigest& command) { return store.check_digest(command); }
    CommandResult operator()(const JudgeDigest& command) { return store.judge_digest(command); }
    CommandResult operator()(const Compact& command) { return store.compact(command); }
    CommandResult operator()(const DropHistory& command) { return store.drop_history(command); }
    CommandResult operator()(const LogIn& command) { return store.log_in(command, caller); }
    CommandResult operator()(const ChangeCompression& command) {
      return store.change_compression(command);
    }
    CommandResult operator()(const AddDictionary& command) { return store.add_dictionary(command); }
    CommandResult operator()(const DropDictionary& command) {
      return store.drop_dictionary(command);
    }
    CommandResult operator()(const Recompress& command) { return store.recompress(command); }
  };
  return std::visit(Run{*this, caller, access_.enabled() ? caller.user : UserId()}, body);
}

CommandResult Store::put(const Put& command, UserId user) {
  const bool own_lease = command.ttl != Duration();
  if (!valid_key(command.key) || command.value_size() > kValueBytes ||
      (own_lease && (!valid_ttl(command.ttl) || command.lease != LeaseId()))) {
    return InvalidCommand{};
  }
  // Without a condition, and well below the quota, only the write itself searches the tree.
  const bool always = std::holds_alternative<Always>(command.condition);
  const ItemRef* current = always ? nullptr : tree_.find(command.key);
  if (!kv::holds(command.condition, current)) {
    return ConditionFailed{revision_, mod_revision_of(current)};
  }
  if (command.lease != LeaseId() && !takes_keys(command.lease)) return LeaseUnknown{};
  if (own_lease) {
    if (auto refusal = refuse_lease(*this, user, own_lease_of(command.key)))
      return *std::move(refusal);
  }
  if (auto exceeded = exceeded_quota(*this, command)) return *std::move(exceeded);
  if (!has_room(growth_if_new(command)) && !has_room(growth_of(command))) {
    return OverQuota{revision_};
  }
  const LeaseId lease = own_lease ? leases_.grant(command.ttl, true, user) : command.lease;
  Writing writing(*this);
  ItemRef previous = writing.put(command.key, value_of(command), lease);
  return PutDone{.revision = writing.finish(),
                 .previous = command.want_previous ? std::move(previous) : ItemRef(),
                 .lease = lease};
}

CommandResult Store::erase(const Delete& command) {
  if (!valid_key(command.key)) return InvalidCommand{};
  const ItemRef* current = tree_.find(command.key);
  if (!kv::holds(command.condition, current)) {
    return ConditionFailed{revision_, mod_revision_of(current)};
  }
  Writing writing(*this);
  ItemRef previous = writing.erase(command.key);
  const bool deleted = static_cast<bool>(previous);
  return DeleteDone{.revision = writing.finish(),
                    .deleted = deleted,
                    .previous = command.want_previous ? std::move(previous) : ItemRef()};
}

CommandResult Store::change_settings(const ChangeSettings& command) {
  const bool compressed = settings_.compresses();
  if (!change(settings_, command.values)) return InvalidCommand{};
  if (compressed && !settings_.compresses()) compression_.retire_all(revision_);
  // An older tree would keep the deleted values in memory.
  if (settings_.history_bytes == 0) history_.end_revision(tree_, 0);
  limit_history();
  return SettingsChanged{settings_};
}

void Store::raise_to_lowest_level() {
  if (settings_.feature_level < kLowestLevel) change_settings({kv::raise_to_lowest_level()});
}

CommandResult Store::compact(const Compact& command) {
  if (command.revision > revision_) return Unmet{Unmet::Reason::kFutureRevision};
  if (command.revision <= compaction_ && compaction_ != Revision()) {
    return Unmet{Unmet::Reason::kCompacted};
  }
  compaction_ = command.revision;
  history_.compact(revision_ - compaction_ + 1, UINT64_MAX);
  return CompactionDone{revision_};
}

CommandResult Store::drop_history(const DropHistory& command) {
  if (command.through > revision_) return Unmet{Unmet::Reason::kFutureRevision};
  // An older tree would keep the deleted values in memory.
  history_.end_revision(tree_, 0);
  history_.compact(revision_ - command.through, UINT64_MAX);
  return CompactionDone{revision_};
}

CommandResult Store::log_in(const LogIn& command, const Caller& caller) {
  if (command.token_hash.size() != kTokenHashBytes) return InvalidCommand{};
  if (access_.user_of(caller) == nullptr) return Denied();
  if (!settings_.has(Capability::kRenewedLogins)) {
    return LoggedIn{logins_.add(command, caller, Logins::Order::kByAge)};
  }
  const auto order =
      settings_.has(Capability::kFairLogins) ? Logins::Order::kByShare : Logins::Order::kByExpiry;
  if (command.renews == 0) return LoggedIn{logins_.add(command, caller, order)};
  if (!logins_.renew(command, caller)) return Denied();
  return LoggedIn{command.renews};
}

CommandResult Store::change_access(const ChangeAccess& command, const Caller& caller) {
  // Servers that know only a lower level give the same answer.
  if (!settings_.has(Capability::kAccessControl)) return InvalidCommand{};
  if (command.adds_name_with_colon() && !settings_.has(Capability::kColonInNames)) {
    return ChangeRefused{ChangeRefused::Reason::kInvalid,
                         "a name with ':' needs feature level 5: upgrade all servers, then run "
                         "'anchorctl settings feature_level=5', which cannot be undone"};
  }
  const auto* remove = std::get_if<RemoveUser>(&command.change);
  const User* user = remove != nullptr ? access_.find_user(remove->name) : nullptr;
  const UserId removed = user != nullptr ? user->id : UserId();
  auto changed =
      access_.apply({command.change, command.as_etcd && settings_.follows_etcd()}, caller);
  if (!changed) return std::move(changed.error());
  if (remove != nullptr) quotas_.set(removed, {});
  return *std::move(changed);
}

CommandResult Store::grant_lease(const GrantLease& command, UserId user) {
  if (!valid_ttl(command.ttl)) return InvalidCommand{};
  const bool chosen = command.id != LeaseId();
  if (chosen && leases_.find(command.id)) return Unmet{Unmet::Reason::kLeaseExists};
  if (auto refusal = refuse_lease(*this, user)) return *std::move(refusal);
  const std::uint64_t bytes = Leases::lease_bytes() + (chosen ? kNumberBytes : 0);
  if (!has_room({.before = 0, .after = bytes})) return OverQuota{revision_};
  if (!chosen) return LeaseGranted{leases_.grant(command.ttl, false, user), command.ttl};
  leases_.grant_with_id(command.id, command.ttl, user);
  return LeaseGranted{command.id, command.ttl};
}

// A check follows changes of the state within seconds, so it also starts the history's renewal.
CommandResult Store::check_digest(const CheckDigest& command) {
  history_.begin_renewal(tree_);
  digest_check_ = {command.number, digest()};
  return DigestNoted{digest_check_.number, digest_check_.digest};
}

CommandResult Store::judge_digest(const JudgeDigest& command) const {
  if (command.number != digest_check_.number) return DigestJudged{DigestVerdict::kObsolete};
  if (!command.digest) return DigestJudged{DigestVerdict::kNoMajority};
  const bool agrees = *command.digest == digest_check_.digest;
  return DigestJudged{agrees ? DigestVerdict::kAgrees : DigestVerdict::kDiffers};
}

// --- Compression --------------------------------------------------------------------------------

CommandResult Store::change_compression(const ChangeCompression& command) {
  std::optional<std::vector<std::string>> excluded = command.excluded;
  if (command.changes_single_prefixes()) {
    auto changed = with_changes(excluded.value_or(compression_.rules().excluded), command);
    if (!changed) return std::move(changed.error());
    excluded = *std::move(changed);
  }
  if (excluded && !compression_.exclude(*std::move(excluded), revision_)) return InvalidCommand{};
  if (command.retires_dictionaries) compression_.retire_all(revision_);
  return CompressionChanged{};
}

CommandResult Store::add_dictionary(const AddDictionary& command) {
  if (!settings_.compresses() || !compression_.add(command.number, command.bytes.view()))
    return InvalidCommand{};
  return CompressionChanged{};
}

CommandResult Store::drop_dictionary(const DropDictionary& command) {
  if (!compression_.drop(command.number, history_.compacted())) return InvalidCommand{};
  return CompressionChanged{};
}

CommandResult Store::recompress(const Recompress& command) {
  CompressionChanged changed;
  for (const Recompress::Value& each : command.values) {
    const ItemRef old = find(each.key);
    if (!old || old->mod_revision() != each.mod_revision) continue;
    StoredValue value = value_of(each.value, each.compressed);
    if (each.compressed && (!value.dictionary || compression_.excludes(each.key) ||
                            compression_.is_retired(value.dictionary->number()))) {
      continue;
    }
    ItemRef item = Item::create_stored(each.key, std::move(value), old->fields());
    if (!equal(item, old)) continue;
    compression_.uncount(*old);
    compression_.count(*item);
    leases_.replace_key(old, item);
    tree_.put(std::move(item));
    history_.note_outdated(*old);
    ++changed.values;
  }
  return changed;
}

void Store::release_memory(std::size_t effort) {
  constexpr std::size_t kRenewalEffort = 512;
  // A renewal walks the whole history, so it waits until it frees a share of the memory.
  constexpr std::uint64_t kOutdatedShare = 32;
  if (history_.outdated_bytes() > 0 &&
      history_.outdated_bytes() >= snapshot_bytes() / kOutdatedShare)
    history_.begin_renewal(tree_);
  for (std::size_t left = effort; history_.is_renewing() && left > 0;
       left -= std::min(left, kRenewalEffort)) {
    history_.renew_next();
  }
  history_.release(effort);
}

std::uint64_t Store::digest_before_compression() const {
  Store store = *this;
  store.compression_ = {};
  ANCHOR_ASSERT(store.compression_.restore({.excluded = compression_.rules().excluded}));
  return store.digest();
}

// --- Transactions, and the work of large commands -----------------------------------------------

CommandResult Store::transact(const Transaction& transaction,
                              const std::optional<SessionWrite>& session) {
  Work work = Work::unlimited();
  return *TransactionRun(*this, transaction, session).advance(work);
}

std::optional<CommandResult> Store::refuse_to_evaluate(const Transaction& transaction,
                                                       const Caller& caller) const {
  if (!fault_in(transaction, kFeatureLevel).empty()) return InvalidCommand{};
  if (auto denied = missing_right(*this, transaction, caller)) return *std::move(denied);
  return std::nullopt;
}

CommandResult Store::evaluate(const Transaction& transaction, const Caller& caller) const {
  if (auto refusal = refuse_to_evaluate(transaction, caller)) return *std::move(refusal);
  Work work = Work::unlimited();
  return *TransactionPlan(*this, transaction).evaluate(work);
}

std::uint64_t Store::work_of(const Transaction& transaction) const {
  return TransactionPlan::work_of(*this, transaction);
}

std::uint64_t Store::work_of(const CommandBody& body) const {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return work_of(*transaction);
  if (const auto* erase = std::get_if<DeleteRange>(&body)) {
    return Work::kPerErasedKey * count(erase->range);
  }
  if (const auto* quota = std::get_if<SetPrefixQuota>(&body))
    return QuotaSetting::work_of(*this, *quota);
  if (const auto* revoke = std::get_if<RevokeLeasesOf>(&body)) {
    const std::uint64_t held = leases_.table().held_by(revoke->owner).count;
    return (held > 0 ? Work::kPerReadItem * leases_.size() : 0) +
           Work::kPerKeyOfLease * (held + leases_.key_count_of(revoke->owner));
  }
  std::uint64_t keys = 0;
  if (const auto* revoke = std::get_if<RevokeLease>(&body)) {
    keys = leases_.key_count(revoke->id);
  } else if (const auto* expire = std::get_if<ExpireLeases>(&body)) {
    for (const LeaseId id : expire->leases) keys += leases_.key_count(id);
  }
  return Work::kPerKeyOfLease * keys;
}

// --- Sessions -----------------------------------------------------------------------------------

CommandResult Store::run_in_session(const SessionWrite& write, const CommandBody& body,
                                    const Caller& caller) {
  if (auto answer = answer_from_session(write, body)) return *std::move(answer);
  // The growth of a transaction is known only after its comparisons.
  const auto* transaction = std::get_if<Transaction>(&body);
  if (transaction == nullptr && !has_room_in_session(write, growth_in_session(body))) {
    return OverQuota{revision_};
  }
  CommandResult result = transaction != nullptr ? transact(*transaction, write) : run(body, caller);
  record_in_session(write, result, caller);
  return result;
}

std::optional<CommandResult> Store::answer_from_session(const SessionWrite& write,
                                                        const CommandBody& body) const {
  if (!allowed_in_session(body)) return InvalidCommand{};
  if (write.session == SessionId() || write.session >= sessions_.next_id()) {
    return SessionUnknown{};
  }
  const auto session = sessions_.find(write.session);
  if (!session) return SessionExpired{};
  if (write.sequence == session->last_sequence && write.sequence > 0) {
    // This store encoded the answer, or verified it when it was restored from a snapshot.
    auto answer = decode_result(Bytes::copy_of(session->answer));
    return answer ? *std::move(answer) : CommandResult(InvalidCommand{});
  }
  if (write.sequence != session->last_sequence + 1) {
    return SessionOutOfOrder{session->last_sequence};
  }
  return std::nullopt;
}

void Store::record_in_session(const SessionWrite& write, const CommandResult& result,
                              const Caller& caller) {
  // A refused write is not recorded, so that the client can try it again.
  const bool refused =
      std::holds_alternative<OverQuota>(result) || std::holds_alternative<ResultTooLarge>(result) ||
      std::holds_alternative<LeaseUnknown>(result) || std::holds_alternative<LeasesFull>(result) ||
      std::holds_alternative<InvalidCommand>(result) || std::holds_alternative<Unmet>(result) ||
      std::holds_alternative<QuotaExceeded>(result);
  if (refused) return;
  sessions_.record(write.session, write.sequence, encode_result(result).view(), caller.user);
}

// Returns zero for DeleteRange, whose answer is always small. Requires: the body is not a
// transaction.
Growth Store::growth_in_session(const CommandBody& body) const {
  const auto returned = [&](const auto& command) {
    const ItemRef item = command.want_previous ? find(command.key) : ItemRef();
    return item ? item_bytes(*item) : 0;
  };
  if (const auto* erase = std::get_if<Delete>(&body)) {
    return {.before = returned(*erase), .after = returned(*erase)};
  }
  const auto* put = std::get_if<Put>(&body);
  if (put == nullptr || !kv::holds(put->condition, tree_.find(put->key))) return {};
  Growth growth = growth_of(*put);
  growth.after += returned(*put);
  return growth;
}

CommandResult Store::open_session(UserId user) {
  if (auto refusal = refuse_session(*this, user)) return *std::move(refusal);
  if (size_bytes() >= settings_.quota_bytes) return OverQuota{revision_};
  const auto ttl =
      Duration(std::chrono::milliseconds(static_cast<Duration::rep>(settings_.session_ttl_ms)));
  return SessionOpened{sessions_.open(ttl, user), ttl};
}

CommandResult Store::close_session(const CloseSession& command) {
  if (command.id == SessionId() || command.id >= sessions_.next_id()) return SessionUnknown{};
  if (!sessions_.close(command.id)) return SessionExpired{};
  return SessionClosed{};
}

CommandResult Store::expire_sessions(const ExpireSessions& command) {
  SessionsExpired expired;
  for (const ExpireSessions::Idle& idle : command.sessions) {
    const auto session = sessions_.find(idle.id);
    if (!session || session->last_sequence != idle.last_sequence) continue;
    sessions_.close(idle.id);
    ++expired.count;
  }
  return expired;
}

// --- Restoring ----------------------------------------------------------------------------------

void Store::skip_ahead(std::uint64_t gap) {
  revision_ = revision_ + gap;
  history_ = History(revision_);
  const bool found = history_.find_trees(tree_, settings_.history_bytes);
  ANCHOR_ASSERT(found, "an empty history fits any keys");
  leases_.restore_next_id(LeaseId(leases_.next_id().value() + gap));
  const SessionId next_session(sessions_.next_id().value() + gap);
  sessions_ = {};
  sessions_.restore_next_id(next_session);
  digest_check_ = {};
  logins_ = {};
  compaction_ = {};
}

void Store::drop_keys() {
  tree_ = {};
  item_hashes_ = item_bytes_ = 0;
  history_ = History(revision_);
  leases_ = {};
  quotas_.drop_keys();
  compression_.drop_all();
}

}  // namespace anchor::kv
