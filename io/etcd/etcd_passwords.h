#pragma once

// Hashes of passwords that etcd can verify too. All functions may be called on any thread.

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::io {

// The bcrypt hash of the empty password. A random salt would protect nothing, and a fixed one shows
// which users have that password.
inline constexpr std::string_view kEmptyPasswordHash =
    "$2a$04$NoSecretInThisPassworuJqbq/uaeJ5c/F8yWF.fPEgwdMd108xC";

// Returns a bcrypt hash with this cost, which is limited to what is_bcrypt_hash() accepts. For a
// password that bcrypt would cut short, at 72 bytes or a zero byte, returns hash_password()'s.
Result<std::string> etcd_password_hash(std::string_view password, unsigned cost);

}  // namespace anchor::io
