#include "sim/actors/greedy_clients.h"

#include <algorithm>
#include <memory>
#include <tuple>

#include "core/etcd/backend.h"

namespace anchor::sim {

void GreedyClients::start() {
  if (every_ == Duration()) return;
  driver_.after(choices_.between(0us, 2 * every_, Stream::kSlices, 1), [this] {
    send_burst();
    if (draw(16) == 0) flood_leader();
    if (draw(4) == 0) renew_at_last_moment();
    start();
  });
}

// All servers together forward more requests, or more bytes, than a leader with small limits holds.
void GreedyClients::flood_leader() {
  const Setup& setup = driver_.world().setup();
  const bool by_count = setup.waiting_bytes == Setup().waiting_bytes;
  // A server takes half of the limit at once, so two followers do not exceed it.
  if (by_count && (setup.waiting_requests == Setup().waiting_requests || driver_.size() < 4))
    return;
  for (std::size_t server = 0; server < driver_.size(); ++server) {
    std::string value = "g" + std::to_string(++ordinal_);
    if (!by_count) value.resize(setup.waiting_bytes, '.');
    driver_.perform(
        Request{.server = {server},
                .body = kv::Command(kv::Put{"g/0", Bytes::copy_of(value), kv::Always{}}),
                .caller = users_.root(),
                .timeout = 1s,
                .clients = by_count ? setup.waiting_requests / 2 : 1});
  }
}

void GreedyClients::renew_at_last_moment() {
  constexpr Duration kTtl = 1s;
  const Request grant{.body = kv::Command(kv::GrantLease{kTtl}), .caller = users_.root()};
  // The request fails if there is no leader.
  std::ignore = driver_.ask(grant, [this](const Outcome* outcome) {
    const auto* lease = outcome != nullptr ? etcd::result_in<kv::LeaseGranted>(*outcome) : nullptr;
    if (lease == nullptr) return;
    const Duration life = lengthened(lease->ttl, driver_.world().setup().raft.max_clock_drift_ppm);
    driver_.after(life - Duration(draw(2000)), [this, id = lease->id] {
      driver_.perform(Request{.body = kv::LeaseQuery{id, true}, .caller = users_.root()});
    });
  });
}

void GreedyClients::send_burst() {
  const Server server{draw(driver_.size())};
  driver_.perform(
      Request{.server = server, .body = kv::Command(put_many(false)), .caller = users_.root()});
  const RequestId first = driver_.world().desk().next_id();
  const Request burst{.server = server,
                      .body = choose_request(),
                      .caller = users_.root(),
                      .timeout = 1s,
                      .clients = 2 + draw(24)};
  if (!driver_.perform(burst) || draw(2) == 0) return;
  const kv::Transaction other{{}, {kv::GetOperation{kv::KeyRange::of_prefix("g/")}}, {}};
  driver_.perform(Request{.server = server,
                          .body = Read{.of = std::make_shared<const kv::Transaction>(other)},
                          .caller = users_.root()});
  driver_.after(Duration(draw(5000)), [this, first, count = burst.clients] {
    for (std::uint64_t i = 0; i < count; ++i) driver_.perform(Abandon{first + i});
  });
}

kv::Transaction GreedyClients::put_many(bool keeps_values) {
  constexpr std::size_t kKeys = 10;
  std::string value = "g" + std::to_string(++ordinal_);
  value.resize(keeps_values ? 0 : kv::Work::kCopiedBytes, '.');
  kv::Transaction transaction;
  for (std::size_t key = 0; key < kKeys; ++key) {
    transaction.success.emplace_back(kv::PutOperation{.key = "g/" + std::to_string(key),
                                                      .value = Bytes::copy_of(value),
                                                      .keeps_value = keeps_values});
  }
  return transaction;
}

RequestBody GreedyClients::choose_request() {
  const kv::KeyRange all = kv::KeyRange::of_prefix("g/");
  kv::Transaction scan;
  scan.compare.assign(1 + draw(8),
                      {.key = {}, .compare = kv::CompareOperator::kGreater, .range = all});
  switch (draw(6)) {
    case 0:
      return Read{.of = std::make_shared<const kv::Transaction>(scan)};
    case 1:
      scan.success.push_back(put_many(false).success.front());
      return kv::Command(scan);
    case 2:
      return kv::Command(put_many(true));
    case 3:
      return kv::Command(kv::DeleteRange{all});
    case 4:
      return kv::Command(
          kv::Put{"g/0", Bytes::copy_of("g" + std::to_string(++ordinal_)), kv::Always{}});
    default:
      const std::uint64_t newest =
          driver_.model().revision(driver_.checker().commit_index()).value();
      return Read{.of = all, .at_revision = kv::Revision(newest - std::min(newest - 1, draw(60)))};
  }
}

}  // namespace anchor::sim
