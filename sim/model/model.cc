#include "sim/model/model.h"

#include <algorithm>
#include <utility>

#include "core/kv/keys/history.h"

namespace anchor::sim {
namespace {

using enum kv::QuotaExceeded::Resource;

bool is_of_level_eight(const kv::CommandBody& body) {
  const auto* change = std::get_if<kv::ChangeCompression>(&body);
  if (change != nullptr) return change->added.size() + change->removed.size() > 0;
  return std::holds_alternative<kv::DropHistory>(body) ||
         std::holds_alternative<kv::SetPrefixQuota>(body) ||
         std::holds_alternative<kv::SetUserQuota>(body) ||
         std::holds_alternative<kv::RevokeLeasesOf>(body);
}

}  // namespace

bool is_valid(const kv::ChangeSettings& change, const kv::Settings& before) {
  std::uint64_t level = before.feature_level;
  for (const auto& [name, value] : change.values) level = name == "feature_level" ? value : level;
  return std::ranges::all_of(change.values, [&](const kv::SettingValue& wanted) {
    const auto setting = std::ranges::find(kv::kSettings, wanted.name, &kv::Setting::name);
    return setting != kv::kSettings.end() && setting->level <= level &&
           wanted.value <= setting->most &&
           wanted.value >=
               (wanted.name == "feature_level" ? before.feature_level : setting->least) &&
           std::ranges::count(change.values, wanted.name, &kv::SettingValue::name) == 1;
  });
}

kv::ItemRef Model::as_item(const std::string& key, const KeyValue& state) {
  return kv::Item::create(key, state.value.view(),
                          {.create_revision = state.create_revision,
                           .mod_revision = state.mod_revision,
                           .version = state.version,
                           .lease = state.lease});
}

Model Model::restored(raft::Index first, std::uint64_t gap) const {
  Model model;
  const kv::Revision revision = states_.back().revision + gap;
  model.states_.resize(first.value());
  model.states_.push_back({.revision = revision, .compacted = revision});
  model.changed_keys_.resize(revision.value() + 1);
  model.present_ = present_;
  for (const auto& [key, state] : present_) model.keys_[key] = {{first, state}};
  model.leases_ = leases_;
  for (const auto& [id, lease] : leases_)
    model.lease_records_[id] = {{.owner = {}, .granted = first}};
  model.next_lease_ = next_lease_ + gap;
  model.next_session_ = next_session_ + gap;
  model.settings_ = settings_;
  model.prefix_quotas_ = prefix_quotas_;
  return model;
}

// --- Commands -----------------------------------------------------------------------------------

kv::CommandResult Model::apply(const Bytes* command, raft::Term term) {
  states_.push_back(states_.back());
  if (command == nullptr) return kv::InvalidCommand{};
  auto decoded = kv::decode_command(*command);
  if (!decoded) return kv::InvalidCommand{};
  const auto* expire = std::get_if<kv::ExpireLeases>(&decoded->body);
  if (expire != nullptr && expire->term != term.value()) return kv::InvalidCommand{};
  const auto* change = std::get_if<kv::ChangeAccess>(&decoded->body);
  if (change != nullptr &&
      settings_.feature_level < (change->is_of_own_credential() || change->is_of_etcd() ? 5 : 2)) {
    return kv::InvalidCommand{};
  }
  const auto* login = std::get_if<kv::LogIn>(&decoded->body);
  if (login != nullptr && login->renews != 0 && settings_.feature_level < 5) {
    return kv::InvalidCommand{};
  }
  if (!has_etcd_level() && is_of_etcd_level(decoded->body)) return kv::InvalidCommand{};
  if (settings_.feature_level < 8 && is_of_level_eight(decoded->body)) return kv::InvalidCommand{};
  if (!rights(now()).allows(*decoded) || !owners_allow(*decoded)) return kv::Denied{};
  if (auto refusal = expand_puts(decoded->body)) return *std::move(refusal);
  user_ = rights(now()).enabled ? decoded->caller.user : UserId();
  writer_ = settings_.feature_level > 1 ? decoded->caller.user : UserId();
  if (decoded->session) return run_in_session(*decoded->session, decoded->body);
  if (change != nullptr) return change_access(*change, decoded->caller);
  return login != nullptr ? log_in(*login, decoded->caller) : run(decoded->body);
}

kv::CommandResult Model::run(const kv::CommandBody& body) {
  if (const auto* command = std::get_if<kv::Put>(&body)) return put(*command);
  if (const auto* command = std::get_if<kv::Delete>(&body)) return erase(*command);
  if (const auto* command = std::get_if<kv::Transaction>(&body)) return transact(*command);
  if (const auto* command = std::get_if<kv::DeleteRange>(&body)) {
    const std::uint64_t deleted = erase_range(command->range);
    return kv::RangeDeleted{finish(), deleted};
  }
  if (const auto* command = std::get_if<kv::ChangeSettings>(&body)) {
    if (!is_valid(*command, settings_)) return kv::InvalidCommand{};
    const bool compressed = has_compression_level() && settings_.compression != 0;
    for (const auto& [name, value] : command->values)
      settings_.*std::ranges::find(kv::kSettings, name, &kv::Setting::name)->value = value;
    if (compressed && settings_.compression == 0) retire_dictionaries();
    limit_history();
    return kv::SettingsChanged{settings_};
  }
  if (auto result = run_for_compression(body)) return *std::move(result);
  if (const auto* command = std::get_if<kv::Compact>(&body)) return compact(*command);
  if (const auto* command = std::get_if<kv::DropHistory>(&body)) return drop_history(*command);
  if (const auto* command = std::get_if<kv::GrantLease>(&body)) return grant(*command);
  if (const auto* command = std::get_if<kv::RevokeLease>(&body)) return revoke(*command);
  if (const auto* command = std::get_if<kv::RevokeLeasesOf>(&body)) return revoke(*command);
  if (const auto* command = std::get_if<kv::SetPrefixQuota>(&body)) return set_quota(*command);
  if (const auto* command = std::get_if<kv::SetUserQuota>(&body)) return set_quota(*command);
  if (const auto* command = std::get_if<kv::ExpireLeases>(&body)) return expire(*command);
  if (const auto* command = std::get_if<kv::ExpireSessions>(&body)) return expire(*command);
  if (const auto* command = std::get_if<kv::CloseSession>(&body)) {
    if (command->id == kv::SessionId() || command->id >= next_session_) return kv::SessionUnknown{};
    if (sessions_.erase(command->id) == 0) return kv::SessionExpired{};
    return kv::SessionClosed{};
  }
  if (const auto* check = std::get_if<kv::CheckDigest>(&body)) {
    digest_check_ = check->number;
    return kv::DigestNoted{check->number, 0};
  }
  // Each replica compares its own digest with the majority's. The model assumes that they agree.
  if (const auto* judged = std::get_if<kv::JudgeDigest>(&body)) {
    const bool current = judged->number == digest_check_;
    if (!current) return kv::DigestJudged{kv::DigestVerdict::kObsolete};
    return kv::DigestJudged{judged->digest ? kv::DigestVerdict::kAgrees
                                           : kv::DigestVerdict::kNoMajority};
  }
  if (auto refusal = refuse_one_more(kSessions)) return *std::move(refusal);
  if (size_bytes() >= settings_.quota_bytes) return kv::OverQuota{states_.back().revision};
  sessions_[next_session_] = {.owner = user_};
  const kv::SessionId id = next_session_;
  ++next_session_;
  return kv::SessionOpened{id, std::chrono::milliseconds(settings_.session_ttl_ms)};
}

kv::CommandResult Model::run_in_session(const kv::SessionWrite& write,
                                        const kv::CommandBody& body) {
  // The other commands change no keys and are not allowed in a session.
  constexpr std::size_t kLastThatWrites = 3;
  if (body.index() > kLastThatWrites) return kv::InvalidCommand{};
  const auto* transaction = std::get_if<kv::Transaction>(&body);
  if (transaction != nullptr && has_view_or_nesting(*transaction)) return kv::InvalidCommand{};
  if (write.session == kv::SessionId() || write.session >= next_session_) {
    return kv::SessionUnknown{};
  }
  const auto session = sessions_.find(write.session);
  if (session == sessions_.end()) return kv::SessionExpired{};
  auto& [last, answer, answer_bytes, owner, last_writer] = session->second;
  if (write.sequence == last && answer) return *answer;
  if (write.sequence != last + 1) return kv::SessionOutOfOrder{last};
  const auto [before, after] = growth_in_session(body);
  constexpr std::uint64_t kSmall = 4096;
  if (!has_room(before + answer_bytes + kSmall, after)) {
    return kv::OverQuota{states_.back().revision};
  }
  kv::CommandResult result = run(body);
  if (std::holds_alternative<kv::OverQuota>(result) ||
      std::holds_alternative<kv::ResultTooLarge>(result) ||
      std::holds_alternative<kv::LeaseUnknown>(result) ||
      std::holds_alternative<kv::LeasesFull>(result) || std::holds_alternative<kv::Unmet>(result) ||
      std::holds_alternative<kv::QuotaExceeded>(result) ||
      std::holds_alternative<kv::InvalidCommand>(result)) {
    return result;
  }
  last = write.sequence;
  last_writer = writer_;
  answer = result;
  answer_bytes = kv::encode_result(result).size();
  return result;
}

bool Model::meets(const kv::Condition& condition, const std::optional<KeyValue>& state) {
  if (std::holds_alternative<kv::IfAbsent>(condition)) return !state;
  if (std::holds_alternative<kv::IfPresent>(condition)) return state.has_value();
  if (const auto* wanted = std::get_if<kv::IfModRevision>(&condition)) {
    return state && state->mod_revision == wanted->revision;
  }
  return true;
}

kv::CommandResult Model::put(const kv::Put& put) {
  const bool own = put.ttl != Duration();
  if (!is_valid(put)) return kv::InvalidCommand{};
  const auto before = find(put.key);
  if (!meets(put.condition, before)) {
    return kv::ConditionFailed{states_.back().revision,
                               before ? before->mod_revision : kv::Revision()};
  }
  if (put.lease != kv::LeaseId() && !takes_keys(put.lease)) return kv::LeaseUnknown{};
  if (own && !has_own_lease(put.key)) {
    if (auto refusal = refuse_one_more(kLeases)) return *std::move(refusal);
  } else if (own && lease_owner(before->lease, now()) != user_) {
    if (auto exceeded = exceeded_user_quota(kLeases)) return *std::move(exceeded);
  }
  if (auto exceeded = exceeded_quota({kv::PutOperation{put.key, put.value}}))
    return *std::move(exceeded);
  const kv::ItemRef previous = item(put.key);
  const bool leased = own || put.lease != kv::LeaseId();
  if (!has_room(stored_bytes_of(put.key), stored_bytes(put.key.size(), put.value.size(), leased) +
                                              (own ? lease_bytes() : 0))) {
    return kv::OverQuota{states_.back().revision};
  }
  const kv::LeaseId lease = own ? add_lease({.ttl = put.ttl, .of_key = true}) : put.lease;
  write(put.key, put.value, lease);
  return kv::PutDone{finish(), put.want_previous ? previous : kv::ItemRef(), lease};
}

kv::CommandResult Model::erase(const kv::Delete& erase) {
  const auto before = find(erase.key);
  if (!meets(erase.condition, before)) {
    return kv::ConditionFailed{states_.back().revision,
                               before ? before->mod_revision : kv::Revision()};
  }
  const kv::ItemRef previous = item(erase.key);
  if (before) write(erase.key, std::nullopt);
  return kv::DeleteDone{.revision = finish(),
                        .deleted = before.has_value(),
                        .previous = erase.want_previous ? previous : kv::ItemRef()};
}

kv::CommandResult Model::expire(const kv::ExpireSessions& expire) {
  kv::SessionsExpired expired;
  for (const auto& [id, last] : expire.sessions) {
    const auto session = sessions_.find(id);
    if (session == sessions_.end() || session->second.last_sequence != last) continue;
    sessions_.erase(session);
    ++expired.count;
  }
  return expired;
}

// --- Leases -------------------------------------------------------------------------------------

bool Model::takes_keys(kv::LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease != leases_.end() && !lease->second.of_key;
}

kv::CommandResult Model::grant(const kv::GrantLease& grant) {
  if (!is_valid_ttl(grant.ttl)) return kv::InvalidCommand{};
  if (leases_.contains(grant.id)) return kv::Unmet{kv::Unmet::Reason::kLeaseExists};
  if (auto refusal = refuse_one_more(kLeases)) return *std::move(refusal);
  const bool chosen = grant.id != kv::LeaseId();
  if (!has_room(0, lease_bytes(chosen))) return kv::OverQuota{states_.back().revision};
  return kv::LeaseGranted{add_lease({.ttl = grant.ttl, .chosen = chosen}, grant.id), grant.ttl};
}

kv::LeaseId Model::add_lease(Lease lease, kv::LeaseId id) {
  while (leases_.contains(next_lease_)) ++next_lease_;
  lease.serial = std::exchange(next_lease_, next_lease_.next());
  if (id == kv::LeaseId()) id = lease.serial;
  leases_[id] = lease;
  lease_records_[id].push_back({.owner = user_, .granted = now()});
  return id;
}

void Model::erase_lease(kv::LeaseId id) {
  leases_.erase(id);
  lease_records_.at(id).back().ended = now();
}

kv::CommandResult Model::revoke(const kv::RevokeLease& revoke) {
  if (!leases_.contains(revoke.id)) return kv::LeaseUnknown{};
  const std::uint64_t deleted = end_lease(revoke.id);
  return kv::LeaseRevoked{finish(), deleted};
}

kv::CommandResult Model::expire(const kv::ExpireLeases& expire) {
  kv::LeasesExpired expired;
  for (const kv::LeaseId id : expire.leases) {
    if (!leases_.contains(id)) continue;
    const bool spares_new = has_etcd_level() && expire.granted_before != kv::LeaseId();
    if (spares_new && leases_.at(id).serial >= expire.granted_before) continue;
    expired.deleted += end_lease(id);
    ++expired.count;
  }
  expired.revision = finish();
  return expired;
}

std::uint64_t Model::end_lease(kv::LeaseId id) {
  std::uint64_t deleted = 0;
  for (const auto& [key, state] : range({}, now())) {
    if (state.lease != id) continue;
    write(key, std::nullopt);
    ++deleted;
  }
  erase_lease(id);
  return deleted;
}

// --- Writing ------------------------------------------------------------------------------------

void Model::write(const std::string& key, const std::optional<Bytes>& value, kv::LeaseId lease,
                  bool keeps_value) {
  const auto before = find(key);
  const kv::Revision revision = states_.back().revision.next();
  std::optional<KeyValue> after;
  if (value) {
    after = KeyValue{.value = *value,
                     .create_revision = before ? before->create_revision : revision,
                     .mod_revision = revision,
                     .version = before ? before->version + 1 : 1,
                     .lease = lease,
                     .form = keeps_value ? before->form : form_of_put(key, *value)};
  }
  if (before && before->form.dictionary != 0) replaced_forms_.push_back(before->form);
  // A lease that belongs to one key ends when the key no longer has it.
  const auto left = leases_.find(before ? before->lease : kv::LeaseId());
  if (left != leases_.end() && left->second.of_key && lease != left->first) {
    erase_lease(left->first);
  }
  changed_bytes_ += kv::kChangeBytes;
  for (const auto& state : {before, after}) {
    if (state) changed_bytes_ += key.size() + state->value.size();
  }
  keys_[key].push_back({now(), after});
  present_.erase(key);
  if (after) present_.emplace(key, *after);
  changing_keys_.push_back(key);
}

std::uint64_t Model::erase_range(const kv::KeyRange& range) {
  const KeyValues found = this->range(range, now());
  for (const auto& [key, state] : found) write(key, std::nullopt);
  return found.size();
}

kv::Revision Model::finish() {
  if (changed_bytes_ == 0) return states_.back().revision;
  ++states_.back().revision;
  history_bytes_ += changed_bytes_;
  history_.push_back({states_.back().revision, std::exchange(changed_bytes_, 0),
                      std::exchange(replaced_forms_, {})});
  changed_keys_.push_back(std::exchange(changing_keys_, {}));
  limit_history();
  return states_.back().revision;
}

void Model::limit_history() {
  const auto too_much = [&] {
    return history_.size() > settings_.history_revisions ||
           history_bytes_ > settings_.history_bytes;
  };
  const bool keeps_newest =
      has_etcd_level() && settings_.history_revisions > 0 && settings_.history_bytes > 0;
  while (history_.size() > (keeps_newest ? 1U : 0U) && too_much()) drop_oldest_revision();
}

void Model::drop_oldest_revision() {
  states_.back().compacted = history_.front().revision;
  history_bytes_ -= history_.front().bytes;
  history_.pop_front();
}

kv::CommandResult Model::compact(const kv::Compact& compact) {
  State& state = states_.back();
  if (compact.revision > state.revision) return kv::Unmet{kv::Unmet::Reason::kFutureRevision};
  if (state.compaction != kv::Revision() && compact.revision <= state.compaction) {
    return kv::Unmet{kv::Unmet::Reason::kCompacted};
  }
  state.compaction = compact.revision;
  while (!history_.empty() && history_.front().revision < compact.revision) drop_oldest_revision();
  return kv::CompactionDone{state.revision};
}

kv::CommandResult Model::drop_history(const kv::DropHistory& drop) {
  if (drop.through > states_.back().revision) return kv::Unmet{kv::Unmet::Reason::kFutureRevision};
  while (!history_.empty() && history_.front().revision <= drop.through) drop_oldest_revision();
  return kv::CompactionDone{states_.back().revision};
}

// --- Reading ------------------------------------------------------------------------------------

std::optional<Model::KeyValue> Model::find(const std::string& key, raft::Index index) const {
  const auto versions = keys_.find(key);
  if (versions == keys_.end()) return std::nullopt;
  const auto after = std::ranges::upper_bound(versions->second, index, {}, &Version::index);
  if (after == versions->second.begin()) return std::nullopt;
  return std::prev(after)->state;
}

kv::ItemRef Model::item(const std::string& key) const {
  const auto state = find(key);
  return state ? as_item(key, *state) : kv::ItemRef();
}

Model::KeyValues Model::range(const kv::KeyRange& range, raft::Index index) const {
  KeyValues found;
  if (index == now()) {
    for (auto at = present_.lower_bound(range.start);
         at != present_.end() && range.contains(at->first); ++at)
      found.emplace_back(*at);
    return found;
  }
  for (auto at = keys_.lower_bound(range.start); at != keys_.end(); ++at) {
    if (!range.contains(at->first)) break;
    if (auto state = find(at->first, index)) found.emplace_back(at->first, *std::move(state));
  }
  return found;
}

raft::Index Model::index_of(kv::Revision revision) const {
  const auto at = std::ranges::lower_bound(states_, revision, {}, &State::revision);
  return raft::Index(static_cast<std::uint64_t>(at - states_.begin()));
}

bool same(const kv::ItemRef& item, const std::optional<Model::KeyValue>& expected) {
  if (!item || !expected) return !item && !expected;
  return item->copy_of_value() == expected->value.text() &&
         item->create_revision() == expected->create_revision && item->lease() == expected->lease &&
         item->mod_revision() == expected->mod_revision && item->version() == expected->version;
}

bool same(const kv::Leases& leases, const Model& model) {
  std::map<kv::LeaseId, std::vector<std::string>> attached;
  for (const auto& [key, state] : model.keys()) attached[state.lease].push_back(key);
  return leases.size() == model.leases().size() &&
         std::ranges::all_of(model.leases(), [&](const auto& each) {
           const auto& [id, expected] = each;
           const auto lease = leases.find(id);
           return lease && lease->ttl == expected.ttl && lease->of_key == expected.of_key &&
                  lease->serial == expected.serial && leases.keys(id) == attached[id] &&
                  leases.key_count(id) == attached[id].size();
         });
}

}  // namespace anchor::sim
