#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tests/bench/cluster/figures.h"
#include "tests/cluster/harness/http_client.h"

namespace anchor::bench {

enum class Outcome : std::uint8_t {
  kAcknowledged,  // 200
  kRefused,       // 503: not applied
  kUnknown,       // 504: perhaps applied
  kLost,          // the connection ended after the request was sent: perhaps applied
  kOther,         // a status that no server should return for these writes
};

// A write and how it ended.
struct Write {
  std::uint32_t client = 0;
  std::uint32_t number = 0;  // position among the client's writes
  std::uint32_t server = 0;  // the last server that was tried
  Outcome outcome{};
  TimePoint begin{};
  TimePoint end{};

  // Returns the key that this write created. Requires: LoadOptions::keys is zero.
  std::string key() const { return "c" + std::to_string(client) + "-" + std::to_string(number); }
};

struct LoadOptions {
  std::vector<std::uint16_t> ports;  // HTTP ports of the servers, which are used in turn
  std::size_t clients = 8;
  std::size_t value_bytes = 256;
  // Number of keys that the clients overwrite. If zero, every write creates a new key.
  std::size_t keys = 0;
  // Whether a refused write is tried again on another server. This is safe, because a refused write
  // was not applied.
  bool retry_refused = false;
};

// Clients that write in a closed loop. Each keeps a connection to every server.
class Load {
 public:
  explicit Load(LoadOptions options);
  ~Load() { stop(); }
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  const LoadOptions& options() const { return options_; }
  std::uint64_t acknowledged_count() const { return acknowledged_count_; }
  // Returns whether a write was acknowledged that began at this time or later.
  bool acknowledged_since(TimePoint begin) const;
  // Waits until this many more writes are acknowledged. Ends the program after a minute.
  void wait_for_acknowledged(std::uint64_t more) const;
  // Starts one more write, which is sent only to this server and does not wait for other writes.
  void start_write(std::size_t server);
  void wait_for_started_writes();
  void stop();

  // Returns whether start_write() started this write.
  bool is_started(const Write& write) const { return write.client >= options_.clients; }

  // The writes in the order in which they ended. Requires: stopped.
  const std::vector<Write>& writes() const { return writes_; }

 private:
  struct Client {
    std::vector<Write> writes;
    std::thread thread;
  };

  void run(std::uint32_t number);
  // Carries out the write, on the servers in turn, and records it in `writes`.
  void carry_out(Write write, const std::string& key, std::uint32_t& turn,
                 std::vector<cluster::HttpClient>& servers, std::vector<Write>& writes);

  const LoadOptions options_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::uint64_t> acknowledged_count_ = 0;
  std::atomic<TimePoint::duration> newest_begin_{};  // of all acknowledged writes
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<Client>> started_;
  std::uint32_t started_count_ = 0;
  std::vector<Write> writes_;
};

// Returns the latencies of the acknowledged writes that began in the window.
Sample latencies(const std::vector<Write>& writes, const Window& window);
// Returns the longest time in the window without an acknowledged write. Requires: `writes` is
// sorted by end.
Duration longest_gap(const std::vector<Write>& writes, const Window& window);
std::size_t count_of(const std::vector<Write>& writes, Outcome outcome);

}  // namespace anchor::bench
