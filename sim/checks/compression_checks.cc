#include "sim/checks/compression_checks.h"

#include <algorithm>
#include <map>
#include <string>
#include <variant>

#include "core/base/hash.h"
#include "core/kv/store/recompression.h"
#include "core/storage/snapshot_codec.h"
#include "sim/world/first_disks.h"
#include "sim/world/simulated_node.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

bool has_excluded_prefix(const kv::Store& store, std::string_view key) {
  return std::ranges::any_of(store.compression().rules().excluded,
                             [&](const std::string& prefix) { return key.starts_with(prefix); });
}

std::uint64_t hash_of_snapshot(const kv::Store& store) {
  const raft::Index first(1);
  storage::SnapshotWriter writer({kClusterId, {first, raft::Term(1)}, first, founders_of({})},
                                 store);
  std::uint64_t hash = 0;
  while (const std::optional<Bytes> frame = writer.next()) hash = hash_bytes(frame->view(), hash);
  return hash;
}

void check_samples(const kv::Store& store) {
  const std::size_t all = 2 * (store.tree().size() + store.history().size());
  for (const kv::ItemRef& sample : kv::training_samples(store, all)) {
    const std::string key(sample->key());
    check(!has_excluded_prefix(store, key), "trains-on-allowed-values", key + " is excluded");
    check(sample->mod_revision() > store.compression().rules().retired_at ||
              kv::equal(sample, store.find(key)),
          "trains-on-allowed-values",
          "a value of " + key + " was gone when all dictionaries were retired");
  }
}

// Counts the store's compressed items again.
void check_recount(const kv::Store& store, const std::string& who) {
  std::map<std::uint64_t, std::uint64_t> items;
  std::uint64_t saved = 0;
  std::uint64_t saved_in_history = 0;
  const auto held_number = [&](const kv::Item& item) {
    const std::uint64_t number = item.dictionary()->number();
    check(store.compression().find(number) != nullptr, "dictionary-is-held",
          [&] { return who + " lacks the dictionary of " + std::string(item.key()); });
    return number;
  };
  for (auto at = store.tree().begin(); at.valid(); at.next()) {
    if (at.item()->is_compressed()) ++items[held_number(*at.item())];
    saved += at.item()->saved_bytes();
  }
  for (std::size_t at = 0; at < store.history().size(); ++at) {
    const kv::ItemRef& before = store.history()[at].before;
    if (!before || !before->is_compressed()) continue;
    held_number(*before);
    saved_in_history += before->saved_bytes();
  }
  bool right = saved == store.compression().saved_bytes() &&
               saved_in_history == store.history().saved_bytes();
  for (const kv::Compression::Held& held : store.compression().held())
    right &= held.items == items[held.dictionary->number()];
  // An item in the index of leased keys would keep its old form in memory.
  for (auto at = store.leases().key_index().begin(); at.valid(); at.next())
    right &= at.item().get() == store.find(at.item()->key()).get();
  check(right, "compression-recounted", who);
}

}  // namespace

// --- Committed entries --------------------------------------------------------------------------

void CompressionChecks::applied(raft::Index index, const kv::Command& command,
                                const kv::CommandResult& result, const kv::Store& store) {
  if (!store.settings().has(kv::Capability::kCompression)) return;
  count(command, result);
  if (const auto* recompress = std::get_if<kv::Recompress>(&command.body)) {
    for (const kv::Recompress::Value& each : recompress->values)
      check_item(store.find(each.key), each.key, index);
  }
  // The model has the dictionaries only after the last entry.
  if (index == checker_.commit_index()) check_dictionaries(index, store);
}

void CompressionChecks::count(const kv::Command& command, const kv::CommandResult& result) {
  using enum CompressionCounts::Case;
  auto& of = counts_.of;
  const auto* changed = std::get_if<kv::CompressionChanged>(&result);
  if (std::holds_alternative<kv::AddDictionary>(command.body))
    ++of[changed != nullptr ? kAdded : kRefused];
  of[kRuns] = of[kAdded] > 0 ? 1 : 0;
  if (changed != nullptr && std::holds_alternative<kv::DropDictionary>(command.body))
    ++of[kDropped];
  const auto* recompress = std::get_if<kv::Recompress>(&command.body);
  if (changed != nullptr && recompress != nullptr) {
    of[kRecompressed] += changed->values;
    of[kSkipped] += recompress->values.size() - changed->values;
  }
  bool compressed = false;
  kv::for_each_put(command.body, [&](const auto& put) { compressed |= put.compressed; });
  if (compressed) ++of[std::holds_alternative<kv::DictionaryDropped>(result) ? kResent : kWrites];
}

