#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace anchor::io {

// In a database of bbolt, all numbers are little-endian. The sizes in bytes are:
//   page header     id 8, flags 2, element count 2, number of overflow pages 4
//   branch element  position 4, key size 4, child page 8
//   leaf element    flags 4, position 4, key size 4, value size 4
//   bucket          root page 8, sequence 8; if the root is zero, a leaf page follows
//   meta            magic 4, version 4, page size 4, flags 4, root bucket 16, free list 8,
//                   page count 8, transaction 8, checksum 8
// An element's position counts from the element itself.
inline constexpr std::size_t kBoltHeaderBytes = 16;
inline constexpr std::size_t kBoltElementBytes = 16;
inline constexpr std::uint64_t kBoltMagic = 0xed0cdaed;
enum BoltPage : std::uint8_t { kBoltBranch = 1, kBoltLeaf = 2, kBoltMeta = 4, kBoltFreeList = 16 };

// Returns the checksum of the fields of a meta page: FNV-1a with 64 bits.
std::uint64_t bolt_checksum(std::string_view fields);

// Writes a database of bbolt from its first byte to its last, so that it can be streamed. The first
// pages name the last ones, so the constructor places all records by their sizes.
class BoltWriter {
 public:
  struct Record {
    std::string key;
    std::string value;
  };
  // Requires: the keys ascend, and have 1 to 32,768 bytes. Both functions take a record's index,
  // and must give the same answer each time.
  struct Bucket {
    std::string name;
    std::size_t count = 0;
    std::function<Record(std::size_t)> record{};
    // Returns the size of the key and the value together.
    std::function<std::size_t(std::size_t)> size_bytes{};
  };
  // Returns a bucket with these records, which may be in any order.
  static Bucket bucket_of(std::string name, std::vector<Record> records);

  // Requires: the names differ.
  explicit BoltWriter(std::vector<Bucket> buckets);

  std::uint64_t size_bytes() const { return page_count_ * kPageBytes; }
  // Appends the next pages. Returns false if there are none left.
  bool append_next(std::string& file);

 private:
  static constexpr std::size_t kPageBytes = 4096;

  // A leaf with records, or a branch with nodes.
  struct Node {
    std::size_t bucket = 0;
    bool is_leaf = true;
    std::size_t first = 0;  // the index of its first record or node
    std::size_t count = 0;
    std::size_t first_record = 0;  // of its first leaf
    std::uint64_t page = 0;
    std::uint64_t page_count = 0;
  };

  std::uint64_t place_tree(std::size_t bucket);
  void place_level(Node like, std::size_t end,
                   const std::function<std::size_t(std::size_t)>& size_bytes);
  std::string first_key(const Node& node) const;
  void append_head(std::string& file) const;
  void append_node(const Node& node, std::string& file) const;

  // The last is the root, whose records name the others.
  std::vector<Bucket> buckets_;
  std::vector<Node> nodes_;       // in the order of their pages
  std::uint64_t page_count_ = 3;  // two meta pages and the list of free pages come first
  bool begun_ = false;
  std::size_t next_node_ = 0;
};

}  // namespace anchor::io
