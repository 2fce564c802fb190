#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks that a leader is replaced if all its paths drop large messages in either direction, while
// the other servers reach each other. The check needs Setup::steady, and that such a cut is the
// first and only fault.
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
    // The servers to or from which a message was lost, and when the last of them joined this set.
    Servers peers{};
    Instant since{};
  };
  bool affects_all(const Blocked& blocked) const;

  const World& world_;
  bool has_faults_ = false;
  std::optional<Blocked> blocked_;
};

}  // namespace anchor::sim
