#include "cli/http/lease_keeper.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <system_error>
#include <utility>

#include "cli/http/lease_calls.h"

namespace anchor::cli {
namespace {

ClientOptions with_timeout(ClientOptions options, Duration timeout) {
  options.timeout = timeout;
  options.stretches = false;
  return options;
}

Failure cannot_renew(const std::string& cause) {
  return {ExitCode::kFailed, "cannot start to renew the lease: " + cause};
}

}  // namespace

LeaseKeeper::LeaseKeeper(ClientOptions client, Options options)
    : options_(std::move(options)),
      // An attempt that gets no reply must leave time for another one.
      timeout_(std::min(client.timeout, options_.ttl / 3)),
      client_(with_timeout(std::move(client), timeout_)),
      stopped_(::eventfd(0, EFD_CLOEXEC)) {
  if (options_.cluster != raft::ClusterId()) client_.stay_with(options_.cluster);
}

void LeaseKeeper::learn_endpoints() {
  learns_endpoints_ = true;
  client_.learn_endpoints(timeout_ / 2);
}

bool LeaseKeeper::replaced() const {
  if (client_.is_replaced()) replaced_ = true;
  return replaced_;
}

LeaseKeeper::Renewal LeaseKeeper::last() const {
  const std::scoped_lock lock(mutex_);
  return last_;
}

LeaseKeeper::Renewal LeaseKeeper::renew_first(const std::function<bool()>& give_up) {
  const auto end = BootClock::now() + options_.ttl;
  while (true) {
    Renewal renewal = renew({});
    if (renewal || ended() || denied() || BootClock::now() >= end || give_up()) return renewal;
    std::this_thread::sleep_for(std::min<Duration>(options_.ttl / 30, 200ms));
  }
}

std::expected<void, Failure> LeaseKeeper::start() {
  if (timer_.descriptor() < 0 || stopped_.number() < 0) {
    return std::unexpected(cannot_renew("too many open files"));
  }
  try {
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  } catch (const std::system_error& error) {
    return std::unexpected(cannot_renew(error.what()));
  }
  return {};
}

void LeaseKeeper::run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { ::eventfd_write(stopped_.number(), 1); });
  std::array<pollfd, 2> events{{{.fd = stopped_.number(), .events = POLLIN, .revents = 0},
                                {.fd = timer_.descriptor(), .events = POLLIN, .revents = 0}}};
  const Duration ttl = options_.ttl;
  const Duration retry = std::min<Duration>(ttl / 30, 1s);
  // A restored cluster may give a lock to another client, so its holder must notice that soon.
  const Duration interval = options_.persistent ? ttl / 3 : std::min<Duration>(ttl / 3, 3s);
  bool kept = true;
  while (worth_renewing()) {
    // A signal only makes it earlier.
    timer_.set(BootClock::now() + (kept ? interval : retry));
    ::poll(events.data(), events.size(), -1);
    // If the machine was suspended, the lease may have expired.
    if (stop.stop_requested() || !worth_renewing()) return;
    kept = renew(stop).has_value();
    if (kept && learns_endpoints_) learn_endpoints();
  }
}

LeaseKeeper::Renewal LeaseKeeper::renew(const std::stop_token& stop) {
  HttpRequestOut request = lease_renewal(options_.lease);
  request.stop = stop;
  const auto sent = BootClock::now();
  const auto reply = client_.send(std::move(request));
  if (reply) {
    renewed(sent);
  } else if (reply.error().code == ExitCode::kNotFound) {
    lasts_until_ = sent;
    ended_ = true;
  } else {
    denied_ = reply.error().denied_finally() || (reply.error().denied_permanently() && !lasts());
    if (reply.error().replaced) replaced_ = true;
  }
  Renewal renewal = reply ? Renewal() : std::unexpected(reply.error());
  {
    const std::scoped_lock lock(mutex_);
    last_ = renewal;
  }
  if (options_.attempted) options_.attempted(renewal);
  return renewal;
}

}  // namespace anchor::cli
