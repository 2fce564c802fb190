#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/discovery/joining.h"
#include "io/net/name_cache.h"
#include "io/peer/peer_transport.h"
#include "io/storage/data_directory.h"
#include "server/discovery/split_guard.h"
#include "server/node/node.h"
#include "server/options/options.h"
#include "server/process/connection_log.h"
#include "server/process/retry_log.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Receives what other servers send. Lets in the members of this server's cluster
// (core/raft/inspect/peer_checks.h), and passes their messages to the node. Tells the operator
// about refusals in both directions, and ends a process that must not act as its member.
class PeerAdmission final : public io::PeerTransportHandler {
 public:
  struct Handlers {
    // These four are used while there is no node (server/start/phase.h).
    std::function<Bytes(const Bytes&)> answer_founder;
    std::function<void(const repair::Question&, const std::function<void(const repair::Answer&)>&)>
        answer_repair;
    std::function<Standing()> standing;
    std::function<raft::SharedConfiguration()> members;

    // Called if the log lacks acknowledged entries. Unless it returns true, the process ends.
    std::function<bool(const std::string& refusal)> outdated;
    std::function<bool()> shuts_down;
    // Returns whether a certificate may identify a member by its host.
    std::function<bool()> accepts_hosts;
  };

  // All references must outlive this object.
  PeerAdmission(const uv_loop_t* loop, const Options& options, std::string id, Log& log,
                ConnectionLog& connections, Handlers handlers);

  // Call when this server has become a member. The arguments must outlive all calls.
  void set_node(Node& node, io::PeerTransport& transport, const io::DataDirectory& directory);
  // Takes a request to join the cluster or to register a new address. Calls `answered` once:
  // immediately if the request is refused, otherwise in a later turn. Requires: there is a node.
  void take_join(JoinRequest request, std::function<void(JoinReply)> answered);
  // Adds to the node's check "member" what this server has learned from other clusters.
  void amend(HealthCheck& member) const;
  // Returns why this member may be in the wrong cluster, and what to do. Requires: set_node().
  std::optional<std::string> doubt_about_cluster() const;
  // Returns whether a server was refused since the last call because its certificate fits no
  // recorded address. This server may lack the entry that has added or moved it.
  bool take_unrecorded() { return std::exchange(saw_unrecorded_, false); }
  // Takes a committed configuration that another member has sent.
  void take_members(const Joined& current) { reported_ = current; }
  // Call when the server at the address has answered with the id of a successor.
  void take_successor(const std::string& address);
  // Call in each turn of the loop.
  void turn();

  // io::PeerTransportHandler:
  void on_message(raft::Message message) override;
  void on_accept_failed(const Error& error) override { connections_.accept_failed(error); }
  void on_connect_failed(const raft::ServerId& peer, const Error& error) override;
  void on_peer_unreachable(const raft::ServerId& peer) override;
  void on_connection_refused(const raft::ServerId& peer) override;
  void on_timed_out(const raft::ServerId& peer) override;
  std::optional<io::PeerRefusal> refuse(const io::PeerHello& hello,
                                        const raft::ServerId& receiver) override;
  std::vector<std::string> recorded_addresses(const raft::ServerId& peer) override;
  std::optional<io::PeerRefusal> on_unrecorded(const io::PeerHello& hello) override;
  void on_connected(const io::PeerHello& hello) override;
  void on_disconnected(const io::PeerHello& hello) override;
  void on_start_refused(const io::PeerHello& peer, raft::StartRefusal refusal) override;
  void on_refused(const raft::ServerId& peer, const std::string& reason) override;
  void on_removed(const io::PeerHello& peer, raft::Index configuration_index) override;
  void on_cluster_replaced(const std::string& address) override;
  void on_cut_off(const std::string& address, const std::string& reason) override {
    connections_.cut_off(address, reason);
  }
  Bytes on_founding_message(const Bytes& message) override;
  Standing standing() override;
  void on_join_message(const Bytes& message, std::function<void(Bytes)> reply) override;
  void on_repair_question(const repair::Question& question,
                          const std::function<void(const repair::Answer&)>& reply) override;

 private:
  // When a member first and last refused this process because another one runs with its id.
  struct DuplicateSeen {
    Instant first;
    Instant last;
  };
  // The newest connection from a member of another cluster that takes this server for one of its
  // members: what the operator should do about it, and when it was made.
  struct StrangerSeen {
    std::string advice;
    Instant last;
  };
  // This server has stopped taking part, because another cluster has replaced its own.
  struct Replaced {
    std::string advice;
    Instant exit_at;
  };

  Instant now() const { return io::loop_time(loop_); }
  // Reports a member of another cluster that takes this server for one of its members.
  void note_stranger(const io::PeerHello& hello);

  const uv_loop_t* const loop_;
  const Options& options_;
  const std::string id_;
  Log& log_;
  ConnectionLog& connections_;
  const Handlers handlers_;
  Node* node_ = nullptr;
  std::optional<SplitGuard> split_;  // with the node
  LogLimit strangers_;
  io::NameCache names_{10s};
  bool saw_unrecorded_ = false;
  Joined reported_;
  std::optional<DuplicateSeen> duplicate_;
  std::optional<StrangerSeen> stranger_;
  std::optional<Replaced> replaced_;
  RetryLog peer_failures_{log_};  // by the peer's id
};

}  // namespace anchor::server
