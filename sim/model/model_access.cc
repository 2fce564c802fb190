#include <algorithm>

#include "sim/model/model.h"

// The model's users and logins, and the owners of its sessions and leases.
// The rest of Model is in model.cc.
namespace anchor::sim {
namespace {

// Returns the items that an answer shows. Some may be null.
std::vector<kv::ItemRef> items_shown(const kv::CommandResult& answer) {
  if (const auto* put = std::get_if<kv::PutDone>(&answer)) return {put->previous};
  if (const auto* erase = std::get_if<kv::DeleteDone>(&answer)) return {erase->previous};
  std::vector<kv::ItemRef> items;
  const auto* done = std::get_if<kv::TransactionDone>(&answer);
  if (done == nullptr) return items;
  for (const kv::OperationResult& result : done->results) {
    if (const auto* put = std::get_if<kv::PutResult>(&result)) {
      items.push_back(put->previous);
      continue;
    }
    const auto* get = std::get_if<kv::GetResult>(&result);
    const auto& more = get != nullptr ? get->items : std::get<kv::DeleteResult>(result).previous;
    items.insert(items.end(), more.begin(), more.end());
  }
  return items;
}

// Appends the leases to which a transaction could attach keys.
void add_leases_used(const kv::Transaction& transaction, std::vector<kv::LeaseId>& leases) {
  for (const auto* branch : {&transaction.success, &transaction.failure}) {
    for (const kv::Operation& operation : *branch) {
      if (const auto* put = std::get_if<kv::PutOperation>(&operation)) leases.push_back(put->lease);
      if (const auto* nested = std::get_if<kv::Transaction>(&operation)) {
        add_leases_used(*nested, leases);
      }
    }
  }
}

std::vector<kv::LeaseId> leases_used(const kv::CommandBody& body) {
  if (const auto* put = std::get_if<kv::Put>(&body)) return {put->lease};
  std::vector<kv::LeaseId> leases;
  const auto* transaction = std::get_if<kv::Transaction>(&body);
  if (transaction != nullptr) add_leases_used(*transaction, leases);
  return leases;
}

}  // namespace

kv::CommandResult Model::change_access(const kv::ChangeAccess& change, const Caller& caller) {
  if (change.adds_name_with_colon() && settings_.feature_level < 5) {
    return kv::ChangeRefused{kv::ChangeRefused::Reason::kInvalid};
  }
  Rights changed = rights(now());
  kv::CommandResult result =
      changed.apply({change.change, change.as_etcd && settings_.etcd_rules == 1}, caller);
  if (std::holds_alternative<kv::AccessChanged>(result)) {
    rights_[now()] = std::move(changed);
    states_.back().rights_changed = now();
  }
  return result;
}

// The model has no limit on the number of logins.
kv::CommandResult Model::log_in(const kv::LogIn& login, const Caller& caller) {
  if (login.token_hash.size() != kv::kTokenHashBytes) return kv::InvalidCommand{};
  if (!rights(now()).knows(caller)) return kv::Denied{};
  Logins changed = logins(now());
  const bool renewable = settings_.feature_level >= 5;
  if (login.renews != 0) {
    const auto found = changed.find(login.renews);
    if (found == changed.end()) return kv::Denied{};
    auto& [hash, expires_s, owner] = found->second;
    if (hash != login.token_hash || expires_s <= login.now_s || owner != caller)
      return kv::Denied{};
    expires_s = std::max(expires_s, login.expires_s);
    logins_[now()] = std::move(changed);
    return kv::LoggedIn{login.renews};
  }
  const auto rank = [renewable](const auto& each) { return renewable ? each.second.expires_s : 0; };
  for (int dropped = 0; dropped < 16 && !changed.empty(); ++dropped) {
    const auto first = std::ranges::min_element(changed, {}, rank);
    if (first->second.expires_s <= login.now_s) changed.erase(first);
  }
  changed[++login_count_] = {login.token_hash, login.expires_s, caller};
  logins_[now()] = std::move(changed);
  return kv::LoggedIn{login_count_};
}

std::optional<UserId> Model::lease_owner(kv::LeaseId id, raft::Index index) const {
  const auto found = lease_records_.find(id);
  if (found == lease_records_.end()) return std::nullopt;
  for (const auto& [owner, granted, ended] : found->second) {
    if (granted <= index && index < ended) return owner;
  }
  return std::nullopt;
}

bool Model::owners_allow(const kv::Command& command) const {
  const Rights& current = rights(now());
  if (!current.enabled) return true;
  const Caller& caller = command.caller;
  bool allowed = true;
  for (const kv::LeaseId id : leases_used(command.body)) {
    allowed &= current.allows_use(caller, lease_owner(id, now()).value_or(UserId()));
    if (id == kv::LeaseId() || settings_.feature_level < 8) continue;
    for (const auto& [key, state] : present_) {
      allowed &=
          state.lease != id || current.allows(caller, kv::Right::kWrite, kv::KeyRange::of_key(key));
    }
  }
  const auto* revoke = std::get_if<kv::RevokeLease>(&command.body);
  if (revoke != nullptr && has_lease(revoke->id)) {
    allowed &= current.allows_end(caller, *lease_owner(revoke->id, now()));
  }
  const auto* close = std::get_if<kv::CloseSession>(&command.body);
  if (close != nullptr && sessions_.contains(close->id)) {
    allowed &= current.allows_end(caller, sessions_.at(close->id).owner);
  }
  if (!command.session || !sessions_.contains(command.session->session)) return allowed;
  const Session& session = sessions_.at(command.session->session);
  allowed &= current.allows_use(caller, session.owner);
  if (command.session->sequence != session.last_sequence || !session.answer) return allowed;
  for (const kv::ItemRef& shown : items_shown(*session.answer)) {
    allowed &= !shown || current.allows_read(caller, shown->key());
  }
  return allowed && current.allows_use(caller, session.last_writer);
}

}  // namespace anchor::sim
