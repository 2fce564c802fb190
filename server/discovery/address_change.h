#pragma once

#include <uv.h>

#include <memory>

#include "server/discovery/joiner.h"
#include "server/discovery/peer_admission.h"
#include "server/discovery/peer_finder.h"
#include "server/node/node.h"
#include "server/options/options.h"

namespace anchor::server {

// Keeps a member in its cluster when its address changes, or those of the others.
class AddressChange {
 public:
  // All references must outlive this object, which must outlive the transport's connections.
  // `keeps_address`: this server may not move itself.
  AddressChange(uv_loop_t* loop, const Options& options, bool keeps_address, Node& node,
                PeerAdmission& admission, io::PeerTransport& transport, Log& log);

  // Registers this member's address if the other members may not know it. They cannot ask for it,
  // since they look for this server at its old address.
  void register_address();
  // Returns why the cluster has refused the address; empty if it has not.
  const std::string& refusal() const { return refusal_; }
  // Call in each turn of the loop.
  void turn();
  void stop();

 private:
  // Sends this member's addresses to the leader, whose answer has the current members.
  void send_addresses(const std::string& purpose, std::function<void()> registered);
  // Returns the URLs to register.
  raft::MemberUrls urls() const;
  void compare_with_record();

  uv_loop_t* const loop_;
  const Options& options_;
  const bool keeps_address_;
  Node& node_;
  PeerAdmission& admission_;
  io::PeerTransport& transport_;
  Log& log_;
  std::string refusal_;
  bool sending_ = false;
  bool stopped_ = false;
  bool compared_ = false;
  Instant next_question_{};
  std::unique_ptr<Joiner> joiner_;      // null unless an address is registered
  std::unique_ptr<PeerFinder> finder_;  // null without --peers
};

}  // namespace anchor::server
