#include "io/storage/lmdb_trees.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "io/storage/lmdb_overflow.h"
#include "io/storage/uncached_file.h"

namespace anchor::io::lmdb_format {
namespace {

constexpr std::size_t even(std::size_t size) {
  return size + (size & 1);
}

struct Node {
  std::size_t offset = 0;  // in its page
  std::uint16_t flags = 0;
  ByteView key{};
  std::uint32_t value_bytes = 0;  // in a leaf
  ByteView value{};               // in a leaf; in an overflow node, the page's number
  PageNumber child = 0;           // in a branch

  std::size_t size_bytes() const { return even(kNodeHeaderBytes + key.size() + value.size()); }
};

// Returns the node at `offset`; nullopt if it does not fit into the page.
std::optional<Node> read_node(ByteView page, std::size_t offset, bool leaf) {
  if (offset % 2 != 0 || offset + kNodeHeaderBytes > page.size()) return std::nullopt;
  const std::uint32_t low = load<std::uint16_t>(page, offset);
  const std::uint32_t high = load<std::uint16_t>(page, offset + 2);
  Node node{.offset = offset, .flags = load<std::uint16_t>(page, offset + 4)};
  const std::size_t key_bytes = load<std::uint16_t>(page, offset + 6);
  std::size_t value_bytes = 0;
  if (leaf) {
    node.value_bytes = low | high << 16;
    value_bytes = (node.flags & kOverflowNode) != 0 ? sizeof(PageNumber) : node.value_bytes;
  } else {
    // A branch has no flags: their place holds the upper bits of the child's number.
    node.child = low | high << 16 | PageNumber{node.flags} << 32;
  }
  const std::size_t room = page.size() - offset - kNodeHeaderBytes;
  if (key_bytes > room || value_bytes > room - key_bytes) return std::nullopt;
  node.key = page.subspan(offset + kNodeHeaderBytes, key_bytes);
  node.value = page.subspan(offset + kNodeHeaderBytes + key_bytes, value_bytes);
  return node;
}

// Returns the nodes of a page, in the order of their keys. They must fill the page from the upper
// end of the free space on, without a gap or an overlap, because LMDB moves memory by their sizes.
Checked<std::vector<Node>> read_nodes(PageNumber number, ByteView page, bool leaf) {
  const std::size_t lower = load<std::uint16_t>(page, 12);
  const std::size_t upper = load<std::uint16_t>(page, 14);
  if (lower < kPageHeaderBytes || lower % 2 != 0 || upper < lower || upper > page.size()) {
    return damaged_page(number, "the free space has impossible bounds");
  }
  std::vector<Node> nodes;
  for (std::size_t at = kPageHeaderBytes; at < lower; at += 2) {
    const std::optional<Node> node = read_node(page, load<std::uint16_t>(page, at), leaf);
    if (!node) return damaged_page(number, "a node lies outside of the page");
    nodes.push_back(*node);
  }
  if (nodes.empty()) return damaged_page(number, "it has no nodes");

  std::vector<std::pair<std::size_t, std::size_t>> extents;
  for (const Node& node : nodes) extents.emplace_back(node.offset, node.size_bytes());
  std::ranges::sort(extents);
  std::size_t end = upper;
  for (const auto& [offset, size] : extents) {
    if (offset != end) return damaged_page(number, "nodes overlap, or leave a gap");
    end += size;
  }
  if (end != page.size()) return damaged_page(number, "the last node does not end with the page");
  return nodes;
}

bool ascends(const Tree& tree, ByteView a, ByteView b) {
  const bool integers = (tree.flags & kIntegerKeys) != 0;
  return integers ? load<std::uint64_t>(a, 0) < load<std::uint64_t>(b, 0) : as_text(a) < as_text(b);
}

// The keys that a page may have: from `low` on, and below `high`. An empty key is no limit.
struct Bounds {
  ByteView low{};
  ByteView high{};
};

// Walks the trees of one meta page. With a scan, it walks only a part of the log, reads the values
// too, and bypasses the kernel's cache.
class TreeCheck {
 public:
  TreeCheck(const File& file, std::uint64_t file_bytes, const Meta& meta, LmdbScan* scan = nullptr)
      : file_(file),
        meta_(meta),
        scan_(scan),
        page_size_(meta.free_list.page_size),
        file_page_count_(file_bytes / page_size_),
        used_(kMetaCount, true) {}

