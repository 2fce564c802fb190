#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::crash {

// Clients that write new keys on all servers in turn. They also send large writes whose condition
// fails: these fill the log and the write-ahead file, and leave the snapshots small.
class Clients {
 public:
  explicit Clients(const cluster::Cluster& cluster);

  void start();
  void stop() { threads_.clear(); }
  // Writes one key. Returns whether the answer was 200.
  bool write(cluster::HttpClient& server, const std::string& key, std::size_t size);

  // Returns a line of the notes (recording.h) for each write that was answered with 200.
  std::vector<std::string> acknowledged() const;

 private:
  void run(const std::stop_token& stop);

  std::vector<std::uint16_t> ports_;
  std::atomic<std::size_t> write_count_ = 0;
  mutable std::mutex mutex_;
  std::vector<std::string> acknowledged_;
  std::vector<std::jthread> threads_;
};

}  // namespace anchor::crash
