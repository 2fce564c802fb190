#pragma once

#include <uv.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "io/http/http_connection.h"
#include "io/loop/work_lane.h"

namespace anchor::etcd {

// Encodes large answers on a worker thread, one at a time. Connections take turns.
//
// Reads whose clients have left are dropped. A client of HTTP/1.1 may have closed only its own
// side, so a few such reads still run, when no other job waits.
class AnswerQueue {
 public:
  struct Job {
    std::function<void()> work;
    // Called on the loop: after `work`, or with false if the job is dropped.
    std::function<void(bool has_run)> done;
  };

  explicit AnswerQueue(uv_loop_t* loop) : lane_(loop) {}

  // Call when a read begins whose answer may be large, and when any call is answered.
  void read_begun(io::HttpTicket ticket, bool may_half_close) { reads_[ticket] = {may_half_close}; }
  void answered(io::HttpTicket ticket) { reads_.erase(ticket); }
  // Call when the client no longer waits. Has an effect only on those reads.
  void abandon(io::HttpTicket ticket);

  // Drops the job if too many wait. Requires: stop() was not called.
  void add(io::HttpTicket ticket, Job job);
  // No `done` is called afterwards. The loop must then run until it is idle.
  void stop();

 private:
  struct Read {
    bool may_half_close = false;
    bool abandoned = false;
  };

  void add_abandoned(Read read, Job job);
  bool has_waiting(std::uint64_t connection) const;
  void run(Job job);
  void run_next();

  io::WorkLane lane_;
  bool busy_ = false;
  std::map<io::HttpTicket, Job> waiting_;
  std::deque<std::uint64_t> turns_;  // each connection with waiting jobs, once
  std::deque<Job> abandoned_;
  std::map<io::HttpTicket, Read> reads_;
};

}  // namespace anchor::etcd
