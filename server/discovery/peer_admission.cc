#include "server/discovery/peer_admission.h"

#include <algorithm>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/codec/joining_codec.h"
#include "core/raft/inspect/peer_checks.h"
#include "io/net/server_name.h"
#include "io/net/url.h"
#include "server/discovery/lone_server.h"
#include "server/process/exit_codes.h"

namespace anchor::server {
namespace {

// After a crash, the connection of the previous process may seem open for up to this time.
constexpr Duration kDuplicatePatience = 10s;
// Longer than it takes to connect again: without a refusal for this time, the duplicate is gone.
constexpr Duration kDuplicateForgotten = 2s;

// How long a member of a replaced cluster stays up, so that /readyz can tell the reason.
constexpr Duration kReplacedExitDelay = 10s;

// How long a stranger counts after its last connection, and the interval of log lines about them.
constexpr Duration kStrangerPeriod = 60s;

// Returns the answer to a server that asks to join.
std::variant<raft::AdminAnswer, NotNow> as_join_answer(const Outcome& outcome) {
  if (const auto* done = std::get_if<AdminDone>(&outcome)) return done->answer;
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused == nullptr) return NotNow{"the leader was lost, or did not answer in time"};
  return NotNow{refused->reason == Refusal::kNoLeader ? "the cluster has no leader"
                                                      : "the cluster is overloaded"};
}

// Checks what another server says about itself: all members would store and use its addresses.
Result<void> check_addresses(const raft::AdminRequest& request) {
  const auto check = [](const auto& asks) {
    auto sound = io::check_dialled_address(asks.address);
    for (const auto* urls : {&asks.urls.peer, &asks.urls.client}) {
      const auto parsed = io::parse_urls(
          *urls, urls == &asks.urls.peer ? io::UrlsFor::kPeers : io::UrlsFor::kClients);
      if (!urls->empty() && !parsed) sound = std::unexpected(parsed.error());
    }
    return sound ? io::check_dialled_address(asks.http_address) : sound;
  };
  const auto* add = std::get_if<raft::AddServer>(&request);
  if (add == nullptr) return check(std::get<raft::MoveServer>(request));
  if (add->number != 0 || add->urls != raft::MemberUrls())
    return failure("a server that joins has no URLs yet");
  auto sound = io::check_server_id(add->id.name());
  return sound ? check(*add) : sound;
}

// Spells the request's address as the operator did who added the server, since Raft compares texts.
// A joiner whose name is not resolved yet is refused, and asks again.
void use_recorded_spelling(raft::AddServer& request, const raft::Configuration& configuration,
                           io::NameCache& names) {
  if (!request.only_if_added ||
      std::ranges::count(configuration.members, request.address, &raft::Member::address) > 0)
    return;
  for (const raft::Member& member : configuration.members) {
    if (!member.is_unnamed() && member.id != request.id) continue;
    if (io::resolve_alike(member.address, request.address, names)) request.address = member.address;
  }
}

}  // namespace

PeerAdmission::PeerAdmission(const uv_loop_t* loop, const Options& options, std::string id,
                             Log& log, ConnectionLog& connections, Handlers handlers)
    : loop_(loop),
      options_(options),
      id_(std::move(id)),
      log_(log),
      connections_(connections),
      handlers_(std::move(handlers)),
      strangers_(1, kStrangerPeriod) {}

void PeerAdmission::set_node(Node& node, io::PeerTransport& transport,
                             const io::DataDirectory& directory) {
  node_ = &node;
  split_.emplace(options_, node, transport, directory, log_,
                 [this](const std::string& address) { take_successor(address); });
}

void PeerAdmission::turn() {
  if (!handlers_.shuts_down()) split_->turn(now());
  if (replaced_ && now() >= replaced_->exit_at) exit_with(log_, kExitIdentity, replaced_->advice);
}

void PeerAdmission::amend(HealthCheck& member) const {
  if (replaced_) member.failure = replaced_->advice;
  if (member.failure) return;
  member.failure = doubt_about_cluster();
  member.bearable = true;
}

