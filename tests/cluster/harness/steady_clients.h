#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster {

// Clients that write continuously. Each client uses one server as long as that server answers 200.
// If the server answers 503 or is unreachable, the client repeats the write on the next server.
class SteadyClients {
 public:
  explicit SteadyClients(const Cluster& cluster);
  ~SteadyClients() { stop(); }
  SteadyClients(const SteadyClients&) = delete;
  SteadyClients& operator=(const SteadyClients&) = delete;

  // Waits until `more` writes have been acknowledged. Returns false after a timeout.
  bool wait_for_acknowledged(int more) const;
  int acknowledged() const { return acknowledged_; }
  // Lets each client complete its write, and continue on a new connection with `access`.
  void restart(ClientAccess access);
  void stop();

  // Requests that failed, with the reason. Requires: stopped.
  std::vector<std::string> failures() const;
  // Fails the test if a server lacks an acknowledged write, or has one twice. Requires: stopped.
  void expect_all_on(const Node& node) const;

 private:
  static constexpr int kClients = 4;
  static constexpr int kKeys = 50;  // of each client

  struct Client {
    std::vector<int> writes = std::vector<int>(kKeys);  // acknowledged, of each key
    std::vector<std::string> failures;
    std::thread thread;
  };

  static std::string key_of(std::size_t client, int key);
  void run(std::size_t number);
  // Returns why the write failed; an empty string if it succeeded.
  std::string write(HttpClient& client, std::size_t& server, const std::string& key,
                    const std::string& value) const;

  std::vector<std::uint16_t> ports_;
  ClientAccess access_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::atomic<bool> stopping_ = false;
  std::atomic<int> acknowledged_ = 0;
};

}  // namespace anchor::cluster
