#include "tests/cluster/harness/test_node.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "core/base/assert.h"

namespace anchor::cluster {

Node::Node(std::string id, std::string directory, NodeSetup setup)
    : setup_(std::move(setup)),
      id_(std::move(id)),
      directory_(std::move(directory)),
      output_path_(directory_ + ".log"),
      disk_(directory_ + ".disk") {}

Endpoint Node::endpoint(const io::ReservedPort& reserved, std::uint16_t fixed) const {
  if (setup_.host.empty()) return {.port = reserved.number()};
  return {.port = fixed, .address = setup_.host};
}

void Node::wipe() const {
  ANCHOR_ASSERT(!runs());
  std::filesystem::remove_all(directory_);
}

std::vector<std::string> Node::arguments() const {
  return {"--id",        id_,
          "--dir",       directory_,
          "--port",      std::to_string(peer().port),
          "--http-port", std::to_string(http().port)};
}

void Node::start(const std::vector<std::string>& more) {
  std::vector<std::string> all = arguments();
  all.insert(all.end(), more.begin(), more.end());
  if (peer().address != "127.0.0.1") all.insert(all.end(), {"--listen", peer().address});
  // Tests use many small data directories; the default reserve would fill the disk.
  if (setup_.test_options && std::ranges::find(all, "--disk-reserve") == all.end()) {
    all.insert(all.end(), {"--disk-reserve", "1MiB"});
  }
  start_with(all);
}

std::vector<std::string> Node::environment() const {
  std::vector<std::string> libraries;
  std::vector<std::string> variables = variables_;
  if (setup_.test_options) {
    libraries.emplace_back("tests/libtest_clock.so");
    variables.push_back(test_clock::variable());
    // On any machine, clusters have servers with and without I/O threads.
    if (std::getenv("ANCHOR_IO_THREADS") == nullptr)
      variables.emplace_back(id_ == "n2" ? "ANCHOR_IO_THREADS=2" : "ANCHOR_IO_THREADS=0");
  }
  if (!library_.empty()) {
    libraries.push_back(library_);
    variables.push_back(library_variable_);
  }
  return libraries.empty() ? variables : preloading(libraries, variables);
}

void Node::start_with(const std::vector<std::string>& arguments) {
  ANCHOR_ASSERT(!runs());
  process_ = std::make_unique<Process>(arguments, output_path_,
                                       Surroundings{.program = program_,
                                                    .descriptor_limit = descriptor_limit_,
                                                    .network_namespace = setup_.network_namespace,
                                                    .environment = environment()});
}

void Node::pause() {
  process_->pause();
  paused_ = true;
}

void Node::resume() {
  process_->signal(SIGCONT);
  paused_ = false;
}

void Node::kill() {
  process_.reset();
  paused_ = false;
}

std::optional<Ended> Node::terminate() {
  process_->signal(SIGTERM);
  return wait();
}

std::optional<Ended> Node::wait(Duration patience) {
  const FastForward fast;
  const auto ended = process_->wait(patience);
  if (ended) kill();
  return ended;
}

std::string Node::output() const {
  return file_text(output_path_);
}

Result<HttpAnswer> Node::request(io::HttpMethod method, std::string_view target,
                                 const HttpExtra& extra) const {
  return client().request(method, target, extra);
}

Result<HttpAnswer> Node::get(std::string_view target) const {
  return client().get(target);
}

Result<HttpAnswer> Node::put(std::string_view target, std::string body) const {
  return client().put(target, std::move(body));
}

Result<HttpAnswer> Node::post(std::string_view path, const nlohmann::json& body) const {
  return post_json(client(), path, body);
}

std::optional<nlohmann::json> Node::status() const {
  return cluster::status_of(client());
}

bool Node::is_ready() const {
  return cluster::is_ready(client());
}

}  // namespace anchor::cluster
