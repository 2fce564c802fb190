#include "core/kv/types/item.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <memory>
#include <span>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

std::uint64_t hash_fields(const Item::Fields& fields, std::uint64_t hash) {
  hash = mix64(hash ^ fields.create_revision.value());
  hash = mix64(hash ^ fields.mod_revision.value());
  hash = mix64(hash ^ fields.version);
  return mix64(hash ^ fields.lease.value());
}

// Returns what hash_value() returns for the plain value, unless the compressed one is damaged.
std::uint64_t verified_hash_of(const Item& item) {
  const CompressedValue value(item.stored_value());
  return value.is_intact(item.key()) ? value.plain_hash() : mix64(value.plain_hash() + 1);
}

bool expand_value(const Item& item, std::string& text) {
  if (!CompressedValue::is_well_formed(item.stored_value())) return false;
  text.resize(item.value_size());
  return item.dictionary()->expand(CompressedValue(item.stored_value()),
                                   std::as_writable_bytes(std::span(text)));
}

}  // namespace

ItemRef Item::create(std::string_view key, ByteView value, const Fields& fields) {
  return create_stored(key, {value}, fields);
}

ItemRef Item::create_stored(std::string_view key, StoredValue value, const Fields& fields) {
  const std::array numbers = {fields.create_revision.value(), fields.mod_revision.value(),
                              fields.version, fields.lease.value()};
  const auto width = [](std::uint64_t number) { return (71 - std::countl_zero(number)) / 8; };
  const std::array widths = {width(numbers[0]), width(numbers[1]), width(numbers[2]),
                             numbers[3] == 0 ? 0 : int{kLeaseBytes}};
  const std::size_t before = value.dictionary ? sizeof(SharedDictionary) : 0;
  std::size_t size = before + sizeof(Item) + key.size() + value.bytes.size();
  for (const int each : widths) size += each;

  auto* memory = static_cast<char*>(::operator new(size));
  auto* item = new (memory + before) Item;
  item->hash_ = item_hash_of(key, value, fields);
  item->key_size_ = static_cast<std::uint32_t>(key.size());
  item->stored_size_ = static_cast<std::uint32_t>(value.bytes.size()) & (UINT32_MAX >> 1);
  if (value.dictionary) {
    item->compressed_ = 1;
    new (memory) SharedDictionary(std::move(value.dictionary));
  }
  char* at = reinterpret_cast<char*>(item + 1);
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    for (int byte = widths[i] - 1; byte >= 0; --byte) {
      *at++ = static_cast<char>(numbers[i] >> (8 * byte));
    }
    item->field_ends_[i] = static_cast<std::uint8_t>(at - item->after_header());
  }
  at = std::copy_n(key.data(), key.size(), at);
  if (!value.bytes.empty()) std::memcpy(at, value.bytes.data(), value.bytes.size());
  return ItemRef(item);
}

void Item::copy_value_to(std::string& text) const {
  if (!is_compressed()) {
    text.assign(as_text(stored_value()));
    return;
  }
  const bool expanded = expand_value(*this, text);
  ANCHOR_ASSERT(expanded,
                "a compressed value in memory is damaged: start the program again, and test the "
                "machine's memory");
}

std::string Item::copy_of_value() const {
  std::string text;
  copy_value_to(text);
  return text;
}

bool Item::value_is_sound() const {
  if (!is_compressed()) return hash_item(*this) == hash_;
  std::string text;
  return expand_value(*this, text) && item_hash_of(key(), {as_bytes(text)}, fields()) == hash_;
}

void ItemRef::release() const {
  // The thread that releases the last reference must see all that other threads did before
  // releasing theirs.
  if (item_->references_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  const void* memory = item_;
  if (item_->is_compressed()) {
    memory = &item_->dictionary();
    std::destroy_at(&item_->dictionary());
  }
  item_->~Item();
  ::operator delete(const_cast<void*>(memory));
}

bool equal(const ItemRef& a, const ItemRef& b) {
  if (a.get() == b.get()) return true;
  if (!a || !b || a->key() != b->key() || a->fields() != b->fields()) return false;
  if (a->is_compressed() || b->is_compressed())
    return a->hash() == b->hash() && a->value_size() == b->value_size();
  return as_text(a->stored_value()) == as_text(b->stored_value());
}

std::uint64_t item_hash_of(std::string_view key, const StoredValue& value,
                           const Item::Fields& fields) {
  if (value.dictionary) return hash_fields(fields, CompressedValue(value.bytes).plain_hash());
  return hash_fields(fields,
                     value.known_hash != 0 ? value.known_hash : hash_value(key, value.bytes));
}

std::uint64_t hash_item(const Item& item) {
  return hash_fields(item.fields(), item.is_compressed()
                                        ? verified_hash_of(item)
                                        : hash_value(item.key(), item.stored_value()));
}

Hashes hash_items(const ItemGroup& items) {
  std::array<ByteView, kHashLanes> keys;
  std::array<ByteView, kHashLanes> values;
  for (std::size_t i = 0; i < kHashLanes; ++i) {
    if (items[i] == nullptr || items[i]->is_compressed()) continue;
    keys[i] = as_bytes(items[i]->key());
    values[i] = items[i]->stored_value();
  }
  Hashes hashes = hash_together(values, hash_together(keys, {}));
  for (std::size_t i = 0; i < kHashLanes; ++i) {
    if (items[i] != nullptr && items[i]->is_compressed()) hashes[i] = verified_hash_of(*items[i]);
    hashes[i] = items[i] == nullptr ? 0 : hash_fields(items[i]->fields(), hashes[i]);
  }
  return hashes;
}

}  // namespace anchor::kv
