#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/commands/command.h"
#include "core/kv/store/store_state.h"
#include "core/raft/types/raft_types.h"
#include "sim/model/rights.h"

namespace anchor::sim {

// A reference for the store: a second, very simple implementation of the data model that keeps
// every past state.
class Model {
 public:
  // How a store holds a value.
  struct Form {
    std::uint64_t dictionary = 0;  // zero if the value is plain
    std::uint64_t saved_bytes = 0;
  };
  struct DictionaryUse {
    // Of current items.
    std::uint64_t items = 0;
    std::uint64_t saved_bytes = 0;
    // Of the items that the history's changes have replaced.
    std::uint64_t undo_saved_bytes = 0;
  };
  struct KeyValue {
    Bytes value;
    kv::Revision create_revision;
    kv::Revision mod_revision;
    std::uint64_t version = 0;
    kv::LeaseId lease{};
    Form form{};  // the newest that this value has had
  };
  using KeyValues = std::vector<std::pair<std::string, KeyValue>>;
  using ValueSizes = std::map<std::string, std::size_t>;  // by key
  struct Login {
    std::string token_hash;
    std::uint64_t expires_s = 0;
    Caller caller;
  };
  using Logins = std::map<std::uint64_t, Login>;  // by number
  struct Lease {
    Duration ttl{};
    bool of_key = false;
    bool chosen = false;  // whether a client has chosen its id
    kv::LeaseId serial{};
  };
  struct Session {
    std::uint64_t last_sequence = 0;
    std::optional<kv::CommandResult> answer{};
    std::uint64_t answer_bytes = 0;
    UserId owner{};
    UserId last_writer{};
  };

  // Returns the model of a cluster that is restored from this one's state, at index `first`. It
  // skips `gap` revisions and IDs. Requires: access control was never used.
  Model restored(raft::Index first, std::uint64_t gap) const;

  // Applies the next entry, which has this term, and returns the result that its command must have.
  // `command` may contain any bytes; null if the entry has no command.
  kv::CommandResult apply(const Bytes* command, raft::Term term);

  // Returns the result of a transaction that only reads, in the state after the entry at `index`.
  // Does not check rights.
  kv::CommandResult evaluate(const kv::Transaction& transaction, raft::Index index) const;

  // Returns the state after the entry at `index` was applied.
  std::optional<KeyValue> find(const std::string& key, raft::Index index) const;
  KeyValues range(const kv::KeyRange& range, raft::Index index) const;
  kv::Revision revision(raft::Index index) const { return states_[index.value()].revision; }
  const Rights& rights(raft::Index index) const { return rights_.at(rights_changed(index)); }
  // Returns the index of the last change of users or roles; zero if there was none.
  raft::Index rights_changed(raft::Index index) const {
    return states_[index.value()].rights_changed;
  }
  // Returns nullopt if the lease does not exist, and zero if it has no owner.
  std::optional<UserId> lease_owner(kv::LeaseId id, raft::Index index) const;
  // The state after the last entry.
  const std::map<std::string, KeyValue>& keys() const { return present_; }
  const std::map<kv::SessionId, Session>& sessions() const { return sessions_; }
  kv::SessionId next_session() const { return next_session_; }
  const std::map<kv::LeaseId, Lease>& leases() const { return leases_; }
  kv::LeaseId next_lease() const { return next_lease_; }
  std::uint64_t size_bytes() const;
  ValueSizes value_sizes() const;
  // Returns whether the store has these quotas, and counts their use as the model does.
  bool has_quotas_of(const kv::StoreState& store) const;
  std::uint64_t history_bytes() const { return history_bytes_; }
  const kv::Settings& settings() const { return settings_; }
  bool has_lease(kv::LeaseId id) const { return leases_.contains(id); }
  const kv::Compression::Rules& compression_rules() const { return compression_rules_; }
  // Has an element for the number of each dictionary that is held.
  std::map<std::uint64_t, DictionaryUse> dictionary_uses() const;
  const Logins& logins(raft::Index index) const {
    return std::prev(logins_.upper_bound(index))->second;
  }
  // Returns the newest revision whose changes are gone.
  kv::Revision compacted(raft::Index index) const { return states_[index.value()].compacted; }
  kv::Revision oldest_readable(raft::Index index) const {
    return std::max(compacted(index), states_[index.value()].compaction);
  }
  // Returns the keys that the revision set or deleted, in order. Requires: the revision exists.
  const std::vector<std::string>& changed_at(kv::Revision revision) const {
    return changed_keys_[revision.value()];
  }
  // Returns the first index at which the store had reached the revision. Requires: it has.
  raft::Index index_of(kv::Revision revision) const;

