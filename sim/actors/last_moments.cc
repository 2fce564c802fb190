#include "sim/actors/last_moments.h"

#include <string>
#include <utility>

#include "core/etcd/backend.h"
#include "core/replica/deadlines.h"

namespace anchor::sim {
namespace {

constexpr Duration kShortestTtl = 1s;
constexpr Duration kPauseAfterFailure = 500ms;

template <typename Result>
const Result* applied_as(const Outcome* outcome) {
  return outcome != nullptr ? etcd::result_in<Result>(*outcome) : nullptr;
}

}  // namespace

void LastMoments::start() {
  const std::uint64_t kind = choices_.below(4, Stream::kLastMoments);
  if (kind == 0) return grant_lease();
  if (kind == 1) return open_session();
  reuse_lease_id();
}

void LastMoments::ask(RequestBody body, const Driver::Answer& next) {
  if (!driver_.ask({.body = std::move(body), .caller = users_.root()}, next))
    driver_.after(kPauseAfterFailure, [next] { next(nullptr); });
}

Duration LastMoments::life_of(Duration ttl) const {
  return lengthened(ttl, driver_.world().setup().raft.max_clock_drift_ppm);
}

Duration LastMoments::part_of_commit() {
  const Background& background = driver_.world().setup().background;
  return choices_.between(0us, background.disk_most + background.delay_most, Stream::kLastMoments);
}

// Revokes a lease and grants its id again. The leader then proposes the old lease's expiry after
// both commands, before it has applied them.
void LastMoments::reuse_lease_id() {
  constexpr kv::LeaseId kId(std::uint64_t{1} << 63);
  for (const kv::Command& command :
       {kv::Command(kv::RevokeLease{kId}), kv::Command(kv::GrantLease{kShortestTtl, kId})})
    driver_.perform(Request{.body = command, .caller = users_.root()});
  driver_.after(life_of(kShortestTtl) + part_of_commit(), [this] { reuse_lease_id(); });
}

void LastMoments::grant_lease() {
  ask(kv::Command(kv::GrantLease{kShortestTtl}), [this](const Outcome* outcome) {
    if (const auto* lease = applied_as<kv::LeaseGranted>(outcome)) return renew_late(*lease);
    driver_.after(kPauseAfterFailure, [this] { grant_lease(); });
  });
}

// The keep-alive arrives when the expiry is proposed, but not committed.
void LastMoments::renew_late(const kv::LeaseGranted& lease) {
  driver_.after(life_of(lease.ttl) + part_of_commit() / 2, [this, id = lease.id] {
    ask(kv::LeaseQuery{id, true}, [this](const Outcome* /*outcome*/) { grant_lease(); });
  });
}

// With the short TTL, the sessions of other clients expire too.
void LastMoments::open_session() {
  const kv::ChangeSettings shorten{{{"session_ttl_ms", kShortestTtl / 1ms}}};
  driver_.perform(Request{.body = kv::Command(shorten), .caller = users_.root()});
  ask(kv::Command(kv::OpenSession{}), [this](const Outcome* outcome) {
    const auto* session = applied_as<kv::SessionOpened>(outcome);
    if (session != nullptr && session->ttl == kShortestTtl) return write_late(*session, 1);
    driver_.after(kPauseAfterFailure, [this] { open_session(); });
  });
}

// The write is in the log, but not applied, when the expiry is proposed.
void LastMoments::write_late(const kv::SessionOpened& session, std::uint64_t sequence) {
  driver_.after(life_of(session.ttl) - part_of_commit() / 2, [=, this] {
    const kv::Put put{"k0", Bytes::copy_of("late" + std::to_string(++writes_)), {}};
    ask(kv::Command(put, kv::SessionWrite{session.id, sequence}),
        [=, this](const Outcome* outcome) {
          if (applied_as<kv::PutDone>(outcome) == nullptr) return open_session();
          write_late(session, sequence + 1);
        });
  });
}

}  // namespace anchor::sim
