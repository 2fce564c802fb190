#include "core/kv/users/logins.h"

#include <utility>

#include "core/kv/users/access.h"

namespace anchor::kv {
namespace {

std::string expiry_key(std::uint64_t expires_s, std::uint64_t number) {
  std::string key;
  append_number(key, expires_s);
  append_number(key, number);
  return key;
}

}  // namespace

std::uint64_t Logins::add(const LogIn& login, const Caller& caller, Order order) {
  constexpr int kDroppedPerLogin = 16;
  for (int dropped = 0; dropped < kDroppedPerLogin && table_.size() > 0; ++dropped) {
    const std::uint64_t first =
        order == Order::kByAge ? NumberedTable::number_of(*table_.tree().begin().item())
                               : number_at(by_expiry_.begin().item()->key().substr(kNumberBytes));
    if (table_.size() < kMaxCount && expires_s(first) > login.now_s) break;
    drop(first);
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
  by_expiry_.put(Item::create(expiry_key(login.expires_s, number), {}, {}));
}

void Logins::drop(std::uint64_t number) {
  by_expiry_.erase(expiry_key(expires_s(number), number));
  table_.erase(number);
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
  by_expiry_.put(Item::create(expiry_key(expires_s(number), number), {}, {}));
  return true;
}

}  // namespace anchor::kv
