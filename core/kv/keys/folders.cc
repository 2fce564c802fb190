#include "core/kv/keys/folders.h"

#include <algorithm>
#include <utility>

namespace anchor::kv {

FolderReader::FolderReader(const RangeView& view, std::vector<KeyRange> parts,
                           std::size_t prefix_bytes, bool reverse)
    : view_(view), parts_(std::move(parts)), prefix_bytes_(prefix_bytes), reverse_(reverse) {
  if (!reverse_) std::ranges::reverse(parts_);
}

const Item* FolderReader::peek() {
  while (!parts_.empty()) {
    if (!reader_) reader_.emplace(part_.emplace(view_.part(parts_.back())), reverse_);
    if (reader_->peek()) return reader_->peek().get();
    reader_.reset();
    parts_.pop_back();
  }
  return nullptr;
}

FolderReader::Entry FolderReader::next() {
  const Item* item = peek();
  const std::size_t slash = item->key().find('/', prefix_bytes_);
  if (slash == std::string_view::npos) {
    reader_->next();
    return {.item = item};
  }
  const std::string_view folder = item->key().substr(0, slash + 1);
  return {item, folder, skip(KeyRange::of_prefix(folder))};
}

std::size_t FolderReader::skip(const KeyRange& folder) {
  reader_.reset();
  std::size_t count = 0;
  while (!parts_.empty() && parts_.back().overlaps(folder)) {
    KeyRange& part = parts_.back();
    count += view_.part(part.within(folder)).count();
    // A prefix that ends with '/' has an end.
    if (reverse_) part.end = folder.start;
    if (!reverse_) part.start = *folder.end;
    if (part.empty()) parts_.pop_back();
  }
  return count;
}

std::size_t count_keys(const RangeView& view, const std::vector<KeyRange>& parts) {
  std::size_t count = 0;
  for (const KeyRange& part : parts) count += view.part(part).count();
  return count;
}

}  // namespace anchor::kv