std::optional<std::string> PeerAdmission::doubt_about_cluster() const {
  if (auto alone = lone_server_warning(options_, node_->raft().configuration())) return alone;
  const bool claimed = stranger_ && now() - stranger_->last < kStrangerPeriod;
  return claimed ? std::optional(stranger_->advice) : std::nullopt;
}

// --- Connections --------------------------------------------------------------------------------

// Ignores messages while another process runs as this member. So this process neither votes nor
// acknowledges entries.
void PeerAdmission::on_message(raft::Message message) {
  if (duplicate_ && now() - duplicate_->last < kDuplicateForgotten) return;
  if (node_ != nullptr) node_->take_message(std::move(message));
}

void PeerAdmission::on_connect_failed(const raft::ServerId& peer, const Error& error) {
  peer_failures_.failed(peer.name(), error, now());
}

void PeerAdmission::on_connection_refused(const raft::ServerId& peer) {
  if (node_ != nullptr) node_->take(PeerRefused{peer});
}

void PeerAdmission::on_timed_out(const raft::ServerId& peer) {
  if (node_ != nullptr) node_->take(PeerTimedOut{peer});
}

void PeerAdmission::on_peer_unreachable(const raft::ServerId& peer) {
  peer_failures_.lost(peer.name(), "lost the connection to " + peer.name(), now());
  if (node_ != nullptr) node_->take(PeerUnreachable{peer});
}

std::optional<io::PeerRefusal> PeerAdmission::refuse(const io::PeerHello& hello,
                                                     const raft::ServerId& receiver) {
  if (node_ == nullptr) return io::PeerRefusal{id_ + " is not in a cluster yet"};
  const std::string& peer = hello.peer.id.name();
  const auto decided = raft::refuse_hello(node_->raft(), hello.cluster_id, receiver, hello.start());
  if (!decided) {
    // This server may have to connect to the address.
    if (io::check_dialled_address(hello.address)) return std::nullopt;
    return io::PeerRefusal{peer + " advertises an address to which other servers cannot connect"};
  }
  io::PeerRefusal refusal{decided->reason};
  const std::string refused = "refused a process of " + peer + " at " + hello.address;
  switch (decided->kind) {
    using enum raft::HelloRefusal::Kind;
    case kReplaced:
      refusal.replaced = true;
      split_->called_by(hello);
      if (!strangers_.admits(now())) break;
      log_.warn("refused " + peer + " at " + hello.address +
                ", a member of the cluster that this one has replaced: stop it, move its directory "
                "aside, since that may have newer writes, and let it join");
      break;
    case kOtherCluster:
      split_->called_by(hello);
      note_stranger(hello);
      break;
    case kRemoved:
      refusal.removed_at = raft::removed_at(node_->raft(), hello.peer);
      break;
    case kOutdated:
      refusal.lacks_only_entries = decided->lacks_only_entries;
      refusal.start = raft::StartRefusal::Kind::kOutdated;
      peer_failures_.warn_once(
          peer, refused + ", which has an older copy of its data directory: " + refusal.reason);
      break;
    case kDuplicate:
      refusal.start = raft::StartRefusal::Kind::kDuplicate;
      peer_failures_.warn_once(peer, refused + ": " + refusal.reason);
      break;
    case kWrongReceiver:
    case kRejoined:
      break;
  }
  return refusal;
}

std::vector<std::string> PeerAdmission::recorded_addresses(const raft::ServerId& peer) {
  std::vector<std::string> addresses;
  // The connection may have begun while this server did not know its cluster yet.
  if (!handlers_.accepts_hosts()) return addresses;
  const auto take_from = [&](const raft::SharedConfiguration& members) {
    const raft::Member* member = members ? members->find(peer) : nullptr;
    if (member != nullptr && addresses.empty()) addresses.push_back(member->address);
  };
  if (node_ == nullptr) take_from(handlers_.members());
  if (node_ != nullptr) {
    const raft::Log& log = node_->raft().log();
    const raft::Log::Configured& committed = log.configuration_at(node_->raft().commit_index());
    // The newest one in the log may be left from a deposed leader.
    if (reported_.configuration_index > committed.index) take_from(reported_.configuration);
    take_from(log.configuration());
    // A leader that has removed itself is only in the committed one.
    take_from(committed.configuration);
    // The options may be outdated, and a leader can say who the other members are.
    const auto leader = node_->raft().leader();
    if (leader && leader->peer.id != peer) return addresses;
  }
  const auto listed = options_.peer_addresses.find(peer.name());
  if (listed != options_.peer_addresses.end()) addresses.push_back(listed->second);
  return addresses;
}

