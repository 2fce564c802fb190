#include "sim/checks/store_checks.h"

#include <algorithm>
#include <string>

#include "core/base/random.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

constexpr std::array kMeasureNames = {"digest",
                                      "revision",
                                      "number of keys",
                                      "size",
                                      "oldest revision",
                                      "number of changes",
                                      "size of the history",
                                      "size of the undo records",
                                      "number of leases",
                                      "number of leased keys",
                                      "next lease ID",
                                      "number of sessions",
                                      "next session ID",
                                      "settings",
                                      "size as stored",
                                      "number of bytes saved in the history",
                                      "use of the dictionaries",
                                      "use of the quotas"};

std::uint64_t hash_of_dictionary_uses(const kv::Store& store) {
  std::uint64_t hash = 0;
  for (const auto& [dictionary, items, last_undo] : store.compression().held()) {
    const std::uint64_t undo = last_undo > store.history().compacted() ? last_undo.value() : 0;
    hash = mix64(mix64(mix64(hash ^ dictionary->number()) ^ items) ^ undo);
  }
  return hash;
}

// These counters are in no digest, and a server that loads a snapshot counts again.
std::uint64_t hash_of_quota_uses(const kv::Store& store) {
  std::uint64_t hash = 0;
  for (const auto& [prefix, limit, used] : store.quotas().of_prefixes())
    hash = mix64(mix64(hash ^ used.bytes) ^ used.keys);
  for (const kv::NumberedTable* table : {&store.leases().table(), &store.sessions().table()}) {
    for (const auto& [owner, held] : table->by_owner())
      hash = mix64(mix64(mix64(hash ^ owner.value()) ^ held.count) ^
                   store.leases().key_count_of(owner));
  }
  return hash;
}

std::string at_index(raft::Index index) {
  return " at index " + std::to_string(index.value());
}

}  // namespace

StoreChecks::Measures StoreChecks::measures_of(const kv::Store& store) {
  static_assert(kMeasureNames.size() == Measures().size());
  return {store.digest(),
          store.revision().value(),
          store.tree().size(),
          store.size_bytes(),
          store.oldest_readable().value(),
          store.history().size(),
          store.history().size_bytes(),
          store.history().undo_bytes(),
          store.leases().size(),
          store.leases().key_index().size(),
          store.leases().next_id().value(),
          store.sessions().size(),
          store.sessions().next_id().value(),
          kv::hash_settings(store.settings()),
          store.stored_bytes(),
          store.history().saved_bytes(),
          hash_of_dictionary_uses(store),
          hash_of_quota_uses(store)};
}

void StoreChecks::applied(raft::Index index, const kv::CommandResult& result) const {
  check(same(result, checker_.committed_at(index).expected), "result-matches-model",
        [&] { return "the store's result differs from the model's" + at_index(index); });
}

void StoreChecks::reached(const kv::Store& store) {
  const raft::Index index(measures_.size());
  const Measures now = measures_of(store);
  check(measures_.empty() || now == measures_.back() || now.front() != measures_.back().front(),
        "digest-covers-state",
        [&] { return "the state changes, but not its digest," + at_index(index); });
  measures_.push_back(now);
  // The model has much of its state only after the last entry.
  if (index != checker_.commit_index()) return;
  check_counts(store, index);
  // This takes time in proportion to the state.
  if (index - compared_ < 4 + (store.tree().size() + store.history().size()) / 4) return;
  compared_ = index;
  check_contents(store, index);
}

void StoreChecks::finish(const kv::Store& store) const {
  const raft::Index index(measures_.size() - 1);
  if (index == checker_.commit_index()) check_contents(store, index);
}

void StoreChecks::check_counts(const kv::Store& store, raft::Index index) const {
  const Model& model = checker_.model();
  const auto expect = [&](const char* what, std::uint64_t found, std::uint64_t expected) {
    check(found == expected, "state-matches-model", [&] {
      return std::string("the store's ") + what + " is " + std::to_string(found) + " instead of " +
             std::to_string(expected) + at_index(index);
    });
  };
  expect("revision", store.revision().value(), model.revision(index).value());
  expect("number of keys", store.tree().size(), model.keys().size());
  expect("size", store.size_bytes(), model.size_bytes());
  expect("compacted revision", store.history().compacted().value(), model.compacted(index).value());
  expect("history's size", store.history().size_bytes(), model.history_bytes());
  expect("number of leases", store.leases().size(), model.leases().size());
  expect("next lease ID", store.leases().next_id().value(), model.next_lease().value());
  expect("number of sessions", store.sessions().size(), model.sessions().size());
  expect("next session ID", store.sessions().next_id().value(), model.next_session().value());
}

void StoreChecks::check_contents(const kv::Store& store, raft::Index index) const {
  const Model& model = checker_.model();
  const auto expect = [&](bool holds, const std::string& what) {
    check(holds, "state-matches-model",
          [&] { return "the store differs from the model in " + what + at_index(index); });
  };
  for (const auto& [key, state] : model.keys()) expect(same(store.find(key), state), key);
  expect(same(store.leases(), model), "its leases");
  for (const auto& [id, expected] : model.sessions()) {
    const auto session = store.sessions().find(id);
    expect(session && session->last_sequence == expected.last_sequence &&
               session->answer.size() == expected.answer_bytes &&
               session->ownership.owner == expected.owner,
           "a session");
  }
  expect(model.has_quotas_of(store), "its quotas");
  expect(store.settings() == model.settings(), "its settings");
  store.tree().check_invariants();
  check(store.digest() == store.recomputed_digest(), "digest-recomputed",
        [&] { return "the store" + at_index(index); });
}

void StoreChecks::compare(const Replica& replica) const {
  const Measures found = measures_of(replica.store());
  const Measures& expected = measures_.at(replica.applied_index().value());
  const auto differs =
      static_cast<std::size_t>(std::ranges::mismatch(found, expected).in1 - found.begin());
  check(differs == found.size(), differs == 0 ? "digest" : "state-matches-log", [&] {
    return replica.raft().state().self.id.name() + " has another " + kMeasureNames.at(differs) +
           " than the log produces" + at_index(replica.applied_index());
  });
}

}  // namespace anchor::sim
