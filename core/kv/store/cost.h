#pragma once

#include <cstddef>
#include <cstdint>

#include "core/kv/store/store.h"

namespace anchor::kv {

// What a command, or a transaction that only reads, may cost in a given state.
struct Cost {
  // In the units of Work, with the request's own size and the part of its answer that is made on
  // the event loop.
  std::uint64_t work = 0;
  // The stored size of the values that puts keep. The history holds the old items, so each is
  // copied.
  std::uint64_t copied_bytes = 0;
  // How much larger the command would be with plain values.
  std::uint64_t saved_bytes = 0;
  std::uint32_t puts = 0;
  std::uint32_t kept_values = 0;
  // Ranges, leases and past states that are examined.
  std::uint32_t scans = 0;
  // Comparisons that expand a value whatever its size, should it be compressed.
  std::uint32_t ordered_values = 0;

  static Cost of_one_key(std::size_t size_bytes) {
    return {.work = Work::kPerElement + size_bytes / Work::kCopiedBytes, .puts = 1};
  }
  bool depends_on_state() const { return kept_values > 0 || scans > 0 || ordered_values > 0; }
};

// `size_bytes` is that of the encoded command.
Cost cost_of(const Store& store, const CommandBody& body, std::size_t size_bytes);
Cost cost_of(const Store& store, const Transaction& transaction);
Cost cost_of(const Store& store, const Bytes& command);

}  // namespace anchor::kv
