#pragma once

// Tokens, passwords and their hashes. All functions may be called on any thread.

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::io {

// Returns whether a part of the text has the form of a token. Such a text is never taken for a
// name, because names are logged.
bool contains_token(std::string_view text);
// Returns "anchor_" and 256 random bits in hexadecimal. The prefix lets tools find leaked tokens.
std::string new_token();

// Returns the 32 bytes of the hash.
std::string sha256(std::string_view bytes);

// Returns whether the hashes are equal. The time does not depend on where they differ.
bool equal_in_constant_time(std::string_view a, std::string_view b);

// Returns the scrypt hash of the password, with its format and a random salt. Takes about 0.1 s and
// 32 MiB, and fails if that memory is not available.
Result<std::string> hash_password(std::string_view password);

// Returns whether this is a bcrypt hash with a cost of at most 14. A higher one would delay all
// logins by seconds.
bool is_bcrypt_hash(std::string_view hash);

// Returns whether `stored` is a hash of this password. Takes as long as hash_password(), even if
// `stored` is empty or a cheaper hash, so that the time does not show whether a user exists.
Result<bool> verify_password(std::string_view password, std::string_view stored);

}  // namespace anchor::io
