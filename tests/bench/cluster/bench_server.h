#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/process.h"

namespace anchor::bench {

using cluster::HttpAnswer;

// A server: its id, ports and data directory, and its process while it runs. Unlike Node in
// tests/cluster, it keeps its data in a given directory, and its ports are outside the range that
// the kernel assigns to clients.
class Server {
 public:
  // Ends the program if a port is in use. Requires: `number` is from 1 to 99.
  Server(std::size_t number, const std::string& directory);

  const std::string& id() const { return id_; }
  std::string peer_address() const { return "127.0.0.1:" + std::to_string(peer_port_); }
  std::uint16_t http_port() const { return http_port_; }
  const std::string& data_directory() const { return directory_; }

  // Requires: the server does not run.
  void start(const std::vector<std::string>& options);
  bool runs() const { return process_ != nullptr; }
  // These three require that the server runs.
  pid_t pid() const { return process_->pid(); }
  // Sends SIGKILL, and returns when the process has ended.
  void kill() { process_.reset(); }
  // Sends SIGTERM. Ends the program if the server does not exit with code 0.
  void terminate();
  // Returns everything that the server has printed and logged, in all its runs.
  std::string output() const;

  Result<HttpAnswer> get(std::string_view target) const;
  Result<HttpAnswer> post(std::string_view path, const nlohmann::json& body) const;
  // Returns nullopt if the server does not answer.
  std::optional<nlohmann::json> status() const;
  bool is_ready() const;
  // Returns the number of voters that this server knows; zero while the members change.
  std::size_t voter_count() const;

 private:
  std::string id_;
  std::string directory_;
  std::uint16_t peer_port_;
  std::uint16_t http_port_;
  std::unique_ptr<cluster::Process> process_;
};

}  // namespace anchor::bench
