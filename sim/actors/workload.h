#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/actors/client_memory.h"
#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Clients that send requests to any node, one at a time each. Clients mostly retry a refused
// request, often on another node. They sometimes retry a request with an unknown outcome, which may
// then take effect twice, as with impatient clients in practice. Clients with a session retry until
// they know the outcome.
class Workload {
 public:
  Workload(const Load& load, Driver& driver, Users& users, Choices& choices)
      : load_(load), driver_(driver), users_(users), choices_(choices), clients_(load.clients) {}

  void start();
  // Sends no new requests.
  void stop() { stopped_ = true; }
  bool idle() const;

  // From now on requests go to these nodes only, and all must be served. Requests that are not
  // served are counted in unserved(). Writes that fail while the leader delays writes are counted
  // in slowed() instead.
  void demand(Servers nodes);
  std::uint64_t unserved() const { return unserved_; }
  std::uint64_t slowed() const { return slowed_; }
  std::uint64_t demanded() const { return demanded_; }
  // Sends one more write, which must be served too. Requires: stopped and idle.
  void demand_write(std::size_t node);

 private:
  struct Client {
    ClientMemory memory{};
    // The last request, and whether it is to be sent again.
    RequestBody request{};
    bool again = false;
    // The request in flight, if any. Answers to earlier requests come too late and are ignored.
    std::optional<RequestId> waiting{};
    Instant asked{};
    bool demanding = false;
  };

  std::uint64_t draw(std::size_t number, std::uint64_t bound) {
    return choices_.below(bound, Stream::kClient, number);
  }
  void next(std::size_t number);
  void send(std::size_t number, std::size_t node);
  void later(std::size_t number);
  void give_up(std::size_t number, RequestId id);
  void answered(std::size_t number, const Outcome* outcome);
  void consider_retry(std::size_t number, bool certain);

  const Load& load_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::vector<Client> clients_;
  // The nodes that must serve; empty before demand().
  std::vector<std::size_t> demanded_of_;
  bool stopped_ = false;
  std::uint64_t demanded_ = 0;
  std::uint64_t unserved_ = 0;
  std::uint64_t slowed_ = 0;
};

}  // namespace anchor::sim
