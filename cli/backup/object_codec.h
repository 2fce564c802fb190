#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/object_store/object_store.h"

// Snapshots and segments are stored as one frame of zstd with its checksum. With a key, that is
// encrypted with libsodium's secret stream, which also binds it to the object's name.
namespace anchor::cli::backup {

struct Key {
  std::array<unsigned char, 32> bytes{};
  std::string id{};  // 8 hexadecimal digits, which tell keys apart and reveal nothing of them

  std::string suffix() const { return ".zst.key-" + id; }
};

// Reads a file with at least 32 characters of text, or with exactly 32 random bytes.
Result<Key> read_key_file(const std::string& path);

// A store, and the keys of its objects.
struct Archive {
  // Passes all stored bytes of an object to its argument.
  using ReadStored = std::function<Result<void>(const TakeBytes&)>;

  std::unique_ptr<ObjectStore> store;
  std::vector<Key> keys{};  // the first encrypts

  // Returns how the names of new snapshots and segments end.
  std::string suffix() const { return keys.empty() ? ".zst" : keys.front().suffix(); }
  // Returns whether objects with this suffix can be read. With a key, plain ones cannot: anyone who
  // may write to the store could have added them.
  bool opens(const std::string& suffix) const;
  // Returns an upload that encodes what is appended to it, and counts the result in `stored_bytes`.
  Result<std::unique_ptr<ObjectStore::Upload>> create(const std::string& name,
                                                      std::uint64_t* stored_bytes = nullptr) const;
  // Passes the decoded object to `take`. The bytes are right only if no error is returned. Errors
  // name the object. Those of `take` count as damage.
  Result<void> read(const std::string& name, const TakeBytes& take) const;
  // Does the same with bytes that come from elsewhere.
  Result<void> decode(const std::string& name, const ReadStored& stored,
                      const TakeBytes& take) const;
  Error damage(const std::string& name, const std::string& reason) const;
};

// `patience` is as in open_object_store().
Result<Archive> open_archive(const std::string& url, const std::vector<std::string>& key_files,
                             const Environment& environment, Duration patience = kReaderPatience);

}  // namespace anchor::cli::backup
