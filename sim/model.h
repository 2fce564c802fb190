#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/command.h"
#include "core/raft/raft_types.h"
#include "sim/rights.h"

namespace anchor::sim {

// A reference for the store: a second, very simple implementation of the data model that keeps
// every past state.
class Model {
 public:
  struct KeyValue {
    Bytes value;
    kv::Revision create_revision;
    kv::Revision mod_revision;
    std::uint64_t version = 0;
    kv::LeaseId lease{};
  };
  using KeyValues = std::vector<std::pair<std::string, KeyValue>>;

  // Applies the next entry, which has this term, and returns the result that its command must have.
  // `command` may contain any bytes; null if the entry has no command.
  kv::CommandResult apply(const Bytes* command, raft::Term term);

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
  // The settings and the leases after the last entry.
  const kv::Settings& settings() const { return settings_; }
  bool has_lease(kv::LeaseId id) const { return leases_.contains(id); }
  std::vector<kv::LeaseId> leases() const;
  // Returns the oldest revision that can be read.
  kv::Revision compacted(raft::Index index) const { return states_[index.value()].compacted; }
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
    raft::Index rights_changed{};
  };
  struct Lease {
    Duration ttl{};
    bool of_key = false;
  };
  struct LeaseRecord {
    UserId owner;
    raft::Index granted;
    raft::Index ended{UINT64_MAX};
  };
  struct Session {
    std::uint64_t last_sequence = 0;
    std::optional<kv::CommandResult> answer{};
    std::uint64_t answer_bytes = 0;
    UserId owner{};
    UserId last_writer{};
  };
  struct Growth {
    std::uint64_t before = 0;
    std::uint64_t after = 0;
  };
  // The size of the changes of a revision that is not compacted.
  struct Changed {
    kv::Revision revision;
    std::uint64_t bytes = 0;
  };

  raft::Index now() const { return raft::Index(states_.size() - 1); }
  std::optional<KeyValue> find(const std::string& key) const { return find(key, now()); }
  kv::ItemRef item(const std::string& key) const;

  // Returns whether the caller may use the command's session and leases, and see a stored answer.
  bool owners_allow(const kv::Command& command) const;
  kv::CommandResult change_access(const kv::ChangeAccess& change);
  kv::CommandResult run(const kv::CommandBody& body);
  kv::CommandResult run_in_session(const kv::SessionWrite& write, const kv::CommandBody& body);
  // Returns the size before and after the write as the store counts it, without the session's last
  // answer.
  Growth growth_in_session(const kv::CommandBody& body) const;
  // Returns the size of the previous values that the operations return.
  std::uint64_t previous_bytes(const std::vector<kv::Operation>& operations) const;
  std::uint64_t most_of_get(const kv::GetOperation& get,
                            const std::vector<kv::Operation>& operations) const;
  kv::CommandResult put(const kv::Put& put);
  kv::CommandResult erase(const kv::Delete& erase);
  kv::CommandResult transact(const kv::Transaction& transaction);
  // `room` is the number of bytes that the transaction may still return.
  kv::OperationResult operate(const kv::Operation& operation, std::uint64_t& room);
  kv::CommandResult expire(const kv::ExpireSessions& expire);
  kv::CommandResult grant(const kv::GrantLease& grant);
  kv::CommandResult revoke(const kv::RevokeLease& revoke);
  kv::CommandResult expire(const kv::ExpireLeases& expire);
  kv::LeaseId add_lease(Lease lease);
  void erase_lease(kv::LeaseId id);
  // Returns the number of keys that were deleted with the lease.
  std::uint64_t end_lease(kv::LeaseId id);
  bool takes_keys(kv::LeaseId id) const;
  static bool meets(const kv::Condition& condition, const std::optional<KeyValue>& state);
  bool holds(const kv::Compare& compare) const;

  // Sets or deletes the key in the revision that finish() completes.
  void write(const std::string& key, const std::optional<Bytes>& value, kv::LeaseId lease = {});
  std::uint64_t erase_range(const kv::KeyRange& range);
  kv::Revision finish();
  void compact();
  static std::uint64_t stored_bytes(std::size_t key, std::size_t value);
  // Includes the additional entry of a key that is attached to a lease.
  static std::uint64_t stored_bytes(std::size_t key, std::size_t value, bool leased);
  // Returns the size of the key's current state, with its lease if that belongs to this key alone.
  std::uint64_t stored_bytes_of(const std::string& key) const;
  bool has_own_lease(const std::string& key) const;
  static std::uint64_t lease_bytes();
  static std::uint64_t written_bytes(std::size_t key, std::size_t value);
  std::uint64_t size_bytes() const;
  bool has_room(std::uint64_t before, std::uint64_t after) const;

  std::map<std::string, std::vector<Version>> keys_;
  // By index; the first element is the empty store.
  std::vector<State> states_{State()};
  std::vector<Changed> history_;
  std::map<kv::LeaseId, Lease> leases_;
  std::map<kv::LeaseId, LeaseRecord> lease_records_;  // includes leases that have ended
  kv::LeaseId next_lease_{1};
  std::map<kv::SessionId, Session> sessions_;
  kv::SessionId next_session_{1};
  kv::Settings settings_;
  // By the index of the change that led to them.
  std::map<raft::Index, Rights> rights_{{raft::Index(), Rights()}};
  // The user of the command that is being applied; zero while access control is off.
  UserId user_;
  UserId writer_{};                 // the same, but also while access control is off
  std::uint64_t digest_check_ = 0;  // number of the newest check
  // Changes in the revision that finish() completes.
  std::uint64_t changed_bytes_ = 0;
  std::vector<std::string> changing_keys_;
  // By revision; the empty store has revision 1.
  std::vector<std::vector<std::string>> changed_keys_{{}, {}};
};

// Returns whether the store's item is the same as the model's.
bool same(const kv::ItemRef& item, const std::optional<Model::KeyValue>& expected);
// Returns whether the store's result is the same as the model's. The model gives no details of a
// denial and no messages.
bool same(const kv::CommandResult& result, const kv::CommandResult& expected);

}  // namespace anchor::sim
