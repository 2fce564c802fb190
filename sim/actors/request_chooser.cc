#include "sim/actors/request_chooser.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "core/kv/tables/numbered_table.h"

namespace anchor::sim {

std::string RequestChooser::any_key() {
  if (has_large_values() && draw(8) == 0) return std::string(kv::kKeyBytes, 'k');
  return key_name(draw(load_.keys));
}

std::size_t RequestChooser::take_room(std::size_t bytes) {
  bytes = std::min(bytes, room_);
  room_ -= bytes;
  return bytes;
}

// Unlike writes, lists may reach beyond the clients' keys.
void RequestChooser::choose_list(Read& read) {
  kv::KeyRange range = choose_range();
  const std::uint64_t kind = draw(12);
  if (kind < 2) range.end.reset();
  if (kind == 2) range = kv::KeyRange::of_prefix(client_.key.substr(0, draw(4)));
  read.accepts_parts = !range.empty() && draw(3) == 0;
  if (draw(4) == 0) read.examined_keys = std::uint64_t{1} << draw(12);
  read.of = std::move(range);
}

// A client that lists a past revision mostly reads further ranges of it.
Read RequestChooser::continue_listing() {
  Read read{.of = kv::KeyRange{any_key()},
            .consistency = draw(2) == 0 ? Consistency::kStale : Consistency::kLinearizable,
            .at_revision = client_.listed};
  if (draw(2) == 0) choose_list(read);
  if (draw(3) == 0) client_.listed.reset();
  return read;
}

Read RequestChooser::choose_read() {
  Read read{.of = client_.key};
  if (draw(40) == 0) return Read{.of = AllLeases()};
  if (draw(has_many_keys() ? 2 : 4) == 0) choose_list(read);
  if (draw(100) < load_.lease_reads && allows_lease_reads(driver_.world().setup())) {
    read.consistency = Consistency::kLease;
  } else if (draw(2) == 0) {
    read.consistency = Consistency::kStale;
    if (draw(2) == 0) {
      const std::uint64_t times = draw(3);
      read.max_staleness = Duration(times * draw(100'000));
    }
  }
  if (draw(12) == 0) {
    return {std::make_shared<const kv::Transaction>(choose_extended(false)), read.consistency};
  }
  // A revision that the client has seen; sometimes a later one, which may not exist yet.
  const auto seen = client_.seen.find(client_.key);
  if (seen != client_.seen.end() && draw(3) == 0) {
    read.min_revision = kv::Revision(seen->second.value() + (draw(8) == 0 ? draw(50) : 0));
  }
  // A past revision, which may be compacted, or sometimes a future one.
  if (draw(6) == 0) {
    const std::uint64_t ahead = draw(8) == 0 ? draw(50) : 0;
    const std::uint64_t back = draw(20);
    const std::uint64_t newest = client_.newest.value() + ahead;
    read.at_revision = kv::Revision(std::max<std::uint64_t>(1, newest - std::min(newest, back)));
    if (std::holds_alternative<kv::KeyRange>(read.of)) client_.listed = read.at_revision;
  }
  return read;
}

kv::KeyRange RequestChooser::choose_range() {
  switch (draw(4)) {
    case 0:
      return kv::KeyRange::of_key(client_.key);
    case 1:
      return kv::KeyRange::of_prefix(client_.key);
    case 2:
      return kv::KeyRange::of_prefix("k");
    default:
      return {.start = client_.key, .end = any_key()};
  }
}

Bytes RequestChooser::choose_value() {
  std::string value = "c" + std::to_string(number_) + "-" + std::to_string(++client_.ordinal);
  std::size_t dots = draw(load_.value_bytes_most);
  if (has_large_values()) {
    const std::size_t limit = draw(2) == 0 ? kv::kValueBytes : kv::kLargeValueBytes;
    dots = draw(12) == 0 ? limit + draw(2) - value.size() : dots >> draw(12);
  }
  value.append(take_room(dots), '.');
  return Bytes::copy_of(value);
}

kv::Operation RequestChooser::choose_operation() {
  const std::uint64_t kind = draw(8);
  const bool flag = draw(2) == 0;
  if (kind < 4) {
    std::string key = any_key();
    const kv::LeaseId lease = draw(6) == 0 ? client_.lease : kv::LeaseId();
    return kv::PutOperation{std::move(key), choose_value(), flag, lease};
  }
  if (kind == 4) return kv::DeleteOperation{choose_range(), flag};
  return choose_get();
}

kv::GetOperation RequestChooser::choose_get() {
  return {.range = choose_range(),
          .limit = draw(draw(4) == 0 ? load_.keys + 1 : 4),
          .keys_only = draw(2) == 0,
          .reverse = draw(2) == 0};
}

kv::Transaction RequestChooser::choose_transaction() {
  kv::Transaction transaction;
  for (std::uint64_t count = std::array{0U, 1U, 1U, 2U}[draw(4)]; count > 0; --count)
    transaction.compare.push_back(choose_compare(false));
  for (std::uint64_t count = 1 + draw(3); count > 0; --count) {
    transaction.success.push_back(choose_operation());
  }
  for (std::uint64_t count = draw(3); count > 0; --count) {
    transaction.failure.push_back(choose_operation());
  }
  return transaction;
}

// Returns a revision that is large enough for what the history and the watches do in bulk.
kv::Transaction RequestChooser::choose_many_writes() {
  kv::Transaction transaction;
  const kv::LeaseId lease = draw(2) == 0 ? client_.lease : kv::LeaseId();
  const std::uint64_t deletes_in_eight = std::array{0U, 0U, 4U, 8U}[draw(4)];
  const std::uint64_t count =
      has_many_keys() ? load_.keys >> draw(5) : std::min<std::uint64_t>(load_.keys, 60);
  const std::uint64_t first = draw(load_.keys - count + 1);
  for (std::uint64_t key = first + count; key-- > first;) {
    if (draw(8) == 0) continue;
    if (draw(8) < deletes_in_eight) {
      transaction.success.emplace_back(kv::DeleteOperation{kv::KeyRange::of_key(key_name(key))});
    } else {
      transaction.success.emplace_back(kv::PutOperation{
          key_name(key), Bytes::copy_of("m" + std::to_string(++client_.ordinal)), false, lease});
    }
  }
  return transaction;
}

// Some commands are invalid: they name a setting twice, or have a value outside its limits.
kv::ChangeSettings RequestChooser::choose_settings() {
  kv::ChangeSettings change{{choose_setting()}};
  while (draw(3) == 0) change.values.push_back(choose_setting());
  kv::SettingValue& last = change.values.back();
  const auto setting = std::ranges::find(kv::kSettings, last.name, &kv::Setting::name);
  if (draw(8) == 0) last.value = draw(2) == 0 ? setting->least - 1 : setting->most + 1;
  return change;
}

// The limits are either small or large.
kv::SettingValue RequestChooser::choose_setting() {
  const bool small = draw(2) == 0;
  switch (draw(7)) {
    case 6:
      return small ? kv::SettingValue{"feature_level", 1}
                   : kv::SettingValue{"insecure_peers", draw(2)};
    case 5:
      return {"lease_count", small ? 1 + draw(6) : 1000};
    case 0:
      return {"history_revisions", small ? draw(30) : 100'000};
    case 1:
      return {"history_bytes", small ? draw(draw(8) == 0 ? 2 : 10'000) : 1 << 20};
    case 2:
      return {"session_ttl_ms", 1000 + draw(3000)};
    case 3: {
      const std::uint64_t nearly_full = std::max<std::uint64_t>(4296, driver_.model().size_bytes());
      return {"quota_bytes", small ? nearly_full - 200 + draw(1000) : 1 << 30};
    }
    default:
      return {"session_count", small ? 1 + draw(4) : 1000};
  }
}

std::optional<RequestBody> RequestChooser::use_lease() {
  const std::uint64_t kind = draw(40);
  if (client_.lease == kv::LeaseId()) {
    if (kind == 3 && client_.last_lease != kv::LeaseId())
      return kv::LeaseQuery{client_.last_lease, draw(2) == 0};
    if (kind > (has_many_keys() ? 20 : 2)) return std::nullopt;
    return kv::Command(kv::GrantLease{choose_ttl()});
  }
  // The lease then ends by itself.
  if (kind == 0) client_.lease = {};
  if (kind == 1) return kv::Command(kv::RevokeLease{client_.lease});
  if (kind > 9) return std::nullopt;
  return kv::LeaseQuery{.id = client_.lease, .keep_alive = kind > 5};
}

std::optional<RequestBody> RequestChooser::use_lock() {
  const std::uint64_t kind = draw(50);
  if (client_.locked.token == kv::Revision()) {
    // A release comes again, or comes after the lease has ended.
    if (kind == 2 && client_.last_release.token != kv::Revision()) return client_.last_release;
    if (kind > 1) return std::nullopt;
    // The leases of one lock are too long to end by themselves: entries that block it must be
    // deleted.
    const std::uint64_t lock = draw(3);
    client_.lock = "m" + std::to_string(lock);
    const Duration ttl = std::chrono::seconds(lock == 2 ? 600 : 1 + draw(3));
    return AcquireLock{client_.lock, ttl, draw(5) * 700ms};
  }
  client_.last_release = {client_.lock, client_.locked.token};
  // The client then has the lock until its lease ends.
  if (kind == 0) client_.locked = {};
  if (kind == 1) return client_.last_release;
  if (kind > 7) return std::nullopt;
  return kv::LeaseQuery{.id = client_.locked.lease, .keep_alive = kind > 2};
}

// Returns a command that opens or closes the client's session, or nullopt.
std::optional<kv::CommandBody> RequestChooser::use_session() {
  const std::uint64_t kind = draw(20);
  if (client_.session == kv::SessionId()) {
    if (kind < 3) return kv::OpenSession{};
    return std::nullopt;
  }
  if (kind == 0) return kv::CloseSession{client_.session};
  return std::nullopt;
}

// Sometimes returns a request with the session or lease of the other client.
std::optional<RequestBody> RequestChooser::use_foreign(const ClientMemory& other) {
  const std::uint64_t kind = draw(160);
  if (kind >= 8) return std::nullopt;
  kv::Put put{client_.key, choose_value(), kv::Always{}};
  if (kind < 4) {
    if (other.session == kv::SessionId()) return std::nullopt;
    if (kind == 0) return kv::Command(kv::CloseSession{other.session});
    return kv::Command(put, kv::SessionWrite{other.session, other.sequence + (kind == 1 ? 1 : 0)});
  }
  if (other.lease == kv::LeaseId()) return std::nullopt;
  put.lease = other.lease;
  if (kind == 4) return kv::Command(put);
  if (kind == 5) return kv::Command(kv::RevokeLease{other.lease});
  return kv::LeaseQuery{.id = other.lease, .keep_alive = kind == 6};
}

// Returns a command with an invalid TTL, or with a lease or session that may not exist.
kv::Command RequestChooser::choose_mistake() {
  kv::Put put{client_.key, choose_value(), kv::Always{}};
  const kv::SessionId session = draw(4) == 0 ? kv::SessionId() : driver_.model().next_session();
  switch (draw(8)) {
    case 0:
      return kv::CloseSession{session};
    case 1:
      return {put, kv::SessionWrite{session, draw(2)}};
    case 2:
      return kv::GrantLease{999ms};
    case 3:
      put.ttl = 999ms;
      return put;
    case 4:
      return kv::RevokeLease{client_.last_lease};
    case 5:
      return kv::Transaction{
          {}, {kv::PutOperation{put.key, put.value, false, client_.last_lease}}, {}};
    default:
      put.lease = client_.last_lease;
      if (draw(3) == 0) put.ttl = 1s;
      return put;
  }
}

// Returns a transaction that reaches one of its limits, or exceeds it by one. Most of it is in the
// list that does not run, and so costs little.
RequestBody RequestChooser::choose_near_limit() {
  const std::size_t excess = draw(2);
  const kv::KeyRange key = kv::KeyRange::of_key(client_.key);
  kv::Transaction transaction{{}, {kv::GetOperation{key}}, {}};
  const std::uint64_t kind = draw(has_many_keys() ? 5 : 4);
  if (kind == 0) {
    for (std::size_t depth = 0; depth < kv::kTransactionDepth + excess; ++depth)
      transaction = {{}, {transaction}, {}};
  } else if (kind == 1) {
    const kv::KeyRange range = kv::KeyRange::of_prefix(client_.key);
    const std::size_t views = draw(kv::kTransactionScans);
    kv::Transaction scans;
    scans.compare.assign(kv::kTransactionScans + excess - views, {.key = {}, .range = range});
    transaction.failure.assign(views, kv::ViewOperation{range, client_.newest});
    transaction.failure.emplace_back(scans);
  } else if (kind == 2) {
    transaction.failure.assign(kv::kTransactionPastViews + excess,
                               kv::ViewOperation{key, client_.newest});
  } else if (kind == 3) {
    const std::string longest(kv::kKeyBytes + excess, 'k');
    transaction.failure.emplace_back(kv::GetOperation{
        draw(2) == 0 ? kv::KeyRange{longest, "l"} : kv::KeyRange{"k", longest + "k"}});
  } else {
    transaction.failure.assign(kv::kExtendedElements + excess - 1, kv::GetOperation{key});
  }
  // The others would not fit into a small log, or into a message.
  const bool may_write = kind == 1 || (kind == 0 && excess == 0) || kind == 4;
  if (may_write && draw(2) == 0) return kv::Command(std::move(transaction));
  return Read{std::make_shared<const kv::Transaction>(std::move(transaction))};
}

// Only plain operations touch these keys, so that KeyHistories can check them.
RequestBody RequestChooser::use_register() {
  client_.key = "j" + std::to_string(draw(2));
  const std::uint64_t kind = draw(10);
  if (kind < 4) return Read{client_.key};
  const std::array<kv::Condition, 4> conditions{kv::Always{}, kv::Always{}, kv::IfAbsent{},
                                                kv::IfPresent{}};
  const kv::Condition condition = conditions[draw(conditions.size())];
  if (kind == 4) return kv::Command(kv::Delete{client_.key, condition, draw(2) == 0});
  return kv::Command(kv::Put{client_.key, choose_value(), condition, draw(2) == 0});
}

RequestBody RequestChooser::choose(const ClientMemory* neighbour) {
  client_.key = any_key();
  client_.in_session = false;
  auto foreign = neighbour != nullptr ? use_foreign(*neighbour) : std::nullopt;
  // A write of a session comes again, long after its answer.
  if (!foreign && draw(100) == 0) foreign = std::exchange(client_.old_request, std::nullopt);
  if (!foreign && draw(60) == 0) foreign = choose_mistake();
  client_.foreign = foreign.has_value();
  if (foreign) return *std::move(foreign);
  RequestBody request = choose_new();
  if (client_.in_session && !client_.old_request) client_.old_request = request;
  return request;
}

RequestBody RequestChooser::choose_new() {
  if (client_.listed) return continue_listing();
  if (draw(12) == 0) return use_register();
  if (draw(has_many_keys() ? 30 : 200) == 0) return choose_near_limit();
  if (draw(100) < load_.reads) return choose_read();
  if (auto request = use_etcd()) return *std::move(request);
  if (auto request = use_lease()) return *std::move(request);
  if (auto request = use_lock()) return *std::move(request);
  if (auto body = use_session()) return kv::Command(*std::move(body));
  if (draw(80) == 0) return kv::Command(choose_settings());
  // Some clients forget that they have a session.
  if (draw(100) == 0) client_.session = {};
  kv::Command command(choose_write());
  if (client_.session != kv::SessionId() && client_.sequence > 0 && draw(30) == 0) {
    // By mistake another write has the last number again, and gets the first answer; or it has an
    // older or a skipped one.
    const std::uint64_t mistake = std::array{0U, 0U, 1U, 2U}[draw(4)];
    const std::uint64_t sequence = mistake == 2 ? client_.sequence + 3 : client_.sequence - mistake;
    command.session = kv::SessionWrite{client_.session, std::max<std::uint64_t>(sequence, 1)};
  } else if (client_.session != kv::SessionId()) {
    client_.in_session = true;
    command.session = kv::SessionWrite{client_.session, client_.sequence + 1};
  }
  return command;
}

kv::CommandBody RequestChooser::choose_write() {
  const std::uint64_t kind = draw(20);
  if (kind == 0) return kv::DeleteRange{choose_range()};
  if (has_many_keys() ? kind >= 14 : kind == 1 && draw(3) == 0) return choose_many_writes();
  if (has_large_values() && kind >= 17) return choose_large_result();
  if (kind < 5) return choose_transaction();

  const auto seen = client_.seen.find(client_.key);
  kv::Condition condition = kv::Always{};
  const std::uint64_t condition_kind = draw(10);
  if (condition_kind == 0) {
    condition = kv::IfAbsent{};
  } else if (condition_kind == 1) {
    condition = kv::IfPresent{};
  } else if (condition_kind <= 4 && seen != client_.seen.end() && seen->second != kv::Revision()) {
    condition = kv::IfModRevision{seen->second};
  }
  const bool want_previous = draw(4) == 0;
  if (draw(5) == 0) return kv::Delete{client_.key, condition, want_previous};
  kv::Put put{client_.key, choose_value(), condition, want_previous};
  const std::uint64_t leased = draw(6);
  if (leased == 0) put.lease = client_.lease;
  if (leased == 1) put.ttl = choose_ttl();
  return put;
}

// --- Commands for etcd's API ---------------------------------------------------------------------

std::optional<RequestBody> RequestChooser::use_etcd() {
  if (draw(5) != 0) return std::nullopt;
  const std::uint64_t kind = draw(40);
  if (kind == 0) return kv::Command(kv::Compact{choose_revision()});
  if (kind == 1) return kv::Command(choose_large_result());
  if (kind < 4) {
    std::string hash;
    kv::append_number(hash, choices_.draw(Stream::kEtcd, number_));
    hash.resize(kv::kTokenHashBytes);
    const auto now_s = static_cast<std::uint64_t>((driver_.now() - Instant()) / 1s);
    return kv::Command(kv::LogIn{std::move(hash), now_s, now_s + 1 + draw(3)});
  }
  if (kind < 8) {
    // The client's last id, which the store may have assigned, or one that clients share.
    const kv::LeaseId shared(draw(2) == 0 ? UINT64_MAX : std::uint64_t{1} << 40);
    const kv::LeaseId id = draw(2) == 0 ? client_.last_lease : shared;
    return kv::Command(kv::GrantLease{choose_ttl(), id});
  }
  kv::Command command(choose_extended(true));
  // A session refuses some of these transactions.
  if (client_.session != kv::SessionId() &&
      (!has_view_or_nesting(std::get<kv::Transaction>(command.body)) || draw(20) == 0)) {
    client_.in_session = true;
    command.session = kv::SessionWrite{client_.session, client_.sequence + 1};
  }
  return command;
}

// Returns a recent revision, which may be compacted, or sometimes a future one.
kv::Revision RequestChooser::choose_revision() {
  const bool ahead = draw(8) == 0;
  const std::uint64_t newest = client_.newest.value() + (ahead ? 50 : 0);
  return kv::Revision(newest - std::min(newest, draw(20)));
}

// Each comparison holds about half of the time.
kv::Compare RequestChooser::choose_compare(bool extended) {
  using enum kv::CompareTarget;
  kv::Compare compare{.key = draw(4) == 0 ? any_key() : client_.key,
                      .target = static_cast<kv::CompareTarget>(draw(extended ? 7 : 6)),
                      .compare = static_cast<kv::CompareOperator>(draw(4))};
  const auto state = driver_.model().find(compare.key, driver_.checker().commit_index());
  const bool exact = state && draw(2) == 0;
  if (extended && draw(2) == 0) {
    compare.key.clear();
    compare.range = choose_range();
  }
  switch (compare.target) {
    case kVersion:
      compare.with = exact ? state->version : draw(3);
      break;
    case kCreateRevision:
      compare.with = (exact ? state->create_revision : choose_revision()).value();
      break;
    case kModRevision:
      compare.with = (exact ? state->mod_revision : choose_revision()).value();
      break;
    case kLease:
      compare.with = (exact ? state->lease : client_.last_lease).value();
      break;
    case kValue:
      compare.with = exact ? choose_compared_value(state->value)
                           : Bytes::copy_of("c" + std::to_string(number_));
      break;
    case kExists:
      compare.compare = static_cast<kv::CompareOperator>(draw(2));
      compare.with = draw(2);
      break;
    case kEtcdLease:
      compare.with = static_cast<std::uint64_t>(kv::etcd_id_of(client_.last_lease));
  }
  return compare;
}

// Returns the stored value, or one of the same size that differs in its last byte.
Bytes RequestChooser::choose_compared_value(const Bytes& stored) {
  std::string value(stored.text().substr(0, take_room(stored.size())));
  if (!value.empty() && draw(3) == 0) value.back() = draw(2) == 0 ? '!' : '\xff';
  return Bytes::copy_of(value);
}

kv::Transaction RequestChooser::choose_extended(bool writes, std::size_t depth) {
  const auto operation = [&]() -> kv::Operation {
    const std::uint64_t kind = draw(writes ? 8 : 3);
    if (kind == 0 && depth < 2) return choose_extended(writes, depth + 1);
    if (kind < 2) {
      const kv::Revision at = draw(3) == 0 ? choose_revision() : kv::Revision();
      return kv::ViewOperation{choose_range(), at};
    }
    if (kind == 2) return choose_get();
    if (kind == 3) return kv::DeleteOperation{kv::KeyRange::of_key(client_.key), draw(2) == 0};
    kv::Operation usual = choose_operation();
    if (auto* put = std::get_if<kv::PutOperation>(&usual)) {
      put->keeps_value = draw(5) == 0;
      put->keeps_lease = draw(4) == 0;
    }
    return usual;
  };
  kv::Transaction transaction;
  for (std::uint64_t count = std::array{0U, 1U, 1U, 2U}[draw(4)]; count > 0; --count)
    transaction.compare.push_back(choose_compare(true));
  for (auto* branch : {&transaction.success, &transaction.failure}) {
    for (std::uint64_t count = 1 + draw(2); count > 0; --count) branch->push_back(operation());
    // A nested comparison must not see what the transaction has written before it.
    const auto* put = std::get_if<kv::PutOperation>(&branch->back());
    if (put == nullptr || depth >= 2 || draw(4) != 0) continue;
    client_.key = put->key;
    branch->emplace_back(kv::Transaction{{choose_compare(true)}, {choose_get()}, {}});
  }
  return transaction;
}

// Returns a put and views whose result is about as large as a leader's reply may be, or larger.
// Large values would do the same, but would not fit the small limits of most simulated servers.
// With large values, gets or overlapping deletes reach the limit of a result instead.
kv::Transaction RequestChooser::choose_large_result() {
  constexpr std::size_t kReplyBytes = 64 << 10;
  constexpr std::size_t kMostViews = 64;
  const kv::KeyRange all = kv::KeyRange::of_prefix("k");
  const ClusterChecker& checker = driver_.checker();
  std::size_t bytes = 1;
  for (const auto& [key, state] : checker.model().range(all, checker.commit_index())) {
    bytes += kv::kItemBytes + key.size() + state.value.size();
  }
  const std::uint64_t kind = has_large_values() ? draw(4) : 0;
  const std::size_t needed =
      (kind == 0 ? kReplyBytes : kv::kTransactionResultBytes) / bytes + draw(3);
  kv::Operation repeated = kv::ViewOperation{all};
  if (kind == 1) repeated = kv::DeleteOperation{all, true};
  if (kind > 1) repeated = kv::GetOperation{.range = all, .reverse = kind == 2};
  kv::Transaction transaction;
  transaction.success.assign(needed <= kMostViews ? needed : 1, repeated);
  if (kind != 1)
    transaction.success.emplace_back(kv::PutOperation{client_.key, choose_value(), kind > 1});
  return transaction;
}

}  // namespace anchor::sim
