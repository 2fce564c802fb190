#pragma once

#include "core/replica/replica.h"
#include "server/node/save_memory.h"
#include "server/process/memory_watch.h"

namespace anchor::server {

// Connects a replica with the watch on the process's memory.
class NodeMemory {
 public:
  // Both must outlive this object.
  NodeMemory(const Replica& replica, MemoryWatch& watch) : replica_(replica), watch_(watch) {}

  const MemoryWatch& watch() const { return watch_; }
  // Returns the room as the replica knows it.
  MemoryRoom room() const { return room_; }
  // Tells the watch what the state needs, and takes the room from it. Returns the room before.
  MemoryRoom update();

  void save_begun() { save_.begun(watch_.resident_bytes()); }
  // Requires: a snapshot is being written.
  SaveMemory::Remedy save_remedy() const;

 private:
  const Replica& replica_;
  MemoryWatch& watch_;
  MemoryRoom room_ = MemoryRoom::kAmple;
  SaveMemory save_;
};

}  // namespace anchor::server
