#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cli/object_store/object_store.h"

// Snapshots and segments are stored as one frame of zstd with its checksum. With a key, that is
// encrypted with libsodium's secret stream, which also binds it to the object's name.
namespace anchor::cli::backup {

struct Key {
  std::array<unsigned char, 32> bytes{};
  std::string id{};  // 8 hexadecimal digits, which tell keys apart and reveal nothing of them
};

// Reads a file with at least 32 characters of text, or with exactly 32 random bytes.
Result<Key> read_key_file(const std::string& path);

// A store, and the key of its objects.
struct Archive {
  std::unique_ptr<ObjectStore> store;
  std::optional<Key> key{};

  // Returns how the names of snapshots and segments end.
  std::string suffix() const { return key ? ".zst.key-" + key->id : ".zst"; }
  // Returns an upload that encodes what is appended to it.
  Result<std::unique_ptr<ObjectStore::Upload>> create(const std::string& name) const;
  // Passes the decoded object to `take`. The bytes are right only if no error is returned. Errors,
  // also those of `take`, name the object.
  Result<void> read(const std::string& name, const TakeBytes& take) const;
};

Result<Archive> open_archive(const std::string& url, const std::optional<std::string>& key_file,
                             const Environment& environment);

}  // namespace anchor::cli::backup
