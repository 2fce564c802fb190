#include "io/etcd/etcd_passwords.h"

#include <crypt.h>

#include <algorithm>
#include <array>
#include <memory>

#include "io/tls/secrets.h"

namespace anchor::io {

Result<std::string> etcd_password_hash(std::string_view password, unsigned cost) {
  constexpr std::size_t kMostBytes = 72;
  if (password.size() > kMostBytes || password.contains('\0')) return hash_password(password);
  // Without bytes for the salt, libcrypt takes random ones from the system.
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (crypt_gensalt_rn("$2b$", std::clamp(cost, 4U, 14U), nullptr, 0, setting.data(),
                       setting.size()) == nullptr) {
    return failure("libcrypt provides no bcrypt");
  }
  const auto memory = std::make_unique<crypt_data>();
  const char* hash =
      crypt_rn(std::string(password).c_str(), setting.data(), memory.get(), sizeof(crypt_data));
  if (hash == nullptr) return failure("cannot compute the hash of a password");
  // Go's library writes "$2a$", and computes what libcrypt calls "$2b$".
  return std::string(hash).replace(0, 4, "$2a$");
}

}  // namespace anchor::io
