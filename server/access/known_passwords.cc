#include "server/access/known_passwords.h"

#include <utility>

#include "core/kv/tables/numbered_table.h"
#include "io/tls/secrets.h"

namespace anchor::server {
namespace {

// The stored hash serves as the salt.
std::string fast_hash(std::string_view password, const kv::Credential& stored) {
  return io::sha256(stored.hash + std::string(password));
}

}  // namespace

void KnownPasswords::follow(const kv::Access& access) {
  auto before = std::exchange(hashes_, {});
  sum_ = 0;
  for (const auto& [name, user] : access.users()) {
    if (user->password) set(hashes_[user->password->number], before[user->password->number]);
  }
}

std::optional<bool> KnownPasswords::recall(std::string_view password,
                                           const kv::Credential& stored) const {
  const auto found = hashes_.find(stored.number);
  if (found == hashes_.end() || found->second.empty()) return std::nullopt;
  return io::equal_in_constant_time(found->second, fast_hash(password, stored));
}

void KnownPasswords::remember(std::string_view password, const kv::Credential& stored) {
  const auto found = hashes_.find(stored.number);
  if (found != hashes_.end()) set(found->second, fast_hash(password, stored));
}

std::string KnownPasswords::encode() const {
  std::string encoded;
  for (const auto& [number, hash] : hashes_) {
    if (hash.empty()) continue;
    kv::append_number(encoded, number);
    encoded += hash;
  }
  return encoded;
}

void KnownPasswords::merge(std::string_view encoded) {
  constexpr std::size_t kEntryBytes = kv::kNumberBytes + kv::kTokenHashBytes;
  for (; encoded.size() >= kEntryBytes; encoded.remove_prefix(kEntryBytes)) {
    const auto found = hashes_.find(kv::number_at(encoded));
    if (found == hashes_.end() || !found->second.empty()) continue;
    set(found->second, encoded.substr(kv::kNumberBytes, kv::kTokenHashBytes));
  }
}

void KnownPasswords::set(std::string& hash, std::string_view value) {
  if (!hash.empty()) sum_ -= kv::number_at(hash);
  hash = value;
  if (!hash.empty()) sum_ += kv::number_at(hash);
}

}  // namespace anchor::server