  Checked<Trees> run() {
    for (Kind kind : {Kind::kFreeList, Kind::kBuckets}) {
      const Tree& tree = kind == Kind::kFreeList ? meta_.free_list : meta_.buckets;
      TRY(check_tree(tree, kind));
    }
    // The first transaction frees no page. Every later one frees at least the root of the buckets.
    const std::uint64_t first = meta_.buckets.root == kNoPage ? 0 : 1;
    return Trees{.transaction = std::max(first, newest_freeing_), .last_page = used_.size() - 1};
  }

  // Returns the key of the log at which the scan has stopped; empty if it has reached the end.
  const std::string& stopped_at() const { return stopped_at_; }

 private:
  // The most that one part of a scan reads, unless a single leaf has more.
  static constexpr std::size_t kPartReads = 32;
  static constexpr std::size_t kPartBytes = 1 << 20;

  enum class Kind { kFreeList, kBuckets, kLog, kOtherBucket };

  // The state of the walk through one tree.
  struct Walk {
    const Tree& tree;
    Kind kind;
    std::string_view bucket;
    std::uint64_t entry_count = 0;
  };

  Checked<void> check_tree(const Tree& tree, Kind kind, std::string_view bucket = {}) {
    const bool resumes = scan_ != nullptr && !scan_->next_key.empty();
    if (resumes && kind != Kind::kBuckets && kind != Kind::kLog) return {};
    if (tree.root == kNoPage) {
      if (tree.depth == 0 && tree.entry_count == 0) return {};
      return damage("a tree without a root is not empty");
    }
    if (tree.depth == 0 || tree.depth > kDeepest) return damage("a tree has an impossible depth");
    Walk walk{tree, kind, bucket};
    if (Checked<void> checked = check_page(walk, tree.root, 1, {}); !checked) return checked;
    if (scan_ != nullptr && kind == Kind::kLog) return {};
    if (walk.entry_count != tree.entry_count) return damage("a tree's count of entries is wrong");
    return {};
  }

  Checked<void> check_page(Walk& walk, PageNumber number, std::uint16_t level, Bounds bounds) {
    if (walk.kind == Kind::kLog && skips(bounds)) return {};
    const Checked<std::vector<std::byte>> page = take_page(number);
    if (!page) return std::unexpected(page.error());
    const bool leaf = level == walk.tree.depth;
    if (kind_of(*page) != (leaf ? kLeafPage : kBranchPage)) {
      return damaged_page(number, "the page has the wrong kind for its place in the tree");
    }
    const Checked<std::vector<Node>> nodes = read_nodes(number, *page, leaf);
    if (!nodes) return std::unexpected(nodes.error());
    TRY(check_keys(walk, number, *nodes, leaf, bounds));
    if (!leaf && scan_ == nullptr) {
      for (const Node& node : *nodes)
        prefetch_file(file_.descriptor(), node.child * page_size_, page_size_);
    }
    for (std::size_t i = 0; i < nodes->size(); ++i) {
      const Node& node = (*nodes)[i];
      const Bounds of_child{i == 0 ? bounds.low : node.key,
                            i + 1 < nodes->size() ? (*nodes)[i + 1].key : bounds.high};
      const Checked<void> checked =
          leaf ? check_entry(walk, number, node)
               : check_page(walk, node.child, static_cast<std::uint16_t>(level + 1), of_child);
      if (!checked) return checked;
    }
    if (leaf) walk.entry_count += nodes->size();
    return {};
  }

  // Returns whether the log's keys within the bounds are outside this part of a scan.
  bool skips(Bounds bounds) {
    if (scan_ == nullptr) return false;
    if (!bounds.high.empty() && as_text(bounds.high) <= scan_->next_key) return true;
    if (as_text(bounds.low) > scan_->next_key) stop_if_spent(bounds.low);
    return !stopped_at_.empty();
  }

