#include "sim/search/branch.h"

#include <vector>

namespace anchor::sim {
namespace {

class ForkTaker final : public Witness {
 public:
  explicit ForkTaker(std::span<const Fork> forks) : forks_(forks) {}

  void observe(Driver& driver) {
    driver_ = &driver;
    driver.world().add_witness(*this);
  }

 private:
  void stepped(const Node& node, const std::vector<Input>& /*inputs*/,
               const Output& /*output*/) override {
    if (forks_.empty() || forks_.front().step != driver_->world().processes().step_count()) return;
    if (driver_->branch_off) driver_->branch_off(node.number, forks_.front().seed);
    forks_ = forks_.subspan(1);
  }

  std::span<const Fork> forks_;
  Driver* driver_ = nullptr;
};

}  // namespace

SimulationResult simulate_branch(const SimulationOptions& options, std::span<const Fork> forks,
                                 const Observe& observe) {
  ForkTaker taker(forks);
  return simulate(options, [&](Driver& driver) {
    taker.observe(driver);
    if (observe) observe(driver);
  });
}

}  // namespace anchor::sim
