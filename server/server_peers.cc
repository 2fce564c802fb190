#include <algorithm>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/codec/joining_codec.h"
#include "core/raft/successor.h"
#include "io/net/server_name.h"
#include "server/discovery/lone_server.h"
#include "server/process/descriptors.h"
#include "server/server.h"

// How a server communicates with other servers.
namespace anchor::server {
namespace {

// The index of the entry with a cluster's first configuration.
constexpr raft::Index kFounding{1};

// After a crash, the connection of the previous process may seem open for up to this time.
constexpr Duration kDuplicatePatience = 10s;
// Longer than it takes to connect again: without a refusal for this time, the duplicate is gone.
constexpr Duration kDuplicateForgotten = 2s;

// How long a member of a replaced cluster stays up, so that /readyz can tell the reason.
constexpr Duration kReplacedExitDelay = 10s;

}  // namespace

// Ignores messages while another process runs as this member. So this process neither votes nor
// acknowledges entries.
void Server::on_message(raft::Message message) {
  if (duplicate_ && loop_now() - duplicate_->last < kDuplicateForgotten) return;
  if (node_) node_->take(std::move(message));
}

void Server::on_accept_failed(const Error& error) {
  if (accept_failures_.admits(loop_now())) log_.warn(error.message + "; " + kMoreDescriptors);
}

void Server::on_connections_full() {
  if (!full_warnings_.admits(loop_now())) return;
  log_.warn(describe_full(descriptor_limit_, io_threads_));
}

void Server::on_connect_failed(const raft::ServerId& peer, const Error& error) {
  warn_once(peer, error.message);
}

void Server::on_peer_unreachable(const raft::ServerId& peer) {
  last_troubles_.erase(peer);
  log_.warn("lost the connection to " + peer.name());
  if (node_) node_->take_unreachable(peer);
}

std::optional<io::PeerRefusal> Server::refuse(const io::PeerHello& hello,
                                              const raft::ServerId& receiver) {
  if (!node_) return io::PeerRefusal{id_ + " is not in a cluster yet"};
  const raft::Raft& raft = node_->raft();
  if (is_successor(raft.state().cluster_id, hello.cluster_id)) {
    if (strangers_.admits(loop_now())) {
      log_.warn("refused " + hello.peer.id.name() + " at " + hello.address +
                ", a member of the cluster that this one has replaced: stop it, and let it join "
                "with an empty directory");
    }
    return io::PeerRefusal{
        .reason =
            "its cluster was restored or recovered from this server's cluster, and replaces it",
        .replaced = true};
  }
  if (receiver != raft.state().self.id) {
    return io::PeerRefusal{"this is " + id_ + ", not " + receiver.name()};
  }
  if (hello.cluster_id == raft.state().cluster_id) {
    auto refusal = node_->refuse(hello);
    if (refusal && refusal->start) {
      warn_once(hello.peer.id, "refused a process of " + hello.peer.id.name() + " at " +
                                   hello.address +
                                   (refusal->start == raft::StartRefusal::Kind::kOutdated
                                        ? ", which has an older copy of its data directory: "
                                        : ": ") +
                                   refusal->reason);
    }
    return refusal;
  }
  return refuse_stranger(hello);
}

io::PeerRefusal Server::refuse_stranger(const io::PeerHello& hello) {
  const raft::Raft& raft = node_->raft();
  const std::string problem =
      hello.peer.id.name() + " belongs to another cluster, which lists " + id_ + " as a member";
  // That member has probably lost its disk, and was started without --peers. If this server holds
  // no data, nothing is lost by ending it, and clients cannot mistake it for that member.
  const bool founded_by_mistake = raft.configuration().members.size() == 1 &&
                                  raft.log().configuration_index() == kFounding &&
                                  !options_.bootstrap_expect && !node_->held_data();
  if (founded_by_mistake) {
    fail(kExitIdentity,
         problem + ", but this data directory does not belong to that member. Remove " + id_ +
             " from that cluster, then let it join again with an empty directory");
  }
  // Check the address, since operators may copy it into a command.
  if (io::check_server_id(hello.peer.id.name()) && io::check_dialled_address(hello.address)) {
    stranger_ = {.advice = problem + ": run 'anchorctl member remove " + id_ +
                           "' there. If this server should belong to that cluster, then " +
                           how_to_change_cluster(options_, hello.address),
                 .last = loop_now()};
    if (strangers_.admits(loop_now())) log_.warn(stranger_->advice);
  }
  return io::PeerRefusal{id_ + " belongs to another cluster"};
}

void Server::on_removed(const io::PeerHello& peer, raft::Index configuration_index) {
  if (node_) node_->take_removal(peer, configuration_index);
}

void Server::on_connected(const io::PeerHello& hello) {
  if (node_) node_->take_connected(hello);
}

void Server::on_disconnected(const io::PeerHello& hello) {
  if (node_) node_->take_disconnected(hello);
}

void Server::on_start_refused(const io::PeerHello& peer, raft::StartRefusal refusal) {
  const std::string who = peer.peer.id.name();
  const bool outdated = refusal.kind == raft::StartRefusal::Kind::kOutdated;
  if (outdated && !node_->raft().must_stop(peer.peer)) {
    node_->take_refused_as_outdated();
    return warn_once(peer.peer.id, who + " refuses this server: " + refusal.reason);
  }
  if (outdated) {
    fail(kExitIdentity,
         options_.dir + " is an older copy of the data directory of " + id_ + ": " + who +
             " knows that " + id_ + " had newer data (" + refusal.reason +
             "). With it, acknowledged writes could be lost. If " + id_ +
             " still runs elsewhere, keep this server stopped. Otherwise put its newest directory "
             "back; or remove it from the cluster ('anchorctl member remove " +
             id_ +
             "'), empty the directory and start the server again with --peers and "
             "without --bootstrap-expect. If all members were "
             "restored from copies, stop them all, then start each once with "
             "--accept-older-copies yes");
  }
  const Instant now = loop_now();
  if (!duplicate_ || now - duplicate_->last > kDuplicateForgotten) duplicate_ = {now, now};
  duplicate_->last = now;
  if (now - duplicate_->first >= std::max(kDuplicatePatience, 3 * options_.election_timeout)) {
    fail(kExitIdentity, "another process runs as " + id_ + ", and " + who +
                            " is connected to it: stop one of them. Two servers must never share a "
                            "data directory or copies of it");
  }
  warn_once(peer.peer.id, who + " refuses this process for now: " + refusal.reason);
}

void Server::on_cluster_replaced(const std::string& address) {
  if (replaced_) return;
  const std::string cause = "this server's cluster was replaced: " + address +
                            " belongs to a new cluster that was restored or recovered from it";
  if (!node_->take_cluster_replaced()) {
    if (!strangers_.admits(loop_now())) return;
    return log_.error(cause +
                      ". This server has had a leader since its start, so both clusters may accept "
                      "writes: stop one of them");
  }
  replaced_ = {.advice = cause + ". To let this server join the new cluster, " +
                         how_to_change_cluster(options_, address),
               .exit_at = loop_now() + kReplacedExitDelay};
  log_.error(replaced_->advice);
}

void Server::on_refused(const raft::ServerId& peer, const std::string& reason) {
  warn_once(peer, peer.name() + " refuses messages from this server: " + reason);
}

void Server::warn_once(const raft::ServerId& peer, const std::string& trouble) {
  std::string& last = last_troubles_[peer];
  if (last == trouble) return;
  last = trouble;
  log_.warn(trouble);
}

void Server::on_cut_off(const std::string& address, const std::string& reason) {
  if (!cut_offs_.admits(loop_now())) return;
  log_.warn("cut off a connection from " + address + ": " + reason);
}

void Server::report_cut_offs() {
  const std::uint64_t count = cut_offs_.take_left_out(loop_now());
  if (count > 0) log_.warn("cut off more connections", Fields().add("count", count));
}

Bytes Server::on_founding_message(const Bytes& message) {
  if (founder_ && !node_) return founder_->answer(message);
  if (joiner_ && !node_) {
    return codec::encode_founding_reply(FoundingRefused{id_ + " is about to join a cluster"});
  }
  const auto request = codec::decode_founding_request(message);
  if (!node_ || !request) {
    return codec::encode_founding_reply(FoundingRefused{"not a request of the bootstrap protocol"});
  }
  const raft::State& state = node_->raft().state();
  return codec::encode_founding_reply(
      answer_as_member(state.cluster_id, state.self.id, node_->raft().configuration(), *request));
}

void Server::on_join_message(const Bytes& message, std::function<void(Bytes)> reply) {
  const auto answer = [reply = std::move(reply)](const JoinReply& answered) {
    reply(codec::encode_join_reply(answered));
  };
  auto request = codec::decode_join_request(message);
  if (!request) return answer({{}, NotNow{request.error().message}});
  if (!node_) return answer({{}, NotNow{id_ + " is not in a cluster yet"}});
  if (draining_) {
    return answer({node_->raft().state().cluster_id, NotNow{id_ + " is shutting down"}});
  }
  node_->take(std::move(*request), answer);
}

}  // namespace anchor::server
