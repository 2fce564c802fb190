#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "io/loop/uv_support.h"
#include "io/system/controlling_terminal.h"
#include "server/access/root_token.h"
#include "server/process/system.h"
#include "server/server.h"

// How a server shuts down.
namespace anchor::server {
namespace {

using io::as_uv_handle;

// First, time for clients and load balancers to learn that this server is shutting down.
constexpr Duration kDrainGrace = 1s;
// Then, time for the requests of clients that have just connected.
constexpr Duration kLastCall = 250ms;
// Then, the maximum time for requests in flight, after which their connections are closed.
constexpr Duration kDrainTimeout = 10s;
// Maximum time between SIGHUP from a terminal and the end of that terminal.
constexpr Duration kTerminalCloses = 500ms;

}  // namespace

void Server::watch_signals() {
  std::signal(SIGPIPE, SIG_IGN);
  // A write beyond the limit on file sizes then fails like any other write.
  std::signal(SIGXFSZ, SIG_IGN);
  const auto handler = [](uv_signal_t* handle, int signal) {
    Server::of(handle)->on_signal(signal);
  };
  uv_signal_start(&terminate_, handler, SIGTERM);
  uv_signal_start(&interrupt_, handler, SIGINT);
  uv_signal_start(&hangup_, handler, SIGHUP);
  // SIGHUP was blocked while the data was read. If one arrived, it is delivered now.
  sigset_t hangup{};
  ::sigemptyset(&hangup);
  ::sigaddset(&hangup, SIGHUP);
  ::pthread_sigmask(SIG_UNBLOCK, &hangup, nullptr);
}

// Handles SIGHUP: it asks a service to reload its options, or says that the terminal has closed.
void Server::on_hangup() {
  // A terminal that closes sends more than one SIGHUP.
  if (draining_) return;
  uv_timer_start(
      &drain_timer_, [](uv_timer_t* timer) { Server::of(timer)->end_or_reload(); },
      options_.ends_with_terminal ? ceil_ms(kTerminalCloses) : 0, 0);
}

void Server::end_or_reload() {
  if (options_.ends_with_terminal && io::has_controlling_terminal() == false) {
    log_.info("shutting down: the terminal of this server has closed");
    return begin_drain();
  }
  ServiceManager::reloading();
  reload();
  ServiceManager::ready();
}

void Server::reload() {
  const bool has_token = node_ && install_root_token(options_.dir, *node_, log_);
  if (options_.tls.enabled()) return reload_certificates(true);
  if (has_token) return;
  log_.warn("received SIGHUP: nothing was reloaded; restart this server to apply new options");
}

void Server::on_signal(int signal) {
  if (signal == SIGHUP) return on_hangup();
  if (draining_) {
    log_.warn("stopped immediately by a second signal");
    log_.flush();
    ::_exit(128 + signal);
  }
  log_.info("shutting down");
  begin_drain();
}

void Server::begin_drain() {
  draining_ = true;
  ServiceManager::stopping();
  clients_->begin_drain();
  if (node_) node_->end_waits();
  hand_over();
  uv_timer_start(
      &drain_timer_, [](uv_timer_t* timer) { Server::of(timer)->end_grace(); },
      ceil_ms(kDrainGrace), 0);
}

// Transfers the leadership, so that the other members need not detect that their leader is gone.
void Server::hand_over() {
  if (!node_ || !node_->raft().is_leader()) return;
  handing_over_ = true;
  node_->submit(raft::TransferLeadership{}, Caller::server(), [this](const Outcome& outcome) {
    handing_over_ = false;
    const auto* done = std::get_if<AdminDone>(&outcome);
    if (done != nullptr) {
      const auto* to = std::get_if<raft::LeadershipTransferred>(&done->answer);
      if (to != nullptr) log_.info("handed leadership over to " + to->leader.name());
    } else {
      log_.warn("cannot hand leadership over; the other servers will elect a leader");
    }
    if (grace_over_) stop_listening();
  });
}

void Server::end_grace() {
  grace_over_ = true;
  // This server may have become the leader in the meantime.
  if (!handing_over_) hand_over();
  if (!handing_over_) return stop_listening();
  // A transfer takes at most one election timeout, unless the disk or the loop is stuck.
  const Duration longest = 2 * options_.election_timeout - kDrainGrace;
  uv_timer_start(
      &drain_timer_, [](uv_timer_t* timer) { Server::of(timer)->stop_listening(); },
      ceil_ms(std::max(longest, Duration())), 0);
}

void Server::stop_listening() {
  grace_over_ = false;
  clients_->http().stop_listening();
  uv_timer_start(
      &drain_timer_, [](uv_timer_t* timer) { Server::of(timer)->drain(); }, ceil_ms(kLastCall), 0);
}

void Server::drain() {
  uv_timer_start(
      &drain_timer_, [](uv_timer_t* timer) { Server::of(timer)->close_all(); },
      ceil_ms(kDrainTimeout), 0);
  clients_->http().drain([this] { close_all(); });
}

void Server::close_all() {
  if (uv_is_closing(as_uv_handle(drain_timer_)) != 0) return;
  for (uv_handle_t* handle :
       {as_uv_handle(terminate_), as_uv_handle(interrupt_), as_uv_handle(hangup_),
        as_uv_handle(certificate_timer_), as_uv_handle(tick_timer_), as_uv_handle(drain_timer_),
        as_uv_handle(again_)}) {
    uv_close(handle, nullptr);
  }
  // If there is a node, the founder was closed before.
  if (founder_ && !node_) founder_->close();
  if (joiner_) joiner_->close();
  if (finder_) finder_->close();
  const auto close_shell = [this] {
    clients_->close([this] {
      transport_->close([this] {
        uv_close(as_uv_handle(prepare_), nullptr);
        uv_close(as_uv_handle(check_), nullptr);
        port_->close([] {});
      });
    });
  };
  if (node_) {
    node_->close(close_shell);
  } else {
    close_shell();
  }
}

void Server::fail(int code, const std::string& message) {
  log_.error(message);
  log_.flush();
  ::_exit(code);
}

}  // namespace anchor::server
