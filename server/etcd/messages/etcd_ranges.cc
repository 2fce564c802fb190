#include "server/etcd/messages/etcd_ranges.h"

#include <algorithm>
#include <compare>
#include <memory>
#include <utility>
#include <vector>

#include "server/etcd/messages/etcd_sorting.h"

namespace anchor::etcd {
namespace {

using Range = pb::RangeRequest;

constexpr Field kKeyValues{pb::RangeResponse::kKvsFieldNumber, "kvs", true};

// The bounds on revisions. Zero sets none.
struct RevisionFilter {
  std::int64_t min_mod = 0;
  std::int64_t max_mod = 0;
  std::int64_t min_create = 0;
  std::int64_t max_create = 0;

  static RevisionFilter of(const Range& request) {
    return {request.min_mod_revision(), request.max_mod_revision(), request.min_create_revision(),
            request.max_create_revision()};
  }
  bool passes(const kv::Item& item) const {
    const auto within = [](kv::Revision revision, std::int64_t min, std::int64_t max) {
      return std::cmp_greater_equal(revision.value(), min) &&
             (max == 0 || std::cmp_less_equal(revision.value(), max));
    };
    return within(item.mod_revision(), min_mod, max_mod) &&
           within(item.create_revision(), min_create, max_create);
  }
  friend bool operator==(const RevisionFilter&, const RevisionFilter&) = default;
};

std::size_t limit_of(const Range& request) {
  return request.limit() > 0 ? static_cast<std::size_t>(request.limit()) : SIZE_MAX;
}

// Yields the items that pass the filter, in the order of their keys or in reverse.
class KeyOrder {
 public:
  KeyOrder(const kv::RangeView& view, const Range& request)
      : view_(std::make_shared<const kv::RangeView>(view)),
        reader_(*view_, request.sort_order() == Range::DESCEND),
        filter_(RevisionFilter::of(request)),
        left_(limit_of(request)),
        keys_only_(request.keys_only()) {}

  // Ignores the limit. Returns null at the end.
  const kv::Item* next_item() {
    while (reader_.peek()) {
      const kv::Item& item = *reader_.next();
      if (filter_.passes(item)) return &item;
    }
    return nullptr;
  }

  const Message* operator()(ValuePart part) {
    const kv::Item* item = left_ == 0 ? nullptr : next_item();
    if (item == nullptr) return nullptr;
    --left_;
    set_key_value(element_.message, *item, keys_only_ ? ValuePart::kNothing : part);
    return &element_.message;
  }

 private:
  std::shared_ptr<const kv::RangeView> view_;
  kv::RangeView::Reader reader_;
  RevisionFilter filter_;
  std::size_t left_;
  bool keys_only_;
  ElementBuffer<pb::KeyValue> element_;
};

// Requires: the target is a number.
std::strong_ordering compare_by(Range::SortTarget target, const kv::Item& a, const kv::Item& b) {
  if (target == Range::VERSION) return a.version() <=> b.version();
  if (target == Range::CREATE) return a.create_revision() <=> b.create_revision();
  return a.mod_revision() <=> b.mod_revision();
}

// The first items in another order than that of their keys. Ties are in the order of the keys.
struct SortedItems {
  SortedItems(const kv::RangeView& view, const Range& request, SortedCount& count)
      : source(view, request), all(count) {
    while (const kv::Item* item = source.next_item()) items.push_back(item);
    more = items.size() > limit_of(request);
    const ItemOrder order{request.sort_order() == Range::DESCEND, limit_of(request)};
    if (request.sort_target() == Range::VALUE) {
      items = first_by_value(items, order);
    } else {
      keep_first(items, order.limit, [&](const kv::Item* a, const kv::Item* b) {
        return order.precedes(compare_by(request.sort_target(), *a, *b), *a, *b);
      });
    }
    items.shrink_to_fit();
    all += items.size();
  }
  ~SortedItems() { all -= items.size(); }
  SortedItems(const SortedItems&) = delete;
  SortedItems& operator=(const SortedItems&) = delete;

