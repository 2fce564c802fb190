#include "tests/crash/crash_clients.h"

#include "tests/crash/recording.h"

namespace anchor::crash {
namespace {

constexpr std::size_t kClientCount = 3;
constexpr std::size_t kFillerBytes = 24 << 10;
// Limits the recording's size while the scenario waits for something else.
constexpr Duration kPause = 15ms;
// A client turns to the next server if one is paused or has no leader.
constexpr Duration kClientPatience = 500ms;

}  // namespace

Clients::Clients(const cluster::Cluster& cluster) {
  for (const auto& node : cluster.nodes()) ports_.push_back(node->http_port().number());
}

void Clients::start() {
  for (std::size_t number = 0; number < kClientCount; ++number)
    threads_.emplace_back([this](const std::stop_token& stop) { run(stop); });
}

bool Clients::write(cluster::HttpClient& server, const std::string& key, std::size_t size) {
  const auto answer = server.put("/kv/" + key, value_of(key, size));
  if (!answer || answer->status != 200) return false;
  const std::scoped_lock lock(mutex_);
  acknowledged_.push_back("write " + key + " " + std::to_string(size) + " " +
                          answer->header("ETag"));
  return true;
}

std::vector<std::string> Clients::acknowledged() const {
  const std::scoped_lock lock(mutex_);
  return acknowledged_;
}

void Clients::run(const std::stop_token& stop) {
  const std::string filler = value_of("random-filler", kFillerBytes);
  while (!stop.stop_requested()) {
    const std::size_t i = write_count_++;
    cluster::HttpClient server(ports_[i % ports_.size()]);
    server.set_patience(kClientPatience);
    const std::string key = "key-" + std::to_string(i);
    if (write(server, key, 10 + i * 97 % 600) && i % 2 == 0)
      static_cast<void>(server.put("/kv/" + key + "?cas=0", filler));
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace anchor::crash
