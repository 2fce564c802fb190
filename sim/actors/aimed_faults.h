#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/actors/fault_injector.h"
#include "sim/actors/operator.h"
#include "sim/actors/profile.h"

namespace anchor::sim {

// Causes faults at the moments that are too short for random ones to meet: when a server campaigns,
// is elected, hands over, changes the members, sends, installs or saves a snapshot, or has fetched
// a part of its last commit.
class AimedFaults final : private Witness {
 public:
  // All must outlive the world's last event, and so must this object.
  AimedFaults(const Mix& mix, Driver& driver, FaultInjector& injector, Operator& the_operator,
              Choices& choices)
      : mix_(mix),
        driver_(driver),
        injector_(injector),
        operator_(the_operator),
        choices_(choices) {}

  void start();
  void stop() { stopped_ = true; }
  // Strikes the server, or disturbs what it has begun, within the next few messages and writes.
  void aim_at(std::size_t server);

 private:
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void took_repair_answer(const Node& node) override;
  void asked_for_repair(const Node& node, const Node* /*asked*/, const repair::Question& question,
                        const repair::Answer* answer) override;
  void strike(Server server);
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kAim); }
  Duration up_to(Duration longest) { return choices_.between(0us, longest, Stream::kAim); }

  const Mix& mix_;
  Driver& driver_;
  FaultInjector& injector_;
  Operator& operator_;
  Choices& choices_;
  bool stopped_ = false;
  std::array<bool, kMostServers> fetches_{};  // by node: the next answer has entries
};

}  // namespace anchor::sim
