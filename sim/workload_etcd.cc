#include <algorithm>
#include <string>
#include <utility>

#include "core/kv/numbered_table.h"
#include "core/replica/deadlines.h"
#include "sim/workload.h"

// The requests that etcd's clients need. The others are in workload_choices.cc.
namespace anchor::sim {

// Below the feature level these commands are invalid, so clients send them less often.
std::optional<ClientRequestBody> Workload::use_etcd(Client& client, std::size_t number) {
  const auto draw = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kEtcd, number);
  };
  if (draw(has_etcd_level() ? 5 : 60) != 0) return std::nullopt;
  const std::uint64_t kind = draw(40);
  if (kind == 0) return kv::Command(kv::Compact{choose_revision(client, number)});
  if (kind == 1) return kv::Command(choose_many_views(client, number));
  if (kind < 4) {
    std::string hash;
    kv::append_number(hash, choices_.draw(Stream::kEtcd, number));
    hash.resize(kv::kTokenHashBytes);
    const auto now_s = static_cast<std::uint64_t>((cluster_.now() - Instant()) / 1s);
    return kv::Command(kv::LogIn{std::move(hash), now_s, now_s + 1 + draw(3)});
  }
  if (kind < 8) {
    // The client's last id, which the store may have assigned, or one that clients share.
    const kv::LeaseId shared(draw(2) == 0 ? UINT64_MAX : std::uint64_t{1} << 40);
    const kv::LeaseId id = draw(2) == 0 ? client.last_lease : shared;
    return kv::Command(kv::GrantLease{std::chrono::seconds(1 + draw(3)), id});
  }
  kv::Command command(choose_extended(client, number, true));
  // A session refuses some of these transactions.
  if (client.session != kv::SessionId() &&
      (!has_view_or_nesting(std::get<kv::Transaction>(command.body)) || draw(20) == 0)) {
    client.in_session = true;
    command.session = kv::SessionWrite{client.session, client.sequence + 1};
  }
  return command;
}

bool Workload::has_etcd_level() const {
  return cluster_.checker().model().settings().has(kv::Capability::kExtendedCommands);
}

// Returns a recent revision, which may be compacted, or sometimes a future one.
kv::Revision Workload::choose_revision(const Client& client, std::size_t number) {
  const bool ahead = choices_.below(8, Stream::kEtcd, number) == 0;
  const std::uint64_t newest = client.newest.value() + (ahead ? 50 : 0);
  return kv::Revision(newest - std::min(newest, choices_.below(20, Stream::kEtcd, number)));
}

// Each comparison holds about half of the time.
kv::Compare Workload::choose_compare(const Client& client, std::size_t number) {
  const auto draw = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kEtcd, number);
  };
  kv::Compare compare{.key = client.key, .compare = static_cast<kv::CompareOperator>(draw(4))};
  if (draw(2) == 0) compare.range = choose_range(client, number);
  switch (draw(4)) {
    case 0:
      compare.with = draw(3);
      break;
    case 1:
      compare.target = kv::CompareTarget::kModRevision;
      compare.with = choose_revision(client, number).value();
      break;
    case 2:
      compare.target = kv::CompareTarget::kEtcdLease;
      compare.with = static_cast<std::uint64_t>(kv::etcd_id_of(client.last_lease));
      break;
    default:
      compare.target = kv::CompareTarget::kValue;
      compare.with = Bytes::copy_of("c" + std::to_string(number));
  }
  return compare;
}

kv::Transaction Workload::choose_extended(Client& client, std::size_t number, bool writes,
                                          std::size_t depth) {
  const auto draw = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kEtcd, number);
  };
  const auto operation = [&]() -> kv::Operation {
    const std::uint64_t kind = draw(writes ? 8 : 3);
    if (kind == 0 && depth < 2) return choose_extended(client, number, writes, depth + 1);
    if (kind < 2) {
      const kv::Revision at = draw(3) == 0 ? choose_revision(client, number) : kv::Revision();
      return kv::ViewOperation{choose_range(client, number), at};
    }
    if (kind == 2) return kv::GetOperation{choose_range(client, number), draw(3)};
    if (kind == 3) return kv::DeleteOperation{kv::KeyRange::of_key(client.key), draw(2) == 0};
    kv::Operation usual = choose_operation(client, number);
    if (auto* put = std::get_if<kv::PutOperation>(&usual)) {
      put->keeps_value = draw(5) == 0;
      put->keeps_lease = draw(4) == 0;
    }
    return usual;
  };
  kv::Transaction transaction;
  if (draw(4) != 0) transaction.compare.push_back(choose_compare(client, number));
  for (auto* branch : {&transaction.success, &transaction.failure}) {
    for (std::uint64_t count = 1 + draw(2); count > 0; --count) branch->push_back(operation());
  }
  return transaction;
}

// Returns a put and views whose result is about as large as a leader's reply may be, or larger.
// Large values would do the same, but would not fit the small limits of the simulated servers.
kv::Transaction Workload::choose_many_views(Client& client, std::size_t number) {
  constexpr std::size_t kReplyBytes = 64 << 10;
  constexpr std::size_t kMostViews = 64;
  const kv::KeyRange all = kv::KeyRange::of_prefix("k");
  const ClusterChecker& checker = cluster_.checker();
  std::size_t bytes = 1;
  for (const auto& [key, state] : checker.model().range(all, checker.commit_index())) {
    bytes += kv::kItemBytes + key.size() + state.value.size();
  }
  const std::size_t needed = kReplyBytes / bytes + choices_.below(3, Stream::kEtcd, number);
  kv::Transaction transaction;
  transaction.success.assign(needed <= kMostViews ? needed : 1, kv::ViewOperation{all});
  transaction.success.emplace_back(kv::PutOperation{client.key, choose_value(client, number)});
  return transaction;
}

// Revokes a lease and grants its id again, about when it expires. The leader then proposes the old
// lease's expiry after both commands, before it has applied them.
void Workload::reuse_lease_id() {
  constexpr kv::LeaseId kId(std::uint64_t{1} << 63);
  constexpr Duration kTtl = 1s;
  if (stopped_) return;
  const std::size_t stream = clients_.size();
  if (const auto leader = cluster_.leader(); leader && has_etcd_level()) {
    cluster_.submit(*leader, kv::Command(kv::RevokeLease{kId}), users_.root());
    cluster_.submit(*leader, kv::Command(kv::GrantLease{kTtl, kId}), users_.root());
  }
  const Duration commit = mix_.faults.disk_most + mix_.faults.delay_most;
  const Duration late = choices_.between(0us, commit, Stream::kEtcd, stream);
  cluster_.after(lengthened(kTtl, mix_.raft.max_clock_drift_ppm) + late,
                 [this] { reuse_lease_id(); });
}

}  // namespace anchor::sim
