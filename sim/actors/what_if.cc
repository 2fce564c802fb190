#include "sim/actors/what_if.h"

#include <algorithm>
#include <string>
#include <variant>

namespace anchor::sim {
namespace {

class Prober {
 public:
  Prober(const WhatIf& question, Driver& driver, Trial& trial)
      : question_(question), driver_(driver), trial_(trial) {}

  void run() {
    const Instant end(question_.time);
    write_later();
    for (const WhatIf::Fault& fault : question_.faults) {
      driver_.run_until(fault.at);
      if (driver_.perform(fault.action)) {
        faults_.push_back(fault.at);
        if (faults_.size() == 1) probe();
      } else {
        ++trial_.skipped_faults;
      }
    }
    driver_.run_until(end);
    driver_.run_until(end + 2 * question_.write_timeout, [&] { return waiting_ == 0; });
    trial_.unknown += waiting_;
    if (faults_.empty()) trial_.failover = longest_failover_;
    if (elections_before_)
      trial_.elections = driver_.world().processes().elections() - *elections_before_;
    std::ranges::sort(latencies_);
    if (!latencies_.empty()) trial_.usual_latency = latencies_[latencies_.size() / 2];
  }

 private:
  void write_later() {
    driver_.after(question_.write_interval, [this] {
      if (driver_.now() >= Instant(question_.time)) return;
      write(elections_before_.has_value());
      write_later();
    });
  }

  // Measures the failover in the same way at any rate of the clients.
  void probe() {
    if (faults_.empty() || driver_.now() >= Instant(question_.time)) return;
    write(false);
    driver_.after(10ms, [this] { probe(); });
  }

  // A client whose connection is refused goes on to the next server.
  void write(bool counts) {
    const Instant began = driver_.now();
    const kv::Put put{"k", Bytes::copy_of(std::to_string(++sent_)), {}};
    trial_.writes += counts ? 1 : 0;
    for (std::size_t tries = 0; tries < driver_.size(); ++tries) {
      const Request request{.server = {next_server_++ % driver_.size()},
                            .body = kv::Command(put),
                            .timeout = question_.write_timeout};
      if (!driver_.ask(request,
                       [=, this](const Outcome* outcome) { answered(began, counts, outcome); }))
        continue;
      waiting_ += counts ? 1 : 0;
      return;
    }
    trial_.refused += counts ? 1 : 0;
  }

  void answered(Instant began, bool counts, const Outcome* outcome) {
    const bool done = std::get_if<WriteApplied>(outcome) != nullptr;
    if (done && !elections_before_) elections_before_ = driver_.world().processes().elections();
    for (; done && !faults_.empty() && faults_.front() <= began; faults_.erase(faults_.begin()))
      longest_failover_ = std::max(longest_failover_, driver_.now() - faults_.front());
    if (!counts) return;
    --waiting_;
    if (done) return latencies_.push_back(driver_.now() - began);
    ++(std::get_if<NotApplied>(outcome) != nullptr ? trial_.refused : trial_.unknown);
  }

  const WhatIf& question_;
  Driver& driver_;
  Trial& trial_;
  std::vector<Instant> faults_;  // after which no write was acknowledged yet
  std::vector<Duration> latencies_;
  std::optional<std::uint64_t> elections_before_;
  Duration longest_failover_{};
  std::uint64_t sent_ = 0;
  std::uint64_t waiting_ = 0;
  std::size_t next_server_ = 0;
};

}  // namespace

Trial try_seed(const WhatIf& question, std::uint64_t seed, const Observe& observe) {
  Setup setup = question.setup;
  setup.seed = seed;
  Trial trial;
  const SimulationResult result =
      run_world(setup, observe, [&](Driver& driver) { Prober(question, driver, trial).run(); });
  trial.simulated = result.simulated;
  trial.violation = result.violation;
  return trial;
}

}  // namespace anchor::sim