 private:
  struct Version {
    raft::Index index;
    std::optional<KeyValue> state;
  };
  struct State {
    kv::Revision revision{1};
    kv::Revision compacted{1};
    kv::Revision compaction{};  // as a client has requested it
    raft::Index rights_changed{};
  };
  struct LeaseRecord {
    UserId owner;
    raft::Index granted;
    raft::Index ended{UINT64_MAX};
  };
  struct Growth {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
  };
  // The size of the changes of a revision that is not compacted.
  struct Changed {
    kv::Revision revision;
    std::uint64_t bytes = 0;
    std::vector<Form> replaced{};  // of the compressed values that it has overwritten or deleted
  };
  // The way that a transaction takes through its branches.
  struct Path {
    bool succeeded = true;
    // Each nested transaction is followed by its operations. Puts have what they keep.
    std::vector<kv::Operation> operations{};
    std::vector<bool> nested{};  // whether each of those transactions succeeds
    std::optional<kv::Unmet> unmet{};
    std::uint64_t room = kv::kTransactionResultBytes;  // bytes that gets may still return
  };

  bool has_etcd_level() const { return settings_.feature_level >= 4; }
  bool has_compression_level() const { return settings_.feature_level >= 6; }
  static kv::ItemRef as_item(const std::string& key, const KeyValue& state);
  raft::Index now() const { return raft::Index(states_.size() - 1); }
  std::optional<KeyValue> find(const std::string& key) const { return find(key, now()); }
  kv::ItemRef item(const std::string& key) const;

  // Returns whether the caller may use the command's session and leases, and see a stored answer.
  bool owners_allow(const kv::Command& command) const;
  kv::CommandResult change_access(const kv::ChangeAccess& change, const Caller& caller);
  kv::CommandResult log_in(const kv::LogIn& login, const Caller& caller);
  kv::CommandResult run(const kv::CommandBody& body);
  kv::CommandResult run_in_session(const kv::SessionWrite& write, const kv::CommandBody& body);
  // Returns the size before and after the write as the store counts it, without the session's last
  // answer.
  Growth growth_in_session(const kv::CommandBody& body) const;
  Growth growth_of_puts(const std::vector<kv::Operation>& operations) const;
  // Returns the size of the previous values that the operations return.
  std::uint64_t previous_bytes(const std::vector<kv::Operation>& operations) const;
  std::uint64_t most_of_get(const kv::GetOperation& get,
                            const std::vector<kv::Operation>& operations) const;
  kv::CommandResult put(const kv::Put& put);
  kv::CommandResult erase(const kv::Delete& erase);
  kv::CommandResult transact(const kv::Transaction& transaction);
  Path path_of(const kv::Transaction& transaction, raft::Index index) const;
  // Both run the path's next operation. read() requires that it changes nothing.
  kv::OperationResult operate(const kv::Operation& operation, Path& path);
  kv::OperationResult read(const kv::Operation& operation, Path& path, raft::Index index) const;
  kv::CommandResult compact(const kv::Compact& compact);
  kv::CommandResult drop_history(const kv::DropHistory& drop);
  kv::CommandResult expire(const kv::ExpireSessions& expire);
  kv::CommandResult grant(const kv::GrantLease& grant);
  kv::CommandResult revoke(const kv::RevokeLease& revoke);
  kv::CommandResult expire(const kv::ExpireLeases& expire);
  // Assigns the id if `id` is zero.
  kv::LeaseId add_lease(Lease lease, kv::LeaseId id = {});
  void erase_lease(kv::LeaseId id);
  // Returns the number of keys that were deleted with the lease.
  std::uint64_t end_lease(kv::LeaseId id);
  bool takes_keys(kv::LeaseId id) const;
  static bool meets(const kv::Condition& condition, const std::optional<KeyValue>& state);
  bool holds(const kv::Compare& compare, raft::Index index) const;

  kv::CommandResult set_quota(const kv::SetPrefixQuota& set);
  kv::CommandResult set_quota(const kv::SetUserQuota& set);
  kv::CommandResult revoke(const kv::RevokeLeasesOf& revoke);
  std::optional<kv::QuotaExceeded> exceeded_quota(
      const std::vector<kv::Operation>& operations) const;
  // These three take kLeases or kSessions. The last two are for one more of the command's user.
  std::uint64_t held_by(UserId user, kv::QuotaExceeded::Resource resource) const;
  std::optional<kv::QuotaExceeded> exceeded_user_quota(kv::QuotaExceeded::Resource resource) const;
  std::optional<kv::CommandResult> refuse_one_more(kv::QuotaExceeded::Resource resource) const;

