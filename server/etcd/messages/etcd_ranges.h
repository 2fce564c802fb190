#pragma once

// Ranges of keys in etcd's API: their bounds, and the filters, order and limit of their answers.

#include <atomic>
#include <cstddef>
#include <optional>
#include <string>

#include "core/kv/keys/range_view.h"
#include "core/kv/types/work.h"
#include "server/etcd/messages/etcd_encoding.h"

namespace anchor::etcd {

kv::KeyRange range_of(const std::string& key, const std::string& range_end);
// Returns what is wrong with the request; nullopt if it is valid.
std::optional<Status> check_range(const pb::RangeRequest& request);
// Returns whether the answer is the beginning or the end of the range, in the order of the keys.
bool takes_adjacent_keys(const pb::RangeRequest& request);

// Returns whether the item is within the request's bounds on revisions.
bool passes_filters(const pb::RangeRequest& request, const kv::Item& item);

// Returns how many keys the answer examines at most.
std::size_t examined_keys_of(const pb::RangeRequest& request);

// Limits the work for an answer that is encoded on the main loop.
class Effort {
 public:
  // Returns the effort of a list with this many small elements.
  static Effort of_list(std::size_t count);
  // Counts the items that the request examines, up to the limit.
  void add(const kv::RangeView& view, const pb::RangeRequest& request = {});
  bool exceeds_limit() const { return cost_ > kLimit; }
  // Returns the number of all keys that are examined.
  std::size_t keys() const { return keys_; }

 private:
  // In bytes to copy; about a millisecond.
  static constexpr std::size_t kLimit = 2 << 20;
  static constexpr std::size_t kCostPerItem = kLimit / kv::Work::kViewedKeysMost;
  std::size_t cost_ = 0;
  std::size_t keys_ = 0;
};

// The number of items in all sorted answers that clients have not read yet.
using SortedCount = std::atomic<std::size_t>;

// Returns all items of the view as key-values.
Elements elements_of(const kv::RangeView& view);
// Adds the fields of a RangeResponse after its header. `count` is the number of keys in the range,
// and `sorted` must outlive the response. Returns false if there is no room for another sorted one.
bool add_range(Encoder& encoder, const pb::RangeRequest& request, const kv::RangeView& view,
               std::size_t count, SortedCount& sorted);

}  // namespace anchor::etcd
