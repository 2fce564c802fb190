#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "io/diagnosis/health/status.h"
#include "io/diagnosis/record/sample.h"
#include "server/clients/client_port.h"
#include "server/node/node.h"
#include "server/process/metrics.h"

namespace anchor::server {

// The use of each limit that all clients share, for the verdict, the metrics and the record. None
// of them names a key or a user.
class SharedLimits {
 public:
  // `watches` is the number of this server's watches.
  SharedLimits(const Node& node, const ClientPort& port, std::size_t watches);

  // Appends a warning for each limit that is near or reached.
  void warn(std::vector<monitor::Warning>& warnings) const;
  // Sets the flags of those limits.
  void note(record::Sample& sample) const;
  void collect(Metrics& metrics) const;

 private:
  struct Use {
    std::uint64_t used = 0;
    std::uint64_t most = 0;
    const char* remedy = nullptr;  // null if the verdict has a finding of its own

    // The reserves of leases and sessions begin here too, so that no refusal goes unnoticed.
    bool is_near() const { return used >= most - most / 10; }
  };

  std::array<Use, record::kSharedLimits.size()> uses_;  // in that order
};

}  // namespace anchor::server
