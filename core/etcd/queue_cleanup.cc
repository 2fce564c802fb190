#include "core/etcd/queue_cleanup.h"

#include <utility>

namespace anchor::etcd {

void QueueCleanup::remove(const std::string& key, kv::Revision written) {
  submit(kv::Delete{key, kv::IfModRevision{written}});
}

void QueueCleanup::put_submitted(RequestId id, std::string key) {
  unanswered_.emplace(id, Put{std::move(key)});
}

void QueueCleanup::put_answered(RequestId id, const Outcome& outcome) {
  // A put that was lost is never applied, so the oldest ones are forgotten.
  constexpr std::size_t kMostUnknown = 16'384;
  auto put = unanswered_.extract(id);
  if (!std::holds_alternative<OutcomeUnknown>(outcome)) return;
  if (put.mapped().written != kv::Revision()) return remove_if_created(put.mapped());
  unknown_.insert(std::move(put));
  if (unknown_.size() > kMostUnknown) unknown_.erase(unknown_.begin());
}

void QueueCleanup::turn() {
  for (const auto& [id, revision] : backend_.replica().own_transactions()) {
    if (const auto put = unanswered_.find(id); put != unanswered_.end())
      put->second.written = revision;
    if (const auto put = unknown_.extract(id)) remove_if_created({put.mapped().key, revision});
  }
}

void QueueCleanup::remove_if_created(const Put& put) {
  kv::Transaction removal;
  for (const auto target : {kv::CompareTarget::kCreateRevision, kv::CompareTarget::kModRevision})
    removal.compare.push_back({.key = put.key, .target = target, .with = put.written.value()});
  removal.success.emplace_back(kv::DeleteOperation{kv::KeyRange::of_key(put.key)});
  submit(std::move(removal));
}

void QueueCleanup::submit(const kv::Command& removal) {
  if (!backend_.replica().raft().leader() || !backend_.replica().serves())
    return backend_.later([this, removal] { submit(removal); });
  backend_.submit(removal, Caller::server(), [this, removal](const Outcome& outcome) {
    if (has_no_result(outcome)) backend_.later([this, removal] { submit(removal); });
  });
}

}  // namespace anchor::etcd
