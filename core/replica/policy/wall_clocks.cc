#include "core/replica/policy/wall_clocks.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace anchor {
namespace {

bool clocks_agree(const WallClocks::Clock& a, const WallClocks::Clock& b) {
  return std::chrono::abs(a.offset - b.offset) <= WallClocks::kTolerance + a.error + b.error;
}

}  // namespace

void WallClocks::set_own(Duration offset) {
  if (own_ && !clocks_agree({*own_}, {offset})) questions_left_ = std::max(questions_left_, 1);
  own_ = offset;
  changed_ = true;
}

void WallClocks::add(const raft::ServerId& id, Duration time, Instant asked, Instant now) {
  if (time <= Duration() || time > kLatestTime || asked > now || asked < now - kTolerance) return;
  const Duration error = (now - asked) / 2;
  others_[id] = {time + error - now.time_since_epoch(), error, now + kAnswerCounts};
  changed_ = true;
}

void WallClocks::follow(const raft::ServerId& self, const raft::SharedConfiguration& configuration,
                        Instant now) {
  for (auto& [id, clock] : others_) {
    if (!clock.counts_until || now < *clock.counts_until) continue;
    clock.counts_until.reset();
    changed_ = true;
  }
  if (!own_ || (!changed_ && configuration == configuration_)) return;
  changed_ = false;
  self_ = self;
  configuration_ = configuration;
  std::erase_if(others_, [&](const auto& each) {
    return !configuration || !configuration->is_voter(each.first);
  });
  const bool had_agreed = reading_ && reading_->agreed;
  reading_ = reading_with(*own_);
  if (reading_->agreed && !had_agreed) questions_left_ = 0;
}

bool WallClocks::take_question_due(Instant now) {
  if (questions_left_ == 0 || !own_ || now < next_question_) return false;
  --questions_left_;
  next_question_ = now + kQuestionPause;
  return true;
}

WallClocks::Reading WallClocks::reading_with(Duration own) const {
  if (!configuration_ || configuration_->voters.empty()) return {own};
  const auto clock_of = [&](const raft::ServerId& id) -> std::optional<Clock> {
    if (id == self_) return Clock{own};
    const auto found = others_.find(id);
    if (found == others_.end() || !found->second.counts_until) return std::nullopt;
    return found->second;
  };
  Reading reading{own};
  const Duration reached = quorum_value(*configuration_, [&](const raft::ServerId& id) {
    const auto clock = clock_of(id);
    return clock ? clock->offset - clock->error : Duration::min();
  });
  if (reached != Duration::min()) reading.reached = reached;

  std::vector<Clock> candidates{Clock{own}};
  for (const auto& [id, clock] : others_) candidates.push_back(clock);
  auto chosen = std::ranges::find_if(candidates, [&](const Clock& candidate) {
    return is_quorum(*configuration_, [&](const raft::ServerId& id) {
      const auto clock = clock_of(id);
      return clock && clocks_agree(candidate, *clock);
    });
  });
  reading.agreed = chosen != candidates.end();
  if (!reading.agreed && reading_) {
    const Clock last{reading_->offset};
    chosen = std::ranges::find_if(
        candidates, [&](const Clock& candidate) { return clocks_agree(candidate, last); });
  }
  if (chosen != candidates.end()) reading.offset = chosen->offset;
  return reading;
}

}  // namespace anchor
