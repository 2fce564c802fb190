#include "sim/trace/trace_recorder.h"

#include <utility>

#include "sim/trace/grammar.h"

namespace anchor::sim {

void Recorder::observe(Driver& driver) {
  world_ = &driver.world();
  trace_.setup = world_->setup();
  trace_.recorded = true;
  driver.world().add_witness(names_.emplace(driver.checker()));
  driver.world().add_witness(*this);
  driver.before_recovery = [this](const Load& load) {
    recovery_ = {trace_.lines.size(), {world_->now(), write_step({Recover{load}}).words}};
  };
}

void Recorder::performing(const Action& action, RequestId first) {
  const std::size_t here = trace_.lines.size();
  Phrase phrase = write_step({action}, &*names_);
  for (const std::string& name : phrase.used_names) {
    if (const auto line = unused_.extract(name)) first_uses_[line.mapped()] = {name, here};
  }
  if (std::holds_alternative<Request>(action)) {
    const std::string name = "r" + std::to_string(first.value());
    names_->give(name, first);
    unused_.emplace(name, here);
  }
  trace_.lines.push_back({world_->now(), std::move(phrase.words)});
}

// A violation of safety needs no check of the recovery, so the actions of that check stay explicit.
Trace Recorder::finish(const SimulationResult& result) {
  if (recovery_ && (!result.violation || result.violation->kind == ExitCode::kLiveness)) {
    trace_.lines.resize(recovery_->lines_before);
    trace_.lines.push_back(recovery_->line);
  } else {
    trace_.lines.push_back({Instant(result.simulated), {"end"}});
  }
  for (const auto& [line, use] : first_uses_) {
    if (use.second + 1 < trace_.lines.size())
      trace_.lines[line].words.insert(trace_.lines[line].words.end(), {"named", use.first});
  }
  return std::move(trace_);
}

}  // namespace anchor::sim
