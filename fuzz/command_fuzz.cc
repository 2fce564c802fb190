// Decodes and applies commands as log entries carry them. Also decodes the store's answers as a
// leader returns them, and queries about leases with their answers, which are not in the log. Apply
// is total: any bytes get an answer, and the store stays sound.

#include "core/kv/commands/command.h"

#include <algorithm>
#include <tuple>

#include "core/kv/commands/lease_query.h"
#include "core/kv/store/store.h"
#include "fuzz/round_trip.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/core/kv/sample_users.h"

namespace {

using namespace anchor;

// Two keys, one of them changed, and one that was deleted; and two sessions, one of which has
// written.
kv::Store small_store() {
  kv::Store store;
  const auto put = [](std::string key) {
    return kv::Put{std::move(key), Bytes::copy_of("value"), kv::Always{}};
  };
  for (const char* key : {"a", "a", "b", "c"}) store.apply(put(key));
  store.apply(kv::Delete{"c", kv::Always{}});
  for (int i = 0; i < 2; ++i) store.apply(kv::OpenSession{});
  store.apply(kv::Command(put("b"), kv::SessionWrite{kv::SessionId(1), 1}));
  return store;
}

// More data than an answer may return, in a few large items and in many small ones.
kv::Store large_store() {
  kv::Store store = small_store();
  for (int i = 0; i < 20; ++i) {
    const Bytes value = Bytes::copy_of(std::string(200'000, 'v'));
    store.apply(kv::Put{"a" + std::to_string(i), value, kv::Always{}});
  }
  for (int i = 0; i < 40'000; ++i) {
    store.apply(kv::Put{"b" + std::to_string(i), Bytes::copy_of("v"), kv::Always{}});
  }
  return store;
}

bool may_change(const kv::CommandResult& result) {
  return std::holds_alternative<kv::PutDone>(result) ||
         std::holds_alternative<kv::DeleteDone>(result) ||
         std::holds_alternative<kv::RangeDeleted>(result) ||
         std::holds_alternative<kv::TransactionDone>(result) ||
         std::holds_alternative<kv::SessionOpened>(result) ||
         std::holds_alternative<kv::SessionClosed>(result) ||
         std::holds_alternative<kv::SessionsExpired>(result) ||
         std::holds_alternative<kv::SettingsChanged>(result) ||
         std::holds_alternative<kv::AccessChanged>(result) ||
         std::holds_alternative<kv::DigestNoted>(result) ||
         std::holds_alternative<kv::CompactionDone>(result) ||
         std::holds_alternative<kv::CompressionChanged>(result) ||
         std::holds_alternative<kv::LoggedIn>(result) ||
         std::holds_alternative<kv::LeaseGranted>(result) ||
         std::holds_alternative<kv::LeaseRevoked>(result) ||
         std::holds_alternative<kv::LeasesRevoked>(result) ||
         std::holds_alternative<kv::QuotaSet>(result) ||
         std::holds_alternative<kv::LeasesExpired>(result);
}

// Checks that a command that reports no change has changed nothing. A failed condition in a session
// is the exception, since the session keeps the answer. A command that changed nothing must change
// nothing the second time either.
void apply_twice(const Bytes& command, kv::Store store) {
  const std::uint64_t before = store.digest();
  const kv::CommandResult first = store.apply(command);
  const std::uint64_t digest = store.digest();
  ANCHOR_ASSERT(digest == store.recomputed_digest());
  const bool changed = digest != before;
  ANCHOR_ASSERT(!changed || may_change(first) ||
                std::holds_alternative<kv::ConditionFailed>(first));
  store.apply(command);
  store.tree().check_invariants();
  ANCHOR_ASSERT(store.digest() == store.recomputed_digest());
  ANCHOR_ASSERT(changed || store.digest() == digest);
  ANCHOR_ASSERT(store.view({}).count() == store.tree().size());
}

// Checks that an anonymous client changes nothing, and that users and roles can be restored after
// any change.
void apply_with_users(const Bytes& bytes) {
  static const kv::Store older = kv::at_etcd_level(kv::with_users(small_store()));
  static const kv::Store guarded = kv::at_level(kv::kFeatureLevel, older);
  const auto command = kv::decode_command(bytes);
  if (!command) return;
  apply_twice(bytes, older);
  apply_twice(bytes, guarded);
  apply_twice(kv::encode_command(*command, kv::kAnna), guarded);
  kv::Store store = guarded;
  ANCHOR_ASSERT(std::holds_alternative<kv::Denied>(store.apply(kv::by({}, *command))));
  store.apply(kv::by(kv::kAdmin, *command));
  std::vector<kv::ItemRef> records;
  for (auto at = store.access().records().begin(); at.valid(); at.next()) {
    records.push_back(at.item());
  }
  const auto restored = kv::Access::restore(records);
  ANCHOR_ASSERT(restored && restored->digest() == store.access().digest());
}

// Applies the command to a store with two dictionaries and compressed values. Servers propose only
// values that they have expanded, and reading any other ends the process, so those are left out.
void apply_with_dictionaries(const Bytes& bytes) {
  static const kv::Store compressing = [] {
    kv::Store store = kv::compressing_store();
    for (const char* key : {"a", "a", "a7"})
      store.apply(kv::compressed_for(store, kv::json_put(key)));
    store.apply(kv::OpenSession{});
    store.apply(kv::next_dictionary(store));
    return store;
  }();
  const auto command = kv::decode_command(bytes);
  if (!command) return;
  bool sound = true;
  const auto verify = [&](const auto& put) {
    const kv::StoredValue value = compressing.value_of(put.value, put.compressed);
    if (!value.dictionary) return;
    sound = sound && kv::CompressedValue(value.bytes).is_intact(put.key) &&
            kv::Item::create_stored(put.key, value, {})->value_is_sound();
  };
  kv::for_each_put(command->body, verify);
  if (const auto* recompress = std::get_if<kv::Recompress>(&command->body))
    std::ranges::for_each(recompress->values, verify);
  if (sound) apply_twice(bytes, compressing);
}

// Checks that a session can store its answers, and that a leader can send the others, unless their
// views are too large for a reply.
void answer_is_bounded(const Bytes& bytes, kv::Store store) {
  const auto command = kv::decode_command(bytes);
  if (!command) return;
  const kv::CommandResult result = store.apply(*command);
  const auto* transaction = std::get_if<kv::Transaction>(&command->body);
  const bool storable = transaction == nullptr || kv::fits_session(*transaction);
  ANCHOR_ASSERT((!storable && !kv::fits_reply(result)) ||
                kv::encode_result(result).size() <= (storable ? 1 : 2) * kv::kAnswerBytes);
}

// Checks that a transaction that only reads has the same result with and without a log entry.
void evaluate(const Bytes& bytes) {
  const auto command = kv::decode_command(bytes);
  const auto* transaction = command ? std::get_if<kv::Transaction>(&command->body) : nullptr;
  if (transaction == nullptr || !kv::only_reads(*transaction)) return;
  const kv::CommandResult result = small_store().evaluate(*transaction, {});
  ANCHOR_ASSERT(result == kv::at_level(kv::kFeatureLevel, small_store()).apply(*transaction));
  const bool valid_at_etcd_level =
      kv::fault_in(*transaction, kv::level_of(kv::Capability::kExtendedCommands)).empty();
  ANCHOR_ASSERT(!valid_at_etcd_level ||
                result == kv::at_etcd_level(small_store()).apply(*transaction));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace kv = anchor::kv;
  const auto bytes = anchor::Bytes::copy_of(anchor::fuzz::as_view(data, size));
  anchor::fuzz::check_round_trip(bytes, kv::decode_command, [](const kv::Command& command) {
    return kv::encode_command(command);
  });
  std::ignore = kv::values_are_intact(bytes);
  anchor::fuzz::check_round_trip(bytes, kv::decode_result, kv::encode_result);
  anchor::fuzz::check_round_trip(bytes, kv::decode_lease_query, kv::encode_lease_query);
  anchor::fuzz::check_round_trip(bytes, kv::decode_lease_answer, kv::encode_lease_answer);

  apply_twice(bytes, kv::Store());
  apply_twice(bytes, small_store());
  apply_twice(bytes, kv::at_etcd_level(small_store()));
  apply_twice(bytes, kv::at_level(kv::kFeatureLevel, small_store()));
  evaluate(bytes);
  apply_with_users(bytes);
  apply_with_dictionaries(bytes);
  static const kv::Store large = kv::at_etcd_level(large_store());
  answer_is_bounded(bytes, large);
  static const kv::Store newest = kv::at_level(kv::kFeatureLevel, large);
  answer_is_bounded(bytes, newest);
  return 0;
}
