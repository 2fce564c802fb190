#include "core/replica/write_queue.h"

namespace anchor {

void WriteQueue::push(const Write& write) {
  std::list<Write>& writes = connections_[write.sender.connection];
  if (writes.empty()) enter_lane(write);
  writes.push_back(write);
  ++size_;
}

void WriteQueue::enter_lane(const Write& write) {
  lanes_[write.lane].push(write.sender, write.work, write.sender.connection);
}

std::uint64_t WriteQueue::pop(Lane lane) {
  const auto connection = connections_.find(lanes_[lane].pop());
  std::list<Write>& writes = connection->second;
  const std::uint64_t id = writes.front().id;
  writes.pop_front();
  --size_;
  if (writes.empty()) {
    connections_.erase(connection);
  } else {
    enter_lane(writes.front());
  }
  return id;
}

void WriteQueue::erase_if(const std::function<bool(std::uint64_t)>& is_unwanted) {
  WriteQueue old = std::exchange(*this, {});
  for (FairQueue<std::uint64_t>& lane : old.lanes_.values) {
    while (!lane.empty()) {
      for (const Write& write : old.connections_.at(lane.pop())) {
        if (!is_unwanted(write.id)) push(write);
      }
    }
  }
}

}  // namespace anchor
