#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/kv/command.h"
#include "core/kv/history.h"
#include "core/kv/item.h"
#include "core/kv/key_range.h"
#include "core/kv/kv_types.h"
#include "core/kv/leases.h"
#include "core/kv/limits.h"
#include "core/kv/range_view.h"
#include "core/kv/sessions.h"
#include "core/kv/settings.h"
#include "core/kv/tree.h"
#include "core/kv/work.h"

namespace anchor::kv {

class TransactionPlan;

// The requested state is too old to be read.
struct Compacted {
  Revision oldest;  // the oldest revision that can be read
};

// The digest of the state at a point of the log.
struct DigestCheck {
  std::uint64_t number = 0;  // zero: no check yet
  std::uint64_t digest = 0;

  friend bool operator==(const DigestCheck&, const DigestCheck&) = default;
};

// The replicated state: keys with revisions as in etcd, their history, leases, sessions, settings,
// users, roles and logins. Apply is total and deterministic, and depends on nothing outside this
// class.
class Store {
 public:
  // Applies a log entry's command. Bytes that are not a valid command get an answer too and change
  // nothing.
  CommandResult apply(const Bytes& command);
  CommandResult apply(const Command& command);
  // Returns the first right that the command's caller lacks for it; nullopt if there is none.
  std::optional<Denied> check_rights(const Command& command) const;
  // Runs a transaction without a log entry, at any feature level. Requires: only_reads().
  CommandResult evaluate(const Transaction& transaction, const Caller& caller) const;
  // Returns why evaluate() would refuse the transaction; nullopt if it would run it.
  std::optional<CommandResult> refuse_to_evaluate(const Transaction& transaction,
                                                  const Caller& caller) const;

  // Return an upper bound for the Work of apply() or evaluate(), beyond what the size of the
  // command limits. These classes do the same as those functions, in slices (core/kv/store_jobs.h).
  std::uint64_t work_of(const CommandBody& body) const;
  std::uint64_t work_of(const Transaction& transaction) const;
  class ApplyJob;
  class EvaluateJob;

  // Returns null if the key does not exist.
  ItemRef find(std::string_view key) const;
  std::size_t count(const KeyRange& range) const { return count_keys(tree_, range); }
  // The key, or the range, at a past revision. Requires: at <= revision().
  std::expected<ItemRef, Compacted> find(std::string_view key, Revision at) const;
  std::expected<RangeView, Compacted> view(KeyRange range, Revision at) const;
  RangeView view(KeyRange range) const { return {tree_, std::move(range), revision_}; }

  Revision revision() const { return revision_; }
  // The revision of the last Compact command; zero if there was none.
  Revision compaction() const { return compaction_; }
  Revision oldest_readable() const { return std::max(history_.compacted(), compaction_); }
  const Tree& tree() const { return tree_; }
  const History& history() const { return history_; }
  const Leases& leases() const { return leases_; }
  const Sessions& sessions() const { return sessions_; }
  const Access& access() const { return access_; }
  const Logins& logins() const { return logins_; }
  const Settings& settings() const { return settings_; }
  // The bytes that the quota limits: keys, values, leases and sessions with their overhead.
  std::uint64_t size_bytes() const {
    return item_bytes_ + leases_.size_bytes() + sessions_.size_bytes();
  }
  // Returns the approximate size of a snapshot of this store.
  std::uint64_t snapshot_bytes() const {
    constexpr std::uint64_t kBeside = 128;  // for each change, beyond its size in the history
    constexpr std::uint64_t kBesideUndo = 72;
    const std::uint64_t history = settings_.has(Capability::kUndoHistory)
                                      ? history_.undo_bytes() + kBesideUndo * history_.size()
                                      : history_.size_bytes() + kBeside * history_.size();
    return size_bytes() + history + logins_.table().size_bytes();
  }

  // The last recorded digest, to be compared with other servers' (core/replica/digest_agreement.h).
  const DigestCheck& digest_check() const { return digest_check_; }

  // Returns the digest of the whole state, which each write updates in O(change). Two stores with
  // the same digest are equal, except by chance or malice.
  std::uint64_t digest() const;
  // Computes the digest from the whole state, to verify digest().
  std::uint64_t recomputed_digest() const;

  // See History::release(). Does not change the state.
  void release_memory(std::size_t effort) { history_.release(effort); }

  // Turns this state into that of a restored cluster. Drops history, sessions and logins, and skips
  // `gap` revisions, lease ids and session ids, which clients of the old cluster may have seen.
  void skip_ahead(std::uint64_t gap);
  // Drops the keys, their history and the leases, but keeps the users and the settings. The state
  // is then that of no other replica, and must be replaced.
  void drop_keys();

  class Restorer;
  // Frees stores in steps (core/kv/store_disposal.h).
  class Disposal;

 private:
  // A group of changes that take place at one revision.
  class Writing;
  class TransactionRun;

  std::optional<Denied> check_rights(const Transaction& transaction, const Caller& caller) const;
  // Applies the settings' limits to the history.
  void limit_history();

