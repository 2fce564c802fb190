#include "core/replica/write_queue.h"

#include <algorithm>

namespace anchor {

void WriteQueue::push(const Write& write) {
  std::list<Write>& writes = lines_[line_number(write.sender, write.lane)];
  if (writes.empty()) enter_lane(write);
  writes.push_back(write);
  ++size_;
}

void WriteQueue::enter_lane(const Write& write) {
  lanes_[write.lane].push(write.sender, write.work, write);
  ++heads_[write.lane];
}

bool WriteQueue::is_head(const Write& write) const {
  const auto line = lines_.find(line_number(write.sender, write.lane));
  return line != lines_.end() && line->second.front().id == write.id;
}

std::uint64_t WriteQueue::pop(Lane lane) {
  Write next = lanes_[lane].pop();
  while (!is_head(next)) next = lanes_[lane].pop();
  erase(next.id, next.sender, lane);
  return next.id;
}

void WriteQueue::erase(std::uint64_t id, const Sender& sender, Lane lane) {
  constexpr std::size_t kFew = 64;
  const auto line = lines_.find(line_number(sender, lane));
  if (line == lines_.end()) return;
  std::list<Write>& writes = line->second;
  const auto found = std::ranges::find(writes, id, &Write::id);
  if (found == writes.end()) return;
  const bool was_head = found == writes.begin();
  writes.erase(found);
  --size_;
  if (!was_head) return;
  if (--heads_[lane] == 0) lanes_[lane] = {};
  if (writes.empty()) {
    lines_.erase(line);
  } else {
    enter_lane(writes.front());
  }
  if (lanes_[lane].size() > 2 * heads_[lane] + kFew)
    lanes_[lane].erase_if([this](const Write& write) { return !is_head(write); });
}

}  // namespace anchor
