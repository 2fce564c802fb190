#include "sim/actors/stale_read_run.h"

#include <cstdint>
#include <string>
#include <utility>

namespace anchor::sim {

void read_from_deposed_leaders(Driver& driver, Choices& choices, Instant end) {
  const auto any_server = [&] { return Server{choices.below(driver.size(), Stream::kClient)}; };
  std::uint64_t writes = 0;
  const auto run_clients = [&](Duration time) {
    for (const Instant until = driver.now() + time; driver.now() < until;) {
      RequestBody body = Read{.of = "setting", .consistency = Consistency::kLease};
      if (choices.below(2, Stream::kClient) == 0)
        body = kv::Command(kv::Put{"setting", Bytes::copy_of("v" + std::to_string(++writes)), {}});
      driver.perform(Request{.server = any_server(), .body = std::move(body), .timeout = 200ms});
      driver.run_until(driver.now() + choices.between(1ms, 30ms, Stream::kClient));
    }
  };
  driver.run_until(Instant(1s));
  while (driver.now() < end) {
    // A server with a slow clock wins no election by itself.
    const raft::TransferLeadership transfer{driver.node(any_server().number).id};
    driver.perform(Request{.body = raft::AdminRequest(transfer)});
    run_clients(200ms);
    driver.perform(Cut{Servers::of(Server::kLeader), Servers::of(Servers::kOthers), false, 1s});
    run_clients(1200ms);
  }
}

}  // namespace anchor::sim
