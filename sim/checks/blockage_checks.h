#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks a leader whose paths drop large messages in either direction, while the other servers
// reach each other. It is replaced if another voter reaches more, and stays otherwise. The check
// needs Setup::steady, and that such a cut is the only fault, apart from servers that stay down.
class BlockageChecks final : public Witness {
 public:
  // `world` must outlive this object.
  explicit BlockageChecks(const World& world) : world_(world) {}

  void performing(const Action& action, RequestId first) override;
  void passed(const Passage& passage) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Blocked {
    std::size_t leader = 0;
    raft::Term term;
    Servers cut_off{};  // the other side of the cut
    // The servers to or from which a message was lost, and when the last of them joined this set.
    Servers peers{};
    Instant since{};
    Instant last_loss{};
  };

  // Returns the number of the leader's followers that run and are not among these servers.
  std::size_t followers_except(Servers servers) const;
  // Returns how long the leader may stay; nullopt if there is no limit.
  std::optional<Duration> time_to_yield() const;

  const World& world_;
  bool has_faults_ = false;
  std::optional<Blocked> blocked_;
};

}  // namespace anchor::sim
