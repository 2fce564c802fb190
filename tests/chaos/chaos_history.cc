#include "tests/chaos/chaos_history.h"

#include <algorithm>
#include <map>
#include <utility>

namespace anchor::chaos {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

// Clocks are read before and after what they measure, and ages are reported in milliseconds.
constexpr auto kAgeSlack = std::chrono::milliseconds(2);

// The deletes of one key.
struct Deletes {
  // When those deletes began that had no answer.
  std::vector<TimePoint> unknown;
  // By a write's revision: the first operation that found the value gone, though no delete is
  // known.
  std::map<Revision, const Operation*> needed;
};

// Returns whether the operation reports the key at a revision without changing it.
bool observes(const Operation& operation) {
  return answered(operation) && !operation.effective;
}

std::string describe_call(Api api, std::uint32_t server, TimePoint begin, TimePoint end) {
  const auto since = [](TimePoint at) { return std::to_string(at.time_since_epoch() / 1us); };
  return " through " + describe(api) + " on n" + std::to_string(server + 1) + " in [" +
         since(begin) + ", " + since(end) + "]";
}

std::string too_old(Revision revision, Revision latest) {
  return "began after revision " + std::to_string(latest) + " was reported, but has revision " +
         std::to_string(revision);
}

class Check {
 public:
  Check(const std::vector<Operation>& history, const std::vector<ReportedRevision>& others)
      : history_(history), others_(others) {}

  std::vector<std::string> run() {
    collect_writes();
    collect_seen();
    for (const Operation& operation : history_) {
      if (observes(operation)) check_seen(operation, operation.revision, operation.key_revision);
      if (operation.effective && operation.condition) {
        check_seen(operation, operation.revision - 1, *operation.condition);
      }
    }
    check_deletes();
    check_real_time();
    return std::move(found_);
  }

 private:
  void report(const std::string& what, const Operation& operation) {
    found_.push_back(what + ": " + describe(operation));
  }

  void add_version(Revision revision, const Operation& writer) {
    const auto [owner, added] = owners_.try_emplace(revision, &writer);
    if (!added && (writer.group == 0 || owner->second->group != writer.group)) {
      report("another write has the same revision", writer);
    }
    deletions_[writer.key].try_emplace(revision, writer.kind == Kind::kDelete);
    revision_of_[&writer] = revision;
  }

  void collect_writes() {
    for (const Operation& operation : history_) {
      if (operation.kind == Kind::kPut) writers_[operation.value] = &operation;
      if (operation.group != 0) groups_[operation.group].push_back(&operation);
      if (operation.effective) add_version(operation.revision, operation);
      const bool lost = operation.outcome == Outcome::kUnknown && operation.kind == Kind::kDelete;
      if (lost) deletes_[operation.key].unknown.push_back(operation.begin);
    }
  }

  // Collects the writes without an answer that a read has seen.
  void collect_seen() {
    for (const Operation& read : history_) {
      const bool saw = observes(read) && read.key_revision != 0 && read.kind != Kind::kPut;
      if (saw) collect_seen(read);
    }
  }

  void collect_seen(const Operation& read) {
    const auto writer = writers_.find(read.value);
    if (writer == writers_.end() || writer->second->key != read.key) {
      return report("read a value that was never written to this key", read);
    }
    const Operation& write = *writer->second;
    if (write.outcome == Outcome::kRefused || write.outcome == Outcome::kConditionFailed) {
      return report("read a value whose write was reported as not applied", read);
    }
    if (write.begin > read.end) return report("read a value before it was written", read);
    const auto known = revision_of_.find(&write);
    if (known == revision_of_.end()) return add_seen(read.key_revision, write);
    if (known->second != read.key_revision) {
      report("read the wrong revision for a write at revision " + std::to_string(known->second),
             read);
    }
  }

  // If a part of a transaction took effect, all of it did.
  void add_seen(Revision revision, const Operation& write) {
    if (write.group == 0) return add_version(revision, write);
    for (const Operation* part : groups_[write.group]) add_version(revision, *part);
  }

  // Checks that the key's revision was `seen` when the store was at `revision`.
  void check_seen(const Operation& operation, Revision revision, Revision seen) {
    if (seen > revision) return report("the key's revision is above the store's", operation);
    const auto& versions = deletions_[operation.key];
    const auto after = versions.upper_bound(revision);
    const bool none = after == versions.begin();
    const Revision last = none ? 0 : std::prev(after)->first;
    const bool deleted = none || std::prev(after)->second;
    if (seen != 0) {
      if (last > seen) {
        report("missed the write at revision " + std::to_string(last) + " of the key", operation);
      }
      return;
    }
    if (deleted) return;
    // A delete without an answer may have come after the write.
    const Operation*& first = deletes_[operation.key].needed.try_emplace(last).first->second;
    if (first == nullptr || operation.end < first->end) first = &operation;
  }

