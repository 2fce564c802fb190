#include "core/etcd/backend.h"

#include <string>
#include <vector>

namespace anchor::etcd {
namespace {

// Returns whether the leader's answer has no revision, although the response needs a current one. A
// renewal and the login before it need none: a lease must not expire because this server lags.
bool lacks_revision(const RequestBody& body) {
  if (const auto* query = std::get_if<kv::LeaseQuery>(&body)) return !query->keep_alive;
  const auto* command = std::get_if<kv::Command>(&body);
  return command != nullptr && std::holds_alternative<kv::GrantLease>(command->body);
}

}  // namespace

void Backend::call(RequestBody&& body, const Caller& caller, Answered&& answered) {
  const auto* command = std::get_if<kv::Command>(&body);
  const auto* compact = command != nullptr ? std::get_if<kv::Compact>(&command->body) : nullptr;
  if (compact != nullptr) answered = when_compacted(compact->revision, std::move(answered));
  if (lacks_revision(body))
    return submit_when_current(std::move(body), caller, std::move(answered));
  submit(std::move(body), caller, std::move(answered));
}

// A follower catches up first. Afterwards, a lease's time would run while the answer waits.
void Backend::submit_when_current(RequestBody&& body, const Caller& caller, Answered&& answered) {
  if (replica_.raft().is_leader()) {
    submit(std::move(body), caller, when_current(std::move(answered)));
    return;
  }
  submit(Read{.of = std::string()}, Caller::server(caller.sender),
         [this, request = std::move(body), caller,
          answer = std::move(answered)](Outcome&& read) mutable {
           if (!std::holds_alternative<ReadDone>(read)) return answer(std::move(read));
           submit(std::move(request), caller, std::move(answer));
         });
}

// Requires: this server leads. Unless it is deposed, it answers from its own state.
Backend::Answered Backend::when_current(Answered answered) {
  return [this, term = replica_.raft().term(),
          answered = std::move(answered)](Outcome&& outcome) mutable {
    const bool succeeded = result_in<kv::LeaseGranted>(outcome) != nullptr ||
                           std::holds_alternative<LeaseQueryDone>(outcome);
    if (!succeeded || replica_.raft().term() == term) return answered(std::move(outcome));
    catch_up({}, [done = std::move(outcome), answer = std::move(answered)](bool current) mutable {
      answer(current ? std::move(done) : Outcome(OutcomeUnknown{}));
    });
  };
}

// The client's next watch on this server must find the history compacted.
Backend::Answered Backend::when_compacted(kv::Revision revision, Answered answered) {
  return [this, revision, answered = std::move(answered)](Outcome&& outcome) mutable {
    if (result_in<kv::CompactionDone>(outcome) == nullptr || store().compaction() >= revision)
      return answered(std::move(outcome));
    catch_up({}, [done = std::move(outcome), answer = std::move(answered)](
                     bool /*current*/) mutable { answer(std::move(done)); });
  };
}

void Backend::catch_up(const Sender& sender, std::move_only_function<void(bool)> done) {
  submit(Read{.of = std::string()}, Caller::server(sender),
         [done = std::move(done)](const Outcome& read) mutable {
           done(std::holds_alternative<ReadDone>(read));
         });
}

Read Backend::read_of(decltype(Read::of) what, bool serializable) const {
  if (!serializable) return {.of = std::move(what)};
  // A revision would also declare a state trustworthy that has not heard from a leader yet.
  const bool lags = known_revision() > store().revision();
  return {.of = std::move(what),
          .consistency = Consistency::kStale,
          .min_revision = lags ? known_revision() : kv::Revision()};
}

void Backend::tick() {
  constexpr std::size_t kRetriesMost = 4096;
  std::vector<std::function<void()>> due;
  while (!retries_.empty() && due.size() < kRetriesMost) due.push_back(retries_.pop());
  for (const auto& retry : due) retry();
}

}  // namespace anchor::etcd
