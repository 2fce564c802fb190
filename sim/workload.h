#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/replica/replica.h"
#include "sim/choices.h"
#include "sim/cluster.h"
#include "sim/profile.h"
#include "sim/users.h"

namespace anchor::sim {

// Clients that send requests to any node, one at a time each: puts, creations, compare-and-swaps,
// deletes, transactions, and reads (linearizable, by lease, stale, of the past) of a few keys and
// ranges; leases that are granted, attached to keys, kept alive or left to expire; locks; changes
// of settings; and the commands of feature level 4. Clients mostly retry a refused request, often
// on another node. They sometimes retry a request with an unknown outcome, which may then take
// effect twice, as with impatient clients in practice. Clients with a session retry until they know
// the outcome.
class Workload {
 public:
  Workload(const Mix& mix, Cluster& cluster, Users& users, Choices& choices);

  void start();
  // Sends no new requests.
  void stop() { stopped_ = true; }
  bool idle() const;
  // Sends this many writes of other clients to a node at the same time, without retries. Requires:
  // the node is up.
  void crowd(std::size_t node, std::uint64_t writes);

  // From now on requests go to these nodes only, and all must be served. Requests that are not
  // served are counted in unserved(). Writes that fail while the leader delays writes are counted
  // in slowed() instead.
  void demand(const std::vector<bool>& nodes);
  std::uint64_t unserved() const { return unserved_; }
  std::uint64_t slowed() const { return slowed_; }
  std::uint64_t demanded() const { return demanded_; }
  // Sends one more write, which must be served too. Requires: stopped and idle.
  void demand_write(std::size_t node);

 private:
  struct Client {
    std::uint64_t ordinal = 0;
    // The request in flight, if any. Answers to earlier requests come too late and are ignored.
    std::optional<OperationId> waiting{};
    std::size_t node = 0;  // that the request went to
    Instant asked{};
    bool demanding = false;
    bool writes = false;
    // The request to retry; nullopt if the next one is new.
    std::optional<ClientRequestBody> again{};
    // The last revision of each key that the client has seen.
    std::map<std::string, kv::Revision> seen{};
    std::string key{};
    // The highest revision of the store that the client has seen.
    kv::Revision newest{1};
    // Zero if no session is open. `sequence` is the number of its last answered write.
    kv::SessionId session{};
    std::uint64_t sequence = 0;
    bool in_session = false;   // whether the request in flight is the session's next write
    bool foreign = false;      // whether it uses another client's session or lease
    kv::LeaseId lease{};       // zero if the client has none
    kv::LeaseId last_lease{};  // the last that it has seen, which may have ended
    std::string lock{};        // that the client holds or requests
    LockAcquired locked{};     // token zero if the client holds none
  };

  void next(std::size_t number);
  void send(std::size_t number, std::size_t node, ClientRequestBody request);
  void later(std::size_t number);
  void give_up(std::size_t number, OperationId operation);
  void answered(OperationId operation, const Outcome* outcome);
  void consider_retry(std::size_t number, OperationId operation, bool certain);
  ClientRequestBody choose(Client& client, std::size_t number);
  kv::CommandBody choose_write(Client& client, std::size_t number);
  Read choose_read(Client& client, std::size_t number);
  kv::KeyRange choose_range(const Client& client, std::size_t number);
  kv::Operation choose_operation(Client& client, std::size_t number);
  kv::Transaction choose_transaction(Client& client, std::size_t number);
  kv::ChangeSettings choose_settings(std::size_t number);
  Bytes choose_value(Client& client, std::size_t number);
  std::optional<ClientRequestBody> use_lease(Client& client, std::size_t number);
  std::optional<ClientRequestBody> use_lock(Client& client, std::size_t number);
  std::optional<kv::CommandBody> use_session(const Client& client, std::size_t number);
  std::optional<ClientRequestBody> use_foreign(Client& client, std::size_t number);
  std::optional<ClientRequestBody> use_etcd(Client& client, std::size_t number);
  bool has_etcd_level() const;
  kv::Revision choose_revision(const Client& client, std::size_t number);
  kv::Compare choose_compare(const Client& client, std::size_t number);
  kv::Transaction choose_extended(Client& client, std::size_t number, bool writes,
                                  std::size_t depth = 0);
  kv::Transaction choose_many_views(Client& client, std::size_t number);
  void reuse_lease_id();
  void learn(Client& client, const Outcome& outcome);
  void learn(Client& client, const kv::CommandResult& result);

  const Mix& mix_;
  Cluster& cluster_;
  Users& users_;
  Choices& choices_;
  std::vector<Client> clients_;
  // The client that sent each operation. Those of a crowd are not listed.
  std::map<OperationId, std::size_t> owners_;
  std::uint64_t crowd_ordinal_ = 0;
  // The nodes that must serve; empty before demand().
  std::vector<std::size_t> demanded_of_;
  bool stopped_ = false;
  std::uint64_t demanded_ = 0;
  std::uint64_t unserved_ = 0;
  std::uint64_t slowed_ = 0;
};

}  // namespace anchor::sim
