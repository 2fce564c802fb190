#include "io/import/value_check.h"

#include <utility>

#include "core/base/text.h"

namespace anchor::io {
namespace {

// Keeps the first error.
struct ValueCheck {
  Result<void> result;

  void take(const kv::ItemRef& item) {
    if (!result || !item || !item->is_compressed()) return;
    if (kv::hash_item(*item) == item->hash() && item->value_is_sound()) return;
    result = failure("the compressed value of " + in_quotes(item->key()) +
                     " does not expand: the value or its dictionary is damaged");
  }
};

}  // namespace

Result<void> check_values(const kv::Store& store) {
  ValueCheck check;
  for (auto at = store.tree().begin(); at.valid(); at.next()) check.take(at.item());
  // The item that a change has written is current, or the one before a later change.
  const kv::History& history = store.history();
  for (std::size_t at = 0; at < history.size(); ++at) check.take(history[at].before);
  return check.result;
}

Result<void> check_values(const kv::CommandBody& command, const kv::Store& store) {
  ValueCheck check;
  const auto take = [&](const auto& put) {
    // Apply stores no value whose dictionary was dropped.
    kv::StoredValue value = store.value_of(put.value, put.compressed);
    if (value.dictionary) check.take(kv::Item::create_stored(put.key, std::move(value), {}));
  };
  kv::for_each_put(command, take);
  if (const auto* recompress = std::get_if<kv::Recompress>(&command)) {
    for (const kv::Recompress::Value& each : recompress->values) take(each);
  }
  return check.result;
}

}  // namespace anchor::io
