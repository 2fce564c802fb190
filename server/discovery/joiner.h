#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <string>

#include "core/discovery/joining.h"
#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "server/discovery/peer_names.h"
#include "server/process/retry_log.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Runs core/discovery/joining.h: sends its requests over the transport, or to this server's own
// replica.
class Joiner {
 public:
  // Stands for this server in the list of addresses to ask.
  static constexpr const char* kSelf = "";

  struct Handlers {
    // The cluster admitted this server, or registered its new address. The joiner sends nothing
    // after this call.
    std::function<void(const Joined&)> joined;
    std::function<void(const std::string& why)> rejected;
    // Asks this server's own replica. Needed only if kSelf is in the list. Must not answer after
    // the joiner is destroyed.
    std::function<void(JoinRequest, std::function<void(JoinReply)>)> ask_self{};
  };

  // `purpose` begins each line in the log. All references must outlive the joiner.
  Joiner(uv_loop_t* loop, Joining::Options options, std::string purpose,
         io::PeerTransport& transport, Log& log, Handlers handlers);
  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;

  void start() { step(); }
  // Stops asking.
  void stop();

 private:
  void step();
  void ask(const Joining::Call& call);
  void take_answer(const Result<JoinReply>& reply);
  void carry_out(Joining::Output output, Error::Kind failure_kind = Error::Kind::kOther);

  PeerNames names_;
  Joining joining_;
  const std::string purpose_;
  io::PeerTransport& transport_;
  RetryLog failures_;  // by address
  std::string asked_;  // the address of the last request
  Handlers handlers_;
  io::Timer timer_;
  bool over_ = false;
  // Answers may arrive after this object is destroyed. Their callbacks check this pointer.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace anchor::server
