#include "sim/program/explorer.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cmath>
#include <csignal>
#include <iostream>
#include <utility>

#include "core/base/random.h"
#include "sim/program/containment.h"

namespace anchor::sim {
namespace {

constexpr int kBranchesAtFork = 3;
// Branches get half of the time, because easy bugs are found as quickly by plain seeds. Each lead
// of this length that the plain seeds have divides the surprise that a fork needs by e. So the
// forks are the rarest steps that fit into their time, however long the search has run.
constexpr std::chrono::duration<double> kLead = 300ms;

}  // namespace

Explorer::Run Explorer::run(const SimulationOptions& options) {
  const WallTime::duration before = in_branches_;
  yield_ = 0;
  last_seed_ = options.seed;
  seen_.clear();
  watch_for_hang(0);
  SimulationResult result = simulate(options, [this](Driver& driver) {
    driver_ = &driver;
    driver.world().add_witness(*this);
  });
  stop_watching_for_hang();
  if (!forks_.empty()) {
    if (result.violation) options_.found(forks_, *result.violation);
    ::_exit(0);
  }
  return {std::move(result), yield_, std::chrono::duration<double>(in_branches_ - before).count()};
}

// Equal steps count once in a run, so a long wait in a rare state does not make that state common.
void Explorer::stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) {
  watch_for_hang(driver_->world().processes().step_count());
  if (node.is_copy) return;
  const Facts facts =
      facts_of_step(*driver_, node, inputs, output) | std::exchange(since_step_, {});
  if (!seen_.insert(facts).second) return;
  const Rarity::Novelty novelty = board_.rarity.meet(facts);
  yield_ += novelty.yield;
  if (!may_fork() || !is_rare(novelty.surprise)) return;
  for (int branch = 0; branch < kBranchesAtFork && may_fork(); ++branch) {
    board_.rarity.meet(facts);
    if (fork_branch(node)) return;
  }
}

bool Explorer::may_fork() const {
  return options_.branches && driver_->branch_off && forks_.size() < kMostForks &&
         !board_.stopped && WallTime::now() < options_.until;
}

bool Explorer::is_rare(double surprise) const {
  const WallTime::time_point now = WallTime::now();
  const auto in_branches = forks_.empty() ? in_branches_ : in_branches_ + (now - left_seed_);
  return surprise * std::exp((now - began_ - 2 * in_branches) / kLead) >= 1;
}

bool Explorer::fork_branch(const Node& node) {
  const bool leaves_seed = forks_.empty();
  if (leaves_seed) left_seed_ = WallTime::now();
  last_seed_ = mix64(last_seed_);
  forks_.push_back({driver_->world().processes().step_count(), last_seed_});
  ++board_.branches;
  const pid_t child = ::fork();
  if (child == 0) {
    watch_for_hang(0);
    driver_->branch_off(node.number, last_seed_);
    // Otherwise this branch's forks would have the seeds of its siblings.
    last_seed_ = ~last_seed_;
    return true;
  }
  int status = 0;
  if (child > 0) ::waitpid(child, &status, 0);
  // Neither is the core's fault, and running the branch again would not repeat it.
  if (child < 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)) {
    std::cerr << "anchor-sim: a branch could not start or was killed; use fewer --jobs if memory "
                 "or processes are short\n";
  } else if (status != 0) {
    options_.found(forks_, {ExitCode::kCrash, "crash", ""});
  }
  forks_.pop_back();
  if (leaves_seed) in_branches_ += WallTime::now() - left_seed_;
  return false;
}

}  // namespace anchor::sim
