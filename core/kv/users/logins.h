#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/caller.h"
#include "core/kv/tables/numbered_table.h"

namespace anchor::kv {

// Records a temporary token for the caller, who has presented a password. The replicated state has
// no clock, so the proposing server supplies both times, in seconds since 1970.
struct LogIn {
  std::string token_hash;
  std::uint64_t now_s = 0;
  std::uint64_t expires_s = 0;
  // If not zero, the login with this number gets the later expiry, and none is added. Needs
  // Capability::kRenewedLogins.
  std::uint64_t renews = 0;

  friend bool operator==(const LogIn&, const LogIn&) = default;
};

// The temporary tokens of etcd clients. A token stands for the credential with which its user
// logged in, so it is revoked together with that credential.
class Logins {
 public:
  // Beyond this number, each login replaces another one. Must never change.
  static constexpr std::size_t kMaxCount = 65'536;

  // Which logins are dropped first.
  enum class Order : std::uint8_t {
    kByAge,
    kByExpiry,
    // By expiry, but a login that has not expired is taken from the user who holds the most. Among
    // several such users, that is the one with the highest id.
    kByShare,
  };

  // Adds a login, drops some that have expired, and returns the new one's number. Requires: the
  // hash has kTokenHashBytes.
  std::uint64_t add(const LogIn& login, const Caller& caller, Order order);
  // Returns false unless the login `renews` has this hash, stands for the caller, and has not
  // expired. Never shortens a login.
  bool renew(const LogIn& login, const Caller& caller);
  // Returns the caller for whom this login stands; nullopt if it is unknown or has expired.
  std::optional<Caller> find(std::uint64_t number, std::string_view token_hash,
                             std::uint64_t now_s) const;
  // Requires: the login exists.
  std::uint64_t expires_s(std::uint64_t number) const;
  // Logins that have expired stay in the table until later ones drop them.
  std::size_t unexpired_count(std::uint64_t now_s) const;

  const NumberedTable& table() const { return table_; }
  // Adds a login from a snapshot. Returns false if it is invalid or out of order.
  bool restore(ItemRef item);

 private:
  void store(std::uint64_t number, const LogIn& login, const Caller& caller);
  void drop(std::uint64_t number);
  // Requires: the login is in the table.
  void index(std::uint64_t number);
  UserId user_of(std::uint64_t number) const;
  void recount(UserId user, std::size_t before, std::size_t after);
  // Returns the login that expires first among those of the user who holds the most. Requires:
  // there is a login.
  std::uint64_t first_of_largest_share() const;

  // Each value is the expiry, the credential's number and the hash. The newest login is never
  // dropped, so the next number follows from the records.
  NumberedTable table_;
  // Indexes, which follow from the table alone. Their keys consist of:
  Tree by_expiry_;  // the expiry and the number of a login
  Tree by_user_;    // its user, its expiry and its number
  Tree shares_;     // how many logins a user holds, if any, and the user
};

}  // namespace anchor::kv
