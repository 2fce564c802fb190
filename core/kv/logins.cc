#include "core/kv/logins.h"

#include <utility>

#include "core/kv/access.h"

namespace anchor::kv {

std::uint64_t Logins::add(const LogIn& login, const Caller& caller) {
  constexpr int kDroppedPerLogin = 16;
  for (int dropped = 0; dropped < kDroppedPerLogin && table_.size() > 0; ++dropped) {
    const ItemRef oldest = table_.tree().begin().item();
    if (table_.size() < kMaxCount && number_at(as_text(oldest->value())) > login.now_s) break;
    table_.erase(NumberedTable::number_of(*oldest));
  }
  std::string value;
  append_number(value, login.expires_s);
  append_number(value, caller.credential);
  return table_.add(value + login.token_hash, caller.user);
}

std::optional<Caller> Logins::find(std::uint64_t number, std::string_view token_hash,
                                   std::uint64_t now_s) const {
  const ItemRef* item = table_.find(number);
  if (item == nullptr || token_hash.size() != kTokenHashBytes) return std::nullopt;
  const std::string_view value = as_text((*item)->value());
  if (number_at(value) <= now_s || !same_hash(value.substr(2 * kNumberBytes), token_hash)) {
    return std::nullopt;
  }
  return Caller{Ownership::of(**item).owner, number_at(value.substr(kNumberBytes))};
}

bool Logins::restore(ItemRef item) {
  if (item->key().size() != kNumberBytes ||
      item->value().size() != 2 * kNumberBytes + kTokenHashBytes) {
    return false;
  }
  const std::uint64_t number = NumberedTable::number_of(*item);
  if (number < table_.next() || table_.size() == kMaxCount) return false;
  table_.restore_next(number + 1);
  return table_.restore(std::move(item));
}

}  // namespace anchor::kv
