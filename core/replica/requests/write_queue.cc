#include "core/replica/requests/write_queue.h"

#include <algorithm>

#include "core/base/assert.h"

namespace anchor {

void WriteQueue::push(const Write& write) {
  const std::uint64_t line = line_number(write.sender, write.lane);
  std::list<Write>& writes = lines_[line];
  if (writes.empty() && line != paused_) enter_lane(write);
  writes.push_back(write);
  ++size_;
}

void WriteQueue::enter_lane(const Write& write) {
  lanes_[write.lane].push(write.sender, write.work, write);
  ++heads_[write.lane];
}

void WriteQueue::leave_lane(Lane lane) {
  constexpr std::size_t kFew = 64;
  if (--heads_[lane] == 0) lanes_[lane] = {};
  if (lanes_[lane].size() > 2 * heads_[lane] + kFew)
    lanes_[lane].erase_if([this](const Write& write) { return !is_head(write); });
}

bool WriteQueue::is_head(const Write& write) const {
  const auto line = lines_.find(line_number(write.sender, write.lane));
  return line != lines_.end() && line->first != paused_ && line->second.front().id == write.id;
}

std::uint64_t WriteQueue::pop(Lane lane) {
  Write next = lanes_[lane].pop();
  while (!is_head(next)) next = lanes_[lane].pop();
  erase(next.id, next.sender, lane);
  return next.id;
}

void WriteQueue::erase(std::uint64_t id, const Sender& sender, Lane lane) {
  const auto line = lines_.find(line_number(sender, lane));
  if (line == lines_.end()) return;
  std::list<Write>& writes = line->second;
  const auto found = std::ranges::find(writes, id, &Write::id);
  if (found == writes.end()) return;
  const bool was_head = found == writes.begin() && line->first != paused_;
  writes.erase(found);
  --size_;
  const Write* next = writes.empty() ? nullptr : &writes.front();
  if (next == nullptr) lines_.erase(line);
  if (!was_head) return;
  leave_lane(lane);
  if (next != nullptr) enter_lane(*next);
}

void WriteQueue::pause(std::uint64_t line) {
  ANCHOR_ASSERT(!paused_);
  paused_ = line;
  const auto waiting = lines_.find(line);
  if (waiting != lines_.end()) leave_lane(waiting->second.front().lane);
}

void WriteQueue::resume() {
  const auto waiting = lines_.find(std::exchange(paused_, std::nullopt).value());
  if (waiting != lines_.end()) enter_lane(waiting->second.front());
}

}  // namespace anchor
