#include <utility>

#include "cli/http/lease_calls.h"
#include "cli/http/lease_keeper.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {

struct Lock::State {
  std::shared_ptr<Client::Pool> pool{};
  std::string name{};
  std::uint64_t token = 0;
  raft::ClusterId cluster{};  // in any other, the token may be that of another holder
  std::unique_ptr<cli::LeaseKeeper> keeper{};
};

Lock::Lock(std::unique_ptr<State> state) : state_(std::move(state)) {}
Lock::Lock(Lock&&) noexcept = default;

Lock& Lock::operator=(Lock&& other) noexcept {
  const Lock released(std::exchange(state_, std::move(other.state_)));
  return *this;
}

Lock::~Lock() {
  static_cast<void>(unlock());
}

std::uint64_t Lock::token() const {
  return state_ ? state_->token : 0;
}

bool Lock::held() const {
  return state_ && state_->keeper->lasts();
}

Result<void> Lock::unlock() {
  const std::unique_ptr<State> state = std::move(state_);
  if (!state) return {};
  state->keeper.reset();
  auto client = state->pool->borrow(state->cluster);
  const auto reply = client->send(cli::lock_release(state->name, state->token));
  // A lock that is not found has expired, or an earlier attempt has released it.
  if (reply || reply.error().code == cli::ExitCode::kNotFound) return {};
  return error_of(reply.error());
}

Result<Lock> Client::lock(std::string_view name, const LockOptions& options) const {
  TRY(check_all({check_key(name), check_ttl(options.ttl),
                 check_duration("wait", options.wait, 0ms, std::chrono::hours(1))}));
  const cli::LockQuery query{
      .name = std::string(name), .ttl = options.ttl, .wait = options.wait, .stop = options.stop};
  auto client = pool_->borrow();
  const auto json = cli::acquire_lock(*client, query);
  if (!json) return error_of(json.error());
  const cli::LeaseKeeper::Options lease{
      .lease = cli::number_in(*json, "lease"), .ttl = query.ttl, .cluster = client->cluster()};
  Lock acquired(std::make_unique<Lock::State>(
      Lock::State{pool_, query.name, cli::number_in(*json, "token"), lease.cluster,
                  std::make_unique<cli::LeaseKeeper>(pool_->options(), lease)}));
  // The reply does not say when the lease began, so only a renewal tells how long it lasts.
  cli::LeaseKeeper& keeper = *acquired.state_->keeper;
  auto kept = keeper.renew_first([&] { return options.stop.stop_requested(); });
  if (kept) kept = keeper.start();
  if (!kept) return error_of(kept.error());
  return acquired;
}

}  // namespace anchor::client
