#include "core/kv/types/item.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

std::uint64_t hash_fields(const Item& item, std::uint64_t hash) {
  hash = mix64(hash ^ item.create_revision().value());
  hash = mix64(hash ^ item.mod_revision().value());
  hash = mix64(hash ^ item.version());
  return mix64(hash ^ item.lease().value());
}

}  // namespace

ItemRef Item::create(std::string_view key, ByteView value, const Fields& fields) {
  const std::array numbers = {fields.create_revision.value(), fields.mod_revision.value(),
                              fields.version, fields.lease.value()};
  const auto width = [](std::uint64_t number) { return (71 - std::countl_zero(number)) / 8; };
  std::size_t size = sizeof(Item) + key.size() + value.size();
  for (const std::uint64_t number : numbers) size += width(number);

  auto* item = new (::operator new(size)) Item;
  item->key_size_ = static_cast<std::uint32_t>(key.size());
  item->value_size_ = static_cast<std::uint32_t>(value.size());
  char* at = reinterpret_cast<char*>(item + 1);
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    for (int byte = width(numbers[i]) - 1; byte >= 0; --byte) {
      *at++ = static_cast<char>(numbers[i] >> (8 * byte));
    }
    item->field_ends_[i] = static_cast<std::uint8_t>(at - item->after_header());
  }
  at = std::copy_n(key.data(), key.size(), at);
  if (!value.empty()) std::memcpy(at, value.data(), value.size());
  item->hash_ = hash_item(*item);
  return ItemRef(item);
}

void ItemRef::release() const {
  // The thread that releases the last reference must see all that other threads did before
  // releasing theirs.
  if (item_->references_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  item_->~Item();
  ::operator delete(const_cast<Item*>(item_));
}

bool equal(const ItemRef& a, const ItemRef& b) {
  if (a.get() == b.get()) return true;
  if (!a || !b) return false;
  return a->key() == b->key() && a->fields() == b->fields() &&
         as_text(a->value()) == as_text(b->value());
}

std::uint64_t hash_item(const Item& item) {
  return hash_fields(item, hash_bytes(item.value(), hash_bytes(as_bytes(item.key()))));
}

Hashes hash_items(const ItemGroup& items) {
  std::array<ByteView, kHashLanes> keys;
  std::array<ByteView, kHashLanes> values;
  for (std::size_t i = 0; i < kHashLanes; ++i) {
    if (items[i] == nullptr) continue;
    keys[i] = as_bytes(items[i]->key());
    values[i] = items[i]->value();
  }
  Hashes hashes = hash_together(values, hash_together(keys, {}));
  for (std::size_t i = 0; i < kHashLanes; ++i) {
    hashes[i] = items[i] == nullptr ? 0 : hash_fields(*items[i], hashes[i]);
  }
  return hashes;
}

}  // namespace anchor::kv
