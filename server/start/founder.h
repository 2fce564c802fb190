#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/discovery/founding.h"
#include "io/loop/loop_handles.h"
#include "server/discovery/peer_names.h"
#include "server/process/retry_log.h"
#include "server/start/phase.h"

namespace anchor::server {

// Runs core/discovery/founding.h: sends its requests over the transport, and stores its state
// before it answers.
class Founder final : public Phase {
 public:
  Founder(start::Create beginning, const PhaseContext& context);

  void start() override;
  std::optional<Beginning> take_next() override;
  void close(std::function<void()> closed) override;
  Status status() const override { return {"waiting to create a cluster"}; }
  Bytes answer_founder(const Bytes& request) override;

 private:
  // Each call has a connection of its own, so the calls to one address take turns.
  struct Line {
    bool busy = false;
    std::deque<Founding::Call> waiting{};  // the newest of each kind of request
    Duration timeout{};
  };

  void step();
  void follow_names();
  void carry_out(Founding::Output output);
  void call(const Founding::Call& call);
  void call_next(const std::string& address);
  void take_answer(const Founding::Call& call, const Result<Bytes>& answer);
  bool may_join(const FoundingReply& reply) const;
  std::string missing_at(const std::string& address) const;

  const raft::ServerId self_;
  // Whether this server has agreed to found a cluster, which may exist by now.
  bool bound_;
  const std::size_t expect_;
  // Whether --founders is given.
  const bool named_founders_;
  // Whether DNS tells which servers there are, rather than a list of them in --peers.
  const bool relies_on_dns_;
  const std::map<raft::ServerId, std::string> expected_addresses_;
  const bool are_peers_founders_;
  PeerNames names_;
  std::map<std::string, Line> lines_;
  // The addresses that have answered a call, or have failed to.
  std::set<std::string> tried_;
  Founding founding_;
  RetryLog failures_{log()};  // by address
  io::Timer timer_;
  bool over_ = false;
  std::optional<FoundingProposal> founded_;
  // A peer has a cluster already, which alone can decide whether to admit this server.
  bool must_join_ = false;
  // Answers may arrive after this object is destroyed. Their callbacks check this pointer.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace anchor::server
