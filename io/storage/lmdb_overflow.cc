#include "io/storage/lmdb_overflow.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "core/base/bytes.h"
#include "io/storage/file.h"
#include "io/storage/lmdb_trees.h"

namespace anchor::io::lmdb_format {
namespace {

struct OverflowHeader {
  PageNumber number = 0;
  std::uint16_t padding = 0;
  std::uint16_t kind = 0;
  std::uint32_t page_count = 0;
};
static_assert(sizeof(OverflowHeader) == kPageHeaderBytes);

// Returns `size` bytes that begin `before` bytes before LMDB's data.
ByteView around(const MDB_val& data, std::size_t before, std::size_t size) {
  return {static_cast<const std::byte*>(data.mv_data) - before, size};
}

}  // namespace

Result<void> mend_overflow_header(MDB_cursor* cursor) {
  MDB_val key{};
  MDB_val value{};
  // The caller's erasure reports such an error.
  if (mdb_cursor_get(cursor, &key, &value, MDB_GET_CURRENT) != 0) return {};
  if ((load<std::uint16_t>(around(key, kNodeHeaderBytes, kNodeHeaderBytes), 4) & kOverflowNode) ==
      0) {
    return {};
  }
  MDB_env* environment = mdb_txn_env(mdb_cursor_txn(cursor));
  MDB_stat pages{};
  mdb_env_stat(environment, &pages);
  const OverflowHeader correct{
      .number = load<PageNumber>(around(key, 0, key.mv_size + sizeof(PageNumber)), key.mv_size),
      .kind = kOverflowPage,
      .page_count = overflow_page_count(value.mv_size, pages.ms_psize)};
  const auto found = load<OverflowHeader>(around(value, kPageHeaderBytes, kPageHeaderBytes), 0);
  if (found.number == correct.number && found.kind == correct.kind &&
      found.page_count == correct.page_count) {
    return {};
  }
  // A page of the running transaction gets here too, since it is marked as dirty. It is not in the
  // file yet, and nothing else uses its place there.
  mdb_filehandle_t file = -1;
  mdb_env_get_fd(environment, &file);
  const auto offset = static_cast<off_t>(correct.number * pages.ms_psize);
  if (std::cmp_equal(::pwrite(file, &correct, sizeof(correct), offset), sizeof(correct))) return {};
  return std::unexpected(system_error("cannot correct the header of a page", errno));
}

}  // namespace anchor::io::lmdb_format
