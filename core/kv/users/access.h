#pragma once

// Users, roles and rights: the replicated state of access control (docs/operate/access-control.md).

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/caller.h"
#include "core/base/large_variant.h"
#include "core/base/result.h"
#include "core/kv/keys/tree.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/range_set.h"

namespace anchor::kv {

// The numbers are stored and sent.
enum class Right : std::uint8_t {
  kUser,   // to be any user
  kOwner,  // to own the session or lease
  kRead,
  kWrite,
  kMonitor,
  kOperate,
  kBackup,
  kRoot,
};

struct Role {
  std::string name;
  std::vector<Right> rights{};  // kMonitor to kRoot
  std::vector<KeyRange> read{};
  std::vector<KeyRange> write{};
  friend bool operator==(const Role&, const Role&) = default;
};

// A token or a password. Servers compute the hash; the replicated state only stores it.
struct Credential {
  std::uint64_t number = 0;
  std::string hash{};
  friend bool operator==(const Credential&, const Credential&) = default;
};

struct User {
  UserId id;
  std::string name;
  std::vector<std::string> roles{};
  std::vector<Credential> tokens{};  // the oldest first
  std::optional<Credential> password{};
  friend bool operator==(const User&, const User&) = default;
};

// The role that always exists. It has the right kRoot, and only etcd's rules allow changes of it.
inline constexpr std::string_view kRootRole = "root";
// The user for whom etcd's API switches access control on.
inline constexpr std::string_view kRootUser = "root";

// Owns the leases that were imported from etcd, which does not record their holders. Any user
// may use such a lease, and may end it if it may write all of its keys.
inline constexpr UserId kUnknownHolder{UINT64_MAX};

// Limits that apply enforces. Like those in limits.h, they must never change.
inline constexpr std::size_t kMaxUsers = 4096;
inline constexpr std::size_t kMaxRoles = 1024;
inline constexpr std::size_t kMaxRolesPerUser = 32;
inline constexpr std::size_t kMaxTokensPerUser = 8;
inline constexpr std::size_t kMaxRangesPerRole = 256;
inline constexpr std::size_t kMaxRoleBytes = 16 << 10;
inline constexpr std::size_t kTokenHashBytes = 32;
inline constexpr std::size_t kMaxPasswordHashBytes = 256;
inline constexpr std::size_t kMaxEtcdNameBytes = 256;

// Returns whether the text may be the name of a role.
bool valid_name(std::string_view name);
// Returns whether it may be the name of a user. A ':' needs Capability::kColonInNames.
bool valid_user_name(std::string_view name);
// Returns whether etcd's rules allow it for a user or role: any UTF-8 without control characters.
bool valid_etcd_name(std::string_view name);

// Compares two hashes, in the same time wherever they differ. Requires: they have the same size.
bool same_hash(std::string_view a, std::string_view b);

// --- Changes ------------------------------------------------------------------------------------

// Creates or replaces a role.
struct SetRole {
  Role role;
  friend bool operator==(const SetRole&, const SetRole&) = default;
};

// Also takes the role from its users.
struct RemoveRole {
  std::string name;
  friend bool operator==(const RemoveRole&, const RemoveRole&) = default;
};

// An empty hash means that the user gets no such credential.
struct AddUser {
  std::string name;
  std::vector<std::string> roles{};
  std::string token_hash{};
  std::string password_hash{};
  friend bool operator==(const AddUser&, const AddUser&) = default;
};

// Changes the fields that are set. An empty hash removes the password.
struct ChangeUser {
  std::string name;
  std::optional<std::vector<std::string>> roles{};
  std::optional<std::string> password_hash{};
  friend bool operator==(const ChangeUser&, const ChangeUser&) = default;
};

struct RemoveUser {
  std::string name;
  friend bool operator==(const RemoveUser&, const RemoveUser&) = default;
};

struct AddToken {
  std::string user;
  std::string hash;
  friend bool operator==(const AddToken&, const AddToken&) = default;
};

struct RevokeToken {
  std::string user;
  std::uint64_t number = 0;
  friend bool operator==(const RevokeToken&, const RevokeToken&) = default;
};

// Adds a token to the oldest user with the right kRoot. If that user has the maximum number of
// tokens, the oldest is revoked.
struct RecoverRoot {
  std::string token_hash;
  friend bool operator==(const RecoverRoot&, const RecoverRoot&) = default;
};

struct SwitchAccess {
  bool enabled = false;
  friend bool operator==(const SwitchAccess&, const SwitchAccess&) = default;
};

// Replaces the password that the caller has presented.
struct ChangeOwnPassword {
  std::string hash;
  friend bool operator==(const ChangeOwnPassword&, const ChangeOwnPassword&) = default;
};

// Replaces the token that the caller has presented.
struct ReplaceOwnToken {
  std::string hash;
  friend bool operator==(const ReplaceOwnToken&, const ReplaceOwnToken&) = default;
};

// Creates a role without rights, unless there is one with this name. Adding the role root succeeds
// and changes nothing.
struct AddRole {
  std::string name;
  friend bool operator==(const AddRole&, const AddRole&) = default;
};

// Gives a role to a user, or takes it.
struct GrantRole {
  std::string user;
  std::string name;
  bool granted = true;
  friend bool operator==(const GrantRole&, const GrantRole&) = default;
};

// Replaces what a role may do with exactly this range. Its other rights stay.
struct GrantKeys {
  std::string name;
  KeyRange keys;
  bool reads = false;
  bool writes = false;
  friend bool operator==(const GrantKeys&, const GrantKeys&) = default;
};

// Switches access control on if the user root has the right kRoot, and has a credential or is the
// caller. Any client could have created that user, so the caller needs no right meanwhile.
struct EnableForRoot {
  friend bool operator==(const EnableForRoot&, const EnableForRoot&) = default;
};

struct ChangeAccess {
  // Such a change needs Capability::kEtcdUsers.
  bool is_of_etcd() const {
    return std::holds_alternative<AddRole>(change) || std::holds_alternative<GrantRole>(change) ||
           std::holds_alternative<GrantKeys>(change) ||
           std::holds_alternative<EnableForRoot>(change);
  }
  // Such a change needs Capability::kOwnCredentials, and no right.
  bool is_of_own_credential() const {
    return std::holds_alternative<ChangeOwnPassword>(change) ||
           std::holds_alternative<ReplaceOwnToken>(change);
  }
  // Such a change needs Capability::kColonInNames.
  bool adds_name_with_colon() const {
    const auto* add = std::get_if<AddUser>(&change);
    return add != nullptr && add->name.contains(':');
  }

