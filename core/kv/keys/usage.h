#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/kv/keys/history.h"
#include "core/kv/keys/tree.h"

namespace anchor::kv {

// Asks for the space that keys take, by folder. A folder is a prefix that ends with the separator.
struct UsageQuery {
  static constexpr std::uint64_t kDepthMost = 16;
  static constexpr std::uint64_t kLimitMost = 10'000;

  std::string prefix{};
  // Levels of folders below the prefix. A separator directly after a prefix begins no level.
  std::uint64_t depth = 1;
  std::uint64_t limit = 100;  // of folders; the largest are returned
  char separator = '/';
};

// The keys with a prefix, and their changes. Sizes are those that the quota and the limit of the
// history count.
struct PrefixUsage {
  std::string prefix{};
  std::uint64_t depth = 0;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  std::uint64_t changes = 0;
  std::uint64_t history_bytes = 0;
  // How much less than `bytes` the keys take, because values are compressed.
  std::uint64_t saved_bytes = 0;
  friend bool operator==(const PrefixUsage&, const PrefixUsage&) = default;
};

struct Usage {
  Revision revision;
  PrefixUsage total;
  std::vector<PrefixUsage> folders{};  // descending by bytes and history together
  std::uint64_t omitted = 0;           // folders beyond the limit
};

// Takes time for each key with the prefix and for each change, but no memory for omitted folders.
Usage usage_of(const Tree& tree, const History& history, const UsageQuery& query);

}  // namespace anchor::kv
