#include "io/tls/secrets.h"

#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <memory>
#include <thread>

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

constexpr std::size_t kBcryptPasswordBytes = 72;
// Go's library writes "$2a$", and computes what libcrypt calls "$2b$".
constexpr std::string_view kBcryptPrefix = "$2a$";

// Returns the hash with the cost and the salt of `setting`, and with its prefix.
Result<std::string> bcrypt(std::string_view password, std::string_view setting) {
  const auto memory = std::make_unique<crypt_data>();
  const std::string own = "$2b$" + std::string(setting.substr(kBcryptPrefix.size()));
  const char* hash = crypt_rn(std::string(password.substr(0, kBcryptPasswordBytes)).c_str(),
                              own.c_str(), memory.get(), sizeof(crypt_data));
  if (hash == nullptr) return failure("cannot compute the hash of a password");
  return std::string(setting.substr(0, kBcryptPrefix.size())) + (hash + kBcryptPrefix.size());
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

bool contains_token(std::string_view text) {
  constexpr std::string_view kPrefix = "anchor_";
  constexpr std::size_t kDigits = 64;
  for (auto at = text.find(kPrefix); at != std::string_view::npos;
       at = text.find(kPrefix, at + 1)) {
    const std::string_view rest = text.substr(at + kPrefix.size(), kDigits);
    if (rest.size() == kDigits &&
        rest.find_first_not_of("0123456789abcdef") == std::string_view::npos)
      return true;
  }
  return false;
}

bool is_bcrypt_hash(std::string_view hash) {
  constexpr std::string_view kDigits =
      "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  return hash.size() == 60 && hash.starts_with("$2") && std::string_view("aby").contains(hash[2]) &&
         hash[3] == '$' && parse_number(hash.substr(4, 2), 4, 14) && hash[6] == '$' &&
         hash.find_first_not_of(kDigits, 7) == std::string_view::npos;
}

Result<bool> verify_password(std::string_view password, std::string_view stored) {
  static std::atomic<std::chrono::steady_clock::duration> scrypt_time{};
  const std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  const bool uses_bcrypt = is_bcrypt_hash(stored);
  Result<std::string> hash;
  if (!uses_bcrypt || scrypt_time.load() == std::chrono::steady_clock::duration()) {
    hash = scrypt(password, std::string(stored.empty() ? "no user" : stored.substr(1, kSaltBytes)));
    scrypt_time = std::chrono::steady_clock::now() - began;
  }
  if (uses_bcrypt) {
    hash = bcrypt(password, stored);
    std::this_thread::sleep_until(began + scrypt_time.load());
  }
  if (!hash) return std::unexpected(hash.error());
  return equal_in_constant_time(*hash, stored) && !(uses_bcrypt && password.contains('\0'));
}

}  // namespace anchor::io
