#include "core/kv/tables/leases.h"

#include <utility>

#include "core/base/assert.h"

namespace anchor::kv {
namespace {

// A lease's record has the TTL, the flag `of_key`, and the serial if a client has chosen the id.
constexpr std::size_t kLeaseBytes = kNumberBytes + 1;

static_assert(kNumberBytes == Item::kLeaseBytes);
std::string place_of(LeaseId id, std::string_view key) {
  std::string place;
  append_number(place, id.value());
  return place.append(key);
}

std::string lease_record(Duration ttl, bool of_key) {
  std::string value;
  append_number(value, static_cast<std::uint64_t>(ttl.count()));
  value.push_back(of_key ? '\1' : '\0');
  return value;
}

}  // namespace

LeaseId Leases::grant(Duration ttl, bool of_key, UserId owner) {
  return LeaseId(table_.add(lease_record(ttl, of_key), owner));
}

void Leases::grant_with_id(LeaseId id, Duration ttl, UserId owner) {
  std::string value = lease_record(ttl, false);
  append_number(value, table_.take_number());
  table_.set(id.value(), value, {owner});
}

std::optional<Lease> Leases::lease_of(const Item& item) {
  const std::string_view value = as_text(item.stored_value());
  const bool chosen = value.size() == kLeaseBytes + kNumberBytes;
  if (item.key().size() != kNumberBytes || (value.size() != kLeaseBytes && !chosen)) {
    return std::nullopt;
  }
  const char of_key = value[kNumberBytes];
  if (of_key != '\0' && (of_key != '\1' || chosen)) return std::nullopt;
  return Lease{.id = LeaseId(NumberedTable::number_of(item)),
               .ttl = Duration(static_cast<Duration::rep>(number_at(value))),
               .of_key = of_key == '\1',
               .owner = Ownership::of(item).owner,
               .serial = LeaseId(number_at(chosen ? value.substr(kLeaseBytes) : item.key()))};
}

std::optional<Lease> Leases::find(LeaseId id) const {
  if (id == LeaseId()) return std::nullopt;  // as for most keys
  const ItemRef* item = table_.find(id.value());
  return item == nullptr ? std::nullopt : lease_of(**item);
}

std::size_t Leases::key_count(LeaseId id) const {
  const bool last = id.value() == UINT64_MAX;
  return (last ? keys_.size() : keys_.rank(place_of(id.next(), {}))) - keys_.rank(place_of(id, {}));
}

std::vector<std::string> Leases::keys(LeaseId id, std::string_view from, std::size_t most) const {
  std::vector<std::string> found;
  for (auto at = keys_.lower_bound(place_of(id, from)); at.valid() && found.size() < most;
       at.next()) {
    if (at.item()->lease() != id) break;
    found.emplace_back(at.item()->key());
  }
  return found;
}

std::uint64_t Leases::key_count_of(UserId owner) const {
  const auto found = keys_by_owner_.find(owner);
  return found == keys_by_owner_.end() ? 0 : static_cast<std::uint64_t>(found->second);
}

void Leases::count_keys(UserId owner, std::int64_t change) {
  auto& count = keys_by_owner_[owner];
  count += change;
  if (count == 0) keys_by_owner_.erase(owner);
}

bool Leases::erase(LeaseId id) {
  ANCHOR_ASSERT(key_count(id) == 0);
  return table_.erase(id.value());
}

void Leases::replace_key(const ItemRef& before, const ItemRef& after) {
  const LeaseId from = before ? before->lease() : LeaseId();
  const LeaseId to = after ? after->lease() : LeaseId();
  if (to != LeaseId()) keys_.put(after);
  if (from == to) return;
  if (to != LeaseId()) key_bytes_ += key_bytes(after->key().size());
  if (const auto joined = find(to)) count_keys(joined->owner, 1);
  if (from == LeaseId()) return;
  const ItemRef left = keys_.erase(before->key_after(Item::kLeaseBytes));
  ANCHOR_ASSERT(static_cast<bool>(left));
  key_bytes_ -= key_bytes(before->key().size());
  const auto lease = find(from);
  if (lease) count_keys(lease->owner, -1);
  if (lease && lease->of_key && key_count(from) == 0) erase(from);
}

bool Leases::sound() const {
  std::size_t of_one_key = 0;
  for (auto at = keys_.begin(); at.valid(); at.next()) {
    const auto lease = find(at.item()->lease());
    if (!lease) return false;
    of_one_key += lease->of_key ? 1 : 0;
    if (lease->of_key && key_count(lease->id) != 1) return false;
  }
  for (auto at = table_.tree().begin(); at.valid(); at.next()) {
    of_one_key -= lease_of(*at.item())->of_key ? 1 : 0;
  }
  return of_one_key == 0;
}

bool Leases::restore(ItemRef item) {
  const auto lease = lease_of(*item);
  const bool restored = lease && lease->ttl > Duration() && lease->serial < next_id() &&
                        table_.restore(std::move(item), lease->serial != lease->id);
  if (restored) count_keys(lease->owner, static_cast<std::int64_t>(key_count(lease->id)));
  return restored;
}

}  // namespace anchor::kv
