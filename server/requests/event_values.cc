#include "server/requests/event_values.h"

#include <array>
#include <string>

namespace anchor::server {
namespace {

struct ExpandedValue {
  kv::ItemRef item;
  std::string text;
};

struct ExpandedValues {
  std::array<ExpandedValue, 256> slots;
  std::size_t held_bytes = 0;
};

}  // namespace

std::string_view event_value(const kv::ItemRef& item) {
  // Holds the largest value and the one before it.
  constexpr std::size_t kHeldBytesMost = 2 * kv::kLargeValueBytes;
  if (!item->is_compressed()) return as_text(item->stored_value());
  thread_local ExpandedValues values;
  ExpandedValue& slot = values.slots[item->hash() % values.slots.size()];
  if (slot.item.get() == item.get()) return slot.text;
  if (values.held_bytes > kHeldBytesMost) {
    for (ExpandedValue& each : values.slots) {
      each.item = {};
      std::string().swap(each.text);
    }
    values.held_bytes = 0;
  }
  const std::size_t held_before = slot.text.capacity();
  item->copy_value_to(slot.text);
  slot.item = item;
  values.held_bytes += slot.text.capacity() - held_before;
  return slot.text;
}

}  // namespace anchor::server
