#include "tests/cluster/harness/steady_clients.h"

#include <gtest/gtest.h>

#include <chrono>
#include <utility>

namespace anchor::cluster {

SteadyClients::SteadyClients(const Cluster& cluster) {
  for (const auto& node : cluster.nodes()) ports_.push_back(node->http_port().number());
  for (int number = 0; number < kClients; ++number) clients_.push_back(std::make_unique<Client>());
  restart({});
}

void SteadyClients::restart(ClientAccess access) {
  stop();
  access_ = std::move(access);
  stopping_ = false;
  for (std::size_t number = 0; number < clients_.size(); ++number) {
    clients_[number]->thread = std::thread([this, number] { run(number); });
  }
}

std::string SteadyClients::key_of(std::size_t client, int key) {
  return "/kv/client" + std::to_string(client) + "-" + std::to_string(key);
}

void SteadyClients::run(std::size_t number) {
  Client& self = *clients_[number];
  std::size_t server = number % ports_.size();
  HttpClient client(ports_[server], access_);
  for (int key = 0; !stopping_; key = (key + 1) % kKeys) {
    int& writes = self.writes[static_cast<std::size_t>(key)];
    const std::string failure =
        write(client, server, key_of(number, key), std::to_string(writes + 1));
    if (failure.empty()) {
      ++writes;
      ++acknowledged_;
    } else {
      self.failures.push_back(failure);
    }
  }
}

std::string SteadyClients::write(HttpClient& client, std::size_t& server, const std::string& key,
                                 const std::string& value) const {
  std::string refusal;
  const bool done = eventually([&] {
    refusal.clear();
    if (client.send(io::HttpMethod::kPut, key, {.body = value})) {
      const auto answer = client.receive();
      if (answer && answer->status == 200) return true;
      if (!answer || answer->status != 503) {
        refusal = key + ": " + (answer ? answer->body : answer.error().message);
        return true;
      }
    }
    server = (server + 1) % ports_.size();
    client = HttpClient(ports_[server], access_);
    return false;
  });
  return done ? refusal : key + ": no server accepts the write";
}

bool SteadyClients::wait_for_acknowledged(int more) const {
  const int wanted = acknowledged_ + more;
  return eventually([&] { return acknowledged_ >= wanted; });
}

void SteadyClients::stop() {
  stopping_ = true;
  for (const auto& client : clients_) {
    if (client->thread.joinable()) client->thread.join();
  }
}

std::vector<std::string> SteadyClients::failures() const {
  std::vector<std::string> all;
  for (const auto& client : clients_) {
    all.insert(all.end(), client->failures.begin(), client->failures.end());
  }
  return all;
}

void SteadyClients::expect_all_on(const Node& node) const {
  HttpClient client = node.client();
  for (std::size_t number = 0; number < clients_.size(); ++number) {
    for (int key = 0; key < kKeys; ++key) {
      const int writes = clients_[number]->writes[static_cast<std::size_t>(key)];
      if (writes == 0) continue;
      const std::string name = key_of(number, key);
      const auto found = client.get(name);
      ASSERT_TRUE(found) << found.error().message;
      EXPECT_EQ(found->body, std::to_string(writes)) << name << " on " << node.id();
      // Each write increases the version by one.
      EXPECT_EQ(found->header("Anchor-Version"), std::to_string(writes)) << name;
    }
  }
}

}  // namespace anchor::cluster
