#include "sim/checks/lock_checks.h"

#include <algorithm>

#include "core/replica/locks/locks.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// Returns the key that the token's revision has added to the lock's queue.
std::optional<std::string> entry_of(const std::string& name, kv::Revision token, const Model& model,
                                    raft::Index commit_index) {
  if (token > model.revision(commit_index)) return std::nullopt;
  for (const std::string& key : model.changed_at(token)) {
    const auto state = model.find(key, model.index_of(token));
    if (Locks::name_of(key) == name && state && state->create_revision == token) return key;
  }
  return std::nullopt;
}

}  // namespace

bool LockChecks::over(const Holder& holder, Instant now) const {
  constexpr std::int64_t kMillion = 1'000'000;
  return (now - holder.kept) * (kMillion - *max_drift_) >= holder.ttl * kMillion;
}

void LockChecks::acquired(const AcquireLock& request, const LockAcquired& lock, const Model& model,
                          raft::Index commit_index, Instant now) {
  if (disturbed_.contains(request.name)) return;
  const std::string what =
      "lock " + request.name + " with token " + std::to_string(lock.token.value());
  for (const auto& [key, state] :
       model.range(kv::KeyRange::of_prefix(Locks::line_of(request.name)), commit_index)) {
    check(state.create_revision >= lock.token || Locks::name_of(key) != request.name,
          "lock-out-of-turn",
          what + " was given although the queue still has " +
              std::to_string(state.create_revision.value()));
  }
  const auto entry = entry_of(request.name, lock.token, model, commit_index);
  const auto lease = model.leases().find(lock.lease);
  check(entry && model.find(*entry, model.index_of(lock.token))->lease == lock.lease &&
            (lease == model.leases().end() || !lease->second.of_key ||
             lease->second.ttl == request.ttl),
        "lock-told-as-it-is", what + " has another entry or lease in the queue");
  // When a client is given the lock, at most a tenth of the lease's time is over by a node's clock.
  const Duration since =
      max_drift_ ? request.ttl / 10 + request.ttl * *max_drift_ / 1'000'000 : Duration();
  const auto [last, first] = holders_.try_emplace(request.name);
  Holder& holder = last->second;
  if (!first && max_drift_) {
    check(lock.token > holder.token, "fencing-token-grows",
          what + " was given after " + std::to_string(holder.token.value()));
    check(released_.contains({request.name, holder.token}) || over(holder, now), "lock-held-twice",
          what + " was given while token " + std::to_string(holder.token.value()) + " holds it");
  }
  holder = {.token = lock.token, .lease = lock.lease, .ttl = request.ttl, .kept = now - since};
}

void LockChecks::kept(kv::LeaseId lease, Instant asked) {
  const auto holder =
      std::ranges::find(holders_, lease, [](const auto& each) { return each.second.lease; });
  if (holder != holders_.end()) holder->second.kept = std::max(holder->second.kept, asked);
}

void LockChecks::check_release(const ReleaseLock& release, bool held, const Model& model,
                               raft::Index called, raft::Index commit_index) {
  const auto entry = entry_of(release.name, release.token, model, commit_index);
  const bool stays = entry && model.find(*entry, commit_index);
  const bool was_there =
      entry && (model.index_of(release.token) > called || model.find(*entry, called));
  const bool came_later = entry && model.index_of(release.token) > called;
  check(held ? was_there && !stays : !stays || came_later, "lock-told-as-it-is",
        "the answer to the release of lock " + release.name + " with token " +
            std::to_string(release.token.value()) + " is wrong");
}

void LockChecks::client_changed(const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (const auto name = Locks::name_of(key)) disturbed_.emplace(*name);
  }
}

std::string LockChecks::blocked(const kv::Store& store,
                                const std::set<std::string>& excused) const {
  const kv::RangeView all = store.view({});
  for (kv::RangeView::Reader reader(all); const kv::ItemRef item = reader.next();) {
    const auto name = Locks::name_of(item->key());
    if (!name || excused.contains(std::string(*name)) || disturbed_.contains(std::string(*name)))
      continue;
    const auto holder = holders_.find(std::string(*name));
    const bool given = holder != holders_.end() && holder->second.token == item->create_revision();
    if (!given) return std::string(*name);
  }
  return {};
}

}  // namespace anchor::sim
