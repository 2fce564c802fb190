#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/replica/locks/locks.h"

namespace anchor {

// Clients that take locks through one node. The cluster answers the node's requests immediately,
// except between hold() and let_go().
class LockNode {
 public:
  RequestId acquire(std::string name, Duration wait = 0s, Duration ttl = 10s) {
    const RequestId id(++last_request_);
    locks_.take(id, AcquireLock{std::move(name), ttl, wait}, now_ + wait + 4s, now_);
    serve();
    return id;
  }
  RequestId release(std::string name, kv::Revision token) {
    const RequestId id(++last_request_);
    locks_.take(id, ReleaseLock{std::move(name), token}, now_ + 4s);
    serve();
    return id;
  }
  void abandon(RequestId id) {
    locks_.abandon(id, now_);
    serve();
  }
  void distrust() {
    locks_.distrust(now_);
    serve();
  }
  // Applies a command of another client.
  kv::CommandResult apply(const kv::Command& command) {
    auto result = store_.apply(command);
    serve();
    return result;
  }
  void wait(Duration duration) {
    const Instant end = now_ + duration;
    while (locks_.due() && *locks_.due() <= end) {
      now_ = std::max(now_, *locks_.due());
      serve();
    }
    now_ = end;
    serve();
  }

  // hold() delays the answers to all further requests of the node; let_go() answers them.
  void hold() { holding_ = true; }
  void let_go() {
    holding_ = false;
    serve();
  }
  const std::vector<ClientRequest>& held() const { return held_; }
  // Answers all delayed requests with `outcome`.
  void answer(const Outcome& outcome) {
    for (const ClientRequest& request : std::exchange(held_, {})) {
      locks_.answered(request.id, outcome, now_);
    }
    serve();
  }
  // Applies all delayed requests without an answer.
  void apply_held() {
    for (const ClientRequest& request : held_) outcome_of(request.body);
  }
  // Limits the search of queues in each further call.
  void set_work(std::uint64_t units) { work_ = units; }
  // The node applies no entries until catch_up(), while the other nodes do.
  void lag() { lagging_ = store_; }
  void catch_up() {
    lagging_.reset();
    serve();
  }

  // Returns null if the answer is of another kind, or there is none yet.
  template <typename Kind>
  const Kind* answer(RequestId id) const {
    const auto found = answers_.find(id);
    return found == answers_.end() ? nullptr : std::get_if<Kind>(&found->second);
  }
  template <typename Kind>
  const Kind* lock_answer(RequestId id) const {
    const auto* told = answer<LockAnswer>(id);
    return told == nullptr ? nullptr : std::get_if<Kind>(told);
  }
  // Returns zero if this client does not have the lock.
  kv::Revision token(RequestId id) const {
    const auto* lock = lock_answer<LockAcquired>(id);
    return lock == nullptr ? kv::Revision() : lock->token;
  }
  kv::LeaseId lease(RequestId id) const { return lock_answer<LockAcquired>(id)->lease; }
  bool answered(RequestId id) const { return answers_.contains(id); }

  const kv::Store& store() const { return store_; }
  std::size_t waiting() const { return locks_.size(); }
  Instant now() const { return now_; }
  // Returns the number of keep-alives that were answered.
  std::size_t kept_alive() const { return kept_alive_; }

 private:
  void serve() {
    do {
      std::vector<ClientRequest> requests = locks_.take_requests();
      std::ranges::move(requests, std::back_inserter(held_));
      if (!holding_) {
        for (const ClientRequest& request : std::exchange(held_, {})) {
          locks_.answered(request.id, outcome_of(request.body), now_);
        }
      }
      locks_.advance(lagging_ ? *lagging_ : store_, now_, kv::Work(work_));
    } while (locks_.has_requests());
    collect();
  }
  void collect() {
    for (Reply& reply : locks_.take_replies()) {
      EXPECT_TRUE(answers_.emplace(reply.id, std::move(reply.outcome)).second);
    }
  }
  Outcome outcome_of(const RequestBody& body) {
    if (const auto* command = std::get_if<kv::Command>(&body)) {
      return WriteApplied{store_.apply(*command)};
    }
    if (const auto* query = std::get_if<kv::LeaseQuery>(&body)) {
      ++kept_alive_;
      const auto lease = store_.leases().find(query->id);
      return LeaseQueryDone{lease ? kv::LeaseAnswer(kv::LeaseStatus{.ttl = lease->ttl})
                                  : std::nullopt};
    }
    const auto& range = std::get<kv::KeyRange>(std::get<Read>(body).of);
    return RangeRead{store_.view(range), store_.revision(), raft::Index(1)};
  }

  Locks locks_{1};
  kv::Store store_;
  std::optional<kv::Store> lagging_;
  Instant now_{};
  std::uint64_t work_ = UINT64_MAX;
  bool holding_ = false;
  std::vector<ClientRequest> held_;
  std::map<RequestId, Outcome> answers_;
  std::uint64_t last_request_ = 0;
  std::size_t kept_alive_ = 0;
};

}  // namespace anchor
