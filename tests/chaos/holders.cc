#include "tests/chaos/holders.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "tests/cluster/harness/http_client.h"

namespace anchor::chaos {
namespace {

using Json = nlohmann::json;

// Pause before a client takes another lease or lock.
constexpr auto kHolderPause = std::chrono::milliseconds(10);
// The longest lease is 4 s; there may be an election before it ends.
constexpr Duration kEndPatience = 20s;

// Returns how many of these a server reports; -1 if there was no answer.
int count_of(const cluster::Endpoint& server, const std::string& target, const char* name) {
  const auto answer = cluster::HttpClient(server, 8s).get(target);
  if (!answer || answer->status != 200) return -1;
  return static_cast<int>(Json::parse(answer->body).at(name).size());
}

}  // namespace

Holders::Holders(const HoldersOptions& options, const relay::Host& host,
                 std::vector<cluster::Endpoint> servers)
    : options_(options), host_(host), servers_(std::move(servers)) {
  for (std::uint32_t number = 0; number < options_.lease_holders; ++number) {
    const Api api = api_of(number);
    lease_holders_.push_back(
        std::make_unique<LeaseHolder>(number, add_calls(api), lease_counts_[api]));
    start(*lease_holders_.back());
  }
  for (std::uint32_t number = 0; number < options_.lock_holders; ++number) {
    const Api api = api_of(number);
    lock_holders_.push_back(
        std::make_unique<LockHolder>(number, options_.locks, add_calls(api), lock_counts_[api]));
    start(*lock_holders_.back());
  }
}

HolderCalls& Holders::add_calls(Api api) {
  const std::uint64_t seed = options_.seed + 2000 + calls_.size();
  return *calls_.emplace_back(api == Api::kEtcd ? etcd_calls(servers_, seed)
                                                : native_calls(servers_, seed));
}

template <typename Holder>
void Holders::start(Holder& holder) {
  threads_.emplace_back([this, &holder] {
    host_.enter();
    while (!stopping_) {
      holder.live(stopping_);
      std::this_thread::sleep_for(kHolderPause);
    }
  });
}

void Holders::stop() {
  if (stopping_.exchange(true)) return;
  for (std::thread& thread : threads_) thread.join();
  const auto add = [](auto& to, const auto& from) {
    to.insert(to.end(), from.begin(), from.end());
  };
  for (const auto& calls : calls_) add(revisions_, calls->revisions());
  for (const auto& holder : lease_holders_) add(violations_, holder->violations());
  for (const auto& holder : lock_holders_) {
    add(violations_, holder->violations());
    add(holdings_, holder->holdings());
  }
}

std::vector<std::string> Holders::see_all_end() {
  std::vector<std::string> wrong;
  std::thread([&] {
    host_.enter();
    const auto end = std::chrono::steady_clock::now() + kEndPatience;
    const std::pair<std::string, const char*> all[] = {
        {"/lease", "leases"},
        {"/kv/?prefix=" + std::string(LeaseHolder::kPrefix), "kvs"},
        {"/kv/?prefix=" + std::string(kEtcdLockPrefix), "kvs"},
        {"/kv/?prefix=lock/", "kvs"}};
    for (const auto& [target, name] : all) {
      int left = -1;
      const auto patience = std::max<Duration>(
          1s, std::chrono::duration_cast<Duration>(end - std::chrono::steady_clock::now()));
      cluster::eventually([&] { return (left = count_of(servers_.front(), target, name)) == 0; },
                          patience);
      if (left == 0) continue;
      wrong.push_back("GET " + target + " still shows " + std::to_string(left) +
                      " entries, although no client renews a lease and all faults are repaired");
    }
    for (std::uint32_t lock = 0; wrong.empty() && lock < options_.locks * kApis.size(); ++lock) {
      // In etcd's API the wait limits the whole call.
      const Duration wait = api_of(lock) == Api::kEtcd ? 8s : 0s;
      const Told told = add_calls(api_of(lock))
                            .lock({.lock = lock, .ttl = 60s, .wait = wait, .patience = 8s})
                            .told;
      if (told.done()) continue;
      wrong.push_back("lock " + std::to_string(lock) + " cannot be acquired (" + told.text +
                      "), although the lock is free and all faults are repaired");
    }
  }).join();
  return wrong;
}

}  // namespace anchor::chaos
