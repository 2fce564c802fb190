#include "core/kv/store/store_rights.h"

#include <string>
#include <string_view>

namespace anchor::kv {
namespace {

// Returns a range that lets the user write the key; null if there is none.
const KeyRange* write_range_with(const Access& access, const User& user, std::string_view key) {
  for (const std::string& name : user.roles) {
    for (const KeyRange& range : access.roles().at(name)->write) {
      if (range.contains(key)) return &range;
    }
  }
  return nullptr;
}

// Returns whether the caller may write all keys of the lease. A lease may have millions, so this
// looks only at the first one in each of the caller's ranges.
bool writes_all_keys_of(const StoreState& store, const Caller& caller, LeaseId id) {
  if (!store.access().check(caller, Right::kRoot)) return true;
  const User* user = store.access().user_of(caller);
  if (user == nullptr) return false;
  for (auto next = store.leases().keys(id, {}, 1); !next.empty();) {
    const KeyRange* range = write_range_with(store.access(), *user, next.front());
    if (range == nullptr) return false;
    if (!range->end) break;
    next = store.leases().keys(id, *range->end, 1);
  }
  return true;
}

// Checks the parts of a command, and keeps the first right that the caller lacks.
struct RightsCheck {
  const StoreState& store;
  const Caller& caller;
  std::optional<Denied> denied{};

  template <typename... What>
  void need(const What&... what) {
    if (!denied) denied = store.access().check(caller, what...);
  }
  void need_use(UserId owner) {
    if (!denied) denied = store.access().check_use(caller, owner);
  }
  void need_lease(LeaseId id) {
    if (id == LeaseId()) return;
    if (const auto lease = store.leases().find(id)) need_use(lease->owner);
    // The refusal does not name the key, since that would show that it exists.
    if (!denied && store.settings().has(Capability::kLeaseKeyRights) &&
        !writes_all_keys_of(store, caller, id))
      need(Right::kOwner);
  }
  template <typename Keys>
  void need_write(const Keys& keys, bool also_reads) {
    need(Right::kWrite, keys);
    if (also_reads) need(Right::kRead, keys);
  }

  // --- Keys ---

  void operator()(const Put& put) {
    need_write(put.key, put.want_previous || !std::holds_alternative<Always>(put.condition));
    need_lease(put.lease);
  }
  void operator()(const Delete& erase) {
    need_write(erase.key, erase.want_previous || !std::holds_alternative<Always>(erase.condition));
  }
  void operator()(const DeleteRange& erase) { need(Right::kWrite, erase.range); }
  void operator()(const Transaction& transaction) {
    need(Right::kUser);
    for (const Compare& compare : transaction.compare) {
      if (compare.range) need(Right::kRead, *compare.range);
      if (!compare.range) need(Right::kRead, compare.key);
    }
    for (const Operation& operation : transaction.success) std::visit(*this, operation);
    for (const Operation& operation : transaction.failure) std::visit(*this, operation);
  }
  void operator()(const PutOperation& put) {
    need_write(put.key, put.want_previous);
    need_lease(put.lease);
  }
  void operator()(const DeleteOperation& erase) { need_write(erase.range, erase.want_previous); }
  void operator()(const GetOperation& get) { need(Right::kRead, get.range); }
  void operator()(const ViewOperation& view) { need(Right::kRead, view.range); }

  // --- Other commands ---

  void operator()(const GrantLease&) { need(Right::kUser); }
  void operator()(const OpenSession&) { need(Right::kUser); }
  void operator()(const RevokeLease& revoke) {
    const auto lease = store.leases().find(revoke.id);
    if (lease && lease->owner == kUnknownHolder && store.access().check(caller, Right::kRoot))
      return need_all_keys_of(revoke.id);
    denied = store.access().check_end(caller, lease ? lease->owner : caller.user);
  }
  // The refusal does not name the key, since that would show that it exists.
  void need_all_keys_of(LeaseId id) {
    // The check runs in one step, so only root ends a larger lease.
    constexpr std::size_t kMostKeys = 10'000;
    const auto forbidden = [&](const std::string& key) {
      return store.access().check(caller, Right::kWrite, key).has_value();
    };
    const bool allowed = store.leases().key_count(id) <= kMostKeys &&
                         std::ranges::none_of(store.leases().keys(id), forbidden);
    need(allowed ? Right::kUser : Right::kOwner);
  }
  void operator()(const CloseSession& close) {
    const auto session = store.sessions().find(close.id);
    denied = store.access().check_end(caller, session ? session->ownership.owner : caller.user);
  }
  void operator()(const LogIn&) { need(Right::kUser); }
  void operator()(const Compact&) { need(Right::kOperate); }
  void operator()(const ChangeSettings&) { need(Right::kOperate); }
  void operator()(const ChangeCompression&) { need(Right::kOperate); }
  void operator()(const SetPrefixQuota&) { need(Right::kOperate); }
  void operator()(const SetUserQuota&) { need(Right::kOperate); }
  void operator()(const RevokeLeasesOf&) { need(Right::kRoot); }
  void operator()(const ChangeAccess& change) { need(change); }

  void operator()(const ExpireLeases&) { need_server(); }
  void operator()(const ExpireSessions&) { need_server(); }
  void operator()(const CheckDigest&) { need_server(); }
  void operator()(const JudgeDigest&) { need_server(); }
  void operator()(const AddDictionary&) { need_server(); }
  void operator()(const DropDictionary&) { need_server(); }
  void operator()(const Recompress&) { need_server(); }
  void operator()(const DropHistory&) { need_server(); }
  void need_server() {
    if (!caller.is_server()) denied = Denied();
  }

  // --- Sessions ---

  // A repeated sequence number returns the stored answer, whatever the command is now. So the
  // answer must be the caller's own, and the caller must still be allowed to read its keys.
  void need_session(const SessionWrite& write) {
    const auto session = store.sessions().find(write.session);
    if (!session) return;
    need_use(session->ownership.owner);
    if (write.sequence != session->last_sequence) return;
    need_use(session->ownership.last_writer);
    if (denied) return;
    if (const auto answer = decode_result(Bytes::copy_of(session->answer)))
      need_items(items_in(*answer));
  }
  // The refusal does not name the key, since that would show that it exists.
  void need_items(const std::vector<ItemRef>& items) {
    for (const ItemRef& item : items) {
      if (item && store.access().check(caller, Right::kRead, item->key()))
        return need(Right::kOwner);
    }
  }
};

}  // namespace

std::optional<Denied> missing_right(const StoreState& store, const Transaction& transaction,
                                    const Caller& caller) {
  RightsCheck check{store, caller};
  check(transaction);
  return std::move(check.denied);
}

std::optional<Denied> missing_right(const StoreState& store, const Command& command) {
  RightsCheck check{store, command.caller};
  std::visit(check, command.body);
  if (command.session) check.need_session(*command.session);
  return std::move(check.denied);
}

}  // namespace anchor::kv
