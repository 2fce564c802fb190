#include "core/kv/store.h"

#include <algorithm>
#include <iterator>

#include "core/base/random.h"
#include "core/kv/writing.h"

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

// Merges the changes, which are in the order of their revisions, into one change for each key, in
// the order of the keys: from the item before the key's first change to the item after its last, or
// the other way round if they are `undone`.
std::vector<Change> one_of_each_key(const std::vector<const Change*>& changes, bool undone) {
  if (changes.empty()) return {};
  // Sorts by the first bytes in which the keys differ, so that few comparisons read an item.
  std::string_view common = changes.front()->key();
  for (const Change* change : changes) {
    const std::string_view key = change->key();
    if (!key.starts_with(common)) common = {common.begin(), std::ranges::mismatch(common, key).in1};
  }
  struct Sorted {
    std::uint64_t prefix;
    std::string_view rest;
    const Change* change;
  };
  std::vector<Sorted> sorted;
  sorted.reserve(changes.size());
  for (const Change* change : changes) {
    const std::string_view rest = change->key().substr(common.size());
    sorted.push_back({prefix_of(rest), rest, change});
  }
  std::ranges::stable_sort(sorted, [](const Sorted& a, const Sorted& b) {
    return a.prefix != b.prefix ? a.prefix < b.prefix : a.rest < b.rest;
  });
  std::vector<Change> merged;
  for (auto first = sorted.begin(), last = first; first != sorted.end(); first = ++last) {
    while (last + 1 != sorted.end() && last[1].prefix == first->prefix &&
           last[1].rest == first->rest)
      ++last;
    constexpr std::ptrdiff_t kAhead = 8;
    if (sorted.end() - last > kAhead) {
      last[kAhead].change->before.prefetch();
      last[kAhead].change->after.prefetch();
    }
    Change change{last->change->revision, first->change->before, last->change->after};
    if (undone) std::swap(change.before, change.after);
    if (change.before || change.after) merged.push_back(std::move(change));
  }
  return merged;
}

