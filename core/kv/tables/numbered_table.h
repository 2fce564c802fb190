#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/caller.h"
#include "core/kv/keys/tree.h"
#include "core/kv/types/item.h"

namespace anchor::kv {

inline constexpr std::size_t kNumberBytes = 8;

// Appends the number in big-endian order, so that the bytes sort like the numbers.
void append_number(std::string& to, std::uint64_t number);
// Returns the number at the beginning of `from`. Requires: `from` has at least kNumberBytes.
std::uint64_t number_at(std::string_view from);

// The users of a session or lease; zero if there is none. They are stored in fields that
// the record's item has anyway, so records without users are the same as at feature level 1.
struct Ownership {
  UserId owner{};
  UserId last_writer{};  // of a session

  static Ownership of(const Item& item) {
    return {UserId(item.create_revision().value()), UserId(item.mod_revision().value())};
  }
  Item::Fields fields() const {
    return {.create_revision = Revision(owner.value()),
            .mod_revision = Revision(last_writer.value())};
  }
};

// Replicated records with numbers: sessions, leases and logins. Numbers are assigned in ascending
// order from one, each once. Each record is an item of a tree, so it is copied, hashed and stored
// like keys. A copy of the table shares all its records.
class NumberedTable {
 public:
  // The records of one owner, and their part of size_bytes().
  struct Held {
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
  };

  std::size_t size() const { return tree_.size(); }
  // Size of the items as the quota counts them.
  std::uint64_t size_bytes() const { return size_bytes_; }
  // Has each owner of a record, and zero for the records without one.
  const std::map<UserId, Held>& by_owner() const { return by_owner_; }
  Held held_by(UserId owner) const;
  // The number of the next record. Lower numbers that are not in the table were erased.
  std::uint64_t next() const { return next_; }

  // Adds a record and returns its number.
  std::uint64_t add(std::string_view value, UserId owner);
  // Assigns the next number that no record has.
  std::uint64_t take_number();
  // Returns null if there is no such record. The reference is valid until the table is changed.
  const ItemRef* find(std::uint64_t number) const;
  // Requires: the number is not zero.
  void set(std::uint64_t number, std::string_view value, Ownership ownership);
  // Returns false if there was no such record.
  bool erase(std::uint64_t number);

  // The records in the order of their numbers, as in snapshots.
  const Tree& tree() const { return tree_; }
  // Returns a cursor at the first record with this or a higher number, valid until the table is
  // changed.
  Tree::Cursor from(std::uint64_t number) const;
  static std::uint64_t number_of(const Item& item) { return number_at(item.key()); }
  // Adds a record from a snapshot. Returns false if no table could contain it. `chosen`: its
  // number need not have been assigned.
  bool restore(ItemRef item, bool chosen = false);
  void restore_next(std::uint64_t next) { next_ = next; }

  std::uint64_t digest() const;
  std::uint64_t recomputed_digest() const;

 private:
  void count(const Item& item);
  void uncount(const Item& item);

  Tree tree_;
  std::uint64_t next_ = 1;
  std::uint64_t hashes_ = 0;  // the sum over the items
  std::uint64_t size_bytes_ = 0;
  std::map<UserId, Held> by_owner_;
};

}  // namespace anchor::kv