  using Change = LargeVariant<SetRole, RemoveRole, AddUser, ChangeUser, RemoveUser, AddToken,
                              RevokeToken, RecoverRoot, SwitchAccess, ChangeOwnPassword,
                              ReplaceOwnToken, AddRole, GrantRole, GrantKeys, EnableForRoot>;
  Change change;
  // The change comes from etcd. If Settings::follows_etcd(), it then follows etcd's rules:
  // - New users and roles may have any valid_etcd_name().
  // - The role root is added, granted keys and removed like others, but always has its right.
  // - While access control is off, the last user with that right may go. While it is on, the user
  //   root and its role root must stay.
  // - The user root needs no credential for EnableForRoot.
  bool as_etcd = false;
  friend bool operator==(const ChangeAccess&, const ChangeAccess&) = default;
};

// --- Answers ------------------------------------------------------------------------------------

struct AccessChanged {
  std::string name{};              // of the user or role; empty for SwitchAccess
  std::uint64_t token_number = 0;  // of a new token
  bool enabled = false;
};

// A change of users, roles or the feature level was not made.
struct ChangeRefused {
  enum class Reason : std::uint8_t {
    kInvalid,
    kNotFound,
    kExists,
    kLastRoot,
    kLimit,
    kLevelUnknown,  // a member does not know the feature level
    kNotGranted,    // the user lacks the role, or the role the range
  };
  Reason reason{};
  std::string message{};

  // Returns whether a user was not found, and not a role or a token.
  bool is_of_missing_user() const;
};

// The caller lacks a right. Nothing was read or changed.
struct Denied {
  // kUser: the caller is anonymous, or its user or credential no longer exists.
  Right right = Right::kUser;
  std::string user{};
  KeyRange keys{};  // for kRead and kWrite
  friend bool operator==(const Denied&, const Denied&) = default;
};

// --- The state ----------------------------------------------------------------------------------

// A copy is cheap, does not change with the original, and may be read by any thread.
class Access {
 public:
  template <typename T>
  using ByName = std::map<std::string, std::shared_ptr<const T>, std::less<>>;

  Access();

