#include <utility>

#include "cli/http/lease_calls.h"
#include "cli/http/lease_keeper.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {

struct KeepAlive::State : cli::LeaseKeeper {
  using LeaseKeeper::LeaseKeeper;
};

KeepAlive::KeepAlive(std::unique_ptr<State> state) : state_(std::move(state)) {}
KeepAlive::KeepAlive(KeepAlive&&) noexcept = default;
KeepAlive& KeepAlive::operator=(KeepAlive&&) noexcept = default;
KeepAlive::~KeepAlive() = default;

bool KeepAlive::alive() const {
  return state_ && state_->lasts();
}

bool KeepAlive::ended() const {
  return !state_ || state_->ended() || state_->denied();
}

Result<LeaseId> Client::grant_lease(Milliseconds ttl) const {
  TRY(check_ttl(ttl));
  auto client = pool_->borrow();
  const auto json = cli::ask_json(*client, cli::lease_grant(ttl));
  if (!json) return error_of(json.error());
  const LeaseId lease = cli::number_in(*json, "id");
  if (lease == 0) return unclear_reply();
  pool_->note_lease(lease, client->cluster());
  return lease;
}

Result<Milliseconds> Client::renew_lease(LeaseId lease) const {
  const auto json =
      cli::ask_json(*pool_->borrow(pool_->cluster_of(lease)), cli::lease_renewal(lease));
  if (!json) return error_of(of_lease(json.error()));
  const Milliseconds ttl(cli::number_in(*json, "ttl_ms"));
  if (!check_ttl(ttl)) return unclear_reply();
  return ttl;
}

Result<KeepAlive> Client::keep_alive(LeaseId lease) const {
  const auto sent = cli::BootClock::now();
  const auto ttl = TRY(renew_lease(lease));
  auto keeper = std::make_unique<KeepAlive::State>(
      pool_->options(),
      cli::LeaseKeeper::Options{
          .lease = lease, .ttl = ttl, .cluster = pool_->cluster_of(lease), .persistent = true});
  keeper->renewed(sent);
  if (const auto started = keeper->start(); !started) return error_of(started.error());
  return KeepAlive(std::move(keeper));
}

Result<Erased> Client::revoke_lease(LeaseId lease) const {
  const auto reply = pool_->borrow(pool_->cluster_of(lease))->send(cli::lease_revocation(lease));
  return reply ? erased_of(reply) : error_of(of_lease(reply.error()));
}

}  // namespace anchor::client
