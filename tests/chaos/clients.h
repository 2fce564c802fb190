#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/chaos_history.h"
#include "tests/chaos/grpc_client.h"
#include "tests/chaos/requests.h"
#include "tests/cluster/harness/http_client.h"
#include "tests/relay/host.h"

namespace anchor::chaos {

struct ClientsOptions {
  std::size_t clients = 16;
  std::uint32_t keys = 12;
  Duration think_most = 8ms;
  std::uint64_t seed = 1;
};

// The requests of one API that were served.
struct ClientCounts {
  std::atomic<std::uint64_t> writes = 0;  // without those whose condition failed
  std::atomic<std::uint64_t> reads = 0;   // linearizable ones
  std::atomic<std::uint64_t> transactions = 0;
  std::atomic<std::uint64_t> lists = 0;
  std::atomic<std::uint64_t> ranges = 0;  // deleted
  std::atomic<std::uint64_t> past = 0;    // reads of past revisions
  std::atomic<std::uint64_t> session_writes = 0;
  std::atomic<std::uint64_t> retries = 0;   // writes in sessions, sent again without an answer
  std::atomic<std::uint64_t> repeated = 0;  // the same, after an answer
};

// Clients on a host of their own. They read and write a few keys, each through any server, and
// record their requests and the answers.
class Clients {
 public:
  Clients(const ClientsOptions& options, const relay::Host& host,
          std::vector<cluster::Endpoint> servers);
  ~Clients() { stop(); }
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;

  void stop();
  // Reads each key linearizably on each server, through both APIs. Returns the reads that failed,
  // which are violations. Requires: stopped, and nothing is broken.
  std::vector<std::string> read_everything();
  // Requires: stopped.
  const std::vector<Operation>& history() const { return history_; }
  const std::vector<ReportedRevision>& revisions() const { return revisions_; }
  // Violations that the clients noticed themselves. Others are found in the history.
  const std::vector<std::string>& violations() const { return violations_; }
  const ClientCounts& counts(Api api) const { return counts_[api]; }

 private:
  struct Client {
    std::uint32_t number = 0;
    std::minstd_rand random;
    std::vector<cluster::HttpClient> servers;
    std::vector<GrpcClient> etcd_servers;
    // The last revision of each key that the client has seen.
    std::vector<Revision> seen;
    Revision latest = 0;  // of the store
    std::vector<Operation> history;
    std::vector<ReportedRevision> revisions;
    std::vector<std::string> violations;
    // Zero if no session is open. `sequence` is the number of its next write.
    std::uint64_t session = 0;
    std::uint64_t sequence = 0;
    std::thread thread;
  };

  std::unique_ptr<Client> make_client(std::uint32_t number) const;
  void collect(Client& client);
  void read_all_keys(Client& client, std::uint32_t server, std::vector<std::string>& unread);
  void run(Client& client);
  Request choose(Client& client);
  Operation choose_write(Client& client);
  Request choose_transaction(Client& client);
  Request choose_range(Client& client);
  std::uint32_t any_server(Client& client);
  std::optional<cluster::HttpAnswer> send(Client& client, const Request& request,
                                          std::uint32_t server);
  void call_etcd(Client& client, Request& request, std::uint32_t server);
  bool carry_out(Client& client, Request& request, std::uint32_t server);
  bool open_session(Client& client);
  bool carry_out_in_session(Client& client, Request& request);
  void check_session(Client& client, const Request& request, const cluster::HttpAnswer& answer);
  void repeat(Client& client, const Request& request);
  void keep(Client& client, const Request& request);

  const ClientsOptions options_;
  const relay::Host& host_;
  const std::vector<cluster::Endpoint> endpoints_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::uint64_t> last_value_ = 0;
  std::atomic<std::uint64_t> last_group_ = 0;
  ByApi<ClientCounts> counts_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<Operation> history_;
  std::vector<ReportedRevision> revisions_;
  std::vector<std::string> violations_;
};

}  // namespace anchor::chaos
