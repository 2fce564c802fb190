#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/types/item.h"

namespace anchor::kv {

// The replicated state of compression: the dictionaries, which values use each, and which keys are
// excluded. A dictionary is current while it is the newest, usable until it is retired, and held
// until no current item and no undo record needs it.
class Compression {
 public:
  static constexpr std::size_t kUsableMost = 4;
  static constexpr std::size_t kHeldMost = 16;
  static constexpr std::size_t kDictionaryBytes = 256 << 10;
  static constexpr std::size_t kExcludedMost = 64;

  struct Rules {
    // The prefixes of keys whose values stay plain, and out of dictionaries. The defaults are those
    // of the secrets of Kubernetes and of OpenShift.
    std::vector<std::string> excluded{"/kubernetes.io/secrets/", "/registry/secrets/"};
    // Numbers are never reused. Dictionaries below `first_usable` are retired.
    std::uint64_t next_number = 1;
    std::uint64_t first_usable = 1;
    // The revision at which all dictionaries were last retired. Values that were deleted or
    // overwritten before must not enter a new one.
    Revision retired_at{};

    friend bool operator==(const Rules&, const Rules&) = default;
  };
  struct Held {
    SharedDictionary dictionary;
    std::uint64_t items = 0;  // current ones
    // The last revision that replaced an item with this dictionary. Replicas agree on it only while
    // that revision is in the history.
    Revision last_undo{};
  };

  const Rules& rules() const { return rules_; }
  // Ascending by number.
  const std::vector<Held>& held() const { return held_; }
  // Returns null if the dictionary is not held.
  SharedDictionary find(std::uint64_t number) const;
  // Returns the dictionary for new values; null if they stay plain.
  SharedDictionary current() const;
  bool is_retired(std::uint64_t number) const { return number < rules_.first_usable; }
  bool excludes(std::string_view key) const;
  // Returns whether add() would take another dictionary.
  bool has_room() const { return held_.size() < kHeldMost && rules_.next_number <= UINT32_MAX; }
  // If all dictionaries are retired and there is no room for another, returns the one that the
  // fewest items use; else null.
  const Held* in_the_way() const;
  // Returns whether drop() would drop it, given the newest revision that is not in the history.
  bool is_unused(const Held& held, Revision compacted) const;

  // Returns the number of current items that are compressed, and the bytes that this saves.
  std::uint64_t items() const;
  std::uint64_t saved_bytes() const { return saved_bytes_; }
  std::uint64_t dictionary_bytes() const;

  // These three return false and change nothing if the arguments are not allowed. `number` must be
  // the next one, so that a dictionary which was trained under older rules is refused.
  bool add(std::uint64_t number, ByteView bytes);
  bool drop(std::uint64_t number, Revision compacted);
  // A new prefix retires all dictionaries, since they may hold pieces of its values.
  bool exclude(std::vector<std::string> prefixes, Revision now);
  void retire_all(Revision now);
  // Call when all items are gone.
  void drop_all();

  // Call when an item becomes current, when it is no longer current, and when the change of a
  // revision keeps it as its undo record. Its dictionary must be held.
  void count(const Item& item) {
    if (item.is_compressed()) tally(item, 1);
  }
  void uncount(const Item& item) {
    if (item.is_compressed()) tally(item, -1);
  }
  void count_undo(const Item& item, Revision revision) {
    if (item.is_compressed()) holder_of(item).last_undo = revision;
  }

  // Build the state from a snapshot, the rules first. Return false if no command could have led to
  // the argument.
  bool restore(Rules rules);
  bool restore(std::uint64_t number, ByteView bytes);

  // Covers the rules, the dictionaries and the bytes of current compressed values. The second
  // function reads the dictionaries again, and takes the sum of share_of() over the current items.
  std::uint64_t digest() const;
  std::uint64_t recomputed_digest(std::uint64_t shares) const;
  static std::uint64_t share_of(const Item& item);

 private:
  Held& holder_of(const Item& item);
  void tally(const Item& item, int sign);
  std::uint64_t digest_with(std::uint64_t dictionaries, std::uint64_t shares) const;

  Rules rules_;
  std::vector<Held> held_;
  std::uint64_t saved_bytes_ = 0;
  std::uint64_t shares_ = 0;
};

}  // namespace anchor::kv