void CompressionChecks::check_dictionaries(raft::Index index, const kv::Store& store) const {
  const auto expect = [&](bool holds, const char* what) {
    check(holds, "compression-matches-model", [&] {
      return std::string("the store differs from the model in ") + what + " at index " +
             std::to_string(index.value());
    });
  };
  const kv::Compression& compression = store.compression();
  expect(compression.rules() == checker_.model().compression_rules(), "its rules");
  const auto uses = checker_.model().dictionary_uses();
  expect(compression.held().size() == uses.size(), "its dictionaries");
  std::uint64_t saved = 0;
  std::uint64_t saved_in_history = 0;
  for (const kv::Compression::Held& held : compression.held()) {
    const auto use = uses.find(held.dictionary->number());
    expect(use != uses.end() && use->second.items == held.items, "the items of a dictionary");
    saved += use->second.saved_bytes;
    saved_in_history += use->second.undo_saved_bytes;
  }
  expect(saved == compression.saved_bytes(), "the saved bytes");
  expect(saved_in_history == store.history().saved_bytes(), "the saved bytes of the history");
}

// Checks that the item is the key's after the entry at `index`, with the hash of its plain form.
void CompressionChecks::check_item(const kv::ItemRef& item, const std::string& key,
                                   raft::Index index) const {
  const auto expected = checker_.model().find(key, index);
  const bool right =
      same(item, expected) &&
      (!item || item->hash() == kv::item_hash_of(key, {expected->value.view()}, item->fields()));
  check(right, "compression-changes-no-item",
        [&] { return key + " after index " + std::to_string(index.value()); });
}

// --- Each server --------------------------------------------------------------------------------

void CompressionChecks::check_output(const Output& output) {
  for (const Reply& reply : output.replies) {
    const auto* applied = std::get_if<WriteApplied>(&reply.outcome);
    check(applied == nullptr || !std::holds_alternative<kv::DictionaryDropped>(applied->result),
          "write-is-sent-again", "a client is told that a dictionary was dropped");
  }
  const std::optional<CompressionJob>& job = output.compression_job;
  if (job && !job->recompress_from) check_samples(job->store);
}

void CompressionChecks::compare(const Replica& replica, bool restored, const kv::Store& reference) {
  if (counts_.of[CompressionCounts::kRuns] == 0) return;
  const kv::Store& store = replica.store();
  if (restored && store.compression().items() > 0) ++counts_.of[CompressionCounts::kRestores];
  // The rest takes time in proportion to the state.
  if (!restored && ++skipped_ < 100 + 4 * (store.tree().size() + store.history().size())) return;
  skipped_ = 0;
  const std::string& who = replica.raft().state().self.id.name();
  check_recount(store, who);
  check_past(store);
  if (replica.applied_index() != checker_.commit_index()) return;
  ++counts_.of[CompressionCounts::kSnapshotsCompared];
  check(hash_of_snapshot(store) == hash_of_snapshot(reference), "snapshots-are-equal",
        who + " at index " + std::to_string(replica.applied_index().value()));
}

// Checks what a renewal of the history replaces: the items that changes wrote, and past trees.
void CompressionChecks::check_past(const kv::Store& store) const {
  const Model& model = checker_.model();
  const kv::History& history = store.history();
  for (std::size_t at = 0; at < history.size(); ++at) {
    const kv::Change& change = history[at];
    check(change.before || change.after, "compression-changes-no-item", "a change has no item");
    const std::string key(change.key());
    const raft::Index index = model.index_of(change.revision);
    check_item(change.after, key, index);
    check_item(change.before, key, index.previous());
  }
  const kv::Revision oldest = store.oldest_readable();
  for (const kv::Revision revision : {oldest, oldest + (store.revision() - oldest) / 2}) {
    const raft::Index index = model.index_of(revision);
    const kv::RangeView view = store.view({}, revision).value();
    check(view.count() == model.range({}, index).size(), "compression-changes-no-item",
          "the number of keys at revision " + std::to_string(revision.value()));
    for (kv::RangeView::Reader reader(view); reader.peek();) {
      const kv::ItemRef item = reader.next();
      check_item(item, std::string(item->key()), index);
    }
  }
}

std::string unfinished_compression(const kv::Store& store) {
  const kv::Compression& compression = store.compression();
  for (auto at = store.tree().begin(); at.valid(); at.next()) {
    const kv::Item& item = *at.item();
    if (!item.is_compressed()) continue;
    const kv::Compression::Held* leaving = compression.in_the_way();
    const bool waits = store.settings().compresses() && leaving != nullptr && leaving->items == 0;
    if (item.dictionary()->number() < compression.rules().first_usable && !waits)
      return std::string(item.key()) + " still uses a retired dictionary";
    if (has_excluded_prefix(store, item.key()))
      return std::string(item.key()) + " is excluded, but still compressed";
  }
  for (const kv::Compression::Held& held : compression.held()) {
    if (compression.is_unused(held, store.history().compacted()))
      return "the unused dictionary " + std::to_string(held.dictionary->number()) + " is held";
  }
  return {};
}

}  // namespace anchor::sim
