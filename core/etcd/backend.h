#pragma once

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "core/base/fair_queue.h"
#include "core/replica/replica.h"

namespace anchor::etcd {

// Returns the command's result if it has this type, and otherwise null.
template <typename Wanted>
const Wanted* result_in(const Outcome& outcome) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  return applied != nullptr ? std::get_if<Wanted>(&applied->result) : nullptr;
}

// The replica as etcd's calls use it. Decides which revision the header of a response has.
class Backend {
 public:
  using Answered = std::move_only_function<void(Outcome&&)>;
  // Gives a request to the replica, and calls the function once, after a later step.
  using Submit = std::function<RequestId(RequestBody&&, const Caller&, Answered&&)>;

  // `replica` must outlive all calls.
  Backend(const Replica& replica, Submit submit) : replica_(replica), submit_(std::move(submit)) {}

  const Replica& replica() const { return replica_; }
  const kv::Store& store() const { return replica_.store(); }

  RequestId submit(RequestBody&& body, const Caller& caller, Answered&& answered) {
    return submit_(std::move(body), caller, std::move(answered));
  }
  // Submits a request whose outcome answers a client's call. For a write or a linearizable read,
  // revision_for() is then at least each revision that was acknowledged before this call.
  void call(RequestBody&& body, const Caller& caller, Answered&& answered);
  // Calls `done` later, with true if this server then has all writes that were acknowledged before
  // this call. Name a sender only if its call may fail when that client overloads the server.
  void catch_up(const Sender& sender, std::move_only_function<void(bool)> done);
  // Returns the read that sees at least what this server has told its clients.
  Read read_of(decltype(Read::of) what, bool serializable) const;

  // Returns the newest revision that this server has applied or told a client. A follower answers a
  // write before it applies it, but etcd's clients expect to see their writes on the same server.
  kv::Revision known_revision() const { return std::max(store().revision(), told_); }
  // Records that a response has this revision, and returns it.
  kv::Revision tell(kv::Revision revision) {
    told_ = std::max(told_, revision);
    return revision;
  }
  // Returns the revision of the response that reports this outcome or command result.
  template <typename Done>
  kv::Revision revision_for(const Done& done) {
    if constexpr (requires { done.revision; }) return tell(done.revision);
    return known_revision();
  }
  // Call while the state may be wrong: the right one may have a lower revision.
  void forget_told_revision() { told_ = {}; }

  // Calls `retry` in the next tick(), or later if thousands wait.
  void later(std::function<void()> retry, const Sender& sender = {}) {
    retries_.push(sender, 1, std::move(retry));
  }
  // Call about ten times a second.
  void tick();

 private:
  void submit_when_current(RequestBody&& body, const Caller& caller, Answered&& answered);
  Answered when_current(Answered answered);
  Answered when_compacted(kv::Revision revision, Answered answered);

  const Replica& replica_;
  const Submit submit_;
  kv::Revision told_;
  FairQueue<std::function<void()>> retries_;
};

}  // namespace anchor::etcd
