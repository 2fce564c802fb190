#include "io/etcd/bolt_writer.h"

#include <algorithm>
#include <memory>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

void append_little_endian(std::string& file, std::uint64_t number, std::size_t size) {
  for (; size > 0; --size, number >>= 8) file.push_back(static_cast<char>(number));
}

void append_page_head(std::string& file, std::uint64_t page, BoltPage kind, std::size_t count = 0,
                      std::uint64_t page_count = 1) {
  append_little_endian(file, page, 8);
  append_little_endian(file, kind, 2);
  append_little_endian(file, count, 2);
  append_little_endian(file, page_count - 1, 4);
}

// Returns the page of a bucket's root, and its sequence number.
std::string bucket_reference(std::uint64_t page) {
  std::string value;
  append_little_endian(value, page, 8);
  return value.append(8, '\0');
}

}  // namespace

std::uint64_t bolt_checksum(std::string_view fields) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const unsigned char byte : fields) hash = (hash ^ byte) * 0x100000001b3;
  return hash;
}

BoltWriter::Bucket BoltWriter::bucket_of(std::string name, std::vector<Record> records) {
  std::ranges::sort(records, {}, &Record::key);
  const auto all = std::make_shared<const std::vector<Record>>(std::move(records));
  return {std::move(name), all->size(), [all](std::size_t i) { return (*all)[i]; },
          [all](std::size_t i) { return (*all)[i].key.size() + (*all)[i].value.size(); }};
}

BoltWriter::BoltWriter(std::vector<Bucket> buckets) : buckets_(std::move(buckets)) {
  std::vector<Record> roots;
  for (std::size_t i = 0; i < buckets_.size(); ++i)
    roots.push_back({buckets_[i].name, bucket_reference(place_tree(i))});
  buckets_.push_back(bucket_of("", std::move(roots)));
  place_tree(buckets_.size() - 1);
}

// Returns the page of the tree's root.
std::uint64_t BoltWriter::place_tree(std::size_t bucket) {
  std::size_t level = nodes_.size();
  place_level({.bucket = bucket}, buckets_[bucket].count, buckets_[bucket].size_bytes);
  while (nodes_.size() - level > 1) {
    const std::size_t first = std::exchange(level, nodes_.size());
    place_level({.bucket = bucket, .is_leaf = false, .first = first}, level,
                [this](std::size_t i) { return first_key(nodes_[i]).size(); });
  }
  return nodes_.back().page;
}

// Places the elements from `like.first` to `end` in nodes. Each gets at least two, if there are as
// many: bbolt requires that of a branch.
void BoltWriter::place_level(Node like, std::size_t end,
                             const std::function<std::size_t(std::size_t)>& size_bytes) {
  do {
    std::size_t bytes = kBoltHeaderBytes;
    like.page_count = 1;
    for (like.count = 0; like.first + like.count < end; ++like.count) {
      const std::size_t next = like.first + like.count;
      bytes += kBoltElementBytes + size_bytes(next);
      if (like.count >= 2 && bytes > like.page_count * kPageBytes && next + 1 < end) break;
      like.page_count = (bytes + kPageBytes - 1) / kPageBytes;
    }
    like.first_record = like.is_leaf ? like.first : nodes_[like.first].first_record;
    like.page = std::exchange(page_count_, page_count_ + like.page_count);
    nodes_.push_back(like);
    like.first += like.count;
  } while (like.first < end);
}

std::string BoltWriter::first_key(const Node& node) const {
  return buckets_[node.bucket].record(node.first_record).key;
}

bool BoltWriter::append_next(std::string& file) {
  if (next_node_ == nodes_.size()) return false;
  std::exchange(begun_, true) ? append_node(nodes_[next_node_++], file) : append_head(file);
  return true;
}

void BoltWriter::append_head(std::string& file) const {
  constexpr std::uint64_t kFreeListPage = 2;
  const std::size_t begin = file.size();
  for (const std::uint64_t page : {0, 1}) {
    std::string meta;
    // The magic number, the version, the size of pages, and flags.
    for (const std::size_t number : {kBoltMagic, 2UL, kPageBytes, 0UL})
      append_little_endian(meta, number, 4);
    meta += bucket_reference(nodes_.back().page);
    // The last is the transaction's id, whose parity bbolt takes for the page.
    for (const std::uint64_t number : {kFreeListPage, page_count_, page})
      append_little_endian(meta, number, 8);
    append_page_head(file, page, kBoltMeta);
    append_little_endian(file += meta, bolt_checksum(meta), 8);
    file.resize(begin + (page + 1) * kPageBytes);
  }
  append_page_head(file, kFreeListPage, kBoltFreeList);
  file.resize(begin + (kFreeListPage + 1) * kPageBytes);
}

void BoltWriter::append_node(const Node& node, std::string& file) const {
  const std::size_t end = file.size() + node.page_count * kPageBytes;
  const bool has_buckets = node.bucket + 1 == buckets_.size();
  append_page_head(file, node.page, node.is_leaf ? kBoltLeaf : kBoltBranch, node.count,
                   node.page_count);
  std::string content;
  for (std::size_t i = 0; i < node.count; ++i) {
    const std::size_t at = node.first + i;
    const Record record =
        node.is_leaf ? buckets_[node.bucket].record(at) : Record{first_key(nodes_[at]), {}};
    if (node.is_leaf) append_little_endian(file, has_buckets ? 1 : 0, 4);
    // The distance from this element to its key.
    append_little_endian(file, (node.count - i) * kBoltElementBytes + content.size(), 4);
    append_little_endian(file, record.key.size(), 4);
    if (node.is_leaf) append_little_endian(file, record.value.size(), 4);
    if (!node.is_leaf) append_little_endian(file, nodes_[at].page, 8);
    content.append(record.key).append(record.value);
  }
  file += content;
  ANCHOR_ASSERT(file.size() <= end, "a record is larger than its bucket has said");
  file.resize(end);
}

}  // namespace anchor::io
