#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/net/reserved_port.h"
#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/slow_disk.h"
#include "tests/cluster/harness/test_clock.h"
#include "tests/paths.h"

namespace anchor::cluster {

// Where and how a server runs.
struct NodeSetup {
  // An address of its own, with the ports 9001 and 8001. Empty: free ports of loopback_host().
  std::string host{};
  int network_namespace = -1;     // for setns(2); -1: inherited
  Duration patience = kPatience;  // for the answer to a request
  bool test_options = true;       // test_clock.h, a small disk reserve, I/O threads only on "n2"
  bool slow_disk = true;          // false: Node::disk() has no effect
};

// A server under test: its ID, ports and data directory, and its process while it runs.
class Node {
 public:
  // `directory` need not exist yet. No other node may use it.
  Node(std::string id, std::string directory, NodeSetup setup = {});

  const std::string& id() const { return id_; }
  Endpoint peer() const { return endpoint(peer_port_, 9001); }
  Endpoint http() const { return endpoint(http_port_, 8001); }
  std::string peer_address() const { return peer().text(); }
  std::string http_address() const { return http().text(); }
  // A server with a host of its own does not use these two.
  const io::ReservedPort& peer_port() const { return peer_port_; }
  const io::ReservedPort& http_port() const { return http_port_; }

  const std::string& data_directory() const { return directory_; }
  // The database, which some tests damage.
  std::string database_path() const { return directory_ + "/raft.db"; }
  // Deletes the data directory. Requires: the server does not run.
  void wipe() const;

  // The options for the ID, the data directory and the ports.
  std::vector<std::string> arguments() const;
  // Starts the server with arguments() and `more`. Requires: the server does not run.
  void start(const std::vector<std::string>& more = {});
  // Starts the server with exactly these arguments. Requires: the server does not run.
  void start_with(const std::vector<std::string>& arguments);
  // Limits the number of open files, from the next start on.
  void limit_descriptors(std::size_t count) { descriptor_limit_ = count; }
  // Runs another program than the one that was built, from the next start on.
  void set_program(std::string path) { program_ = std::move(path); }
  // Sets these variables ("NAME=value"), from the next start on.
  void set_variables(std::vector<std::string> variables) { variables_ = std::move(variables); }
  // From the next start on, loads this library of the tests instead of the slow disk's, and sets
  // the variable ("NAME=value").
  void preload(const std::string& library, const std::string& variable) {
    library_ = "tests/lib" + library + ".so";
    library_variable_ = variable;
  }
  bool runs() const { return process_ != nullptr; }
  Process& process() { return *process_; }
  SlowDisk& disk() { return disk_; }
  // Returns whether the server runs and is not paused.
  bool serves() const { return runs() && !paused_; }
  bool paused() const { return paused_; }
  // Suspends the process, as on a machine that hangs.
  void pause();
  void resume();
  // Sends SIGKILL.
  void kill();
  // Sends SIGTERM and waits for the end. Returns nullopt if the server does not end.
  std::optional<Ended> terminate();
  // Waits for the server to end. Returns nullopt if it does not.
  std::optional<Ended> wait(Duration patience = kPatience);
  // Returns everything that the server has printed and logged since its first start.
  std::string output() const;
  // Waits until output() contains `text` at or after the position `from`.
  bool logs(std::string_view text, std::size_t from = 0) const {
    return fast_forward_until([&] { return output().find(text, from) != std::string::npos; });
  }

  // Applies to all clients and requests below.
  ClientAccess& access() { return access_; }
  HttpClient client() const { return client_as(access_.authorization); }
  // Returns a client with another Authorization header, or with none if `authorization` is empty.
  HttpClient client_as(std::string authorization) const {
    return HttpClient(http(), setup_.patience, {access_.tls, std::move(authorization)});
  }
  // Each request opens a new connection. Requires: serves().
  Result<HttpAnswer> request(io::HttpMethod method, std::string_view target,
                             const HttpExtra& extra = {}) const;
  Result<HttpAnswer> get(std::string_view target) const;
  Result<HttpAnswer> put(std::string_view target, std::string body) const;
  Result<HttpAnswer> post(std::string_view path, const nlohmann::json& body) const;
  // Returns nullopt if the server does not answer.
  std::optional<nlohmann::json> status() const;
  bool is_ready() const;

 private:
  Endpoint endpoint(const io::ReservedPort& reserved, std::uint16_t fixed) const;
  std::vector<std::string> environment() const;

  NodeSetup setup_;
  std::string id_;
  std::string directory_;
  std::string output_path_;
  SlowDisk disk_;
  io::ReservedPort peer_port_;
  io::ReservedPort http_port_;
  std::unique_ptr<Process> process_;
  ClientAccess access_;
  std::string library_ = setup_.slow_disk ? "libslow_disk.so" : "";
  std::string library_variable_ = disk_.variable();
  std::vector<std::string> variables_;
  bool paused_ = false;
  std::string program_ = program_path("anchor");
  std::size_t descriptor_limit_ = 0;  // zero: the limit of the test program
};

}  // namespace anchor::cluster
