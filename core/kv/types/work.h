#pragma once

#include <algorithm>
#include <cstdint>

namespace anchor::kv {

// The work that may still be done in one slice of a large command. Work is counted, not timed, so
// that the core stays deterministic. The unit is the work of comparing one key in a scan.
class Work {
 public:
  static constexpr std::uint64_t kPerErasedKey = 16;
  // The key also leaves the index of its lease's keys.
  static constexpr std::uint64_t kPerKeyOfLease = 32;
  // For each item that a get returns, and each change that a read of the past examines.
  static constexpr std::uint64_t kPerReadItem = 4;
  // For each command, comparison and operation.
  static constexpr std::uint64_t kPerElement = 8;
  // Copying and hashing this many bytes is one unit.
  static constexpr std::uint64_t kCopiedBytes = 64;
  // Expanding a compressed value takes a unit for this many plain bytes.
  static constexpr std::uint64_t kExpandedBytes = 16;
  // An answer that examines more keys of a view is made on another thread.
  static constexpr std::uint64_t kViewedKeysMost = 8192;

  static Work unlimited() { return Work(UINT64_MAX); }
  explicit Work(std::uint64_t units) : left_(units) {}

  std::uint64_t left() const { return left_; }
  bool exhausted() const { return left_ == 0; }
  // The last piece of work in a slice may cost more than is left.
  void spend(std::uint64_t units) { left_ -= std::min(left_, units); }

 private:
  std::uint64_t left_;
};

}  // namespace anchor::kv
