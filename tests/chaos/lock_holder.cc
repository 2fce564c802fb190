#include "tests/chaos/lock_holder.h"

#include <algorithm>
#include <thread>

#include "tests/chaos/lease_time.h"

namespace anchor::chaos {

void LockHolder::report(const std::string& what, const Told& told, const Holding& holding) {
  violations_.push_back(what + " (" + describe(calls_.api()) + ": " + told.text +
                        "): " + describe(holding));
}

LockRequest LockHolder::choose() {
  // Each new leader restarts the full time of all leases in the queue, even of clients that have
  // vanished. With longer leases hardly any client would get a lock. etcd's shortest lease is 2 s.
  const Duration ttl =
      calls_.api() == Api::kEtcd ? 2000ms : std::chrono::milliseconds(1000 + calls_.draw(1500));
  const Duration wait = std::chrono::milliseconds(calls_.draw(5000));
  // A client that is less patient than it announced gives up its place.
  const Duration patience = calls_.draw(4) == 0 ? wait / 2 + 100ms : wait + 8s;
  const auto lock = calls_.draw(locks_) * kApis.size() + std::to_underlying(calls_.api());
  return {static_cast<std::uint32_t>(lock), ttl, wait, patience};
}

void LockHolder::live(const std::atomic<bool>& stopping) {
  const LockRequest request = choose();
  const LockAnswer answer = calls_.lock(request);
  const Told& told = answer.told;
  Holding holding{.lock = request.lock,
                  .holder = number_,
                  .token = answer.token,
                  .asked = told.sent,
                  .acquired = told.answered,
                  .sure_until = answer.sure_until};
  switch (told.kind) {
    case Told::Kind::kDone:
      ++counts_.acquired;
      hold(holding, answer, request.ttl, stopping);
      holdings_.push_back(holding);
      break;
    case Told::Kind::kMissing:
      ++counts_.lost;
      if (told.answered < holding.sure_until) report("a waiter lost its place", told, holding);
      break;
    case Told::Kind::kWaitEnded:
      ++counts_.waits_ended;
      break;
    case Told::Kind::kNotServed:
      ++counts_.not_served;
      break;
    case Told::Kind::kFailed:
      report("unexpected answer to a request for a lock", told, holding);
      break;
  }
}

void LockHolder::hold(Holding& holding, const LockAnswer& answer, Duration ttl,
                      const std::atomic<bool>& stopping) {
  for (auto times = calls_.draw(3); times > 0 && !stopping; --times) {
    if (!keep_alive(holding, answer.told.lease, ttl)) {
      ++counts_.lost;
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(calls_.draw(ttl / 3ms)));
  }
  if (calls_.draw(5) == 0) {
    ++counts_.left;
  } else {
    release(holding, answer.handle);
  }
}

// Returns false if the lock is lost.
bool LockHolder::keep_alive(Holding& holding, std::uint64_t lease, Duration ttl) {
  const Told told = calls_.keep_alive(lease, ttl / 3);
  if (!told.served()) return true;
  if (told.done()) {
    ++counts_.kept_alive;
    holding.sure_until = std::max(holding.sure_until, sure_end(told.sent, ttl));
    return true;
  }
  if (!told.missing()) report("a keep-alive of a lock's lease failed", told, holding);
  if (told.answered < holding.sure_until) {
    report("a lock's lease expired too early", told, holding);
  }
  return false;
}

void LockHolder::release(Holding& holding, const std::string& handle) {
  const Told told = calls_.unlock(handle, 8s);
  const TimePoint had_until = holding.sure_until;
  holding.sure_until = std::min(holding.sure_until, told.sent);
  if (!told.served()) {
    ++counts_.not_served;
  } else if (told.done()) {
    ++counts_.released;
  } else if (told.missing()) {
    ++counts_.lost;
    if (told.answered < had_until) report("a lock was lost too early", told, holding);
  } else {
    report("releasing a lock failed", told, holding);
  }
}

}  // namespace anchor::chaos