  // Checks that each delete without an answer explains the end of at most one write.
  void check_deletes() {
    for (auto& [key, deletes] : deletes_) {
      std::ranges::sort(deletes.unknown);
      std::vector<const Operation*> needed;
      for (const auto& [last, operation] : deletes.needed) needed.push_back(operation);
      std::ranges::sort(needed, {}, &Operation::end);
      for (std::size_t i = 0; i < needed.size(); ++i) {
        const auto begun = std::ranges::lower_bound(deletes.unknown, needed[i]->end);
        if (begun - deletes.unknown.begin() > static_cast<std::ptrdiff_t>(i)) continue;
        report("found no value, although the key was written and not deleted", *needed[i]);
      }
    }
  }

  // Checks that no operation has an earlier point than one that had ended before it began.
  void check_real_time() {
    std::vector<std::pair<TimePoint, Revision>> ended;
    for (const Operation& operation : history_) {
      if (answered(operation)) ended.emplace_back(operation.end, operation.revision);
    }
    for (const ReportedRevision& other : others_) ended.emplace_back(other.end, other.revision);
    std::ranges::sort(ended);
    for (std::size_t i = 1; i < ended.size(); ++i) {
      ended[i].second = std::max(ended[i].second, ended[i - 1].second);
    }
    const auto latest_before = [&](TimePoint begin) -> Revision {
      const auto at =
          std::ranges::lower_bound(ended, begin, {}, [](const auto& e) { return e.first; });
      return at == ended.begin() ? 0 : std::prev(at)->second;
    };
    for (const Operation& operation : history_) check_real_time(operation, latest_before);
    for (const ReportedRevision& other : others_) {
      const Revision latest = latest_before(other.begin);
      if (other.revision >= latest) continue;
      found_.push_back(too_old(other.revision, latest) + ": " + other.call +
                       describe_call(other.api, other.server, other.begin, other.end));
    }
  }

  template <typename LatestBefore>
  void check_real_time(const Operation& operation, const LatestBefore& latest_before) {
    TimePoint begin = operation.begin;
    if (operation.kind == Kind::kStaleRead) {
      if (!operation.age) return;
      begin -= *operation.age + kAgeSlack;
    }
    Revision point = operation.revision;
    bool moves_on = operation.effective;
    if (!answered(operation)) {
      const auto seen = revision_of_.find(&operation);
      if (seen == revision_of_.end()) return;
      point = seen->second;
      moves_on = true;
    }
    const Revision latest = latest_before(begin);
    if (point > latest || (point == latest && !moves_on)) return;
    report(too_old(point, latest), operation);
  }

  const std::vector<Operation>& history_;
  const std::vector<ReportedRevision>& others_;
  std::map<std::uint64_t, const Operation*> writers_;  // by value
  // By key: each revision that changed it, and whether that deleted it.
  std::map<std::uint32_t, std::map<Revision, bool>> deletions_;
  std::map<std::uint64_t, std::vector<const Operation*>> groups_;
  std::map<Revision, const Operation*> owners_;       // of all keys
  std::map<const Operation*, Revision> revision_of_;  // of all known writes
  std::map<std::uint32_t, Deletes> deletes_;          // by key
  std::vector<std::string> found_;
};

}  // namespace

bool answered(const Operation& operation) {
  return operation.outcome == Outcome::kDone || operation.outcome == Outcome::kConditionFailed;
}

std::string describe(const Operation& operation) {
  constexpr const char* kKinds[] = {"put", "delete", "read", "stale read"};
  constexpr const char* kOutcomes[] = {"done", "condition failed", "refused", "unknown"};
  std::string text =
      std::string(kKinds[static_cast<int>(operation.kind)]) + " of k" +
      std::to_string(operation.key) + " by client " + std::to_string(operation.client) +
      describe_call(api_of(operation.client), operation.server, operation.begin, operation.end) +
      ": " + kOutcomes[static_cast<int>(operation.outcome)];
  if (operation.condition)
    text += ", expected key revision " + std::to_string(*operation.condition);
  if (operation.value != 0) text += ", value " + std::to_string(operation.value);
  if (answered(operation)) {
    text += ", revision " + std::to_string(operation.revision) + ", key revision " +
            std::to_string(operation.key_revision);
  }
  if (operation.age) text += ", age " + std::to_string(operation.age->count()) + " us";
  return text;
}

std::vector<std::string> find_violations(const std::vector<Operation>& history,
                                         const std::vector<ReportedRevision>& others) {
  return Check(history, others).run();
}

}  // namespace anchor::chaos