  // Return the answer to a command that must not run, because it is refused or because its session
  // has run it already; nullopt if it is to run.
  std::optional<CommandResult> refuse(const Command& command) const;
  std::optional<CommandResult> answer_from_session(const SessionWrite& write,
                                                   const CommandBody& body) const;
  Caller caller_of(const Command& command) const {
    return settings_.has(Capability::kAccessControl) ? command.caller : Caller();
  }
  void record_in_session(const SessionWrite& write, const CommandResult& result,
                         const Caller& caller);

  // These run one slice of a command. They return nullopt if the work is exhausted first; a call
  // with the same arguments continues.
  static std::optional<CommandResult> run_slice(const DeleteRange& command, Writing& writing,
                                                Work& work);
  std::optional<CommandResult> run_slice(const RevokeLease& command, Writing& writing, Work& work);
  std::optional<CommandResult> run_slice(const ExpireLeases& command, Writing& writing, Work& work);
  std::optional<CommandResult> evaluate_slice(TransactionPlan& plan, Work& work) const;
  template <typename Body>
  CommandResult run_whole(const Body& command);

  // While access control is on, the caller becomes the owner of new sessions and leases.
  CommandResult run(const CommandBody& body, const Caller& caller);
  CommandResult run_in_session(const SessionWrite& write, const CommandBody& body,
                               const Caller& caller);
  CommandResult put(const Put& command, UserId user);
  CommandResult erase(const Delete& command);
  CommandResult transact(const Transaction& transaction,
                         const std::optional<SessionWrite>& session = {});
  CommandResult grant_lease(const GrantLease& command, UserId user);
  // Returns whether the lease exists and accepts keys.
  bool takes_keys(LeaseId id) const;
  CommandResult open_session(UserId user);
  CommandResult close_session(const CloseSession& command);
  CommandResult expire_sessions(const ExpireSessions& command);
  CommandResult change_settings(const ChangeSettings& command);
  CommandResult change_access(const ChangeAccess& command, const Caller& caller);
  CommandResult compact(const Compact& command);
  CommandResult log_in(const LogIn& command, const Caller& caller);
  CommandResult check_digest(const CheckDigest& command);
  CommandResult judge_digest(const JudgeDigest& command) const;

  // The bytes that a write replaces, and the bytes that it stores instead.
  struct Growth {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
  };
  // Returns whether the quota allows this growth.
  bool has_room(const Growth& growth) const;
  bool has_room_in_session(const SessionWrite& write, Growth growth) const;
  // Returns the bytes stored for a key, including its attachment to a lease, and the lease itself
  // if that was granted for this key alone.
  std::uint64_t stored_bytes_of(std::string_view key) const;
  bool has_own_lease(std::string_view key) const;
  static Growth growth_if_new(const Put& put);
  Growth growth_of(const Put& put) const;
  Growth growth_of(const PutOperation& put) const;
  Growth growth_of(const std::vector<Operation>& puts) const;
  // Include the answer, which the session keeps, unless it takes only a few bytes.
  Growth growth_in_session(const CommandBody& body) const;
  Growth growth_in_session(const std::vector<Operation>& operations,
                           std::uint64_t previous_bytes) const;

  Revision revision_{1};
  Tree tree_;
  // The sums of the items' hashes and of their sizes. The items' order does not matter.
  std::uint64_t item_hashes_ = 0;
  std::uint64_t item_bytes_ = 0;
  History history_{Revision(1)};
  Revision compaction_;
  Leases leases_;
  Sessions sessions_;
  Settings settings_;
  Access access_;
  Logins logins_;
  DigestCheck digest_check_;
};

// Builds a store from a snapshot. Add its items, changes or undos, leases and sessions in this
// order, as stored. An error is final: no store could hold the element, or not after those before
// it.
class Store::Restorer {
 public:
  struct Begin {
    Revision revision;
    Revision compacted;
    LeaseId next_lease;
    SessionId next_session;
    Settings settings;
    DigestCheck digest_check{};
  };
  explicit Restorer(const Begin& begin);

  // Requires: no item is null, except in a change.
  Result<void> add(ItemRef item);
  Result<void> add(Change change);
  void add_undo(Undo undo) { undos_.push_back(std::move(undo)); }
  Result<void> add_lease(ItemRef lease);
  Result<void> add_session(ItemRef session);
  void add_access_record(ItemRef record) { access_records_.push_back(std::move(record)); }
  Result<void> add_login(ItemRef login);
  Result<void> set_compaction(Revision revision);

  // Returns the store; its digest is that of the added elements. Call once.
  Result<Store> finish();

 private:
  Result<void> check(const Change& change) const;

  Store store_;
  std::vector<Undo> undos_;
  ItemRef last_;
  std::vector<ItemRef> access_records_;
  // The item that the newest change of each key left. The key's next change shares it.
  std::map<std::string_view, ItemRef> left_;
};

}  // namespace anchor::kv