  void stop_if_spent(ByteView key) {
    if (stopped_at_.empty() && (reads_ >= kPartReads || read_bytes_ >= kPartBytes))
      stopped_at_ = as_text(key);
  }

  Checked<void> check_keys(const Walk& walk, PageNumber number, const std::vector<Node>& nodes,
                           bool leaf, Bounds bounds) const {
    // LMDB asserts that a branch has at least two children, except in the free list, which may be
    // read in the middle of a rebalancing.
    if (!leaf && walk.kind != Kind::kFreeList && nodes.size() < 2) {
      return damaged_page(number, "a branch has a single child");
    }
    // A branch does not use its first key: its first child has all keys below the second one.
    for (std::size_t i = leaf ? 0 : 1; i < nodes.size(); ++i) {
      const std::size_t size = nodes[i].key.size();
      if (walk.kind == Kind::kFreeList ? size != sizeof(std::uint64_t)
                                       : size == 0 || size > kLargestKeyBytes) {
        return damaged_page(number, "a key has an impossible size");
      }
      const bool has_predecessor = i > (leaf ? 0 : 1);
      if ((has_predecessor && !ascends(walk.tree, nodes[i - 1].key, nodes[i].key)) ||
          (!bounds.low.empty() && ascends(walk.tree, nodes[i].key, bounds.low)) ||
          (!bounds.high.empty() && !ascends(walk.tree, nodes[i].key, bounds.high))) {
        return damaged_page(number, "the keys are not in ascending order");
      }
    }
    return {};
  }

  Checked<void> check_entry(const Walk& walk, PageNumber number, const Node& node) {
    const std::uint16_t flags =
        walk.kind == Kind::kBuckets ? kTreeNode : node.flags & kOverflowNode;
    if (node.flags != flags) return damaged_page(number, "a node is of an unknown kind");
    if (walk.kind == Kind::kBuckets) {
      if (node.value.size() != sizeof(Tree))
        return damaged_page(number, "a bucket has a wrong size");
      const Tree bucket = load<Tree>(node.value, 0);
      if (bucket.flags != 0 || bucket.page_size != 0) {
        return damaged_page(number, "a bucket is of an unknown kind");
      }
      const std::string_view name = as_text(node.key);
      return check_tree(bucket, name == kLogBucket ? Kind::kLog : Kind::kOtherBucket, name);
    }
    const bool wanted = wants_value(walk, node.key);
    std::vector<std::byte> overflow;
    ByteView value = node.value;
    if ((node.flags & kOverflowNode) != 0) {
      const PageNumber first = load<PageNumber>(node.value, 0);
      if (walk.kind == Kind::kLog && !wanted) {
        return take_pages(first, overflow_page_count(node.value_bytes, page_size_));
      }
      Checked<std::vector<std::byte>> read = take_overflow(first, node.value_bytes, wanted);
      if (!read) return std::unexpected(read.error());
      overflow = *std::move(read);
      value = overflow;
    }
    if (walk.kind == Kind::kFreeList) return check_free_pages(number, node.key, value);
    if (wanted) scan_->take(walk.bucket, node.key, value);
    return {};
  }

  // LMDB interprets only the values of the free list.
  bool wants_value(const Walk& walk, ByteView key) {
    if (walk.kind == Kind::kFreeList) return true;
    if (scan_ == nullptr || walk.kind != Kind::kLog) return scan_ != nullptr;
    if (as_text(key) < std::max(scan_->next_key, scan_->first_wanted_key)) return false;
    if (as_text(key) > scan_->next_key) stop_if_spent(key);
    return stopped_at_.empty();
  }

  // Checks a list of pages that the transaction `key` freed: their count, then their numbers in
  // descending order.
  Checked<void> check_free_pages(PageNumber number, ByteView key, ByteView list) {
    newest_freeing_ = std::max(newest_freeing_, load<std::uint64_t>(key, 0));
    constexpr std::size_t kSize = sizeof(PageNumber);
    if (list.size() < kSize || list.size() % kSize != 0 ||
        load<std::uint64_t>(list, 0) > list.size() / kSize - 1) {
      return damaged_page(number, "a list of free pages has an impossible size");
    }
    const std::uint64_t count = load<std::uint64_t>(list, 0);
    PageNumber previous = kNoPage;
    for (std::uint64_t i = 1; i <= count; ++i) {
      const PageNumber page = load<PageNumber>(list, i * kSize);
      if (page >= previous) return damaged_page(number, "free pages are not in descending order");
      if (Checked<void> taken = take(page); !taken) return taken;
      previous = page;
    }
    return {};
  }

