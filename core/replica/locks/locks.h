#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/kv/store/store.h"
#include "core/replica/deadlines.h"
#include "core/replica/locks/lock_request.h"
#include "core/replica/locks/lock_searches.h"
#include "core/replica/replica_io.h"

namespace anchor {

// Locks, built from keys and leases alone. Each client that wants a lock has a key with a lease in
// the lock's queue. It holds the lock when no key in the queue was created before its own; the
// revision that created the key is the fencing token. A client may therefore learn late that it
// holds or has lost the lock, but never gets it out of turn. When a lease ends the queue moves on,
// even if the client and this node have failed. (The recipe is ZooKeeper's: Hunt et al.,
// "ZooKeeper: Wait-free coordination for Internet-scale systems", 2010, section 2.4.)
//
// This class serves the clients of this node. It is itself a client of the replica, with requests
// of its own.
class Locks {
 public:
  explicit Locks(std::uint64_t seed) : random_(seed) {}

  // Returns the prefix of the keys in a lock's queue, "lock/NAME/"; 16 hexadecimal digits follow.
  static std::string line_of(std::string_view name);
  // Returns the name of the lock to whose queue the key belongs; nullopt if it belongs to none.
  static std::optional<std::string_view> name_of(std::string_view key);
  // Maximum size of a name. Longer names would make keys that are too long.
  static constexpr std::size_t kNameBytes = 4000;
  static constexpr std::size_t kTextBytes = 256;

  // Accepts a client's request, which is answered by `deadline`. Requires, for AcquireLock:
  // `deadline` is after `now + request.wait`.
  void take(RequestId id, AcquireLock request, Instant deadline, Instant now, Caller caller = {});
  void take(RequestId id, ReleaseLock request, Instant deadline, Caller caller = {});
  // Call when the client has disconnected. Its place in the queue is given up; the request is still
  // answered.
  void abandon(RequestId id, Instant now);

  // Returns whether this class made the request.
  static bool is_internal_request(RequestId id) { return (id.value() & kOwn) != 0; }
  void answered(RequestId own, const Outcome& outcome, Instant now);
  // Call when the store or the time has advanced. `work` limits the search of queues.
  void advance(const kv::Store& store, Instant now, kv::Work work);
  // Returns whether advance() has more to do.
  bool is_searching() const { return !searches_.empty() || !moved_.empty(); }
  // Gives up the requests whose clients have lost their right. Call after each change of rights.
  void check_rights(const kv::Store& store, Instant now);
  // Call when this replica's state may be wrong. No lock may be granted on such a state, so all
  // requests that wait for a lock are given up.
  void distrust(Instant now);

  // Requests to the replica, and replies to clients, since the last call.
  bool has_requests() const { return !requests_.empty(); }
  std::vector<ClientRequest> take_requests() { return std::exchange(requests_, {}); }
  std::vector<Reply> take_replies() { return std::exchange(replies_, {}); }

  // Returns when to call advance() even if no request was answered.
  std::optional<Instant> due() const { return timers_.next(); }
  // waiting() counts the unanswered requests. size() also counts answered requests whose keys have
  // yet to be deleted.
  std::size_t waiting() const;
  std::size_t size() const { return waiters_.size() + releases_.size(); }

 private:
  static constexpr std::uint64_t kOwn = std::uint64_t{1} << 63;

  struct Waiter {
    AcquireLock request;
    Instant deadline;
    Instant gives_up;
    Caller caller;
    std::string key{};
    // The revision that created the key; zero until the key is in the queue.
    kv::Revision token{};
    kv::LeaseId lease{};
    // The lease was last granted or renewed at this time or later.
    Instant renewed_at{};
    // When to renew the lease or, if `leaving`, when to retry deleting the key.
    Instant next{};
    // The request to the replica that has no answer yet. Answers to earlier ones are ignored.
    std::optional<RequestId> asked{};
    Instant asked_at{};
    // `judged`: the applied state shows whether the key is the first in the queue. `first`: the key
    // is the first, and stays so.
    bool judged = false;
    bool first = false;
    bool leaving = false;
    bool abandoned = false;
    // The client was told that the outcome is unknown, or that it lacks the right. The key must
    // still be deleted, however long that takes, because no other client can get the lock until
    // then or until the lease ends.
    bool answered = false;
  };
  struct Release {
    ReleaseLock request;
    Instant deadline;
    Caller caller;
    bool deleting = false;
  };
  // This server's requests in the queue of one lock.
  struct Line {
    std::map<kv::Revision, RequestId> by_token;
    // The running search for the first key, or zero; and the revision at which it began.
    std::uint64_t search = 0;
    kv::Revision searched_at;
    bool moved_since = false;
  };

  RequestId ask(RequestId client, RequestBody body, Instant deadline, const Caller& caller);
  void enter(RequestId id, Waiter& waiter, Instant now);
  void keep_alive(RequestId id, Waiter& waiter, Instant now);
  void leave(RequestId id, Waiter& waiter, Instant now);
  void give_up(RequestId id, Waiter& waiter, Instant now,
               const Outcome& outcome = OutcomeUnknown{});
  void entered(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now);
  void on_renewal_reply(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now);
  void left(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now);
  void answered(RequestId id, Release& release, const Outcome& outcome);
  void notice(const kv::Store& store);
  void check_right(RequestId id, Waiter& waiter, const kv::Store& store, Instant now);
  void search(const std::string& name, Line& line, const kv::Store& store);
  void delete_released(LockSearches::Found found);
  void judge(const std::string& name, kv::Revision first, const kv::Store& store, Instant now);
  void consider(RequestId id, Waiter& waiter, Instant now);
  void set_timer(RequestId id, const Waiter& waiter);
  void finish(RequestId id, Outcome outcome);

  Random random_;
  std::uint64_t last_own_ = 0;
  std::map<RequestId, Waiter> waiters_;
  std::map<RequestId, Release> releases_;
  // The client's request for which each request to the replica was made.
  std::map<RequestId, RequestId> asked_;
  // Requests that have a place in a queue, by the lock's name; and names of queues that may have
  // moved.
  std::map<std::string, Line, std::less<>> lines_;
  std::set<std::string> moved_;
  // The search for a release has the id of its request. Those for lines have these ids.
  LockSearches searches_;
  std::map<std::uint64_t, std::string> searched_lines_;
  Deadlines<RequestId> timers_;  // of waiters, and of releases during their search
  // The newest revision of the store whose changes were processed.
  kv::Revision seen_;
  std::uint64_t seen_access_version_ = 0;

  std::vector<ClientRequest> requests_;
  std::vector<Reply> replies_;
};

}  // namespace anchor
