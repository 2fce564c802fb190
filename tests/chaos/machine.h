#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "tests/chaos/host.h"
#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/slow_disk.h"

namespace anchor::chaos {

inline constexpr std::uint16_t kPeerPort = 9001;
inline constexpr std::uint16_t kHttpPort = 8001;

// A server on a host of its own, with a disk that can be made slow. Requests to the server come
// from the host that the calling thread has entered.
class Machine {
 public:
  // The server's data and logs are in `directory`.
  Machine(std::size_t number, const Host& host, const std::string& directory);

  const std::string& id() const { return id_; }
  std::string peer_address() const;
  cluster::Endpoint http() const { return {.port = kHttpPort, .address = host_.address()}; }

  // Requires: the server does not run.
  void start(const std::vector<std::string>& options);
  bool runs() const { return process_ != nullptr; }
  bool paused() const { return paused_; }
  // Returns how the server ended by itself; nullopt if it did not.
  std::optional<cluster::Ended> ended();
  // These three require that the server runs.
  void kill();
  void pause();
  void resume();
  // Sends SIGTERM and returns how the server ended. Returns nullopt if it did not end in time and
  // was killed.
  std::optional<cluster::Ended> terminate();
  // Deletes the server's data. Requires: the server does not run.
  void wipe() const;
  cluster::SlowDisk& disk() { return disk_; }

  Result<cluster::HttpAnswer> get(std::string_view target) const;
  Result<cluster::HttpAnswer> post(std::string_view path, const nlohmann::json& body) const;
  std::optional<nlohmann::json> status() const;
  bool is_ready() const;

 private:
  std::string id_;
  const Host& host_;
  std::string directory_;
  cluster::SlowDisk disk_;
  std::unique_ptr<cluster::Process> process_;
  bool paused_ = false;
};

}  // namespace anchor::chaos
