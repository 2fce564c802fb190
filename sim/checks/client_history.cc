#include "sim/checks/client_history.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/kv/keys/folders.h"
#include "sim/checks/clock_checks.h"
#include "sim/checks/session_checks.h"
#include "sim/world/round_trip_check.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

void check_linearizable(bool holds, const std::string& detail) {
  if (!holds) violated(ExitCode::kNotLinearizable, "linearizability", detail);
}

// Lists the readable parts of a range by folders. `expected` are the keys in those parts.
void check_folders(const RangeRead& read, Model::KeyValues expected, const std::string& what) {
  const kv::KeyRange& range = read.view.range();
  const std::size_t prefix_bytes = range.is_prefix() ? range.start.size() : 0;
  check_linearizable(kv::count_keys(read.view, read.readable) == expected.size(),
                     what + ": wrong number of readable keys");
  const std::string wrong = what + ": wrong list of folders";
  for (const bool reverse : {false, true}) {
    kv::FolderReader reader(read.view, read.readable, prefix_bytes, reverse);
    for (auto at = expected.begin(); at != expected.end();) {
      const std::string& key = at->first;
      const std::string folder = key.substr(0, key.find('/', prefix_bytes) + 1);
      const auto end = std::find_if(at + 1, expected.end(), [&](const auto& each) {
        return folder.empty() || !each.first.starts_with(folder);
      });
      check_linearizable(reader.peek() != nullptr, wrong);
      const kv::FolderReader::Entry entry = reader.next();
      check_linearizable(entry.item->key() == key && entry.folder == folder &&
                             std::cmp_equal(entry.key_count, end - at),
                         wrong);
      at = end;
    }
    check_linearizable(reader.peek() == nullptr, wrong);
    std::ranges::reverse(expected);
  }
}

}  // namespace

bool refuses_level(const Outcome& outcome) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return false;
  const auto* refused = std::get_if<kv::ChangeRefused>(&applied->result);
  return refused != nullptr && refused->reason == kv::ChangeRefused::Reason::kLevelUnknown;
}

OperationId History::call(ClientRequestBody request, const Caller& caller) {
  Operation operation{
      .request = std::move(request), .after = cluster_.commit_index(), .called = cluster_.now()};
  if (const auto* command = std::get_if<kv::Command>(&operation.request)) {
    const Bytes encoded = kv::encode_command(*command, caller);
    // The model sees only the encoded command.
    kv::Command sent = *command;
    sent.caller = caller;
    const auto decoded = kv::decode_command(encoded);
    // A transaction that is nested too deeply does not decode.
    const auto* transaction = std::get_if<kv::Transaction>(&sent.body);
    if (decoded || transaction == nullptr || is_valid(*transaction, kv::kFeatureLevel))
      check_round_trip(sent, decoded, "a command");
    operation.command = command_hash(encoded);
    cluster_.issued(operation.command);
  } else if (const auto* release = std::get_if<ReleaseLock>(&operation.request)) {
    cluster_.locks().released(*release);
  } else if (const auto* query = std::get_if<kv::LeaseQuery>(&operation.request)) {
    cluster_.leases().asked(*query);
  }
  operations_.push_back(std::move(operation));
  return operations_.size() - 1;
}

void History::returned(OperationId id, const Outcome& outcome, Instant now) {
  const Operation& operation = operations_[id];
  const bool write = operation.command != 0;
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  // A write that was denied when it was applied has an entry, like any other write.
  const bool denied = denial_in(outcome) != nullptr && (!write || applied == nullptr);
  if (denied || refuses_level(outcome) || std::holds_alternative<NotApplied>(outcome)) {
    ++refused_;
    if (write) cluster_.refused(operation.command);
  } else if (applied != nullptr && std::holds_alternative<AcquireLock>(operation.request)) {
    // The lock's queue could not take another entry.
    check(std::holds_alternative<kv::OverQuota>(applied->result) ||
              std::holds_alternative<kv::QuotaExceeded>(applied->result) ||
              std::holds_alternative<kv::LeasesFull>(applied->result),
          "answers-the-request", "the answer to a lock request is that of a write");
    ++refused_;
  } else if (applied != nullptr && !write) {
    ++reads_;
    check_evaluated(operation, applied->result);
  } else if (applied != nullptr) {
    ++writes_;
    check_write(operation, applied->result);
  } else if (const auto* read = std::get_if<ReadDone>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_read(operation, *read, now);
  } else if (const auto* range = std::get_if<RangeRead>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_range(operation, *range, now);
  } else if (const auto* leases = std::get_if<LeasesRead>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_leases(operation, *leases, now);
  } else if (const auto* compacted = std::get_if<RevisionCompacted>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_compacted(operation, *compacted, now);
  } else if (const auto* future = std::get_if<RevisionInFuture>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_future(operation, *future);
  } else if (const auto* told = std::get_if<LeaseQueryDone>(&outcome)) {
    ANCHOR_ASSERT(!write);
    ++reads_;
    check_lease(operation, *told, now);
  } else if (const auto* lock = std::get_if<LockAnswer>(&outcome)) {
    ++writes_;
    check_lock(operation, *lock, now);
  } else if (std::holds_alternative<AccessRead>(outcome)) {
    ++reads_;
  } else {
    check(std::holds_alternative<OutcomeUnknown>(outcome), "answers-the-request",
          "the answer to a request for a key is of another kind");
    ++unknown_;
  }
}

