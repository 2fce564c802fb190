#include "sim/actors/driver.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {

Driver::Driver(const Setup& setup) : world_(setup) {
  world_.add_witness(*this);
  // The last witness is told first.
  world_.add_witness(confirmation_checks_);
  world_.add_witness(expiry_checks_);
  world_.add_witness(service_checks_);
  world_.add_witness(disturbances_);
  world_.add_witness(request_checks_);
  world_.add_witness(placement_checks_);
  world_.add_witness(timer_checks_);
  world_.add_witness(election_checks_);
  world_.add_witness(snapshot_checks_);
  world_.add_witness(checks_);
  world_.add_witness(repair_checks_);
  world_.add_witness(force_checks_);
  world_.add_witness(neighbour_checks_);
  world_.add_witness(renewal_checks_);
  world_.add_witness(work_checks_);
  if (!setup.steady) return;
  world_.add_witness(steady_checks_);
  world_.add_witness(blockage_checks_);
}

Result<RequestId> Driver::ask(const Request& request, Answer answer) {
  const RequestId id = world_.desk().next_id();
  TRY(world_.perform(request));
  answers_.emplace_hint(answers_.end(), id, std::move(answer));
  return id;
}

void Driver::answered(const Node& /*node*/, RequestId id, const Outcome* outcome) {
  auto waiting = answers_.extract(id);
  if (waiting.empty()) return;
  after(0us, [answer = std::move(waiting.mapped()),
              copy = outcome != nullptr ? std::optional(*outcome) : std::nullopt] {
    answer(copy ? &*copy : nullptr);
  });
}

void Driver::dismiss_actors() {
  alarms_ = {};
  answers_.clear();
}

bool Driver::advance(Instant end) {
  const Instant next = std::min(world_.timeline().next_time(), alarms_.next_time());
  if (std::min(next, end) > limit_) {
    world_.run_until(limit_);
    throw TimeIsUp();
  }
  if (next > end) return false;
  world_.run_until(next);
  while (alarms_.next_time() == next) alarms_.take()();
  return true;
}

void Driver::run_until(Instant end) {
  while (advance(end)) continue;
  world_.run_until(std::max(end, now()));
}

bool Driver::run_until(Instant end, const std::function<bool()>& done) {
  while (!done()) {
    if (advance(end)) continue;
    world_.run_until(std::max(end, now()));
    return done();
  }
  return true;
}

}  // namespace anchor::sim