std::optional<io::PeerRefusal> PeerAdmission::on_unrecorded(const io::PeerHello& hello) {
  if (node_ == nullptr) return std::nullopt;
  if (hello.cluster_id != node_->raft().state().cluster_id) {
    split_->called_by(hello);
    return std::nullopt;
  }
  const auto removed_at = raft::removed_at(node_->raft(), hello.peer);
  saw_unrecorded_ |= !removed_at;
  if (!removed_at) return std::nullopt;
  return io::PeerRefusal{hello.peer.id.name() + " was removed from the cluster", removed_at};
}

void PeerAdmission::note_stranger(const io::PeerHello& hello) {
  const std::string problem =
      hello.peer.id.name() + " belongs to another cluster, which lists " + id_ + " as a member";
  // Check the address, since operators may copy it into a command.
  if (io::check_server_id(hello.peer.id.name()) && io::check_dialled_address(hello.address)) {
    stranger_ = {.advice = problem + ": run 'anchorctl member remove " + id_ +
                           "' there. If this server should belong to that cluster, then " +
                           how_to_change_cluster(options_, hello.address),
                 .last = now()};
    if (strangers_.admits(now())) log_.warn(stranger_->advice);
  }
}

void PeerAdmission::on_removed(const io::PeerHello& peer, raft::Index configuration_index) {
  if (node_ != nullptr) node_->take_removal(peer, configuration_index);
}

void PeerAdmission::on_connected(const io::PeerHello& hello) {
  if (node_ != nullptr) node_->take(PeerConnected{hello.start()});
}

void PeerAdmission::on_disconnected(const io::PeerHello& hello) {
  if (node_ != nullptr) node_->take(PeerDisconnected{hello.start()});
}

void PeerAdmission::on_start_refused(const io::PeerHello& peer, raft::StartRefusal refusal) {
  const std::string who = peer.peer.id.name();
  const bool outdated = refusal.kind == raft::StartRefusal::Kind::kOutdated;
  if (outdated && !node_->raft().must_stop(peer.peer)) {
    node_->take(RefusedAsOutdated{});
    return peer_failures_.warn_once(who, who + " refuses this server: " + refusal.reason);
  }
  if (outdated) {
    if (refusal.lacks_only_entries &&
        handlers_.outdated(who + " refuses this server: " + refusal.reason))
      return;
    exit_with(
        log_, kExitIdentity,
        options_.dir + " is an older copy of the data directory of " + id_ + ": " + who +
            " knows that " + id_ + " had newer data (" + refusal.reason +
            "). With it, acknowledged writes could be lost. If " + id_ +
            " still runs elsewhere, keep this server stopped. Otherwise put its newest directory "
            "back; or remove it from the cluster ('anchorctl member remove " +
            id_ +
            "'), empty the directory and start the server again with --peers. If all members were "
            "restored from copies, stop them all, then start each once with "
            "--accept-older-copies yes");
  }
  if (!duplicate_ || now() - duplicate_->last > kDuplicateForgotten) duplicate_ = {now(), now()};
  duplicate_->last = now();
  if (now() - duplicate_->first >= std::max(kDuplicatePatience, 3 * options_.election_timeout)) {
    exit_with(log_, kExitIdentity,
              "another process runs as " + id_ + ", and " + who +
                  " is connected to it: stop one of them. Two servers must never share a "
                  "data directory or copies of it");
  }
  peer_failures_.warn_once(who, who + " refuses this process for now: " + refusal.reason);
}

void PeerAdmission::on_cluster_replaced(const std::string& address) {
  split_->suspect(address);
}

