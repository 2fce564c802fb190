#include "core/kv/tables/compression.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

std::uint64_t number_of_held(const Compression::Held& held) {
  return held.dictionary->number();
}

bool are_valid_prefixes(const std::vector<std::string>& prefixes) {
  return prefixes.size() <= Compression::kExcludedMost && std::ranges::all_of(prefixes, valid_key);
}

}  // namespace

SharedDictionary Compression::find(std::uint64_t number) const {
  const auto found = std::ranges::find(held_, number, number_of_held);
  return found == held_.end() ? nullptr : found->dictionary;
}

SharedDictionary Compression::current() const {
  if (held_.empty() || is_retired(number_of_held(held_.back()))) return nullptr;
  return held_.back().dictionary;
}

bool Compression::excludes(std::string_view key) const {
  return std::ranges::any_of(rules_.excluded,
                             [key](const std::string& prefix) { return key.starts_with(prefix); });
}

const Compression::Held* Compression::in_the_way() const {
  if (held_.size() < kHeldMost || current()) return nullptr;
  return &*std::ranges::min_element(held_, {}, &Held::items);
}

bool Compression::is_unused(const Held& held, Revision compacted) const {
  return held.items == 0 && held.last_undo <= compacted && held.dictionary != current();
}

std::uint64_t Compression::items() const {
  std::uint64_t sum = 0;
  for (const Held& each : held_) sum += each.items;
  return sum;
}

std::uint64_t Compression::dictionary_bytes() const {
  std::uint64_t sum = 0;
  for (const Held& each : held_) sum += each.dictionary->bytes().size();
  return sum;
}

// --- Changes ------------------------------------------------------------------------------------

bool Compression::add(std::uint64_t number, ByteView bytes) {
  if (number != rules_.next_number || !has_room() || bytes.size() > kDictionaryBytes) return false;
  held_.push_back({std::make_shared<const Dictionary>(static_cast<std::uint32_t>(number), bytes)});
  ++rules_.next_number;
  if (held_.size() > kUsableMost) {
    rules_.first_usable =
        std::max(rules_.first_usable, number_of_held(held_[held_.size() - kUsableMost]));
  }
  return true;
}

bool Compression::drop(std::uint64_t number, Revision compacted) {
  const auto found = std::ranges::find(held_, number, number_of_held);
  if (found == held_.end() || !is_unused(*found, compacted)) return false;
  held_.erase(found);
  return true;
}

bool Compression::exclude(std::vector<std::string> prefixes, Revision now) {
  if (!are_valid_prefixes(prefixes)) return false;
  if (!std::ranges::all_of(prefixes, [this](const std::string& each) { return excludes(each); }))
    retire_all(now);
  std::ranges::sort(prefixes);
  prefixes.erase(std::ranges::unique(prefixes).begin(), prefixes.end());
  rules_.excluded = std::move(prefixes);
  return true;
}

// Skips a number, which a training may have taken.
void Compression::retire_all(Revision now) {
  rules_.first_usable = ++rules_.next_number;
  rules_.retired_at = now;
}

void Compression::drop_all() {
  held_.clear();
  saved_bytes_ = shares_ = 0;
}

Compression::Held& Compression::holder_of(const Item& item) {
  const auto found = std::ranges::find(held_, item.dictionary()->number(), number_of_held);
  ANCHOR_ASSERT(found != held_.end(), "a dictionary is held while values need it");
  return *found;
}

void Compression::tally(const Item& item, int sign) {
  holder_of(item).items += sign;
  saved_bytes_ += sign * item.saved_bytes();
  shares_ += sign * share_of(item);
}

// --- Snapshots and digests ----------------------------------------------------------------------

bool Compression::restore(Rules rules) {
  if (!held_.empty() || !are_valid_prefixes(rules.excluded) ||
      rules.first_usable > rules.next_number) {
    return false;
  }
  rules_ = std::move(rules);
  return true;
}

bool Compression::restore(std::uint64_t number, ByteView bytes) {
  const std::uint64_t last = held_.empty() ? 0 : number_of_held(held_.back());
  if (number <= last || number >= rules_.next_number || number > UINT32_MAX ||
      held_.size() == kHeldMost || bytes.size() > kDictionaryBytes) {
    return false;
  }
  held_.push_back({std::make_shared<const Dictionary>(static_cast<std::uint32_t>(number), bytes)});
  return true;
}

std::uint64_t Compression::share_of(const Item& item) {
  return item.is_compressed() ? mix64(CompressedValue(item.stored_value()).checksum()) : 0;
}

std::uint64_t Compression::digest() const {
  std::uint64_t sum = 0;
  for (const Held& each : held_) sum += mix64(each.dictionary->hash() ^ number_of_held(each));
  return digest_with(sum, shares_);
}

std::uint64_t Compression::recomputed_digest(std::uint64_t shares) const {
  std::uint64_t sum = 0;
  for (const Held& each : held_)
    sum += mix64(hash_bytes(each.dictionary->bytes().view()) ^ number_of_held(each));
  return digest_with(sum, shares);
}

std::uint64_t Compression::digest_with(std::uint64_t dictionaries, std::uint64_t shares) const {
  std::uint64_t digest = mix64(mix64(dictionaries) ^ shares);
  for (const std::uint64_t number :
       {rules_.next_number, rules_.first_usable, rules_.retired_at.value()}) {
    digest = mix64(digest ^ number);
  }
  for (const std::string& prefix : rules_.excluded) digest = hash_bytes(as_bytes(prefix), digest);
  return digest;
}

}  // namespace anchor::kv
