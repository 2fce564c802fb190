#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/peer/peer_transport.h"
#include "server/node/repair_history.h"
#include "server/start/start_up.h"

namespace anchor::server {

// The parts of the server that its phases use. All must outlive the phase.
struct PhaseContext {
  uv_loop_t* loop;
  const Options& options;
  const std::string& id;
  io::DataDirectory& directory;
  const CertificateFiles& certificates;
  io::PeerTransport& transport;
  RepairHistory& history;
  Log& log;

  // Returns whether only an operator may add this server to a cluster, or change its address. A
  // certificate for a host does not prove an id. And an etcd never adds itself, so its users do not
  // expect that of a wrong --initial-cluster.
  bool is_placed_by_operator() const {
    return certificates.names_only_host() || !options.advertise_peer_urls.empty();
  }
};

// What a server does while it listens, but is not a member yet. A phase that cannot succeed ends
// the process.
class Phase {
 public:
  struct Status {
    std::string why_not_ready{};
    // What a repair or a takeover waits for.
    std::optional<std::string> repair{};
    std::optional<std::string> takeover{};
    bool only_doubts = false;  // as in repair::Repair
    // The server is on its way to a cluster whose settings it does not know.
    bool is_new = true;
    // Access control is on, but the users are unknown.
    bool withholds_rights = false;
  };

  Phase(const Phase&) = delete;
  Phase& operator=(const Phase&) = delete;
  virtual ~Phase() = default;

  virtual void start() = 0;
  // Returns what follows, once the phase is over. This object may be destroyed then.
  virtual std::optional<Beginning> take_next() = 0;
  // Calls `closed` when no thread works for this object.
  virtual void close(std::function<void()> closed) = 0;
  virtual Status status() const = 0;

  // --- For other servers ---
  virtual Standing standing() const { return OtherStanding::kEmpty; }
  // Returns the members whose recorded hosts identify them; may be null.
  virtual raft::SharedConfiguration members() const { return nullptr; }
  // Answers a message of the bootstrap protocol.
  virtual Bytes answer_founder(const Bytes& /*request*/) {
    return refuse_founder("has the data of a cluster");
  }
  // Calls `reply` at most once.
  virtual void answer_repair(const repair::Question& question,
                             const std::function<void(const repair::Answer&)>& reply);

 protected:
  explicit Phase(const PhaseContext& context) : server_(context) {}

  const PhaseContext& server() const { return server_; }
  Log& log() const { return server_.log; }
  // `state` continues a sentence whose subject is this server.
  Bytes refuse_founder(const std::string& state) const;
  // Returns how the server continues if its cluster exists already.
  Beginning join_instead() const;

 private:
  const PhaseContext server_;
};

// Returns the phase of a server that does not listen yet. `beginning` follows it.
std::unique_ptr<Phase> phase_before(Beginning beginning, const PhaseContext& context);
// Requires: `beginning` is not ResumeMember.
std::unique_ptr<Phase> phase_for(Beginning beginning, const PhaseContext& context);

}  // namespace anchor::server
