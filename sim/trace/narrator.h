#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sim/actors/driver.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

// Tells a run line by line, for -v: steps after ">", what clients receive after "<", and what
// happens to the nodes.
class Narrator final : private Witness {
 public:
  explicit Narrator(std::function<void(const std::string&)> print) : print_(std::move(print)) {}

  // Call before the world starts.
  void observe(Driver& driver);
  // Call when a replay begins a step.
  void begins(const TraceLine& line);

 private:
  struct Call {
    std::string text;
    Instant at;
  };

  void performing(const Action& action, RequestId first) override;
  void noted(const Node& node, std::string_view what) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void etcd_event(const Node& node, const EtcdEvent& event) override;
  void watch_read(const Node& node, const Watch& watch, const WatchRead& read) override;
  void say(const std::string& line) const;

  std::function<void(const std::string&)> print_;
  const World* world_ = nullptr;
  bool electing_ = false;  // the rule that `elect` makes is not a step of the trace
  std::map<RequestId, Call> calls_;
};

}  // namespace anchor::sim