  // Marks a page as used. Fails if it is in use already.
  Checked<void> take(PageNumber number) {
    if (number >= kLargestPageCount) return damaged_page(number, "the page number is out of range");
    if (number >= used_.size()) used_.resize(number + 1);
    if (used_[number]) return damaged_page(number, "the page is used twice");
    used_[number] = true;
    return {};
  }

  Checked<void> take_pages(PageNumber first, std::uint64_t count) {
    if (first >= file_page_count_ || count > file_page_count_ - first) {
      return damaged_page(first, "a value that begins there ends beyond the end of the file");
    }
    for (PageNumber page = first; page < first + count; ++page) {
      if (Checked<void> taken = take(page); !taken) return taken;
    }
    return {};
  }

  Checked<std::vector<std::byte>> take_page(PageNumber number) {
    if (Checked<void> taken = take(number); !taken) return std::unexpected(taken.error());
    return read_page(number, page_size_);
  }

  Checked<std::vector<std::byte>> read_page(PageNumber number, std::size_t size) {
    if (number >= file_page_count_) return damaged_page(number, "it is beyond the end of the file");
    std::vector<std::byte> page(size);
    const std::size_t read = TRY(read_at(number * page_size_, page));
    if (read != size) return damaged_page(number, "the page is incomplete");
    if (load<PageNumber>(page, 0) != number) return damaged_page(number, "it has another number");
    return page;
  }

  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> target) {
    if (scan_ == nullptr) return file_.read_at(offset, target);
    ++reads_;
    read_bytes_ += target.size();
    scan_->read_bytes += target.size();
    const Bytes read = TRY(read_uncached(file_, offset, target.size()));
    std::ranges::copy(read.view(), target.begin());
    return read.size();
  }

  // Marks the overflow pages from `first` on as used. Returns their value if it is `wanted`.
  Checked<std::vector<std::byte>> take_overflow(PageNumber first, std::uint32_t value_bytes,
                                                bool wanted) {
    const Checked<std::vector<std::byte>> header = read_page(first, kPageHeaderBytes);
    if (!header) return std::unexpected(header.error());
    const std::uint64_t page_count = load<std::uint32_t>(*header, 12);
    if (kind_of(*header) != kOverflowPage || page_count == 0 ||
        kPageHeaderBytes + value_bytes > page_count * page_size_) {
      return damaged_page(first, "a node refers to it, but it is not a valid overflow page");
    }
    TRY(take_pages(first, page_count));
    if (!wanted) return {};
    Checked<std::vector<std::byte>> read = read_page(first, kPageHeaderBytes + value_bytes);
    if (read) read->erase(read->begin(), read->begin() + kPageHeaderBytes);
    return read;
  }

  static std::uint16_t kind_of(ByteView page) { return load<std::uint16_t>(page, 10); }

  const File& file_;
  const Meta& meta_;
  LmdbScan* const scan_;
  const std::size_t page_size_;
  const PageNumber file_page_count_;
  std::vector<bool> used_;            // by page number, up to the last page in use
  std::uint64_t newest_freeing_ = 0;  // transaction in the free list
  // Of this part of a scan.
  std::size_t reads_ = 0;
  std::size_t read_bytes_ = 0;
  std::string stopped_at_;
};

}  // namespace

Checked<Trees> check_trees(const File& file, std::uint64_t file_bytes, const Meta& meta) {
  return TreeCheck(file, file_bytes, meta).run();
}

Checked<void> scan_trees(const File& file, std::uint64_t file_bytes, const Meta& meta,
                         LmdbScan& scan) {
  TreeCheck check(file, file_bytes, meta, &scan);
  if (const Checked<Trees> trees = check.run(); !trees) return std::unexpected(trees.error());
  scan.next_key = check.stopped_at();
  return {};
}

}  // namespace anchor::io::lmdb_format