// A write that changed something reports its revision, which identifies its entry. For identical
// commands without effect, any entry with the same result explains the answer.
void History::check_write(const Operation& operation, const kv::CommandResult& result) {
  const auto& command = std::get<kv::Command>(operation.request);
  // A server refuses such a command by itself until it has applied the raise of the level.
  if (kv::is_too_new_for(command.body, {.feature_level = kv::kOldestPeerLevel}) &&
      std::holds_alternative<kv::InvalidCommand>(result))
    return;
  if (command.session) check_session(*command.session, result);
  const std::vector<raft::Index>& positions = cluster_.positions(operation.command);
  check_linearizable(!positions.empty(), "a write was acknowledged but is not committed");
  const auto explains = [&](raft::Index index) {
    return index > operation.after && same(result, cluster_.committed_at(index).expected);
  };
  check_linearizable(std::ranges::any_of(positions, explains),
                     "no committed entry produces the answer to a write");
  cluster_.answered(operation.command);
}

void History::check_lease(const Operation& operation, const LeaseQueryDone& told, Instant now) {
  const auto& query = std::get<kv::LeaseQuery>(operation.request);
  const bool exists = cluster_.model().has_lease(query.id);
  cluster_.leases().told(query, told.answer, exists, operation.called, now);
  if (told.answer && query.keep_alive) cluster_.locks().kept(query.id, operation.called);
}

void History::check_lock(const Operation& operation, const LockAnswer& answer, Instant now) {
  const auto* acquire = std::get_if<AcquireLock>(&operation.request);
  const bool acquires =
      std::holds_alternative<LockAcquired>(answer) || std::holds_alternative<LockBusy>(answer);
  ANCHOR_ASSERT(acquires == (acquire != nullptr));
  if (!acquires) {
    return LockChecks::check_release(std::get<ReleaseLock>(operation.request),
                                     std::holds_alternative<LockReleased>(answer), cluster_.model(),
                                     operation.after, cluster_.commit_index());
  }
  const auto* lock = std::get_if<LockAcquired>(&answer);
  if (lock == nullptr) return;
  cluster_.locks().acquired(*acquire, *lock, cluster_.model(), cluster_.commit_index(), now);
  cluster_.leases().holds_lock(lock->lease, now);
}

// Checks that each retry of a session's write gets the same answer (dissertation 6.3).
void History::check_session(const kv::SessionWrite& write, const kv::CommandResult& result) {
  if (!uses_sequence(result)) return;
  const auto [first, added] = first_answers_.try_emplace({write.session, write.sequence}, result);
  check(added || first->second == result, "session-answers-once",
        "session " + std::to_string(write.session.value()) + ", number " +
            std::to_string(write.sequence) + " got a different answer before");
}

void History::check_future(const Operation& operation, const RevisionInFuture& read) {
  const auto& request = std::get<Read>(operation.request);
  const std::string what = "a refusal of a future revision";
  if (request.consistency != Consistency::kLease) {
    check_recent(operation, read.applied_index, what);
  }
  const kv::Revision wanted =
      std::max(request.min_revision, request.at_revision.value_or(kv::Revision()));
  check_linearizable(
      read.revision == cluster_.model().revision(read.applied_index) && read.revision < wanted,
      what + ": the revision is not in the future");
}

void History::check_compacted(const Operation& operation, const RevisionCompacted& read,
                              Instant now) {
  const auto& request = std::get<Read>(operation.request);
  const std::string what = "a refusal of a compacted revision";
  check_point(operation, {read.revision, read.applied_index, read.age}, now, what);
  check_linearizable(request.at_revision && *request.at_revision < read.oldest &&
                         read.oldest == cluster_.model().oldest_readable(read.applied_index),
                     what + ": the revision is not compacted");
}

void History::check_read(const Operation& operation, const ReadDone& read, Instant now) {
  const auto& request = std::get<Read>(operation.request);
  const auto& key = std::get<std::string>(request.of);
  const std::string what =
      "a read of " + key + " at index " + std::to_string(read.applied_index.value());
  check_point(operation, {read.revision, read.applied_index, read.age, !read.item}, now, what);
  const raft::Index state = state_of(request, read.applied_index);
  check_linearizable(same(read.item, cluster_.model().find(key, state)), what + ": wrong value");
  if (!waits_for_harm_ || request.consistency != Consistency::kLease || request.at_revision) return;
  const auto current = cluster_.model().find(key, std::max(state, operation.after));
  if (!read.item || !current || read.item->copy_of_value() == current->value.text()) return;
  violated(ExitCode::kNotLinearizable, "reads-overwritten-value",
           "a client read " + in_quotes(read.item->copy_of_value()) + " from the key " +
               in_quotes(key) + ", although " + in_quotes(current->value.text()) +
               " had replaced it before the read began");
}

