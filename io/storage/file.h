#pragma once

#include <fcntl.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace anchor::io {

// Returns `other` unless the errno has a kind of its own.
Error::Kind kind_of_errno(int error_number, Error::Kind other = Error::Kind::kSystem);
// Returns the error "what: reason", with the system's text for `error_number` (an errno).
Error system_error(const std::string& what, int error_number,
                   Error::Kind kind = Error::Kind::kSystem);

// Returns whether a call has failed because the file system does not have it.
bool file_system_lacks_call(int error_number);

// Advises the kernel to read this part of a file into its cache, and does not wait for that.
void prefetch_file(int descriptor, std::uint64_t offset, std::size_t bytes);

// Modes of new files, which only their owner may read, and of new directories.
inline constexpr mode_t kOwnerOnly = 0600;
inline constexpr mode_t kDirectoryMode = 0750;

// An open file or directory, with the operations that durable storage needs. Errors name the path.
class File {
 public:
  // `flags` are those of open(2); O_CLOEXEC is added.
  static Result<File> open(const std::string& path, int flags);
  // Returns nullopt if the file does not exist.
  static Result<std::optional<File>> open_if_exists(const std::string& path, int flags);
  // Opens a file of this directory, wherever that has moved.
  Result<File> open_within(std::string_view name, int flags) const;

  File(File&& other) noexcept;
  File& operator=(File&& other) noexcept;
  ~File();

  int descriptor() const { return descriptor_; }
  const std::string& path() const { return path_; }

  Result<std::uint64_t> size_bytes() const;
  // Returns the contents of the whole file.
  Result<Bytes> read() const;
  // Fills `target`, or reads up to the end of the file. Returns the number of bytes read.
  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> target) const;
  // Takes a shared lock until the file is closed. Fails if another process has an exclusive one.
  Result<void> lock_for_reading() const;
  // Writes all of `bytes`, or returns an error.
  Result<void> write_at(std::uint64_t offset, ByteView bytes) const;
  // Makes contents and size durable. Do not retry after an error: the kernel may have marked the
  // pages clean, so that a second call would succeed without writing them.
  Result<void> sync() const;
  // Closes the file. Some file systems store the data only now, and so may fail.
  Result<void> close();

 private:
  File(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}

  int descriptor_;  // -1 after a move or close()
  std::string path_;
};

// A new file that has a temporary name until it is complete, so that nobody finds a part of it.
// The destructor removes that name. Syncs of the file and of its directory are left to the caller.
class StagedFile {
 public:
  // A temporary name that no other writer uses has this mark and a random number.
  static constexpr std::string_view kPartMark = ".part-";
  static std::string part_path(const std::string& path);

  // `flags` are those of open(2); O_CREAT is added.
  static Result<StagedFile> create(std::string path, const std::string& temporary_path,
                                   int flags = O_WRONLY | O_EXCL);
  StagedFile(StagedFile&& other) noexcept;
  ~StagedFile();

  const std::string& path() const { return path_; }
  const std::string& temporary_path() const { return temporary_path_; }
  File& file() { return file_; }
  std::uint64_t size_bytes() const { return size_bytes_; }

  Result<void> append(ByteView bytes);
  // Discards what was appended.
  Result<void> restart();

  // Renames the file to its path, in place of any file there.
  Result<void> replace();
  // Gives the file its path. Fails with EEXIST if another file has it.
  Result<void> place_if_absent();
  // Makes the destructor leave the temporary name alone.
  void keep() { removes_ = false; }

 private:
  StagedFile(std::string path, File file)
      : path_(std::move(path)), temporary_path_(file.path()), file_(std::move(file)) {}

  std::string path_;
  std::string temporary_path_;
  File file_;
  std::uint64_t size_bytes_ = 0;
  bool removes_ = true;
};

// The path at which the next start must find an open file. Writes and syncs of a file that was
// deleted or moved still succeed, but they are not durable.
class FilePlace {
 public:
  // Expects any file at the path.
  explicit FilePlace(std::string path) : path_(std::move(path)) {}
  // Expects this file, which must stay open: another could get its inode otherwise.
  FilePlace(const File& file, std::string path);
  explicit FilePlace(const File& file) : FilePlace(file, file.path()) {}

  const std::string& path() const { return path_; }
  // Returns whether the path leads to no file or to another one, or cannot be followed.
  bool is_lost() const;
  // Renames another file that has taken the place, if there is one.
  Result<void> move_stranger_aside() const;

 private:
  std::string path_;
  std::optional<std::pair<dev_t, ino_t>> identity_;
};

// Requires: `to` is empty.
Result<void> copy_durably(const File& from, const File& to);

// Opens /dev/null in place of each standard stream that was closed when the program started.
// Otherwise the next file that is opened would become that stream and receive what is printed.
// Reading such an input and writing to such a standard output fail; output to such a standard error
// is discarded. Call at the start of a program.
void occupy_standard_streams();

// Makes the creation, renaming and removal of files in a directory durable.
Result<void> sync_directory(const std::string& path);

// Replaces the contents of a file in `directory` atomically and durably.
Result<void> replace_file(const std::string& directory, std::string_view name, ByteView bytes);
// Renames a file atomically, and syncs the directories of both paths.
Result<void> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);
// Returns the first path that no file has, of `prefix` followed by a number from `first` on.
std::string unused_path(const std::string& prefix, int first);

struct VolumeBytes {
  std::uint64_t total = 0;  // zero if the file system does not report its size
  std::uint64_t free = 0;   // practically unlimited in that case
};
// Returns the size and the free space of the file system that holds `directory`.
Result<VolumeBytes> volume_of(const std::string& directory);

// Refuses a path that begins with a "~" that no shell has expanded, unless that folder exists.
Result<void> check_no_tilde(const std::string& path);

// Returns the contents of a file; nullopt if it does not exist.
Result<std::optional<Bytes>> read_file(const std::string& path);

// Returns the contents of a file that an operator provides. Fails without blocking if it is not a
// regular file or has more than `max_bytes`.
Result<std::string> read_small_file(const std::string& path, std::size_t max_bytes);

}  // namespace anchor::io
