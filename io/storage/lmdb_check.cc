#include "io/storage/lmdb_check.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "io/storage/file.h"
#include "io/storage/lmdb_format.h"
#include "io/storage/lmdb_trees.h"
#include "io/storage/uncached_file.h"

namespace anchor::io {
namespace lmdb_format {
namespace {

using Metas = std::array<Meta, kMetaCount>;

bool plausible_page_size(std::uint32_t size) {
  return size >= 512 && size <= kLargestPageBytes && (size & (size - 1)) == 0;
}

// Returns the offset of a meta page. They are the first pages of the file.
std::uint64_t offset_of_meta(PageNumber number, std::uint32_t page_size) {
  return number * page_size;
}

// `start` is the beginning of the file.
Checked<Meta> read_meta(ByteView start, PageNumber number, std::uint64_t offset) {
  if (start.size() < offset + kPageHeaderBytes + sizeof(Meta))
    return damaged_page(number, "the file ends within a meta page");
  const ByteView bytes = start.subspan(offset);
  const Meta meta = load<Meta>(bytes, kPageHeaderBytes);
  if (load<PageNumber>(bytes, 0) != number || load<std::uint16_t>(bytes, 10) != kMetaPage ||
      meta.magic != kMagic) {
    return damaged_page(number, "it is not a meta page");
  }
  if (meta.version != kVersion) return damaged_page(number, "unknown version of the LMDB format");
  if (!plausible_page_size(meta.free_list.page_size) || meta.fixed_address != 0 ||
      meta.free_list.flags != (kIntegerKeys | kSingleFile) || meta.buckets.flags != 0 ||
      meta.buckets.page_size != 0) {
    return damaged_page(number, "a meta page has impossible settings");
  }
  if (meta.last_page < kMetaCount - 1 || meta.last_page >= kLargestPageCount) {
    return damaged_page(number, "a meta page has an impossible count of pages");
  }
  return meta;
}

Checked<Metas> read_metas(ByteView start) {
  const Checked<Meta> first = read_meta(start, 0, 0);
  if (!first) return std::unexpected(first.error());
  const std::uint32_t page_size = first->free_list.page_size;
  const Checked<Meta> second = read_meta(start, 1, offset_of_meta(1, page_size));
  if (!second) return std::unexpected(second.error());
  if (second->free_list.page_size != page_size) return damage("the meta pages' page sizes differ");
  return Metas{*first, *second};
}

// Returns whether successive transactions wrote the meta pages, or none did. Transaction n writes
// the page n % 2; before the first one, both numbers are zero.
bool successive(const std::array<std::uint64_t, kMetaCount>& transactions) {
  const auto [even_number, odd_number] = transactions;
  if (even_number == 0 && odd_number == 0) return true;
  return even_number % 2 == 0 && odd_number % 2 == 1 &&
         (even_number + 1 == odd_number || odd_number + 1 == even_number);
}

// Corrects the transaction number and the last page to match the trees. Returns whether a page was
// incomplete, as a failed write leaves it:
//
// - If the write of a meta page fails, LMDB writes the old number and the old last page back, but
//   keeps the new roots. Their trees are complete and synced, so the page is completed.
// - If the write failed half-way, and writing back failed too, the roots may be a mixture. Such a
//   page has the older number, so LMDB does not read it, and the next commit replaces it.
//
// Anything else is damage.
Checked<bool> complete(Metas& metas, const std::array<Checked<Trees>, kMetaCount>& trees) {
  for (PageNumber page = 0; page < kMetaCount; ++page) {
    if (trees[page]) continue;
    const PageNumber other = 1 - page;
    const bool superseded = trees[other] && trees[other]->transaction == metas[other].transaction &&
                            metas[page].transaction + 1 == metas[other].transaction;
    if (!superseded) return std::unexpected(trees[page].error());
    return true;
  }
  if (!successive({trees[0]->transaction, trees[1]->transaction})) {
    return damage("the meta pages do not belong to successive transactions");
  }
  bool incomplete = false;
  for (PageNumber page = 0; page < kMetaCount; ++page) {
    Meta& meta = metas[page];
    const PageNumber last_page = std::max(meta.last_page, trees[page]->last_page);
    incomplete |= meta.transaction != trees[page]->transaction || meta.last_page != last_page;
    meta.transaction = trees[page]->transaction;
    meta.last_page = last_page;
  }
  return incomplete;
}

// Writes the pages even if nothing was corrected: after a failed write the kernel's cache may
// differ from the disk, and LMDB would reuse pages that the disk's meta page needs.
Result<void> write_metas(const std::string& path, const Metas& metas) {
  const File file = TRY(File::open(path, O_RDWR));
  for (PageNumber page = 0; page < kMetaCount; ++page) {
    const auto bytes = std::as_bytes(std::span(&metas[page], 1));
    const std::uint64_t offset =
        offset_of_meta(page, metas[0].free_list.page_size) + kPageHeaderBytes;
    TRY(file.write_at(offset, bytes));
  }
  return file.sync();
}

// Requires: the file is not empty.
Checked<LmdbFileFound> check(const std::string& path, const File& file, std::uint64_t file_bytes,
                             bool rewrite) {
  std::vector<std::byte> start(kMetaCount * kLargestPageBytes);
  const std::size_t read = TRY(file.read_at(0, start));
  Checked<Metas> metas = read_metas(std::span(start).first(read));
  if (!metas) return std::unexpected(metas.error());
  const std::array trees{check_trees(file, file_bytes, (*metas)[0]),
                         check_trees(file, file_bytes, (*metas)[1])};
  for (const Checked<Trees>& each : trees) {
    if (!each && std::holds_alternative<Error>(each.error())) return std::unexpected(each.error());
  }
  const Checked<bool> incomplete = complete(*metas, trees);
  if (!incomplete) return std::unexpected(incomplete.error());
  const Result<void> written = rewrite ? write_metas(path, *metas) : Result<void>();
  if (!written) return std::unexpected(written.error());
  return LmdbFileFound{.transaction = std::max((*metas)[0].transaction, (*metas)[1].transaction),
                       .failed_commit = *incomplete,
                       .meta_pages = Bytes::copy_of(ByteView(std::as_bytes(std::span(*metas))))};
}

// The view keeps the pages of its own transaction and of all later ones from being reused.
Checked<void> scan_part(const std::string& path, LmdbScan& scan) {
  const File file = TRY(File::open(path, O_RDONLY));
  const Bytes start = TRY(read_uncached(file, 0, kMetaCount * kLargestPageBytes));
  const Checked<Metas> metas = read_metas(start.view());
  if (!metas) return std::unexpected(metas.error());
  if (!successive({(*metas)[0].transaction, (*metas)[1].transaction}))
    return damage("the meta pages do not belong to successive transactions");
  const std::uint64_t size = TRY(file.size_bytes());
  return scan_trees(file, size, std::ranges::max(*metas, {}, &Meta::transaction), scan);
}

}  // namespace
}  // namespace lmdb_format

Result<void> rewrite_meta_pages(const std::string& path, const LmdbFileFound& found) {
  return lmdb_format::write_metas(
      path, lmdb_format::load<lmdb_format::Metas>(found.meta_pages.view(), 0));
}

std::expected<void, LmdbCheckFailure> scan_lmdb_file(const std::string& path, LmdbScan& scan) {
  return lmdb_format::scan_part(path, scan);
}

std::expected<LmdbFileFound, LmdbCheckFailure> check_lmdb_file(const std::string& path,
                                                               LmdbMetaPages metas) {
  const std::optional<File> file = TRY(File::open_if_exists(path, O_RDONLY));
  if (!file) return LmdbFileFound();
  const Result<std::uint64_t> size = file->size_bytes();
  if (!size) return std::unexpected(size.error());
  if (*size == 0) return LmdbFileFound();
  auto checked = lmdb_format::check(path, *file, *size, metas == LmdbMetaPages::kRewrite);
  if (checked) return checked;
  auto* damage = std::get_if<LmdbDamage>(&checked.error());
  if (damage != nullptr) damage->message = path + " is damaged: " + damage->message;
  return checked;
}

}  // namespace anchor::io
