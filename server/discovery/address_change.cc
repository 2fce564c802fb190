#include "server/discovery/address_change.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/process/system.h"

namespace anchor::server {

// Looks for members at --peers. If all members have moved, none knows the others' addresses.
AddressChange::AddressChange(uv_loop_t* loop, const Options& options, Node& node,
                             PeerAdmission& admission, io::PeerTransport& transport, Log& log)
    : loop_(loop),
      options_(options),
      node_(node),
      admission_(admission),
      transport_(transport),
      log_(log) {
  std::vector<std::string> others = options_.peers;
  std::erase(others, options_.advertise);
  if (others.empty()) return;
  const raft::State& state = node_.raft().state();
  finder_ = std::make_unique<PeerFinder>(
      loop_,
      PeerSearch::Options{.cluster_id = state.cluster_id,
                          .self = state.self.id,
                          .seed = fresh_seed(),
                          .patience = 2 * options_.election_timeout},
      PeerNames(others, log_), transport_,
      PeerFinder::Handlers{
          .leader_known = [this] { return node_.raft().leader().has_value(); },
          .found =
              [this](const PeerSearch::Found& found) {
                node_.peers().found(found.first, found.second);
              },
          .replaced =
              [this](const std::string& address) { admission_.on_cluster_replaced(address); }});
}

void AddressChange::register_address() {
  const raft::State& state = node_.raft().state();
  if (state.removed || state.registered_at(options_.advertise, options_.http_advertise)) return;
  log_.info("registering the address " + options_.advertise + " (HTTP: " + options_.http_advertise +
            ") with the cluster");
  Joining::Options moving{
      .request = {.cluster_id = state.cluster_id,
                  .request = raft::MoveServer{.member = state.self,
                                              .address = options_.advertise,
                                              .http_address = options_.http_advertise,
                                              .start_number = state.start.number},
                  .feature_level = kv::kFeatureLevel},
      .peers = {},
      .seed = fresh_seed()};
  for (const raft::Member& member : state.configuration().members) {
    if (member.id != state.self.id) moving.peers.push_back(member.address);
  }
  // Also ask at --peers, since the other members may have moved as well.
  for (const std::string& peer : options_.peers) {
    if (std::ranges::find(moving.peers, peer) == moving.peers.end() && peer != options_.advertise) {
      moving.peers.push_back(peer);
    }
  }
  // Also ask this server itself: it may be the only voter. Otherwise it hardly knows a leader yet.
  moving.peers.push_back(Joiner::kSelf);
  joiner_ = std::make_unique<Joiner>(
      loop_, std::move(moving), "cannot register this server's address yet", transport_, log_,
      Joiner::Handlers{.joined =
                           [this](const Joined&) {
                             log_.info("the cluster has registered this server's address");
                           },
                       .rejected =
                           [this](const std::string& why) {
                             refusal_ = "cannot register this server's address: " + why;
                             log_.warn(refusal_);
                           },
                       .ask_self =
                           [this](JoinRequest request, std::function<void(JoinReply)> answered) {
                             admission_.take_join(std::move(request), std::move(answered));
                           }});
  joiner_->start();
}

// A removed member cannot register its address.
void AddressChange::turn() {
  if (joiner_ && node_.removed()) joiner_->stop();
}

void AddressChange::stop() {
  if (joiner_) joiner_->stop();
  if (finder_) finder_->stop();
}

}  // namespace anchor::server
