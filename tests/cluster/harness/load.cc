#include "tests/cluster/harness/load.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <unordered_map>

namespace anchor::cluster {

void Load::run(int number) {
  Client& client = *clients_[static_cast<std::size_t>(number)];
  for (std::size_t i = 0; !stopping_; ++i) {
    const std::string key = "c" + std::to_string(number) + "-" + std::to_string(i);
    const std::uint16_t port = ports_[(i + static_cast<std::size_t>(number)) % ports_.size()];
    // With `cas=0`, a write that is applied twice fails the second time.
    take(client, key, HttpClient(port).put("/kv/" + key + "?cas=0", key));
  }
}

void Load::take(Client& client, const std::string& key, const Result<HttpAnswer>& answer) {
  // The server was killed, perhaps while it handled the request.
  if (!answer) return;
  if (answer->status == 200) {
    client.acknowledged.push_back(key);
    ++acknowledged_count_;
  } else if (answer->status == 503) {
    client.not_applied.push_back(key);
  } else if (answer->status != 504) {
    client.surprises.push_back(key + ": " + std::to_string(answer->status) + " " + answer->body);
  }
}

std::vector<std::string> Load::collect(std::vector<std::string> Client::* kind) const {
  std::vector<std::string> all;
  for (const auto& client : clients_) {
    const auto& some = (*client).*kind;
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

void expect_what_was_told(const Node& node, const Load& load) {
  HttpClient client = node.client();
  std::unordered_map<std::string, std::string> stored;
  for (std::string start = "c"; !start.empty();) {
    const auto answer = client.get("/kv/?prefix=c&start=" + start);
    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_EQ(answer->status, 200) << answer->body;
    const auto page = nlohmann::json::parse(answer->body);
    for (const auto& item : page.at("kvs")) stored[item.at("key")] = item.at("value");
    start = page.at("more") == true ? page.at("next") : "";
  }
  for (const std::string& key : load.acknowledged()) {
    ASSERT_EQ(stored[key], key) << "an acknowledged write is missing on " << node.id();
  }
  for (const std::string& key : load.not_applied()) {
    ASSERT_FALSE(stored.contains(key)) << key << ": a refused write was applied on " << node.id();
  }
}

}  // namespace anchor::cluster