  // Makes the values of the command's puts plain, and notes their forms for form_of_put(). Returns
  // the command's result if it must not run.
  std::optional<kv::CommandResult> expand_puts(kv::CommandBody& body);
  Form form_of_put(const std::string& key, const Bytes& value) const;
  // Requires: the value is compressed, and its dictionary is held.
  std::pair<Bytes, Form> expanded(const Bytes& value) const;
  // Returns nullopt unless the command is one of the next four.
  std::optional<kv::CommandResult> run_for_compression(const kv::CommandBody& body);
  kv::CommandResult change_compression(const kv::ChangeCompression& change);
  kv::CommandResult add_dictionary(const kv::AddDictionary& add);
  kv::CommandResult drop_dictionary(const kv::DropDictionary& drop);
  kv::CommandResult recompress(const kv::Recompress& recompress);
  void retire_dictionaries();
  bool is_excluded(const std::string& key) const;

  // Sets or deletes the key in the revision that finish() completes.
  void write(const std::string& key, const std::optional<Bytes>& value, kv::LeaseId lease = {},
             bool keeps_value = false);
  std::uint64_t erase_range(const kv::KeyRange& range);
  kv::Revision finish();
  void limit_history();
  void drop_oldest_revision();
  static std::uint64_t stored_bytes(std::size_t key, std::size_t value);
  // Includes the additional entry of a key that is attached to a lease.
  static std::uint64_t stored_bytes(std::size_t key, std::size_t value, bool leased);
  // Returns the size of the key's current state, with its lease if that belongs to this key alone.
  std::uint64_t stored_bytes_of(const std::string& key) const;
  bool has_own_lease(const std::string& key) const;
  static std::uint64_t lease_bytes(bool chosen = false);
  static std::uint64_t written_bytes(std::size_t key, std::size_t value);
  bool has_room(std::uint64_t before, std::uint64_t after) const;

  std::map<std::string, std::vector<Version>> keys_;
  std::map<std::string, KeyValue> present_;
  // By index; the first element is the empty store.
  std::vector<State> states_{State()};
  std::deque<Changed> history_;
  std::uint64_t history_bytes_ = 0;
  std::map<kv::LeaseId, Lease> leases_;
  // All leases that have had each id, in order.
  std::map<kv::LeaseId, std::vector<LeaseRecord>> lease_records_;
  kv::LeaseId next_lease_{1};
  std::map<kv::SessionId, Session> sessions_;
  kv::SessionId next_session_{1};
  kv::Settings settings_;
  std::map<std::string, kv::KeyAmount> prefix_quotas_;  // the limits
  std::map<UserId, kv::Quotas::OfUser> user_quotas_;    // also of removed users
  kv::Compression::Rules compression_rules_;
  std::map<std::uint64_t, kv::SharedDictionary> dictionaries_;  // by number
  // The compressed values of the command that is being applied, by key and plain value.
  std::map<std::pair<std::string, std::string>, Form> forms_;
  // By the index of the change that led to them.
  std::map<raft::Index, Rights> rights_{{raft::Index(), Rights()}};
  std::map<raft::Index, Logins> logins_{{raft::Index(), Logins()}};
  std::uint64_t login_count_ = 0;
  // The user of the command that is being applied; zero while access control is off.
  UserId user_;
  UserId writer_{};                 // the same, but also while access control is off
  std::uint64_t digest_check_ = 0;  // number of the newest check
  // Changes in the revision that finish() completes.
  std::uint64_t changed_bytes_ = 0;
  std::vector<std::string> changing_keys_;
  std::vector<Form> replaced_forms_;
  // By revision; the empty store has revision 1.
  std::vector<std::vector<std::string>> changed_keys_{{}, {}};
};

// Returns whether the command is invalid below feature level 4, whatever its sizes are.
bool is_of_etcd_level(const kv::CommandBody& body);
bool is_valid(const kv::ChangeSettings& change, const kv::Settings& before);
// These two require plain values. The first allows the parts of level 4 at any level.
bool is_valid(const kv::Transaction& transaction, std::uint64_t level);
bool is_valid(const kv::Put& put);
bool is_valid_ttl(Duration ttl);
bool has_view_or_nesting(const kv::Transaction& transaction);

// Returns whether the store's item is the same as the model's.
bool same(const kv::ItemRef& item, const std::optional<Model::KeyValue>& expected);
// Returns whether the leases and their keys are those after the model's last entry.
bool same(const kv::Leases& leases, const Model& model);
// Returns whether the store's result is the same as the model's. The model gives no details of a
// denial, no messages and no digests.
bool same(const kv::CommandResult& result, const kv::CommandResult& expected);

}  // namespace anchor::sim
