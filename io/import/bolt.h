#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::io {

// Reads a database of bbolt, which etcd, hashicorp/raft and the Go implementation of anchor use.
// The bytes may be hostile: every offset is checked, and the work is linear in their size.
class Bolt {
 public:
  // The views point into the database's bytes.
  using Visit = std::function<Result<void>(std::string_view key, std::string_view value)>;

  // Returns whether the bytes are meant to be a database, which may be damaged.
  static bool recognises(std::string_view bytes);
  // `bytes` must outlive the result.
  static Result<Bolt> open(std::string_view bytes);

  // Returns whether one of the two meta pages is damaged, so that the last commit may be missing.
  bool lost_meta_page() const { return lost_meta_page_; }
  Result<bool> has_bucket(std::string_view name) const;
  // Visits the keys of a top-level bucket in order. A nested bucket is an error. A missing bucket
  // counts as empty.
  Result<void> for_each(std::string_view bucket, const Visit& visit) const;

 private:
  class Walk;
  Result<std::optional<std::string_view>> find_bucket(std::string_view name) const;

  std::string_view pages_;  // up to the high-water mark
  std::uint64_t page_bytes_ = 0;
  std::uint64_t root_ = 0;
  bool lost_meta_page_ = false;
};

// Returns the big-endian number in the first 8 bytes, or in fewer if there are no more.
std::uint64_t big_endian_number(std::string_view bytes);

// Returns the SHA-256 hash, with which snapshots of such databases are verified.
// Requires: `bytes` is the start of a MappedFile, whose pages are released while it is read.
// Other memory would be erased: use sha256() for that.
std::string sha256_releasing_pages(std::string_view bytes);

// A regular file that is mapped into memory, with a shared lock that keeps bbolt's writers out.
class MappedFile {
 public:
  static Result<MappedFile> open(const std::string& path);
  std::string_view bytes() const { return {map_.get(), map_.get_deleter().size}; }

 private:
  struct Unmap {
    std::size_t size;
    void operator()(char* map) const;
  };
  MappedFile(File file, void* map, std::size_t size)
      : file_(std::move(file)), map_(static_cast<char*>(map), Unmap{size}) {}

  File file_;
  std::unique_ptr<char, Unmap> map_;
};

}  // namespace anchor::io
