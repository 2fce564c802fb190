#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "core/base/result.h"
#include "core/raft/types/step.h"
#include "io/storage/background_job.h"
#include "io/storage/file.h"
#include "io/storage/write_ahead_format.h"

namespace anchor::io {

// The open file raft.wal, which makes a commit durable with one synchronous write. Commits fill its
// two halves in turn, while another thread moves the items of the full half into the database.
// After an error, the object may only be destroyed.
class WriteAheadFile {
 public:
  // What the database must store in one transaction.
  struct Move {
    wal::Items items{};
    wal::Note note{};
  };
  // Stores a move durably. Runs on another thread, but not between drain() and the next commit().
  using Store = std::function<Result<void>(const Move&)>;

  // Returns the size of a file that suits the free space; zero if there is too little.
  static std::size_t fitting_bytes(const VolumeBytes& volume);

  // Reads the file that an earlier process has left, if any. Changes nothing.
  static Result<wal::Contents> read(const std::string& directory, const wal::Note& note);
  // Removes the file durably, if it exists.
  static Result<void> remove(const std::string& directory);

  // Creates the file durably. Store the result of drain() before the first commit. Requires: the
  // file does not exist, and `bytes` is a positive even number of blocks.
  static Result<std::unique_ptr<WriteAheadFile>> create(const std::string& directory,
                                                        std::size_t bytes, wal::Layout layout,
                                                        Store store);

  const File& file() const { return file_; }
  std::size_t size_bytes() const { return 2 * half_bytes_; }
  wal::Layout layout() const { return layout_; }

  // Writes the batches durably and atomically. Returns false and writes nothing if they are too
  // large, or have a change that wal::Item cannot express.
  Result<bool> commit(raft::ClusterId cluster_id, std::span<const raft::PersistBatch> batches);

  // Returns all that the database lacks. The caller must store it before the next commit, and may
  // change the database in other ways with it or after it.
  Result<Move> drain();

  // Returns what is damaged on the disk in the commits that the database may need; else empty.
  std::string check() const;

 private:
  // O_DIRECT needs aligned memory.
  struct alignas(wal::kBlockBytes) Blocks {
    std::array<std::byte, wal::kLargestFileBytes / 2> bytes;
  };

  WriteAheadFile(File file, std::uint64_t id, std::size_t bytes, wal::Layout layout, Store store);

  Result<void> fill_with_zeros();
  bool fits_in_half(ByteView items) const;
  Result<void> write(ByteView items, raft::LogPosition last_entry = {});
  wal::Note note_of_last_commit() const { return {id_, size_bytes(), next_commit_ - 1}; }

  const File file_;
  const std::uint64_t id_;
  const std::size_t half_bytes_;
  const wal::Layout layout_;
  const std::unique_ptr<Blocks> blocks_ = std::make_unique_for_overwrite<Blocks>();
  std::size_t half_offset_ = 0;  // of the half that is being filled
  std::size_t used_bytes_ = 0;   // of that half
  std::uint64_t next_commit_ = 0;
  std::uint64_t first_unmoved_ = 0;  // the commit in the newest note
  wal::Items encoded_;               // of one commit; a member so that its memory is reused
  wal::Items unmoved_;               // of the half that is being filled
  Move moving_;                      // belongs to the mover while that runs
  BackgroundJob mover_;
};

}  // namespace anchor::io
