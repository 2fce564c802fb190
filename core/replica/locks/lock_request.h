#pragma once

#include <string>
#include <variant>

#include "core/base/time.h"
#include "core/kv/types/kv_types.h"

// Requests for named locks, each held by one client in the whole cluster at a time
// (core/replica/locks/locks.h).
namespace anchor {

// Waits in the lock's queue, at most for `wait`.
struct AcquireLock {
  std::string name;
  Duration ttl{};
  Duration wait{};
  std::string text{};  // the value of its key in the queue, which tells others who it is
};

struct ReleaseLock {
  std::string name;
  kv::Revision token;
};

// The client holds the lock until it releases it or its lease ends. `token` is a fencing token: it
// is higher than every earlier holder's, so a protected resource can reject requests from former
// holders.
struct LockAcquired {
  kv::Revision token;
  kv::LeaseId lease;
};
// Other clients held the lock for the whole wait, or the request lost its place in the queue. The
// client does not hold the lock and has no place in the queue.
struct LockBusy {};
struct LockReleased {};
// The token is not, or is no longer, in the lock's queue.
struct LockNotHeld {};

using LockAnswer = std::variant<LockAcquired, LockBusy, LockReleased, LockNotHeld>;

}  // namespace anchor
