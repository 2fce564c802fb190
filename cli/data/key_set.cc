#include "cli/data/key_set.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/http/json_bytes.h"

namespace anchor::cli {

Result<void> KeySet::add(std::string_view key, std::string_view value,
                         const kv::Item::Fields& fields) {
  if (key.empty()) return failure("a key is empty");
  if (!key.starts_with(renaming_.strip) || (key == renaming_.strip && renaming_.prefix.empty())) {
    note("skipped a key that is not under " + in_quotes(renaming_.strip));
    return {};
  }
  const std::string name = renaming_.prefix + std::string(key.substr(renaming_.strip.size()));
  if (name.size() > kv::kKeyBytes)
    return failure("the key " + in_quotes(name) + " is longer than the limit of 4,096 bytes");
  if (value.size() > kv::kLargeValueBytes)
    return failure("the value of " + in_quotes(key) + " is larger than the limit of 1.5 MiB");
  if (keys_.put(kv::Item::create(name, as_bytes(value), fields)))
    note("a key occurs again; its last value is used");
  reach(fields.mod_revision);
  return {};
}

kv::LeaseId KeySet::lease(std::uint64_t source_id, std::uint64_t ttl_ms) {
  const auto [known, added] = source_leases_.try_emplace(source_id);
  if (!added) return known->second;
  const auto limited =
      std::clamp<std::uint64_t>(ttl_ms, kv::kLeaseTtlLeast / 1ms, kv::kLeaseTtlMost / 1ms);
  if (limited != ttl_ms) note("changed the TTL of a lease to fit between 1 second and 366 days");
  return known->second = leases_.grant(std::chrono::milliseconds(limited), /*of_key=*/false);
}

void KeySet::note(const std::string& text) {
  const auto known = std::ranges::find(notes_, text, &decltype(notes_)::value_type::first);
  // A file can cause any number of different notes.
  constexpr std::size_t kMostNotes = 100;
  if (known != notes_.end()) {
    ++known->second;
  } else if (notes_.size() < kMostNotes) {
    notes_.emplace_back(text, 1);
  }
}

std::vector<std::string> KeySet::notes() const {
  std::vector<std::string> texts;
  for (const auto& [text, count] : notes_)
    texts.push_back(count == 1 ? text : text + " (" + std::to_string(count) + " times)");
  return texts;
}

Result<kv::Store> KeySet::to_store(const kv::Settings& settings) const {
  if (revision_.value() > io::kLastNumber / 2) return failure("the source's revision is too high");
  kv::Store::Restorer restorer({.revision = revision_,
                                .compacted = revision_,
                                .next_lease = leases_.next_id(),
                                .next_session = kv::SessionId(1),
                                .settings = settings});
  for (auto at = keys_.begin(); at.valid(); at.next()) {
    if (!settings.has(kv::Capability::kExtendedCommands) &&
        at.item()->value().size() > kv::kValueBytes) {
      return failure("the value of " + in_quotes(at.item()->key()) +
                     " is larger than 1 MiB, which needs feature level 4");
    }
    if (const auto added = restorer.add(at.item()); !added)
      return error_at(in_quotes(at.item()->key()), added.error());
  }
  for (auto at = leases_.table().tree().begin(); at.valid(); at.next()) {
    if (const auto added = restorer.add_lease(at.item()); !added)
      return std::unexpected(added.error());
  }
  return restorer.finish();
}

}  // namespace anchor::cli
