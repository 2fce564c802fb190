#include "tests/chaos/lease_holder.h"

#include <algorithm>
#include <thread>

#include "tests/chaos/lease_time.h"

namespace anchor::chaos {
namespace {

constexpr Duration kLeasePatience[] = {300ms, 1s, 8s};
// Time between two reads of a key.
constexpr auto kLookInterval = std::chrono::milliseconds(100);

}  // namespace

void LeaseHolder::report(const std::string& what, const Told& told, const Lease& lease) {
  const auto us = [](TimePoint at) {
    return std::chrono::duration_cast<std::chrono::microseconds>(at.time_since_epoch()).count();
  };
  violations_.push_back(what + " (" + describe(calls_.api()) + ": " + told.text + "): lease " +
                        std::to_string(lease.id) + ", key " + lease.key + ", requested in [" +
                        std::to_string(us(told.sent)) + ", " + std::to_string(us(told.answered)) +
                        "], must last until " + std::to_string(us(lease.sure_until)));
}

void LeaseHolder::live(const std::atomic<bool>& stopping) {
  const std::string name = std::to_string(number_) + "/" + std::to_string(++last_key_);
  Lease lease{.key = std::string(kPrefix) + name, .value = name};
  lease.ttl = std::chrono::seconds(2 + calls_.draw(3));
  if (!grant(lease)) return;
  for (auto times = calls_.draw(6); times > 0 && !stopping && !lease.gone; --times) {
    const auto next = std::chrono::steady_clock::now() + lease.ttl / 3;
    while (!stopping && std::chrono::steady_clock::now() < next) {
      look_at(lease);
      std::this_thread::sleep_for(kLookInterval);
    }
    keep_alive(lease);
  }
  if (lease.gone) return keep_alive(lease);
  if (stopping) return;
  if (calls_.draw(2) == 0) return revoke(lease);
  ++counts_.left;
  wait_for_end(lease, stopping);
}

Duration LeaseHolder::any_patience() {
  return kLeasePatience[calls_.draw(std::size(kLeasePatience))];
}

bool LeaseHolder::grant(Lease& lease) {
  const Duration patience = any_patience();
  const auto with_key = calls_.draw(3) == 0
                            ? calls_.grant_with_key(lease.key, lease.value, lease.ttl, patience)
                            : std::nullopt;
  const Told told = with_key ? *with_key : calls_.grant(lease.ttl, patience);
  if (!told.done()) {
    if (told.served()) report("granting a lease failed", told, lease);
    ++counts_.not_served;
    return false;
  }
  ++counts_.granted;
  lease.id = told.lease;
  lease.sure_until = sure_end(told.sent, lease.ttl);
  if (with_key) {
    ++counts_.granted_with_key;
    lease.put = true;
  } else {
    put(lease);
  }
  return true;
}

void LeaseHolder::put(Lease& lease) {
  const Told told = calls_.put(lease.key, lease.value, lease.id, any_patience());
  if (told.done()) {
    lease.put = true;
  } else if (told.missing()) {
    if (told.answered < lease.sure_until)
      report("a write with a live lease did not find the lease", told, lease);
    lease.gone = true;
  } else if (told.served()) {
    report("a write with a lease failed", told, lease);
  } else {
    ++counts_.not_served;
  }
}

// A read that began and ended while the lease was certainly alive must find the key.
void LeaseHolder::look_at(Lease& lease) {
  if (!lease.put) return;
  const Told told = calls_.read(lease.key, any_patience());
  if (!told.served()) return;
  const bool alive = told.answered < lease.sure_until;
  if (alive) ++counts_.reads;
  if (told.missing() && alive)
    return report("a key was deleted before its lease expired", told, lease);
  if (told.missing()) return;
  if (!told.done() || told.value != lease.value) {
    return report("a key with a lease has another value", told, lease);
  }
  if (told.lease != lease.id) {
    report("a key has another lease", told, lease);
  }
}

// A lease that was reported as gone must not come back.
void LeaseHolder::keep_alive(Lease& lease) {
  const Told told = calls_.keep_alive(lease.id, any_patience());
  if (told.done()) {
    ++counts_.kept_alive;
    lease.sure_until = std::max(lease.sure_until, sure_end(told.sent, lease.ttl));
    if (lease.gone) report("an expired lease came back", told, lease);
  } else if (told.missing()) {
    if (!lease.gone && told.answered < lease.sure_until) {
      report("a lease expired too early", told, lease);
    }
    lease.gone = true;
  } else if (told.served()) {
    report("a keep-alive of a lease failed", told, lease);
  }
}

void LeaseHolder::revoke(Lease& lease) {
  const Told told = calls_.revoke(lease.id, 8s);
  if (told.missing() && told.answered < lease.sure_until) {
    report("a lease expired too early, before it was revoked", told, lease);
  }
  if (!told.served()) {
    ++counts_.not_served;
    return;
  }
  if (!told.done()) {
    if (!told.missing()) report("revoking a lease failed", told, lease);
    return;
  }
  ++counts_.revoked;
  if (told.deleted && (*told.deleted > 1 || (lease.put && *told.deleted != 1))) {
    report("a revoked lease had the wrong number of keys", told, lease);
  }
  const Told read = calls_.read(lease.key, 8s);
  if (read.done()) report("a key still exists after its lease was revoked", read, lease);
}

// Each new leader restarts the lease's full time, so that it may last longer than this waits.
// Whether all leases end is checked when everything is repaired.
void LeaseHolder::wait_for_end(Lease& lease, const std::atomic<bool>& stopping) {
  if (!lease.put) return;
  const auto end = std::chrono::steady_clock::now() + 3 * lease.ttl;
  bool gone = false;
  while (!stopping && !gone && std::chrono::steady_clock::now() < end) {
    look_at(lease);
    const Told told = calls_.read(lease.key, 2s);
    gone = told.missing();
    std::this_thread::sleep_for(kLookInterval);
  }
  if (!gone) return;
  ++counts_.ended;
  lease.gone = true;
  keep_alive(lease);
}

}  // namespace anchor::chaos
