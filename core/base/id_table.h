#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace anchor {

// Values by id, in a ring. If ids ascend and most values are erased soon, as with requests, nothing
// is allocated per value. A value that is still there when the ring comes round moves to a map.
// insert() and erase() invalidate all pointers to values.
template <typename Value>
class IdTable {
 public:
  std::size_t size() const { return size_; }

  // Returns null if there is no value with this id.
  Value* find(std::uint64_t id) {
    Slot& slot = slot_of(id);
    if (slot.value && slot.id == id) return &*slot.value;
    const auto found = overtaken_.find(id);
    return found == overtaken_.end() ? nullptr : &found->second;
  }
  const Value* find(std::uint64_t id) const { return const_cast<IdTable*>(this)->find(id); }

  // Requires: there is no value with this id.
  Value& insert(std::uint64_t id, Value&& value) {
    if (++size_ > ring_.size() / 2) resize(2 * ring_.size());
    return place(id, std::move(value));
  }

  // Requires: there is a value with this id.
  void erase(std::uint64_t id) {
    Slot& slot = slot_of(id);
    if (slot.value && slot.id == id) {
      slot.value.reset();
    } else {
      overtaken_.erase(id);
    }
    if (--size_ < ring_.size() / 16 && ring_.size() > kKeptSlots) resize(ring_.size() / 2);
  }

  // Calls `visit` with each id and its value, in no order.
  template <typename Visit>
  void for_each(Visit visit) {
    for (auto& [id, value] : overtaken_) visit(id, value);
    for (Slot& slot : ring_) {
      if (slot.value) visit(slot.id, *slot.value);
    }
  }

  // Returns all ids, ascending.
  std::vector<std::uint64_t> ids() const {
    std::vector<std::uint64_t> all;
    all.reserve(size_);
    for (const auto& [id, value] : overtaken_) all.push_back(id);
    for (const Slot& slot : ring_) {
      if (slot.value) all.push_back(slot.id);
    }
    std::ranges::sort(all);
    return all;
  }

 private:
  struct Slot {
    std::uint64_t id = 0;
    std::optional<Value> value;
  };
  // A larger ring shrinks again after a burst.
  static constexpr std::size_t kKeptSlots = 1024;

  Slot& slot_of(std::uint64_t id) { return ring_[id & (ring_.size() - 1)]; }

  Value& place(std::uint64_t id, Value&& value) {
    Slot& slot = slot_of(id);
    if (slot.value) overtaken_.emplace(slot.id, *std::move(slot.value));
    slot.id = id;
    return slot.value.emplace(std::move(value));
  }

  void resize(std::size_t slots) {
    for (Slot& slot : std::exchange(ring_, std::vector<Slot>(slots))) {
      if (slot.value) place(slot.id, *std::move(slot.value));
    }
  }

  std::vector<Slot> ring_ = std::vector<Slot>(8);  // the size is a power of two
  std::map<std::uint64_t, Value> overtaken_;
  std::size_t size_ = 0;
};

}  // namespace anchor
