#include "tests/chaos/machine.h"

#include <csignal>
#include <filesystem>
#include <utility>

#include "core/base/assert.h"

namespace anchor::chaos {
namespace {

// Timeout for requests that are not part of the load. An isolated server does not answer.
constexpr Duration kMachinePatience = 2s;
// A server that is told to end waits for clients and for the disk.
constexpr Duration kExitPatience = 30s;

}  // namespace

Machine::Machine(std::size_t number, const Host& host, const std::string& directory)
    : id_("n" + std::to_string(number + 1)),
      host_(host),
      directory_(directory + "/" + id_),
      disk_(directory_ + ".disk") {}

std::string Machine::peer_address() const {
  return host_.address() + ":" + std::to_string(kPeerPort);
}

void Machine::start(const std::vector<std::string>& options) {
  ANCHOR_ASSERT(!runs());
  std::vector<std::string> arguments{"--id",        id_,
                                     "--dir",       directory_,
                                     "--listen",    host_.address(),
                                     "--port",      std::to_string(kPeerPort),
                                     "--http-port", std::to_string(kHttpPort)};
  arguments.insert(arguments.end(), options.begin(), options.end());
  process_ = std::make_unique<cluster::Process>(
      arguments, directory_ + ".log",
      cluster::Surroundings{.network_namespace = host_.network_namespace(),
                            .environment = disk_.environment()});
}

std::optional<cluster::Ended> Machine::ended() {
  return process_ ? process_->wait(0ms) : std::nullopt;
}

void Machine::kill() {
  process_.reset();
  paused_ = false;
}

void Machine::pause() {
  process_->pause();
  paused_ = true;
}

void Machine::resume() {
  process_->signal(SIGCONT);
  paused_ = false;
}

std::optional<cluster::Ended> Machine::terminate() {
  if (paused_) resume();
  process_->signal(SIGTERM);
  const auto how = process_->wait(kExitPatience);
  process_.reset();
  return how;
}

void Machine::wipe() const {
  std::filesystem::remove_all(directory_);
}

Result<cluster::HttpAnswer> Machine::get(std::string_view target) const {
  return cluster::HttpClient(http(), kMachinePatience).get(target);
}

Result<cluster::HttpAnswer> Machine::post(std::string_view path, const nlohmann::json& body) const {
  return cluster::post_json(cluster::HttpClient(http(), kMachinePatience), path, body);
}

std::optional<nlohmann::json> Machine::status() const {
  return cluster::status_of(cluster::HttpClient(http(), kMachinePatience));
}

bool Machine::is_ready() const {
  return cluster::is_ready(cluster::HttpClient(http(), kMachinePatience));
}

}  // namespace anchor::chaos
