#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/kv/types/kv_types.h"
#include "core/kv/types/limits.h"

namespace anchor::kv {

class ItemRef;

// A key with its value and revisions, shared by the tree, snapshots and answers to clients.
// Immutable, in one allocation: this header, the fields, the key and the value. The fields are
// stored without their leading zero bytes, since a store may hold millions of items.
class Item {
 public:
  struct Fields {
    Revision create_revision;
    Revision mod_revision;
    // Number of writes since the key was created, including this one.
    std::uint64_t version = 0;
    LeaseId lease{};

    friend bool operator==(const Fields&, const Fields&) = default;
  };

  // Copies key and value, so that a small value does not keep the large batch in memory that it
  // arrived in.
  static ItemRef create(std::string_view key, ByteView value, const Fields& fields);

  std::string_view key() const { return {bytes(), key_size_}; }
  ByteView value() const { return as_bytes(std::string_view(bytes() + key_size_, value_size_)); }
  Revision create_revision() const { return Revision(field(0)); }
  Revision mod_revision() const { return Revision(field(1)); }
  std::uint64_t version() const { return field(2); }
  LeaseId lease() const { return LeaseId(field(3)); }
  Fields fields() const { return {create_revision(), mod_revision(), version(), lease()}; }
  // Returns what hash_item() returned when the item was created.
  std::uint64_t hash() const { return hash_; }

  Item(const Item&) = delete;
  Item& operator=(const Item&) = delete;

 private:
  friend class ItemRef;
  Item() = default;
  ~Item() = default;

  const char* after_header() const { return reinterpret_cast<const char*>(this + 1); }
  const char* bytes() const { return after_header() + field_ends_.back(); }
  std::uint64_t field(std::size_t number) const {
    std::uint64_t result = 0;
    for (std::size_t at = number == 0 ? 0 : field_ends_[number - 1]; at < field_ends_[number];
         ++at) {
      result = result << 8 | static_cast<std::uint8_t>(after_header()[at]);
    }
    return result;
  }

  mutable std::atomic<std::uint32_t> references_{1};
  std::uint32_t key_size_ = 0;
  std::uint32_t value_size_ = 0;
  // Where each field ends after the header. Fields are big-endian.
  std::array<std::uint8_t, 4> field_ends_{};
  std::uint64_t hash_ = 0;
};

// A counted reference to an item, or null. The count is atomic, because other threads read and
// release snapshots.
class ItemRef {
 public:
  ItemRef() = default;
  ItemRef(const ItemRef& other) : item_(other.item_) {
    if (item_ != nullptr) item_->references_.fetch_add(1, std::memory_order_relaxed);
  }
  ItemRef(ItemRef&& other) noexcept : item_(std::exchange(other.item_, nullptr)) {}
  ItemRef& operator=(ItemRef other) noexcept {
    std::swap(item_, other.item_);
    return *this;
  }
  ~ItemRef() {
    if (item_ != nullptr) release();
  }

  explicit operator bool() const { return item_ != nullptr; }
  const Item& operator*() const { return *item_; }
  const Item* operator->() const { return item_; }
  const Item* get() const { return item_; }
  // Starts to load the item's first bytes into the processor's cache.
  [[gnu::always_inline]] void prefetch() const {
    if (item_ != nullptr) __builtin_prefetch(item_);
  }

 private:
  friend class Item;
  explicit ItemRef(const Item* adopted) : item_(adopted) {}
  void release() const;

  const Item* item_ = nullptr;
};

// Returns whether both are null, or equal in every field.
bool equal(const ItemRef& a, const ItemRef& b);
// Returns the bytes that the quota counts for an item: key, value and approximate overhead.
inline std::uint64_t item_bytes(std::size_t key_bytes, std::size_t value_bytes) {
  return kItemBytes + key_bytes + value_bytes;
}
inline std::uint64_t item_bytes(const Item& item) {
  return item_bytes(item.key().size(), item.value().size());
}
// Computes a hash of key, value and fields. Unlike Item::hash(), it changes if memory is damaged.
std::uint64_t hash_item(const Item& item);
// Does the same for several items, in less time. The hash of null is zero.
using ItemGroup = std::array<const Item*, kHashLanes>;
Hashes hash_items(const ItemGroup& items);

}  // namespace anchor::kv
