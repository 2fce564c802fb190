#include "core/etcd/queue_keys.h"

#include <utility>

namespace anchor::etcd {
namespace {

bool is_older(const kv::Item& a, const kv::Item& b) {
  return std::pair(a.create_revision(), a.key()) < std::pair(b.create_revision(), b.key());
}

kv::Transaction while_leading(const LeaderKey& leader, kv::Operation operation) {
  kv::Transaction change;
  change.compare.push_back({.key = leader.key,
                            .target = kv::CompareTarget::kCreateRevision,
                            .with = leader.created.value()});
  change.success.push_back(std::move(operation));
  return change;
}

}  // namespace

kv::KeyRange queue_of(const std::string& name) {
  return kv::KeyRange::of_prefix(name + "/");
}

kv::ItemRef first_in(const kv::RangeView& queue) {
  const kv::ItemRef* found = nullptr;
  for (kv::RangeView::Reader reader(queue); reader.peek();) {
    const kv::ItemRef& item = reader.next();
    if (found == nullptr || is_older(*item, **found)) found = &item;
  }
  return found != nullptr ? *found : kv::ItemRef();
}

kv::ItemRef predecessor_in(const kv::RangeView& queue, const kv::Item& own) {
  const kv::ItemRef* found = nullptr;
  for (kv::RangeView::Reader reader(queue); reader.peek();) {
    const kv::ItemRef& item = reader.next();
    if (is_older(*item, own) && (found == nullptr || is_older(**found, *item))) found = &item;
  }
  return found != nullptr ? *found : kv::ItemRef();
}

kv::Transaction proclamation(const LeaderKey& leader, Bytes value) {
  return while_leading(leader, kv::PutOperation{.key = leader.key,
                                                .value = std::move(value),
                                                .lease = leader.lease,
                                                .keeps_lease = leader.lease == kv::LeaseId()});
}

kv::Transaction resignation(const LeaderKey& leader) {
  return while_leading(leader, kv::DeleteOperation{kv::KeyRange::of_key(leader.key)});
}

}  // namespace anchor::etcd
