#include "io/import/key_set.h"

#include <algorithm>
#include <set>

#include "core/base/text.h"
#include "core/kv/store/store_restorer.h"
#include "io/compression/dictionary_training.h"
#include "io/etcd/etcd_rights.h"
#include "io/text/json_bytes.h"

namespace anchor::io {

void KeySet::set_origin(Origin origin) {
  std::vector<kv::SetPrefixQuota> renamed;
  for (const kv::SetPrefixQuota& quota : origin.quotas.of_prefixes) {
    if (!quota.prefix.starts_with(renaming_.strip) && !renaming_.strip.starts_with(quota.prefix))
      continue;
    const auto prefix =
        std::string(quota.prefix).replace(0, renaming_.strip.size(), renaming_.prefix);
    if (prefix.empty() || prefix.size() > kv::Quotas::kPrefixBytes) {
      note("left out the quota of " + in_quotes(quota.prefix) +
           ", because its new prefix would be empty or too long");
    } else {
      renamed.push_back({prefix, quota.bytes, quota.keys});
    }
  }
  origin.quotas.of_prefixes = std::move(renamed);
  origin_ = std::move(origin);
}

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
  const auto& compressor =
      compressor_ && !compression_.excludes(name) ? compressor_ : retired_compressor_;
  kv::StoredValue stored{as_bytes(value)};
  const auto compressed = compressor ? compressor->compress(name, stored.bytes) : std::nullopt;
  if (compressed) stored = {compressed->view(), compressor->dictionary()};
  if (keys_.put(kv::Item::create_stored(name, std::move(stored), fields)))
    note("a key occurs again; its last value is used");
  reach(fields.mod_revision);
  return {};
}

bool KeySet::may_compress() const {
  return allows_compression_ && origin_ && origin_->settings.has(kv::Capability::kCompression);
}

void KeySet::begin_compression(const std::map<std::string_view, std::string_view>& samples) {
  if (!compression_.restore({.excluded = origin_->excluded})) return;
  const auto add_dictionary = [this](ByteView bytes) {
    ANCHOR_ASSERT(compression_.add(compression_.rules().next_number, bytes));
    return std::make_shared<ValueCompressor>(compression_.current());
  };
  if (origin_->retired_dictionary) {
    retired_compressor_ = add_dictionary(as_bytes(*origin_->retired_dictionary));
    compression_.retire_all({});
  }
  if (!origin_->settings.compresses()) return;
  kv::Store store;
  for (const auto& [key, value] : samples) {
    if (!compression_.excludes(key))
      store.apply(kv::Put{std::string(key), Bytes::copy_of(value), {}});
  }
  if (const auto trained = train_dictionary(store, Training::kForManyMore))
    compressor_ = add_dictionary(trained->bytes.view());
}

Result<void> KeySet::restore_compression(kv::Store::Restorer& restorer) const {
  kv::Compression::Rules rules = compression_.rules();
  rules.excluded = origin_->excluded;
  Result<void> done = restorer.set_compression(std::move(rules));
  for (const kv::Compression::Held& held : compression_.held()) {
    if (done)
      done = restorer.add_dictionary(held.dictionary->number(), held.dictionary->bytes().view());
  }
  return done;
}

kv::LeaseId KeySet::lease(std::uint64_t source_id, std::uint64_t ttl_ms) {
  const auto [known, added] = source_leases_.try_emplace(source_id);
  if (!added) return known->second;
  return known->second = leases_.grant(limited_ttl(ttl_ms), /*of_key=*/false);
}

kv::LeaseId KeySet::etcd_lease(std::int64_t etcd_id, std::uint64_t ttl_ms) {
  const kv::LeaseId id = kv::lease_of_etcd_id(etcd_id);
  if (id == kv::LeaseId() || leases_.find(id)) {
    note("a lease got a new id, so its holder cannot renew it: its id is taken");
    return lease(static_cast<std::uint64_t>(etcd_id), ttl_ms);
  }
  leases_.grant_with_id(id, limited_ttl(ttl_ms), kv::kUnknownHolder);
  return id;
}

bool KeySet::take_leases(kv::Leases leases) {
  if (leases_.size() > 0 || without_users_ || !origin_) return false;
  leases_ = std::move(leases);
  return true;
}

