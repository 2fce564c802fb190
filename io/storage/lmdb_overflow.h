#pragma once

// A value that does not fit into a leaf has overflow pages of its own. LMDB trusts the header of
// the first one when it erases the value. A start cannot check all of these headers, because it
// would read the whole file, with gigabytes of obsolete records. So in the bucket of the log, each
// is checked when its value is erased.

#include <lmdb.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/result.h"
#include "io/storage/lmdb_format.h"

namespace anchor::io::lmdb_format {

// The values of this bucket are never replaced, so their size determines their header. They may be
// erased only with a cursor.
inline constexpr std::string_view kLogBucket = "logs";

inline std::uint32_t overflow_page_count(std::size_t value_bytes, std::size_t page_size) {
  return static_cast<std::uint32_t>((kPageHeaderBytes + value_bytes + page_size - 1) / page_size);
}

// If the value at the cursor has overflow pages with a damaged header, writes the correct one.
Result<void> mend_overflow_header(MDB_cursor* cursor);

}  // namespace anchor::io::lmdb_format
