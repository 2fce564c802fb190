#include "server/access/passwords.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "io/etcd/etcd_passwords.h"
#include "io/tls/secrets.h"

namespace anchor::server {

Passwords::Passwords(uv_loop_t* loop, const EtcdLimits& limits)
    : fingerprint_key_(io::new_token()),
      bcrypt_cost_(limits.bcrypt_cost),
      lane_(loop, io::WorkLane::Serves::kClients) {}

Guess Passwords::guess_of(const std::string& address, const UserPassword& given,
                          const kv::Credential& stored) const {
  return {network_of(address), given.user,
          io::sha256(fingerprint_key_ + std::to_string(stored.number) + authorization_with(given))};
}

bool Passwords::verify(const Guess& guess, const std::string& password,
                       const kv::Credential& stored, Waiter waiter) {
  if (waiting_ == kMaxWaiting) return false;
  ++waiting_;
  const auto [at, is_new] = verifications_.try_emplace(guess.fingerprint, password, stored);
  at->second.waiters.push_back(std::move(waiter));
  if (is_new) queues_[guess.network].push_back(guess.fingerprint);
  if (!busy_) verify_next();
  return true;
}

void Passwords::verify_next() {
  busy_ = true;
  while (!queues_.empty()) {
    auto queue = queues_.upper_bound(last_network_);
    if (queue == queues_.end()) queue = queues_.begin();
    last_network_ = queue->first;
    const std::string fingerprint = std::move(queue->second.front());
    queue->second.pop_front();
    if (queue->second.empty()) queues_.erase(queue);

    const Verification& next = verifications_.at(fingerprint);
    if (next.is_needless()) {
      finish(fingerprint, std::nullopt);
      continue;
    }
    const auto correct = std::make_shared<Result<bool>>();
    return lane_.run([correct, password = next.password,
                      hash = next.stored.hash] { *correct = io::verify_password(password, hash); },
                     [this, correct, fingerprint] {
                       finish(fingerprint, *correct);
                       verify_next();
                     });
  }
  busy_ = false;
}

void Passwords::drop_needless() {
  std::vector<std::string> needless;
  for (auto& [network, queue] : queues_) {
    std::erase_if(queue, [&](const std::string& fingerprint) {
      if (!verifications_.at(fingerprint).is_needless()) return false;
      needless.push_back(fingerprint);
      return true;
    });
  }
  std::erase_if(queues_, [](const auto& each) { return each.second.empty(); });
  for (const std::string& fingerprint : needless) finish(fingerprint, std::nullopt);
}

bool Passwords::Verification::is_needless() const {
  return std::ranges::none_of(waiters, [](const Waiter& each) { return each.needs_result(); });
}

void Passwords::finish(const std::string& fingerprint, const std::optional<Result<bool>>& correct) {
  const Verification ended = std::move(verifications_.extract(fingerprint).mapped());
  waiting_ -= ended.waiters.size();
  if (correct && *correct == true) known_.remember(ended.password, ended.stored);
  for (const Waiter& waiter : ended.waiters) waiter.done(correct);
}

// Has a limit of its own, so that wrong passwords cannot keep an administrator from setting one.
bool Passwords::hash(std::string password, Setter setter, const Sender& sender,
                     std::function<void(Result<std::string>)> done) {
  if (!hashing_.has_room(sender, setter == Setter::kOwner ? kMaxHashingForOwner : kMaxHashing))
    return false;
  hashing_.add(sender, 1);
  const auto hashed = std::make_shared<Result<std::string>>();
  auto compute = [hashed, setter, cost = bcrypt_cost_, password = std::move(password)] {
    *hashed = setter == Setter::kThroughEtcd ? io::etcd_password_hash(password, cost)
                                             : io::hash_password(password);
  };
  lane_.run(
      std::move(compute),
      [this, hashed, sender, done = std::move(done)] {
        hashing_.remove(sender, 1);
        done(*hashed);
      },
      sender);
  return true;
}

}  // namespace anchor::server
