#pragma once

// Limits for the keys with a prefix, and for the leases and sessions of a user
// (docs/operate/sharing.md). Everything here needs Capability::kQuotas.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/caller.h"
#include "core/kv/types/item.h"
#include "core/kv/users/access.h"

namespace anchor::kv {

inline constexpr std::uint64_t kUnlimited = UINT64_MAX;

// In both commands, a limit that is nullopt stays as it is. A quota without limits is removed.
struct SetPrefixQuota {
  std::string prefix;
  std::optional<std::uint64_t> bytes{};
  std::optional<std::uint64_t> keys{};

  friend bool operator==(const SetPrefixQuota&, const SetPrefixQuota&) = default;
};
struct SetUserQuota {
  std::string user;
  std::optional<std::uint64_t> leases{};
  std::optional<std::uint64_t> sessions{};

  friend bool operator==(const SetUserQuota&, const SetUserQuota&) = default;
};
struct QuotaSet {};

// The commands that would set all quotas of a store. Snapshots hold these.
struct QuotaList {
  std::vector<SetPrefixQuota> of_prefixes{};
  std::vector<SetUserQuota> of_users{};

  bool empty() const { return of_prefixes.empty() && of_users.empty(); }
};

// The command would grow what a quota limits, beyond that limit. Nothing was changed.
struct QuotaExceeded {
  // The numbers are sent.
  enum class Resource : std::uint8_t { kBytes, kKeys, kLeases, kSessions };
  Resource resource{};
  std::string subject{};  // the prefix, or the user's name
  std::uint64_t used = 0;
  std::uint64_t limit = 0;
};

// A number of keys, and their item_bytes(). These are plain sizes, so that compression changes the
// result of no command.
struct KeyAmount {
  std::uint64_t bytes = 0;
  std::uint64_t keys = 0;

  void add(const Item& item) { *this = {bytes + item_bytes(item), keys + 1}; }
  void remove(const Item& item) { *this = {bytes - item_bytes(item), keys - 1}; }
  friend bool operator==(const KeyAmount&, const KeyAmount&) = default;
};

class Quotas {
 public:
  // Limits that apply enforces. Like those in limits.h, they must never change.
  static constexpr std::size_t kPrefixesMost = 1024;
  static constexpr std::size_t kPrefixBytes = 256;

  struct OfPrefix {
    std::string prefix;
    KeyAmount limit{kUnlimited, kUnlimited};
    KeyAmount used{};  // follows from the keys, so it is in no snapshot and no digest

    bool limits_anything() const { return limit != KeyAmount{kUnlimited, kUnlimited}; }
  };
  // The tables of leases and sessions count what each user holds.
  struct OfUser {
    std::uint64_t leases = kUnlimited;
    std::uint64_t sessions = kUnlimited;

    bool limits_anything() const { return leases != kUnlimited || sessions != kUnlimited; }
  };

  // The prefixes ascend, and none begins with another.
  const std::vector<OfPrefix>& of_prefixes() const { return of_prefixes_; }
  const std::map<UserId, OfUser>& of_users() const { return of_users_; }

  // These return null if there is no such quota. The pointer is valid until the next set().
  const OfPrefix* of_key(std::string_view key) const;
  // Returns the first quota that shares keys with this prefix.
  const OfPrefix* overlapping(std::string_view prefix) const;
  OfUser of_user(UserId user) const;

  // Both remove a quota that limits nothing. Requires: no other prefix overlaps this one.
  void set(OfPrefix quota);
  void set(UserId user, const OfUser& quota);

  // Call when the item of a key changes; either may be null, but not both.
  void replace_key(const ItemRef& before, const ItemRef& after);
  // Call when all keys are gone.
  void drop_keys();

  // Requires: `access` has all users with a quota.
  QuotaList list(const Access& access) const;
  // Returns zero if there are no quotas.
  std::uint64_t digest() const { return digest_; }
  std::uint64_t recomputed_digest() const;

 private:
  // Returns whether the key has a quota, whose position is then in found_.
  bool find(std::string_view key) const;

  std::vector<OfPrefix> of_prefixes_;
  // A write is checked and then counted, so the next search tries this first. No result depends on
  // it.
  mutable std::size_t found_ = 0;
  std::map<UserId, OfUser> of_users_;
  std::uint64_t digest_ = 0;  // the sum of the quotas' hashes
};

}  // namespace anchor::kv
