#pragma once

#include <cstddef>
#include <set>

#include "server/etcd/calls/etcd_streams.h"
#include "server/streams/watch_pump.h"

namespace anchor::etcd {

// The watches of etcd's clients. A stream carries any number of them.
class WatchService {
 public:
  WatchService(Streams& streams, server::WatchPump& pump, Duration progress_interval)
      : streams_(streams), pump_(pump), progress_interval_(progress_interval) {}

  void open(const Call& call, const Request& request);
  // Sends the reports of progress that are due. Call in each turn of the loop.
  void turn(Instant now);

 private:
  class WatchStream;

  Streams& streams_;
  server::WatchPump& pump_;
  const Duration progress_interval_;
  std::set<WatchStream*> open_;
  // Streams whose report of progress waits until this server has applied more.
  std::set<WatchStream*> behind_;
  std::size_t watch_count_ = 0;
  Instant next_progress_{};
};

}  // namespace anchor::etcd
