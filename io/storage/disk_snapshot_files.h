#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"
#include "core/storage/snapshot_files.h"
#include "io/storage/data_directory.h"
#include "io/storage/file.h"
#include "io/storage/removed_file.h"
#include "io/storage/uncached_file.h"

namespace anchor::io {

// The snapshot files of a server's directory. Errors name the path.
class SnapshotFiles final : public storage::SnapshotFiles {
 public:
  // Opens `data_directory`/snapshots, and creates it durably if it is missing. Requires: the caller
  // holds the data directory.
  static Result<SnapshotFiles> open(const std::string& data_directory);

  // Returns the snapshots of a directory that must stay as it is. remove() and sync_directory() do
  // nothing, and a missing directory counts as empty.
  static SnapshotFiles for_reading(const std::string& data_directory);

  // Returns another object for the same directory, with no open file.
  SnapshotFiles of_the_same_directory() const { return SnapshotFiles(path_, directory_); }
  // Does the same, but the files count as missing while `directory` is not at its path. It must
  // outlive the result, and all objects that are made from it.
  SnapshotFiles only_within(const DataDirectory& directory) const {
    return SnapshotFiles(path_, &directory);
  }

  // Opens a file, which stays readable if it is removed. Returns nullopt if it does not exist.
  Result<std::optional<File>> find(std::string_view name) const;

  // Removes snapshots as storage::prune_snapshots() does. Returns the large ones, whose space is
  // not free yet.
  Result<std::vector<RemovedFile>> prune(std::span<const raft::LogPosition> keep);
  // Does the same for storage::remove_unfinished_snapshots(). It frees their space now if the disk
  // would otherwise have little room beside the next snapshot.
  Result<std::vector<RemovedFile>> remove_unfinished(std::uint64_t next_snapshot_bytes);

  Result<std::vector<std::string>> list() override;
  Result<std::uint64_t> size_bytes(std::string_view name) override;
  Result<Bytes> read(std::string_view name, std::uint64_t offset, std::size_t max_bytes) override;
  Result<void> create(std::string_view name) override;
  Result<void> append(std::string_view name, ByteView bytes) override;
  Result<void> sync(std::string_view name) override;
  Result<void> rename(std::string_view from, std::string_view to) override;
  Result<void> remove(std::string_view name) override;
  Result<void> sync_directory() override;

 private:
  // A piece after the last one that was read. Another thread reads it meanwhile.
  struct NextPiece {
    std::string name;
    std::uint64_t offset = 0;
    std::size_t max_bytes = 0;
    std::future<Result<Bytes>> bytes;
  };

  explicit SnapshotFiles(std::string path, const DataDirectory* directory = nullptr)
      : path_(std::move(path)), directory_(directory) {}

  Result<void> check_directory() const;
  std::string path_of(std::string_view name) const;
  UncachedWriter& written(std::string_view name);
  Result<void> flush(std::string_view name);
  Result<File> open_to_read(std::string_view name);
  void close(std::string_view name);

  std::string path_;
  const DataDirectory* directory_;  // may be null
  bool read_only_ = false;
  // These files stay open, because a sync reports only the errors since a file was opened.
  std::map<std::string, UncachedWriter, std::less<>> written_;
  std::list<NextPiece> next_pieces_;
};

}  // namespace anchor::io