bool allowed_in_session(const CommandBody& body) {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return fits_session(*transaction);
  return std::holds_alternative<Put>(body) || std::holds_alternative<Delete>(body) ||
         std::holds_alternative<DeleteRange>(body);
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

std::optional<CommandResult> Store::refuse(const Command& command) const {
  // Servers that know only a lower level give the same answer.
  if (!settings_.has(Capability::kExtendedCommands) && is_extended(command.body)) {
    return InvalidCommand{};
  }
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
  return std::nullopt;
}

template <typename Body>
CommandResult Store::run_whole(const Body& command) {
  Writing writing(*this);
  Work work = Work::unlimited();
  return *run_slice(command, writing, work);
}

CommandResult Store::run(const CommandBody& body, const Caller& caller) {
  struct Run {
    Store& store;
    const Caller& caller;
    UserId user;
    CommandResult operator()(const Put& command) { return store.put(command, user); }
    CommandResult operator()(const Delete& command) { return store.erase(command); }
    CommandResult operator()(const DeleteRange& command) { return store.run_whole(command); }
    CommandResult operator()(const Transaction& command) { return store.transact(command); }
    CommandResult operator()(const GrantLease& command) { return store.grant_lease(command, user); }
    CommandResult operator()(const RevokeLease& command) { return store.run_whole(command); }
    CommandResult operator()(const ExpireLeases& command) { return store.run_whole(command); }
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
    CommandResult operator()(const LogIn& command) { return store.log_in(command, caller); }
  };
  return std::visit(Run{*this, caller, access_.enabled() ? caller.user : UserId()}, body);
}

CommandResult Store::put(const Put& command, UserId user) {
  const bool own_lease = command.ttl != Duration();
  if (!valid_key(command.key) || command.value.size() > kValueBytes ||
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
  // If the key has a lease of its own already, the new one replaces it, and the number stays the
  // same.
  const bool one_more = own_lease && !has_own_lease(command.key);
  if (one_more && leases_.size() >= settings_.lease_count) return LeasesFull{};
  if (!has_room(growth_if_new(command)) && !has_room(growth_of(command))) {
    return OverQuota{revision_};
  }
  const LeaseId lease = own_lease ? leases_.grant(command.ttl, true, user) : command.lease;
  Writing writing(*this);
  ItemRef previous = writing.put(command.key, command.value.view(), lease);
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

std::optional<CommandResult> Store::run_slice(const DeleteRange& command, Writing& writing,
                                              Work& work) {
  if (!writing.erase_range(command.range, work)) return std::nullopt;
  return RangeDeleted{writing.finish(), writing.erased_keys()};
}

CommandResult Store::change_settings(const ChangeSettings& command) {
  if (!change(settings_, command.values)) return InvalidCommand{};
  // An older tree would keep the deleted values in memory.
  if (settings_.history_bytes == 0) history_.end_revision(tree_, 0);
  limit_history();
  return SettingsChanged{settings_};
}

// etcd's clients often watch from the current revision, so its changes stay, however large they
// are.
void Store::limit_history() {
  const bool keeps_newest = settings_.has(Capability::kKeepsNewestRevision) &&
                            settings_.history_revisions > 0 && settings_.history_bytes > 0;
  history_.compact(settings_.history_revisions, settings_.history_bytes, keeps_newest);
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

CommandResult Store::log_in(const LogIn& command, const Caller& caller) {
  if (command.token_hash.size() != kTokenHashBytes) return InvalidCommand{};
  if (access_.user_of(caller) == nullptr) return Denied();
  if (!settings_.has(Capability::kRenewedLogins)) {
    return LoggedIn{logins_.add(command, caller, Logins::Order::kByAge)};
  }
  if (command.renews == 0) return LoggedIn{logins_.add(command, caller, Logins::Order::kByExpiry)};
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
  auto changed = access_.apply(command, caller);
  if (!changed) return std::move(changed.error());
  return *std::move(changed);
}

// Writes that do not need more space are allowed above the quota too. Otherwise clients could not
// reduce the amount of data.
bool Store::has_room(const Growth& growth) const {
  if (growth.after <= growth.before) return true;
  return size_bytes() + (growth.after - growth.before) <= settings_.quota_bytes;
}

// --- Leases -------------------------------------------------------------------------------------

CommandResult Store::grant_lease(const GrantLease& command, UserId user) {
  if (!valid_ttl(command.ttl)) return InvalidCommand{};
  const bool chosen = command.id != LeaseId();
  if (chosen && leases_.find(command.id)) return Unmet{Unmet::Reason::kLeaseExists};
  if (leases_.size() >= settings_.lease_count) return LeasesFull{};
  const std::uint64_t bytes = Leases::lease_bytes() + (chosen ? kNumberBytes : 0);
  if (!has_room({.before = 0, .after = bytes})) return OverQuota{revision_};
  if (!chosen) return LeaseGranted{leases_.grant(command.ttl, false, user), command.ttl};
  leases_.grant_with_id(command.id, command.ttl, user);
  return LeaseGranted{command.id, command.ttl};
}

bool Store::takes_keys(LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease && !lease->of_key;
}

std::optional<CommandResult> Store::run_slice(const RevokeLease& command, Writing& writing,
                                              Work& work) {
  if (!leases_.find(command.id)) return LeaseUnknown{};
  if (!writing.end_lease(command.id, work)) return std::nullopt;
  return LeaseRevoked{writing.finish(), writing.erased_keys()};
}

// All leases end in one revision, regardless of their keys. A later slice no longer finds those
// that have ended.
std::optional<CommandResult> Store::run_slice(const ExpireLeases& command, Writing& writing,
                                              Work& work) {
  const bool checks_serials =
      settings_.has(Capability::kLeaseSerials) && command.granted_before != LeaseId();
  for (const LeaseId id : command.leases) {
    const auto lease = leases_.find(id);
    if (!lease || (checks_serials && lease->serial >= command.granted_before)) continue;
    if (!writing.end_lease(id, work)) return std::nullopt;
  }
  return LeasesExpired{writing.finish(), writing.ended_leases(), writing.erased_keys()};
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

bool Store::has_room_in_session(const SessionWrite& write, Growth growth) const {
  // Small answers are allowed even above the quota. The number of sessions limits their total size.
  constexpr std::uint64_t kSmall = 4096;
  growth.before += sessions_.find(write.session)->answer.size() + kSmall;
  return has_room(growth);
}

void Store::record_in_session(const SessionWrite& write, const CommandResult& result,
                              const Caller& caller) {
  // A refused write is not recorded, so that the client can try it again.
  const bool refused =
      std::holds_alternative<OverQuota>(result) || std::holds_alternative<ResultTooLarge>(result) ||
      std::holds_alternative<LeaseUnknown>(result) || std::holds_alternative<LeasesFull>(result) ||
      std::holds_alternative<InvalidCommand>(result) || std::holds_alternative<Unmet>(result);
  if (refused) return;
  sessions_.record(write.session, write.sequence, encode_result(result).view(), caller.user);
}

// Returns zero for DeleteRange, whose answer is always small. Requires: the body is not a
// transaction.
Store::Growth Store::growth_in_session(const CommandBody& body) const {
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
  if (sessions_.size() >= settings_.session_count) return SessionsFull{};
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

// --- Reading ------------------------------------------------------------------------------------

ItemRef Store::find(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  return item == nullptr ? ItemRef() : *item;
}

std::expected<ItemRef, Compacted> Store::find(std::string_view key, Revision at) const {
  if (at < oldest_readable()) return std::unexpected(Compacted{oldest_readable()});
  ItemRef current = find(key);
  if (at == revision_ || (current && current->mod_revision() <= at)) return current;
  // The change that is nearest to `at` determines the item. Without one, the tree has it.
  const PastTree past = history_.nearest_tree(at, tree_);
  const bool undone = past.revision > at;
  const Change* nearest = nullptr;
  history_.visit(past.revision, at, KeyRange::of_key(key), [&](const Change& change) {
    if (!undone || nearest == nullptr) nearest = &change;
  });
  if (nearest != nullptr) return undone ? nearest->before : nearest->after;
  const ItemRef* item = past.tree.find(key);
  return item == nullptr ? ItemRef() : *item;
}

std::expected<RangeView, Compacted> Store::view(KeyRange range, Revision at) const {
  if (at < oldest_readable()) return std::unexpected(Compacted{oldest_readable()});
  if (at == revision_) return view(std::move(range));
  const PastTree past = history_.nearest_tree(at, tree_);
  std::vector<const Change*> all;
  history_.visit(past.revision, at, range, [&](const Change& change) { all.push_back(&change); });
  return RangeView(past.tree, std::move(range), at, one_of_each_key(all, past.revision > at));
}

// --- The digest ---------------------------------------------------------------------------------

namespace {

struct Parts {
  Revision revision;
  Revision compacted;
  std::uint64_t items = 0;
  std::uint64_t history = 0;
  std::uint64_t leases = 0;
  std::uint64_t sessions = 0;
  std::uint64_t settings = 0;
  std::uint64_t access = 0;
  std::uint64_t logins = 0;
  Revision compaction;
  DigestCheck check;
};

std::uint64_t digest_of(const Parts& parts) {
  std::uint64_t digest = mix64(parts.revision.value());
  digest = mix64(digest ^ parts.compacted.value());
  digest = mix64(digest ^ parts.items);
  digest = mix64(digest ^ parts.history);
  digest = mix64(digest ^ parts.leases);
  digest = mix64(digest ^ parts.sessions);
  digest = mix64(digest ^ parts.settings);
  // While the parts of later feature levels are unused, the digest is the same as at level 1.
  if (parts.access != 0) digest = mix64(digest ^ parts.access);
  if (parts.logins != 0) digest = mix64(digest ^ parts.logins);
  if (parts.compaction != Revision()) digest = mix64(digest + parts.compaction.value());
  digest = mix64(digest ^ parts.check.number);
  return mix64(digest ^ parts.check.digest);
}

}  // namespace

CommandResult Store::check_digest(const CheckDigest& command) {
  digest_check_ = {command.number, digest()};
  return DigestNoted{digest_check_.number, digest_check_.digest};
}

CommandResult Store::judge_digest(const JudgeDigest& command) const {
  if (command.number != digest_check_.number) return DigestJudged{DigestVerdict::kObsolete};
  if (!command.digest) return DigestJudged{DigestVerdict::kNoMajority};
  const bool agrees = *command.digest == digest_check_.digest;
  return DigestJudged{agrees ? DigestVerdict::kAgrees : DigestVerdict::kDiffers};
}

std::uint64_t Store::digest() const {
  return digest_of({.revision = revision_,
                    .compacted = history_.compacted(),
                    .items = item_hashes_,
                    .history = history_.digest(),
                    .leases = leases_.table().digest(),
                    .sessions = sessions_.table().digest(),
                    .settings = hash_settings(settings_),
                    .access = access_.digest(),
                    .logins = logins_.table().size() == 0 ? 0 : logins_.table().digest(),
                    .compaction = compaction_,
                    .check = digest_check_});
}

std::uint64_t Store::recomputed_digest() const {
  std::uint64_t item_hashes = 0;
  for (Tree::Cursor at = tree_.begin(); at.valid();) {
    ItemGroup items{};
    for (std::size_t i = 0; i < items.size() && at.valid(); ++i, at.next()) {
      items[i] = at.item().get();
    }
    for (const std::uint64_t hash : hash_items(items)) item_hashes += hash;
  }
  return digest_of({.revision = revision_,
                    .compacted = history_.compacted(),
                    .items = item_hashes,
                    .history = history_.recomputed_digest(),
                    .leases = leases_.table().recomputed_digest(),
                    .sessions = sessions_.table().recomputed_digest(),
                    .settings = hash_settings(settings_),
                    .access = access_.recomputed_digest(),
                    .logins = logins_.table().size() == 0 ? 0 : logins_.table().recomputed_digest(),
                    .compaction = compaction_,
                    .check = digest_check_});
}

}  // namespace anchor::kv
