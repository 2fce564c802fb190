#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/storage/snapshot_files.h"

namespace anchor::sim {

struct DiskEffort {
  std::uint64_t syncs = 0;
  std::uint64_t bytes = 0;
};

// A node's snapshot files on a virtual disk that guarantees only what POSIX does. A sync of a file
// makes its contents durable, a sync of the directory its names. Killing the process loses nothing.
// A power failure may lose any part of the unsynced data.
class VirtualFiles final : public storage::SnapshotFiles {
 public:
  Result<std::vector<std::string>> list() override;
  Result<std::uint64_t> size_bytes(std::string_view name) override;
  Result<Bytes> read(std::string_view name, std::uint64_t offset, std::size_t max_bytes) override;
  Result<void> create(std::string_view name) override;
  Result<void> append(std::string_view name, ByteView bytes) override;
  Result<void> sync(std::string_view name) override;
  Result<void> rename(std::string_view from, std::string_view to) override;
  Result<void> remove(std::string_view name) override;
  Result<void> sync_directory() override;

  // Returns what the operations since the last call have cost.
  DiskEffort take_effort() { return std::exchange(effort_, {}); }

  // Returns a number in [0, bound).
  using Choose = std::function<std::uint64_t(std::uint64_t bound)>;

  // Simulates a power failure. Each unsynced sector has its old or its new contents, and each
  // unsynced change of the directory has taken place or not.
  void crash(const Choose& choose);

  // Returns the synced files, as a copy of the disk would contain them now.
  VirtualFiles durable_copy() const;

  // Flips a bit, as a decaying disk does. Requires: the file exists, is synced and has this bit.
  void flip_bit(std::string_view name, std::uint64_t bit);

  // Shortens a file. Requires: it exists and is synced.
  void cut(std::string_view name, std::uint64_t size_bytes);

  // Lets this many further operations succeed. All later ones fail.
  void fail_after(std::uint64_t operations) { left_until_failure_ = operations; }

 private:
  struct File {
    std::string contents;
    std::string synced;
  };
  // A file, which may have different names in the current and in the synced directory.
  using FileRef = std::shared_ptr<File>;
  using Names = std::map<std::string, FileRef, std::less<>>;
  // An atomic change of the directory. A name is empty if the change has none.
  struct Change {
    std::string removed;
    std::string added;
    FileRef file;
  };

  Result<void> begin();
  Result<FileRef> find(std::string_view name);
  void change(Change change);
  static void carry_out(const Change& change, Names& names);
  static void tear(File& file, const Choose& choose);

  Names names_;
  Names synced_names_;
  // Changes that are in names_ but not yet in synced_names_, in order.
  std::vector<Change> unsynced_changes_;
  std::optional<std::uint64_t> left_until_failure_;
  DiskEffort effort_;
};

}  // namespace anchor::sim
