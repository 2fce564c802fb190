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
// Adds the fields of a RangeResponse after its header. `sorted` must outlive the response.
// Returns false if there is no room for another sorted one.
bool add_range(Encoder& encoder, const pb::RangeRequest& request, const kv::RangeView& view,
               SortedCount& sorted);

// Divides the answer to a RangeStream into parts. The part with the last key also has the header,
// `more` and `count`, as in etcd: Kubernetes stops reading as soon as its page is full.
class RangeParts {
 public:
  // Requires: the view outlives this object, and the request sorts by key.
  RangeParts(const kv::RangeView& view, const pb::RangeRequest& request, pb::ResponseHeader header);

  // Fills an empty part with about `size_bytes`, and returns its size. Keys that a filter skips
  // count too, so a part may have no keys. Requires: !finished().
  std::size_t fill(pb::RangeResponse& part, std::size_t size_bytes);
  bool finished() const { return finished_; }

 private:
  const kv::RangeView& view_;
  const pb::RangeRequest request_;
  const pb::ResponseHeader header_;
  kv::RangeView::Reader reader_;
  std::size_t left_;  // keys until the limit
  // The next key to send. It waits until it is known whether another key follows.
  const kv::Item* held_ = nullptr;
  bool finished_ = false;
};

}  // namespace anchor::etcd
