#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <new>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/kv/types/compressed_value.h"
#include "core/kv/types/kv_types.h"
#include "core/kv/types/limits.h"

namespace anchor::kv {

class ItemRef;

// A key with its value and revisions, shared by the tree, snapshots and answers to clients.
// Immutable, in one allocation: this header, the fields, the key and the value. The fields are
// stored without their leading zero bytes, since a store may hold millions of items. An item with a
// compressed value keeps its dictionary alive, by a reference before the header.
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

  // A lease's id keeps its leading zeros, and so sorts before the key (Leases::key_index).
  static constexpr std::size_t kLeaseBytes = 8;

  // Copies key and value, so that a small value does not keep the large batch in memory that it
  // arrived in.
  static ItemRef create(std::string_view key, ByteView value, const Fields& fields);
  // Neither expands nor verifies a compressed value, which must be well formed.
  static ItemRef create_stored(std::string_view key, StoredValue value, const Fields& fields);

  std::string_view key() const { return {bytes(), key_size_}; }
  // Returns the key with this many bytes before it: none, or kLeaseBytes if the item has a lease.
  std::string_view key_after(std::size_t lead) const { return {bytes() - lead, key_size_ + lead}; }
  Revision create_revision() const { return Revision(field(0)); }
  Revision mod_revision() const { return Revision(field(1)); }
  std::uint64_t version() const { return field(2); }
  LeaseId lease() const { return LeaseId(field(3)); }
  Fields fields() const { return {create_revision(), mod_revision(), version(), lease()}; }
  // Returns what hash_item() returns while the item is undamaged.
  std::uint64_t hash() const { return hash_; }

  // --- The value as clients see it; see also PlainValue ---
  std::size_t value_size() const { return plain_size_of(stored_value(), is_compressed()); }
  // Both end the process if a compressed value is damaged, so that it is never served.
  void copy_value_to(std::string& text) const;
  std::string copy_of_value() const;

  // --- The value as it is stored ---
  ByteView stored_value() const {
    return as_bytes(std::string_view(bytes() + key_size_, stored_size_));
  }
  bool is_compressed() const { return compressed_ != 0; }
  std::size_t saved_bytes() const { return value_size() - stored_size_; }
  // Requires: is_compressed().
  const SharedDictionary& dictionary() const {
    return *std::launder(reinterpret_cast<const SharedDictionary*>(this) - 1);
  }
  StoredValue stored() const { return {stored_value(), is_compressed() ? dictionary() : nullptr}; }
  // Returns whether the value expands to the bytes that the item's hash stands for.
  bool value_is_sound() const;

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
  std::uint32_t stored_size_ : 31 = 0;
  std::uint32_t compressed_ : 1 = 0;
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
  // Also loads the next line of the cache, in which a usual key ends. Requires: not null.
  [[gnu::always_inline]] void prefetch_with_key() const {
    __builtin_prefetch(item_);
    __builtin_prefetch(reinterpret_cast<const char*>(item_) + 64);
  }

 private:
  friend class Item;
  explicit ItemRef(const Item* adopted) : item_(adopted) {}
  void release() const;

  const Item* item_ = nullptr;
};

// The value of an item as clients see it. It is expanded if it is compressed, and otherwise not
// copied. The item must outlive this object.
class PlainValue {
 public:
  explicit PlainValue(const Item& item) : item_(item) {
    if (item.is_compressed()) item.copy_value_to(expanded_);
  }

  ByteView view() const& {
    return item_.is_compressed() ? as_bytes(expanded_) : item_.stored_value();
  }
  std::string_view text() const& { return as_text(view()); }
  ByteView view() && = delete;
  std::string_view text() && = delete;

 private:
  const Item& item_;
  std::string expanded_;
};

// Returns whether both are null, or equal in every field. Compressed values count as equal to those
// with the same hash.
bool equal(const ItemRef& a, const ItemRef& b);
// Returns the bytes that the quota counts for an item: key, value and approximate overhead.
inline std::uint64_t item_bytes(std::size_t key_bytes, std::size_t value_bytes) {
  return kItemBytes + key_bytes + value_bytes;
}
inline std::uint64_t item_bytes(const Item& item) {
  return item_bytes(item.key().size(), item.value_size());
}
// Returns the hash that an item with this key, value and fields has.
std::uint64_t item_hash_of(std::string_view key, const StoredValue& value,
                           const Item::Fields& fields);
// Computes a hash of key, plain value and fields. Unlike Item::hash(), it changes if memory is
// damaged. For a compressed value it verifies the checksum, and expands nothing.
std::uint64_t hash_item(const Item& item);
// Does the same for several items, in less time. The hash of null is zero.
using ItemGroup = std::array<const Item*, kHashLanes>;
Hashes hash_items(const ItemGroup& items);

}  // namespace anchor::kv
