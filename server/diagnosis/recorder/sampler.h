#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "io/diagnosis/record/record.h"
#include "io/loop/loop_handles.h"
#include "server/clients/http_service.h"
#include "server/diagnosis/recorder/cause_log.h"
#include "server/diagnosis/recorder/host_watch.h"
#include "server/process/memory_watch.h"

namespace anchor::server {

// Makes a sample of this server each second, and logs standstills and slow syncs. Runs on the loop.
class Sampler {
 public:
  struct Handlers {
    // Called about a tenth of a second after the sample's end.
    std::function<void(record::Sample, std::vector<record::LeaderChange>)> sampled;
    std::function<bool()> stops;
    std::function<bool()> repairs;
  };

  // All references, and the node, must outlive all calls.
  Sampler(uv_loop_t* loop, HttpService& clients, const MemoryWatch& memory, Log& log,
          Handlers handlers);

  void start();
  void set_node(Node& node);
  // Passes on the last sample, if start() was called.
  void stop();

  // Returns the Unix time, by the clocks of the majority if they are known.
  std::uint64_t now_ms() const;
  void collect(Metrics& metrics) const;

 private:
  void start_timer();
  void tick();
  void measure_loop(Instant now);
  void follow_conditions(Instant now);
  void end_sample(Instant now);
  void await_host(Instant now);
  void publish(const io::HostDelays& host, Instant now);
  std::uint64_t unix_ms_at(Instant time) const;

  HttpService& clients_;
  const MemoryWatch& memory_;
  const Handlers handlers_;
  CauseLog log_;
  HostWatch host_;
  io::Timer timer_;
  Node* node_ = nullptr;
  bool runs_ = false;

  Instant ticked_{};
  Instant tick_due_{};
  Duration cpu_at_tick_{};
  io::DurationHistogram lateness_;

  std::vector<record::LeaderChange> changes_;
  record::Sample current_;
  Instant began_{};
  // The node's counts when the current sample began.
  std::uint64_t syncs_ = 0;
  std::uint64_t failures_ = 0;
  // The previous sample, while it waits for the host's counters.
  std::optional<record::Sample> ended_;
  int ticks_waited_ = 0;
};

}  // namespace anchor::server
