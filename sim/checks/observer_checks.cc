#include "sim/checks/observer_checks.h"

namespace anchor::sim {

bool ObserverChecks::leads(const kv::ItemRef& item, raft::Index index) const {
  if (!item || !same(item, process_.model.find(std::string(item->key()), index))) return false;
  const Model::KeyValues queue = process_.queue(name_, index);
  return !queue.empty() && queue.front().first == item->key();
}

bool ObserverChecks::skips_value(const kv::ItemRef& next, raft::Index index) const {
  const Model& model = process_.model;
  for (raft::Index at = shown_at_; shown_ && at < index; ++at) {
    const auto state = model.find(std::string(shown_->key()), at);
    if (!state) break;
    if (!same(shown_, state) && !same(next, state))
      return model.revision(shown_at_) >= model.compacted(process_.applied());
  }
  return false;
}

void ObserverChecks::received(const etcd::Observer::Response& response) {
  const auto ever = [&](const kv::KeyRange& keys, bool allowed) {
    return process_.ever_since(
        shown_at_, [&](raft::Index at) { return process_.may_read(caller_, keys, at) == allowed; });
  };
  if (std::holds_alternative<kv::Denied>(response))
    return process_.require(ever(kv::KeyRange::of_prefix(name_ + "/"), false), "watch-rights",
                            client_, "is wrongly denied");
  const auto* leader = std::get_if<kv::ItemRef>(&response);
  if (leader == nullptr)
    return process_.require(process_.queue_was_too_long(name_, shown_at_),
                            "queue-fails-for-a-reason", client_, "is told of too many keys");
  raft::Index index = shown_at_;
  while (index <= process_.applied() && !leads(*leader, index)) ++index;
  process_.require(index <= process_.applied() && !kv::equal(*leader, shown_), "observes-leaders",
                   client_, "is shown a key that did not lead, or an old value");
  process_.require(!skips_value(*leader, index), "observes-leaders", client_,
                   "misses a value of the leader");
  shown_ = *leader;
  shown_at_ = index;
  process_.require(ever(kv::KeyRange::of_key(shown_->key()), true), "watch-rights", client_,
                   "is wrongly allowed to observe");
}

void ObserverChecks::drained() const {
  if (!process_.at_rest) return;
  const raft::Index applied = process_.applied();
  process_.require(leads(shown_, applied) || process_.queue(name_, applied).empty(),
                   "stream-stalls", client_, "is not shown the current leader");
}

}  // namespace anchor::sim
