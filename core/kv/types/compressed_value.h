#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/hash.h"

struct ZSTD_DCtx_s;
struct ZSTD_DDict_s;

// Compressed values (docs/internals/decisions/0040-values-are-compressed-once.md). The core only
// expands them, which gives the same bytes with every version of zstd.
namespace anchor::kv {

// A view of a compressed value, which has the same bytes in commands, in memory and in snapshots: a
// header with all that apply needs, and one frame of zstd.
class CompressedValue {
 public:
  static constexpr std::size_t kHeaderBytes = 24;

  // Puts the header before a frame that expands to `plain` with this dictionary.
  static Bytes encode(std::string_view key, ByteView plain, std::uint32_t dictionary,
                      ByteView frame);
  // Returns whether the bytes have a header and a frame, and are fewer than those of the plain
  // value. Verifies no checksum.
  static bool is_well_formed(ByteView bytes);

  // Requires: is_well_formed().
  explicit CompressedValue(ByteView bytes) : bytes_(bytes) {}

  // The CRC32C of the key and of all bytes after this field.
  std::uint32_t checksum() const { return word(0); }
  std::uint32_t dictionary() const { return word(1); }
  std::size_t plain_size() const { return word(2); }
  std::uint32_t plain_checksum() const { return word(3); }
  // What hash_value() returns for the key and the plain value.
  std::uint64_t plain_hash() const { return word(4) | std::uint64_t{word(5)} << 32; }
  ByteView frame() const { return bytes_.subspan(kHeaderBytes); }
  // Returns whether the checksum fits.
  bool is_intact(std::string_view key) const;

 private:
  std::uint32_t word(std::size_t number) const {
    const auto byte = [&](std::size_t at) {
      return std::to_integer<std::uint32_t>(bytes_[4 * number + at]) << 8 * at;
    };
    return byte(0) | byte(1) | byte(2) | byte(3);
  }

  ByteView bytes_;
};

// Returns the part of an item's hash that follows from its key and its plain value.
std::uint64_t hash_value(std::string_view key, ByteView plain);

// Computes hash_value() for several values together, which takes a third of the time.
class ValueHasher {
 public:
  // `result` is set by finish(). All arguments must be valid until then.
  // A small value is not worth it, and gets no result.
  void add(std::string_view key, ByteView plain, std::uint64_t& result);
  void finish();

 private:
  struct Value {
    ByteView key;
    ByteView plain;
    std::uint64_t* result;
  };

  std::vector<Value> values_;
};

// Returns the size of a command's value as clients see it.
inline std::size_t plain_size_of(ByteView value, bool compressed) {
  return compressed ? CompressedValue(value).plain_size() : value.size();
}

// A dictionary of zstd, which may be empty. It is immutable, and any thread may use it.
class Dictionary {
 public:
  // Accepts any bytes. If zstd refuses them, no value can be expanded.
  Dictionary(std::uint32_t number, ByteView bytes);
  ~Dictionary();
  Dictionary(const Dictionary&) = delete;
  Dictionary& operator=(const Dictionary&) = delete;

  std::uint32_t number() const { return number_; }
  const Bytes& bytes() const { return bytes_; }
  // The hash that the bytes had at the beginning.
  std::uint64_t hash() const { return hash_; }

  // Returns false unless the result has the size and the checksum that the value's header names.
  // Accepts untrusted frames. Requires: `to` has that size.
  bool expand(CompressedValue value, std::span<std::byte> to) const;

 private:
  const std::uint32_t number_;
  const Bytes bytes_;
  const std::uint64_t hash_;
  ZSTD_DDict_s* const tables_;
  // Working memory that no thread is using. Creating it takes longer than expanding a value.
  mutable std::array<std::atomic<ZSTD_DCtx_s*>, 8> idle_{};
};

using SharedDictionary = std::shared_ptr<const Dictionary>;

// A value as an item stores it.
struct StoredValue {
  ByteView bytes;
  SharedDictionary dictionary{};  // null if the bytes are plain
  // What hash_value() returns for plain bytes; zero if it is not known yet.
  std::uint64_t known_hash = 0;
};

}  // namespace anchor::kv
