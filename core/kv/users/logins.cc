#include "core/kv/users/logins.h"

#include <initializer_list>
#include <utility>

#include "core/kv/users/access.h"

namespace anchor::kv {
namespace {

std::string login_index_key(std::initializer_list<std::uint64_t> numbers) {
  std::string key;
  for (const std::uint64_t number : numbers) append_number(key, number);
  return key;
}

std::uint64_t last_number_in_key(const Tree::Cursor& at) {
  const std::string_view key = at.item()->key();
  return number_at(key.substr(key.size() - kNumberBytes));
}

}  // namespace

std::uint64_t Logins::add(const LogIn& login, const Caller& caller, Order order) {
  constexpr int kDroppedPerLogin = 16;
  for (int dropped = 0; dropped < kDroppedPerLogin && table_.size() > 0; ++dropped) {
    const std::uint64_t first =
        last_number_in_key((order == Order::kByAge ? table_.tree() : by_expiry_).begin());
    const bool has_expired = expires_s(first) <= login.now_s;
    if (!has_expired && table_.size() < kMaxCount) break;
    drop(!has_expired && order == Order::kByShare ? first_of_largest_share() : first);
  }
  const std::uint64_t number = table_.take_number();
  store(number, login, caller);
  return number;
}

bool Logins::renew(const LogIn& login, const Caller& caller) {
  if (find(login.renews, login.token_hash, login.now_s) != caller) return false;
  if (expires_s(login.renews) >= login.expires_s) return true;
  drop(login.renews);
  store(login.renews, login, caller);
  return true;
}

void Logins::store(std::uint64_t number, const LogIn& login, const Caller& caller) {
  std::string value;
  append_number(value, login.expires_s);
  append_number(value, caller.credential);
  table_.set(number, value + login.token_hash, {.owner = caller.user});
  index(number);
}

void Logins::index(std::uint64_t number) {
  const UserId user = user_of(number);
  const std::uint64_t expiry = expires_s(number);
  const std::size_t count = table_.held_by(user).count;
  by_expiry_.put(Item::create(login_index_key({expiry, number}), {}, {}));
  by_user_.put(Item::create(login_index_key({user.value(), expiry, number}), {}, {}));
  recount(user, count - 1, count);
}

void Logins::drop(std::uint64_t number) {
  const UserId user = user_of(number);
  const std::uint64_t expiry = expires_s(number);
  const std::size_t count = table_.held_by(user).count;
  by_expiry_.erase(login_index_key({expiry, number}));
  by_user_.erase(login_index_key({user.value(), expiry, number}));
  recount(user, count, count - 1);
  table_.erase(number);
}

UserId Logins::user_of(std::uint64_t number) const {
  return Ownership::of(**table_.find(number)).owner;
}

std::size_t Logins::unexpired_count(std::uint64_t now_s) const {
  return table_.size() - by_expiry_.rank(login_index_key({now_s + 1}));
}

void Logins::recount(UserId user, std::size_t before, std::size_t after) {
  if (after > 0) shares_.put(Item::create(login_index_key({after, user.value()}), {}, {}));
  shares_.erase(login_index_key({before, user.value()}));
}

std::uint64_t Logins::first_of_largest_share() const {
  const std::uint64_t user = last_number_in_key(shares_.last());
  return last_number_in_key(by_user_.lower_bound(login_index_key({user})));
}

std::uint64_t Logins::expires_s(std::uint64_t number) const {
  return number_at(as_text((*table_.find(number))->stored_value()));
}

std::optional<Caller> Logins::find(std::uint64_t number, std::string_view token_hash,
                                   std::uint64_t now_s) const {
  const ItemRef* item = table_.find(number);
  if (item == nullptr || token_hash.size() != kTokenHashBytes) return std::nullopt;
  const std::string_view value = as_text((*item)->stored_value());
  if (number_at(value) <= now_s || !same_hash(value.substr(2 * kNumberBytes), token_hash)) {
    return std::nullopt;
  }
  return Caller{Ownership::of(**item).owner, number_at(value.substr(kNumberBytes))};
}

bool Logins::restore(ItemRef item) {
  if (item->key().size() != kNumberBytes ||
      item->stored_value().size() != 2 * kNumberBytes + kTokenHashBytes) {
    return false;
  }
  const std::uint64_t number = NumberedTable::number_of(*item);
  if (number < table_.next() || table_.size() == kMaxCount) return false;
  table_.restore_next(number + 1);
  if (!table_.restore(std::move(item))) return false;
  index(number);
  return true;
}

}  // namespace anchor::kv