// The answer does not tell its index, so the newest state that explains it counts as its point.
void History::check_evaluated(const Operation& operation, const kv::CommandResult& result) {
  const auto* request = std::get_if<Read>(&operation.request);
  const auto* transaction = request ? std::get_if<ReadTransaction>(&request->of) : nullptr;
  check(transaction != nullptr, "answers-the-request", "a read has the answer of a write");
  const Model& model = cluster_.model();
  const auto* done = std::get_if<kv::TransactionDone>(&result);
  const auto explains = [&](raft::Index index) {
    return (done == nullptr || done->revision == model.revision(index)) &&
           same(result, model.evaluate(**transaction, index));
  };
  const std::string what = "a transaction that only reads";
  raft::Index point = cluster_.commit_index();
  for (; !explains(point); point = point.previous()) {
    check_linearizable(point > raft::Index(), what + ": no committed state produces its answer");
  }
  if (request->consistency == Consistency::kLease) {
    check_lease_read(operation, point, what);
  } else if (request->consistency != Consistency::kStale) {
    check_recent(operation, point, what);
  }
}

void History::check_range(const Operation& operation, const RangeRead& read, Instant now) {
  const auto& request = std::get<Read>(operation.request);
  const std::string what =
      "a read of a range at index " + std::to_string(read.applied_index.value());
  check_point(operation, {read.revision, read.applied_index, read.age, read.view.count() == 0}, now,
              what);
  auto expected = cluster_.model().range(std::get<kv::KeyRange>(request.of),
                                         state_of(request, read.applied_index));
  check_linearizable(read.view.count() == expected.size(), what + ": wrong number of keys");
  for (const bool reverse : {false, true}) {
    kv::RangeView::Reader reader(read.view, reverse);
    for (const auto& [key, state] : expected) {
      const kv::ItemRef item = reader.next();
      if (!item || item->key() != key || !same(item, state))
        check_linearizable(false, what + ": " + key);
    }
    check_linearizable(!reader.peek(), what + ": more keys than expected");
    std::ranges::reverse(expected);
  }
  if (!request.accepts_parts) return;
  // AccessChecks checks the parts themselves.
  std::erase_if(expected, [&](const auto& each) {
    return std::ranges::none_of(
        read.readable, [&](const kv::KeyRange& part) { return part.contains(each.first); });
  });
  check_point(operation, {read.revision, read.applied_index, read.age, expected.empty()}, now,
              what);
  check_folders(read, std::move(expected), what);
}

// The model knows the leases after its last entry only, so older lists are not compared.
void History::check_leases(const Operation& operation, const LeasesRead& read, Instant now) {
  check_point(operation, {read.revision, read.applied_index}, now, "a list of leases");
  if (read.applied_index != cluster_.commit_index()) return;
  check_linearizable(same(read.leases, cluster_.model()), "the list of leases is wrong");
}

raft::Index History::state_of(const Read& request, raft::Index point) const {
  if (!request.at_revision) return point;
  check_linearizable(*request.at_revision >= cluster_.model().oldest_readable(point),
                     "a compacted revision was read");
  return cluster_.model().index_of(*request.at_revision);
}

void History::check_point(const Operation& operation, const Told& told, Instant now,
                          const std::string& what) {
  const auto& request = std::get<Read>(operation.request);
  const raft::Index point = told.applied_index;
  check_linearizable(point <= cluster_.commit_index(), what + " includes uncommitted data");
  check_linearizable(told.revision == cluster_.model().revision(point), what + ": wrong revision");
  check_linearizable(told.revision >= request.min_revision, what + ": older than min_revision");
  if (request.at_revision) {
    check_linearizable(told.revision >= *request.at_revision,
                       what + ": the requested revision is not reached yet");
  }
  if (request.consistency == Consistency::kLease) {
    return check_lease_read(operation, point, what);
  }
  if (request.consistency == Consistency::kLinearizable) {
    return check_recent(operation, point, what);
  }

  if (told.age) check_age(cluster_, point, *told.age, drift_ppm_, now, what);
  // Data of unknown age may lack keys that have existed for long.
  const bool names_revision = request.at_revision || request.min_revision != kv::Revision();
  if (!told.age && told.finds_nothing && !names_revision) check_recent(operation, point, what);
  const auto longest = request.max_staleness;
  if (longest && (!told.age || *told.age > *longest)) check_recent(operation, point, what);
}

void History::check_lease_read(const Operation& operation, raft::Index point,
                               const std::string& what) const {
  check(waits_for_harm_ || !checks_lease_reads_ || point >= operation.after, "lease-read",
        what + " without a valid lease");
}

// Checks that the point lies between the call and the return.
void History::check_recent(const Operation& operation, raft::Index point, const std::string& what) {
  check_linearizable(point <= cluster_.commit_index(), what + " includes uncommitted data");
  check_linearizable(point >= operation.after,
                     what + " is older than the commit index when the request was sent, " +
                         std::to_string(operation.after.value()));
}

}  // namespace anchor::sim