void PeerAdmission::take_successor(const std::string& address) {
  if (replaced_) return;
  const std::string cause = "this server's cluster was replaced: " + address +
                            " belongs to a new cluster that was restored or recovered from it";
  if (!node_->take_cluster_replaced()) {
    if (!strangers_.admits(now())) return;
    return log_.error(address +
                      " belongs to a new cluster that was restored or recovered from this one. "
                      "This server continues, because it has had a leader since its start. While "
                      "servers of both clusters run, both may accept writes: stop those of one");
  }
  replaced_ = {.advice = cause + ". To let this server join the new cluster, " +
                         how_to_change_cluster(options_, address),
               .exit_at = now() + kReplacedExitDelay};
  log_.error(replaced_->advice);
}

void PeerAdmission::on_refused(const raft::ServerId& peer, const std::string& reason) {
  const std::string message = peer.name() + " refuses messages from this server: " + reason;
  if (reason != io::kNotInClusterYet) return peer_failures_.warn_once(peer.name(), message);
  peer_failures_.failed(peer.name(), message, now());
}

// --- Servers that are not members yet -----------------------------------------------------------

Bytes PeerAdmission::on_founding_message(const Bytes& message) {
  if (node_ == nullptr) return handlers_.answer_founder(message);
  const auto request = codec::decode_founding_request(message);
  if (!request) {
    return codec::encode_founding_reply(FoundingRefused{"not a request of the bootstrap protocol"});
  }
  const raft::State& state = node_->raft().state();
  return codec::encode_founding_reply(
      answer_as_member(state.cluster_id, state.self.id, node_->raft().configuration(), *request));
}

Standing PeerAdmission::standing() {
  if (node_ == nullptr) return handlers_.standing();
  const auto leader = node_->raft().leader();
  return MemberStanding{.cluster_id = node_->raft().state().cluster_id,
                        .members = node_->raft().configuration(),
                        .leader = leader ? std::optional(leader->peer.id) : std::nullopt};
}

void PeerAdmission::on_join_message(const Bytes& message, std::function<void(Bytes)> reply) {
  const auto answer = [reply = std::move(reply)](const JoinReply& answered) {
    reply(codec::encode_join_reply(answered));
  };
  auto request = codec::decode_join_request(message);
  if (!request) return answer({{}, NotNow{request.error().message}});
  if (node_ == nullptr) return answer({{}, NotNow{id_ + " is not in a cluster yet"}});
  if (handlers_.shuts_down()) {
    return answer({node_->raft().state().cluster_id, NotNow{id_ + " is shutting down"}});
  }
  take_join(std::move(*request), answer);
}

void PeerAdmission::on_repair_question(const repair::Question& question,
                                       const std::function<void(const repair::Answer&)>& reply) {
  if (handlers_.shuts_down()) return reply({.refusal = id_ + " is shutting down"});
  if (node_ != nullptr) return node_->help().answer(question, reply);
  handlers_.answer_repair(question, reply);
}

void PeerAdmission::take_join(JoinRequest request, std::function<void(JoinReply)> answered) {
  const raft::State& state = node_->raft().state();
  const auto not_now = [&](const std::string& reason) {
    answered({state.cluster_id, NotNow{state.self.id.name() + " " + reason}});
  };
  // The id and the incarnation of another cluster's member mean nothing here.
  const bool any = request.cluster_id == raft::ClusterId() &&
                   std::holds_alternative<raft::AddServer>(request.request);
  if (!any && request.cluster_id != state.cluster_id) return not_now("belongs to another cluster");
  if (const auto sound = check_addresses(request.request); !sound) {
    return not_now("does not accept this address: " + sound.error().message);
  }
  if (node_->removed()) return not_now("was removed from its cluster");
  if (auto* add = std::get_if<raft::AddServer>(&request.request);
      add != nullptr && options_.as_etcd)
    use_recorded_spelling(*add, state.configuration(), names_);
  node_->submit(std::move(request.request), Caller::server(),
                [this, cluster_id = state.cluster_id,
                 answered = std::move(answered)](const Outcome& outcome) {
                  answered({cluster_id, as_join_answer(outcome),
                            node_->access().enabled() || !node_->rights_known()});
                });
}

}  // namespace anchor::server
