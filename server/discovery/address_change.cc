#include "server/discovery/address_change.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/process/system.h"

namespace anchor::server {

// Looks for members at --peers. If all members have moved, none knows the others' addresses.
AddressChange::AddressChange(uv_loop_t* loop, const Options& options, bool keeps_address,
                             Node& node, PeerAdmission& admission, io::PeerTransport& transport,
                             Log& log)
    : loop_(loop),
      options_(options),
      keeps_address_(keeps_address),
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
          .replaced = [this](const std::string& address) { admission_.take_successor(address); }});
}

void AddressChange::register_address() {
  const raft::State& state = node_.raft().state();
  const raft::Member* self = state.configuration().find(state.self.id);
  const std::string address =
      keeps_address_ && self != nullptr ? self->address : options_.advertise;
  if (state.removed || state.registered_at(address, options_.http_advertise)) return;
  log_.info("registering the address " + address + " (HTTP: " + options_.http_advertise +
            ") with the cluster");
  send_addresses("cannot register this server's address yet",
                 [this] { log_.info("the cluster has registered this server's address"); });
}

raft::MemberUrls AddressChange::urls() const {
  return {io::texts_of(options_.advertise_peer_urls), io::texts_of(options_.advertise_client_urls)};
}

void AddressChange::send_addresses(const std::string& purpose, std::function<void()> registered) {
  const raft::State& state = node_.raft().state();
  Joining::Options moving{
      .request = {.cluster_id = state.cluster_id,
                  .request = raft::MoveServer{.member = state.self,
                                              .address = options_.advertise,
                                              .http_address = options_.http_advertise,
                                              .start_number = state.start.number,
                                              .urls = urls(),
                                              .keeps_address = keeps_address_},
                  .feature_level = kv::kFeatureLevel},
      .peers = {},
      .seed = fresh_seed()};
  for (const raft::Member& member : state.configuration().members) {
    if (member.id != state.self.id) moving.peers.push_back(member.address);
  }
  // Also ask at --peers, since the other members may have moved as well.
  for (const std::string& peer : options_.peers) {
    if (!std::ranges::contains(moving.peers, peer) && peer != options_.advertise) {
      moving.peers.push_back(peer);
    }
  }
  // Also ask this server itself: it may be the only voter. Otherwise it hardly knows a leader yet.
  moving.peers.push_back(Joiner::kSelf);
  sending_ = true;
  joiner_ = std::make_unique<Joiner>(
      loop_, std::move(moving), purpose, transport_, log_,
      Joiner::Handlers{.joined =
                           [this, registered = std::move(registered)](const Joined& joined) {
                             sending_ = false;
                             admission_.take_members(joined);
                             registered();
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

// Requires: the state is current.
void AddressChange::compare_with_record() {
  const raft::Member& self = *node_.raft().configuration().find(node_.raft().state().self.id);
  if (keeps_address_ && !io::same_address(self.address, options_.advertise)) {
    log_.warn("this member's recorded address is " + self.address + ", not " + options_.advertise +
              ": change it with 'etcdctl member update', or correct this server's options");
  }
  const raft::MemberUrls own = urls();
  const bool lacks_peer_urls =
      !own.peer.empty() && self.urls.peer.empty() && self.address == options_.advertise;
  if (lacks_peer_urls || (!own.client.empty() && own.client != self.urls.client))
    send_addresses("cannot register this server's URLs yet", [] {});
}

void AddressChange::turn() {
  // A removed member cannot register its address.
  if (joiner_ && node_.removed()) joiner_->stop();
  if (sending_ || stopped_ || node_.removed()) return;
  const raft::State& state = node_.raft().state();
  if (!compared_ && node_.replica().data_age() && state.configuration().has(state.self)) {
    compared_ = true;
    return compare_with_record();
  }
  if (state.now < next_question_ || !admission_.take_unrecorded() || node_.raft().leader()) return;
  next_question_ = state.now + 1s;
  send_addresses("cannot ask for the current members yet", [] {});
}

void AddressChange::stop() {
  stopped_ = true;
  if (joiner_) joiner_->stop();
  if (finder_) finder_->stop();
}

}  // namespace anchor::server
