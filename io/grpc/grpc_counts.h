#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace anchor::io {

// The totals of the gRPC calls of all connections. Any thread may add to them.
struct GrpcCounts {
  using Count = std::atomic<std::uint64_t>;
  static constexpr std::size_t kCodeCount = 17;
  // The code of a call that ends without a status.
  static constexpr std::size_t kCancelled = 1;
  struct OfKind {
    Count started = 0;
    std::array<Count, kCodeCount> ended{};  // by status code
  };

  explicit GrpcCounts(std::size_t kind_count) : kinds(kind_count) {}

  std::vector<OfKind> kinds;  // by HttpHandler::kind_of()
  // Of messages.
  Count received_bytes = 0;
  Count sent_bytes = 0;
};

}  // namespace anchor::io
