#pragma once

#include <uv.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>

#include "core/base/fair_queue.h"
#include "core/base/shares.h"
#include "io/http/http_connection.h"
#include "io/loop/work_lane.h"

namespace anchor::server {

// Makes large answers on worker threads, each one at a time. Clients share them fairly.
//
// Reads whose clients have left are dropped. A client of HTTP/1.1 may have closed only its own
// side, so a few such reads still run, as long as no other job waits.
class AnswerQueue {
 public:
  struct Ended {
    bool has_run = false;
    Duration queued{};
    Duration worked{};
  };
  struct Job {
    std::function<void()> work;
    // Called on the loop: after `work`, or when the job is dropped.
    std::function<void(const Ended&)> done;
    std::uint64_t client = 0;
    std::uint64_t cost = 0;  // in any unit
    // Is asked to stop if the client of a read leaves while `work` runs.
    std::stop_source stop{std::nostopstate};
    Instant added{};
  };

  AnswerQueue(uv_loop_t* loop, std::size_t waiting_most, std::size_t workers = 1);

  // Call when a call begins that may read much, and when any call is answered.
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
    std::stop_source stop{std::nostopstate};
  };

  struct Worker {
    explicit Worker(uv_loop_t* loop) : lane(loop, io::WorkLane::Serves::kClients) {}

    io::WorkLane lane;
    std::optional<io::HttpTicket> running;
  };

  // Returns null if all are busy.
  Worker* idle_worker();
  void add_abandoned(io::HttpTicket ticket, Job job);
  // Requires: the job waits.
  Job take(io::HttpTicket ticket);
  void run(Worker& worker, io::HttpTicket ticket, Job job);
  void stop_if_unwanted();
  void run_next(Worker& worker);

  std::deque<Worker> workers_;
  const std::size_t waiting_most_;
  std::map<io::HttpTicket, Job> waiting_;
  Shares shares_;
  FairQueue<io::HttpTicket> turns_;  // also has some that were dropped
  std::deque<std::pair<io::HttpTicket, Job>> abandoned_;
  std::map<io::HttpTicket, Read> reads_;
};

}  // namespace anchor::server
