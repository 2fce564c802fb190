#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace anchor::io {

// The file has contents that LMDB did not write.
struct LmdbDamage {
  std::string message;
};
// An Error means that the file cannot be read, which says nothing about its contents.
using LmdbCheckFailure = std::variant<LmdbDamage, Error>;

struct LmdbFileFound {
  // The newest transaction; zero if none was ever committed, or the file is missing or empty.
  std::uint64_t transaction = 0;
  // The last commit failed, or was interrupted, while it wrote its meta page. Its transaction is
  // present completely or not at all; no successful commit is lost.
  bool failed_commit = false;
  Bytes meta_pages{};  // completed
};

enum class LmdbMetaPages : std::uint8_t {
  kRewrite,
  kLeave,  // the file is only read; LMDB must not open it after a failed commit
};

// Verifies the structure of a file of LMDB 0.9 without LMDB, which has no checksums, trusts what it
// reads, and may crash on a damaged file or overwrite pages that are in use. Then writes both meta
// pages again, complete and durable. Must succeed before LMDB opens the file.
//
// Verifies both meta pages and, in the trees of both, the position, kind and size of every page and
// node and the order of the keys. Also verifies that no page has two uses, free pages included.
// Does not verify the values, which have checksums of their own, nor the headers of the log's large
// values (lmdb_overflow.h).
std::expected<LmdbFileFound, LmdbCheckFailure> check_lmdb_file(
    const std::string& path, LmdbMetaPages metas = LmdbMetaPages::kRewrite);

// Does the writing that a check with kLeave has left out. Requires: the file is not empty, and is
// unchanged since that check.
Result<void> rewrite_meta_pages(const std::string& path, const LmdbFileFound& found);

// A check of a file that is in use, in parts.
struct LmdbScan {
  // The log's key at which the next part begins. Empty for the first part, which also covers the
  // other trees, and after the last one.
  std::string next_key{};
  // The values of smaller keys of the log are not read.
  std::string first_wanted_key{};
  // Is given each value of every bucket.
  std::function<void(std::string_view bucket, ByteView key, ByteView value)> take{};
  std::uint64_t read_bytes = 0;
};
// Verifies the next part of the newest trees, bypassing the kernel's cache. The meta pages may
// change meanwhile, so repeat a call that fails. Requires: a view lasts for the whole call.
std::expected<void, LmdbCheckFailure> scan_lmdb_file(const std::string& path, LmdbScan& scan);

}  // namespace anchor::io
