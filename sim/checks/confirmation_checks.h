#pragma once

#include <array>
#include <map>
#include <vector>

#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks that no linearizable read and no query about a lease is answered before a leader has heard
// a quorum, in messages that were sent after the request began. An answer without them is wrong
// only if another leader has just been elected, which would be too rare to show.
class ConfirmationChecks final : public Witness {
 public:
  // `world` must outlive this object.
  explicit ConfirmationChecks(const World& world) : world_(world) {}

  void passed(const Passage& passage) override;
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;

 private:
  using ByServer = std::array<Instant, kMostServers + 1>;

  void count_quorum(const Node& leader);

  const World& world_;
  // When the newest message was sent that has arrived, by receiver and sender.
  std::array<ByServer, kMostServers + 1> sent_{};
  // Some leader has had messages of a quorum that were all sent at this time or later.
  Instant confirmed_;
  bool led_before_step_ = false;
  std::map<RequestId, Instant> began_;
};

}  // namespace anchor::sim
