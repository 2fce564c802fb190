#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/fair_queue.h"
#include "core/kv/store/store.h"
#include "core/kv/types/work.h"

namespace anchor {

// Searches the queues of locks, in slices: any number of keys may have a queue's prefix. Clients
// take turns.
//
// Each slice reads the newest state. So a search sees every key that exists from its beginning to
// its end, and may see others.
class LockSearches {
 public:
  // A key in a queue has this many bytes after the prefix.
  static constexpr std::size_t kDigits = 16;

  struct Found {
    std::uint64_t id = 0;
    kv::Revision token{};  // zero if there is no such key
    std::string key{};
  };

  // Begins to search for the key with the lowest token from `least` on. Requires: `id` is new.
  void add(std::uint64_t id, const std::string& prefix, kv::Revision least, const Sender& sender);
  // Has no effect if the search has ended.
  void cancel(std::uint64_t id) { searches_.erase(id); }
  bool empty() const { return turns_.empty(); }

  // Returns the result of the next search that ends; nullopt if none ends within `work`.
  std::optional<Found> advance(const kv::Store& store, kv::Work& work);

 private:
  struct Search {
    kv::KeyRange rest;
    std::size_t key_bytes;
    kv::Revision least;
    Sender sender;
    Found found;

    // Returns whether the search has ended.
    bool read_slice(const kv::Store& store, kv::Work& work);
  };

  std::map<std::uint64_t, Search> searches_;
  FairQueue<std::uint64_t> turns_;  // also has cancelled searches, until their turn
};

}  // namespace anchor