  KeyOrder source;  // keeps the items
  SortedCount& all;
  std::vector<const kv::Item*> items;
  bool more = false;
};

// Adds the key-values, and returns whether the limit has left some out.
bool add_sorted(Encoder& encoder, const Range& request, const kv::RangeView& view,
                SortedCount& count) {
  const auto sorted = std::make_shared<const SortedItems>(view, request, count);
  encoder.add_list(
      kKeyValues,
      [sorted, keys_only = request.keys_only(), at = std::size_t{0},
       element = ElementBuffer<pb::KeyValue>()](ValuePart part) mutable -> const Message* {
        if (at == sorted->items.size()) return nullptr;
        set_key_value(element.message, *sorted->items[at++],
                      keys_only ? ValuePart::kNothing : part);
        return &element.message;
      });
  return sorted->more;
}

bool add_in_key_order(Encoder& encoder, const Range& request, const kv::RangeView& view,
                      std::size_t count) {
  KeyOrder items(view, request);
  bool more = count > limit_of(request);
  if (more && !takes_adjacent_keys(request)) {
    KeyOrder ahead = items;
    for (std::size_t i = 0; more && i <= limit_of(request); ++i)
      more = ahead.next_item() != nullptr;
  }
  encoder.add_list(kKeyValues, std::move(items));
  return more;
}

}  // namespace

kv::KeyRange range_of(const std::string& key, const std::string& range_end) {
  if (range_end.empty()) return kv::KeyRange::of_key(key);
  if (range_end == std::string_view("\0", 1)) return {.start = key};
  return {.start = key, .end = range_end};
}

std::optional<Status> check_range(const Range& request) {
  if (request.key().empty()) return invalid("key is not provided");
  if (!Range::SortOrder_IsValid(request.sort_order()) ||
      !Range::SortTarget_IsValid(request.sort_target())) {
    return invalid("invalid sort option");
  }
  return std::nullopt;
}

bool takes_adjacent_keys(const Range& request) {
  return request.sort_target() == Range::KEY && RevisionFilter::of(request) == RevisionFilter();
}

std::size_t examined_keys_of(const Range& request) {
  if (request.count_only()) return 0;
  return takes_adjacent_keys(request) ? limit_of(request) : SIZE_MAX;
}

Effort Effort::of_list(std::size_t count) {
  Effort effort;
  effort.keys_ = count;
  effort.cost_ = 2 * kCostPerItem * count;
  return effort;
}

void Effort::add(const kv::RangeView& view, const Range& request) {
  std::size_t left = examined_keys_of(request);
  const bool reads_values = !request.keys_only() || request.sort_target() == Range::VALUE;
  kv::RangeView::Reader reader(view, request.sort_order() == Range::DESCEND);
  for (; left > 0 && reader.peek() && !exceeds_limit(); --left) {
    const kv::Item& item = *reader.next();
    cost_ += kCostPerItem + item.key().size() + (reads_values ? item.value_size() : 0);
  }
  // Counting a past view takes time, and only large answers need it.
  if (exceeds_limit()) keys_ += std::min(examined_keys_of(request), view.count());
}

Elements elements_of(const kv::RangeView& view) {
  return KeyOrder(view, {});
}

bool add_range(Encoder& encoder, const Range& request, const kv::RangeView& view,
               SortedCount& sorted) {
  // Their pointers take 256 MiB.
  constexpr std::size_t kSortedItems = 32 << 20;
  const std::size_t count = view.count();
  pb::RangeResponse rest;
  rest.set_count(static_cast<std::int64_t>(count));
  if (!request.count_only() && request.sort_target() == Range::KEY) {
    rest.set_more(add_in_key_order(encoder, request, view, count));
  } else if (!request.count_only()) {
    if (sorted > kSortedItems) return false;
    rest.set_more(add_sorted(encoder, request, view, sorted));
  }
  encoder.add(rest);
  return true;
}

RangeParts::RangeParts(const kv::RangeView& view, const Range& request, pb::ResponseHeader header)
    : view_(view),
      request_(request),
      header_(std::move(header)),
      reader_(view, request.sort_order() == Range::DESCEND),
      left_(limit_of(request)) {}

std::size_t RangeParts::fill(pb::RangeResponse& part, std::size_t size_bytes) {
  // Also bounds the items that a filter skips in one part.
  constexpr std::size_t kCostPerItem = 64;
  const RevisionFilter filter = RevisionFilter::of(request_);
  std::size_t bytes = 0;
  while (bytes < size_bytes && !finished_) {
    const kv::Item* next = request_.count_only() || !reader_.peek() ? nullptr : &*reader_.next();
    bytes += kCostPerItem;
    if (next != nullptr && !filter.passes(*next)) continue;
    if (const kv::Item* item = std::exchange(held_, next)) {
      pb::KeyValue& added = *part.add_kvs();
      set_key_value(added, *item, request_.keys_only() ? ValuePart::kNothing : ValuePart::kAll);
      bytes += added.key().size() + added.value().size();
      --left_;
    }
    finished_ = next == nullptr || left_ == 0;
  }
  if (finished_) {
    *part.mutable_header() = header_;
    part.set_more(held_ != nullptr);
    part.set_count(static_cast<std::int64_t>(view_.count()));
  }
  return bytes;
}

}  // namespace anchor::etcd