void KeySet::skip_ids(std::uint64_t count) {
  leases_.restore_next_id(kv::LeaseId(leases_.next_id().value() + count));
  if (origin_) origin_->next_session = kv::SessionId(origin_->next_session.value() + count);
}

Duration KeySet::limited_ttl(std::uint64_t ttl_ms) {
  const auto limited =
      std::clamp<std::uint64_t>(ttl_ms, kv::kLeaseTtlLeast / 1ms, kv::kLeaseTtlMost / 1ms);
  if (limited != ttl_ms) note("changed the TTL of a lease to fit between 1 second and 366 days");
  return std::chrono::milliseconds(limited);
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

std::optional<std::string> KeySet::note_on_compact() const {
  std::vector<std::string> names;
  for (const auto& [name, user] : access_->users()) {
    if (!origin_ && !access_->grants(*user, kv::Right::kOperate)) names.push_back(name);
  }
  if (names.empty()) return std::nullopt;
  return "in anchor, Compact needs the 'operate' permission, which these users lack: " +
         some_names(names);
}

std::vector<std::string> KeySet::notes() const {
  std::vector<std::string> texts;
  for (const auto& [text, count] : notes_)
    texts.push_back(count == 1 ? text : text + " (" + std::to_string(count) + " times)");
  return texts;
}

Result<void> KeySet::check_access() const {
  if (!access_) return std::unexpected(access_.error());
  if (access_->version() == 0) return {};
  if (renaming_.strip.empty() && renaming_.prefix.empty()) return {};
  return failure("the roles name keys that --strip or --prefix would rename");
}

Result<kv::Store> KeySet::to_store(kv::Settings settings) const {
  const auto is_older = [](const kv::Settings& of) { return of.feature_level < kv::kLowestLevel; };
  if (origin_ && is_older(origin_->settings) && !is_older(settings)) settings.compression = 0;
  if (origin_ && !origin_->quotas.empty() && !settings.has(kv::Capability::kQuotas))
    return failure("the source has quotas, which need level 8; leave out --feature-level");
  return to_store_with_exactly(settings);
}

Result<kv::Store> KeySet::to_store_with_exactly(const kv::Settings& settings) const {
  if (const auto fits = check_access(); !fits) {
    return failure(fits.error().message +
                   ". Correct that, or use --without-users for a cluster that is open to everyone");
  }
  if (revision_.value() > kLastNumber / 2) return failure("the source's revision is too high");
  kv::Store::Restorer restorer({.revision = revision_,
                                .compacted = revision_,
                                .next_lease = leases_.next_id(),
                                .next_session = origin_ ? origin_->next_session : kv::SessionId(1),
                                .settings = settings});
  if (origin_ && settings.has(kv::Capability::kCompression)) {
    TRY(restore_compression(restorer));
  }
  // A lease that exists only for its key is left out if the key was skipped or replaced.
  std::set<kv::LeaseId> unused;
  for (auto at = leases_.table().tree().begin(); at.valid(); at.next()) {
    if (const auto lease = kv::Leases::lease_of(*at.item()); lease->of_key)
      unused.insert(lease->id);
  }
  for (auto at = keys_.begin(); at.valid(); at.next()) {
    unused.erase(at.item()->lease());
    if (const auto added = restorer.add(at.item()); !added)
      return error_at(in_quotes(at.item()->key()), added.error());
  }
  for (auto at = leases_.table().tree().begin(); at.valid(); at.next()) {
    if (unused.contains(kv::Leases::lease_of(*at.item())->id)) continue;
    TRY(restorer.add_lease(at.item()));
  }
  for (auto at = access_->records().begin(); at.valid(); at.next())
    restorer.add_access_record(at.item());
  if (origin_ && settings.has(kv::Capability::kQuotas)) {
    kv::QuotaList quotas = origin_->quotas;
    std::erase_if(quotas.of_users, [this](const kv::SetUserQuota& quota) {
      return access_->find_user(quota.user) == nullptr;
    });
    TRY(restorer.set_quotas(std::move(quotas)));
  }
  return restorer.finish();
}

}  // namespace anchor::io