  bool enabled() const { return tables_->enabled; }
  // Returns the number of changes so far.
  std::uint64_t version() const { return tables_->version; }
  // Returns the version() at which this user or one of its roles last changed, or at which the
  // state was restored; nullopt if there is no such user.
  std::optional<std::uint64_t> version_of(UserId id) const;
  const ByName<User>& users() const { return tables_->users; }
  const ByName<Role>& roles() const { return tables_->roles; }

  // Returns whether the role root exists for etcd's rules, under which it must be added first.
  bool has_added_root_role() const;
  // Returns whether a user or role has a name that only etcd's rules allow.
  bool has_etcd_names() const;
  // Returns whether this state needs Capability::kEtcdRules.
  bool has_used_etcd_rules() const { return has_added_root_role() || has_etcd_names(); }

  // Returns null if there is no such user. The pointer is valid until the next change.
  const User* find_user(std::string_view name) const;
  const User* find_user(UserId id) const;
  // Returns null also if the caller's credential was revoked.
  const User* user_of(const Caller& caller) const;
  // Returns the owner and the number of the token with this hash; nullopt if there is none.
  std::optional<Caller> find_token(std::string_view hash) const;

  // Returns whether one of the user's roles has the right, or one that includes it.
  bool grants(const User& user, Right right) const { return tables_->grants(user, right); }

  // These functions return nullopt if the caller has the right, if it is a server, or if access
  // control is off. The last two take kRead or kWrite.
  std::optional<Denied> check(const Caller& caller, Right right) const;
  std::optional<Denied> check(const Caller& caller, Right right, std::string_view key) const;
  std::optional<Denied> check(const Caller& caller, Right right, const KeyRange& keys) const;
  // Returns the parts of `keys` that the caller may read. They ascend, and do not touch each other.
  std::vector<KeyRange> readable_parts(const Caller& caller, const KeyRange& keys) const;
  // Checks whether the caller may use a session or lease. Any user may use one without an owner.
  std::optional<Denied> check_use(const Caller& caller, UserId owner) const;
  // Checks whether the caller may end it. Only kRoot ends one without an owner.
  std::optional<Denied> check_end(const Caller& caller, UserId owner) const;
  std::optional<Denied> check(const Caller& caller, const ChangeAccess& command) const;

  // Makes the change completely or not at all. Checks neither rights nor the setting for
  // `as_etcd`. Only changes of its own credential depend on the caller.
  std::expected<AccessChanged, ChangeRefused> apply(const ChangeAccess& command,
                                                    const Caller& caller = {});

  // The state as items, for snapshots and digests. Empty until the first change.
  const Tree& records() const { return tables_->records; }
  // Builds the state from the items of records(), in order. They may be untrusted.
  static Result<Access> restore(const std::vector<ItemRef>& records);
  // Returns zero until the first change.
  std::uint64_t digest() const { return tables_->digest; }
  std::uint64_t recomputed_digest() const;

 private:
  // A role's ranges, in the form that checks search.
  struct RoleKeys {
    RangeSet read;
    RangeSet write;

    const RangeSet& of(Right right) const { return right == Right::kRead ? read : write; }
  };
  struct IndexedUser {
    const User* user;
    // No user has a set of its own, because a change of a role would then merge the ranges of
    // thousands of users.
    std::vector<const RoleKeys*> keys{};
    std::uint64_t version = 0;
  };
  struct Tables {
    bool enabled = false;
    std::uint64_t version = 0;
    // Users and credentials take their numbers from this counter.
    std::uint64_t last_number = 0;
    ByName<User> users;
    ByName<Role> roles;
    // Indexes into `users`. Tokens are found by the first eight bytes of their hash.
    std::map<UserId, IndexedUser> by_id;
    std::map<std::uint64_t, const User*> by_token;
    ByName<RoleKeys> keys_of_role;  // for each role that has a record
    Tree records;
    std::uint64_t digest = 0;  // the sum of the records' hashes

    bool grants(const User& user, Right right) const;
    // Returns whether the ranges of the user's roles together contain all of `keys`.
    bool ranges_cover(const User& user, Right right, const KeyRange& keys) const;
    // Returns the oldest user with the right kRoot; null if there is none.
    const User* oldest_root() const;
  };
  // Changes a copy of the tables (access_changes.cc).
  class Editor;

  bool exempts(const Caller& caller) const { return !enabled() || caller.is_server(); }
  // Like check(), but also while access control is off.
  std::optional<Denied> require(const Caller& caller, Right right) const;

  std::shared_ptr<const Tables> tables_;
};

}  // namespace anchor::kv
