#include "io/tls/secrets.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace anchor::io {
namespace {

constexpr std::size_t kSecretHashBytes = 32;
constexpr std::size_t kSaltBytes = 16;

unsigned char* writable_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::string random_secret(std::size_t size) {
  std::string bytes(size, '\0');
  const int drawn = RAND_priv_bytes(writable_bytes(bytes), static_cast<int>(size));
  ANCHOR_ASSERT(drawn == 1, "the system provides no random numbers");
  return bytes;
}

// Returns the format, the salt and the hash. Other parameters would need another format.
Result<std::string> scrypt(std::string_view password, std::string salt) {
  constexpr char kFormat = 1;
  constexpr std::uint64_t kCost = 1 << 15;
  constexpr std::uint64_t kBlockSize = 8;
  constexpr std::uint64_t kParallelism = 1;
  constexpr std::uint64_t kMemoryLimit = 64 << 20;
  std::string hash(kSecretHashBytes, '\0');
  if (EVP_PBE_scrypt(password.data(), password.size(), writable_bytes(salt), salt.size(), kCost,
                     kBlockSize, kParallelism, kMemoryLimit, writable_bytes(hash),
                     hash.size()) != 1) {
    return failure("cannot compute the hash of a password");
  }
  return kFormat + salt + hash;
}

}  // namespace

std::string new_token() {
  return "anchor_" + hexadecimal(as_bytes(random_secret(32)));
}

std::string sha256(std::string_view bytes) {
  // Looking the algorithm up takes longer than hashing a token.
  static const EVP_MD* const kAlgorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string hash(kSecretHashBytes, '\0');
  const int hashed =
      EVP_Digest(bytes.data(), bytes.size(), writable_bytes(hash), nullptr, kAlgorithm, nullptr);
  ANCHOR_ASSERT(hashed == 1, "OpenSSL provides no SHA-256");
  return hash;
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
  // OpenSSL compares this size in two steps, and every other size byte by byte.
  constexpr std::size_t kBlock = 16;
  if (a.size() != b.size()) return false;
  const std::size_t size = std::min(kBlock, a.size());
  int differs = 0;
  for (std::size_t next = 0; next < a.size(); next += size) {
    const std::size_t at = std::min(next, a.size() - size);
    differs |= CRYPTO_memcmp(a.data() + at, b.data() + at, size);
  }
  return differs == 0;
}

Result<std::string> hash_password(std::string_view password) {
  return scrypt(password, random_secret(kSaltBytes));
}

Result<bool> verify_password(std::string_view password, std::string_view stored) {
  const auto hash =
      scrypt(password, std::string(stored.empty() ? "no user" : stored.substr(1, kSaltBytes)));
  if (!hash) return std::unexpected(hash.error());
  return equal_in_constant_time(*hash, stored);
}

}  // namespace anchor::io
