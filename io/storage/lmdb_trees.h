#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "io/storage/file.h"
#include "io/storage/lmdb_check.h"
#include "io/storage/lmdb_format.h"

namespace anchor::io::lmdb_format {

// Largest number of pages: 1 TiB in pages of 4 KiB. It limits what the check allocates for a
// damaged page number.
inline constexpr PageNumber kLargestPageCount = PageNumber{1} << 28;

template <typename T>
using Checked = std::expected<T, LmdbCheckFailure>;

inline std::unexpected<LmdbDamage> damage(std::string what) {
  return std::unexpected(LmdbDamage{std::move(what)});
}

inline std::unexpected<LmdbDamage> damaged_page(PageNumber page, std::string_view what) {
  return damage("page " + std::to_string(page) + ": " + std::string(what));
}

// Requires: offset + sizeof(T) <= bytes.size().
template <typename T>
T load(ByteView bytes, std::size_t offset) {
  T value;
  std::memcpy(&value, bytes.data() + offset, sizeof(T));
  return value;
}

// What the trees of a meta page show.
struct Trees {
  // The transaction that wrote the trees.
  std::uint64_t transaction = 0;
  // The highest page that is in use or free.
  PageNumber last_page = 0;
};

// Verifies the trees that `meta` describes. Ignores its transaction number and last page.
Checked<Trees> check_trees(const File& file, std::uint64_t file_bytes, const Meta& meta);
// Verifies the next part of them, as scan_lmdb_file() says.
Checked<void> scan_trees(const File& file, std::uint64_t file_bytes, const Meta& meta,
                         LmdbScan& scan);

}  // namespace anchor::io::lmdb_format
