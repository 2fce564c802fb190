#include "sim/actors/quota_operator.h"

#include <array>
#include <iterator>
#include <string>
#include <utility>

namespace anchor::sim {

void QuotaOperator::start() {
  const Duration every = mix_.quota_changes_every;
  if (every == Duration()) return;
  driver_.after(choices_.between(0us, 2 * every, Stream::kQuotas, 1), [this] {
    const Caller caller = draw(16) == 0 ? users_.caller_for(0) : users_.root();
    const std::uint64_t kind = draw(users_.any() ? 12 : 7);
    if (kind < 4) send(choose_prefix_quota(), caller);
    if (kind >= 4 && kind < 7) swap_keys();
    if (kind == 7 || kind == 8) send(choose_user_quota(), caller);
    if (kind == 9 || kind == 10) leak();
    // The caller may be anonymous, or a user that was removed.
    if (kind == 11) send(kv::RevokeLeasesOf{users_.caller_for(draw(mix_.clients)).user}, caller);
    start();
  });
}

void QuotaOperator::send(kv::CommandBody body, const Caller& caller) {
  const Server server{draw(2) == 0 ? Server::kLeader : draw(driver_.size())};
  driver_.perform(Request{server, kv::Command(std::move(body)), caller});
}

std::optional<std::uint64_t> QuotaOperator::limit_near(std::uint64_t used, std::uint64_t step) {
  const std::uint64_t kind = draw(8);
  if (kind < 2) return std::nullopt;
  if (kind < 4) return kv::kUnlimited;
  return used - std::min(used, step) + draw(4 * step);
}

// Some of these prefixes overlap, and the empty one is invalid.
kv::SetPrefixQuota QuotaOperator::choose_prefix_quota() {
  constexpr std::array kPrefixes{"k", "k1", "k1/", "k1-", "k2", "k3", "k6\xff", "lock/", ""};
  const std::string prefix = kPrefixes.at(draw(kPrefixes.size()));
  if (draw(4) == 0) return {prefix, kv::kUnlimited, kv::kUnlimited};
  kv::KeyAmount used;
  for (const auto& [key, size] : driver_.model().value_sizes()) {
    if (key.starts_with(prefix))
      used = {used.bytes + kv::item_bytes(key.size(), size), used.keys + 1};
  }
  const auto bytes = limit_near(used.bytes, mix_.value_bytes_most);
  return {prefix, bytes, limit_near(used.keys, 1)};
}

kv::SetUserQuota QuotaOperator::choose_user_quota() {
  const auto& users = driver_.model().rights(driver_.checker().commit_index()).users;
  const auto user = std::next(users.begin(), static_cast<std::ptrdiff_t>(draw(users.size() + 1)));
  const auto leases = limit_near(1, 1);
  return {user == users.end() ? "nobody" : user->first, leases, limit_near(1, 1)};
}

void QuotaOperator::swap_keys() {
  kv::Transaction transaction;
  for (std::uint64_t left = 1 + draw(3); left > 0; --left) {
    const std::string key = key_name(draw(mix_.keys));
    transaction.success.emplace_back(kv::DeleteOperation{
        draw(2) == 0 ? kv::KeyRange::of_key(key) : kv::KeyRange::of_prefix(key)});
  }
  for (std::uint64_t left = 1 + draw(2); left > 0; --left) {
    std::string value = "q" + std::to_string(++values_);
    value.append(draw(mix_.value_bytes_most), '.');
    transaction.success.emplace_back(
        kv::PutOperation{key_name(draw(mix_.keys)), Bytes::copy_of(value)});
  }
  send(std::move(transaction), users_.root());
}

void QuotaOperator::leak() {
  const bool of_leases = draw(2) == 0;
  const std::uint64_t limit = 10 + draw(12);
  send(kv::ChangeSettings{{{of_leases ? "lease_count" : "session_count", limit}}}, users_.root());
  for (std::uint64_t left = limit; left > 0; --left) {
    const Caller caller = draw(8) == 0 ? users_.root() : users_.caller_for(draw(mix_.clients));
    send(of_leases ? kv::CommandBody(kv::GrantLease{1s + 1ms * static_cast<int>(left)})
                   : kv::CommandBody(kv::OpenSession{}),
         caller);
  }
}

}  // namespace anchor::sim
