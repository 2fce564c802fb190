#include "server/diagnosis/recorder/sampler.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "server/node/node.h"
#include "server/node/node_delays.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

Duration cpu_time_of_thread() {
  rusage used{};
  ::getrusage(RUSAGE_THREAD, &used);
  return std::chrono::seconds(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         Duration(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

std::uint64_t figure_us(Duration duration) {
  return static_cast<std::uint64_t>(std::max(duration, Duration()).count());
}

record::Link sampled_link(const Node& node, const raft::ServerId& peer, const NodeDelays& delays) {
  const NodeDelays::Link measured = delays.link(peer);
  record::Link link{.peer = peer.name(),
                    .slowest_round_trip_us = figure_us(measured.calls.slowest),
                    .oldest_pending_us = figure_us(measured.calls.oldest),
                    .disconnected = measured.disconnected};
  if (const auto* leading = std::get_if<raft::Leader>(&node.raft().role()))
    link.match_lag = node.raft().log().last().index - leading->followers.at(peer).match;
  const WallClocks& clocks = node.replica().wall_clocks();
  const auto clock = clocks.of_others().find(peer);
  if (clocks.reading() && clock != clocks.of_others().end() && clock->second.counts_until) {
    link.clock_ahead_ms = (clock->second.offset - clocks.reading()->offset) / 1ms;
    link.clock_error_ms = figure_us(clock->second.error) / 1000 + 1;
  }
  return link;
}

record::BusiestClient busiest_client(const monitor::ClientLoads& loads) {
  double total = 0;
  for (const monitor::ClientLoad& load : loads) total += load.work;
  if (total < 1) return {};
  const monitor::ClientLoad& first = loads.front();
  return {.kind = first.kind,
          .name = first.name,
          .requests = static_cast<std::uint64_t>(first.requests),
          .work = static_cast<std::uint64_t>(first.work),
          .percent = static_cast<std::uint64_t>(first.work / total * 100)};
}

// Sets the flags of the conditions that hold now, and clears none.
void note_conditions(const Node& node, Instant now, record::Sample& sample) {
  const auto note = [&](record::Figure figure, bool holds) { sample[figure] |= holds ? 1U : 0U; };
  const auto trouble = node.requests().write_trouble().lasting(now);
  note("leads", node.raft().is_leader());
  note("leaderless", !node.raft().leader() && !node.removed());
  note("slow_disk", node.disk().slow(io::DiskWriter::Clock::now()));
  note("starved", node.raft().state().measurements.lag() >= raft::Measurements::kStarvedLag);
  note("short_of_disk", node.disk_room().short_of_disk);
  note("short_of_memory", node.memory().room() == MemoryRoom::kShort);
  note("overloaded", node.requests().is_overloaded(now) && trouble != WriteTrouble::kLogTooLong);
  note("over_quota", trouble == WriteTrouble::kOverQuota);
  note("saves_snapshot", node.snapshots().writing());
}

// Fills in the maxima, the links and the busiest client of the time from `began` until now.
void add_node_figures(Node& node, Instant began, Instant now, record::Sample& sample) {
  const raft::State& state = node.raft().state();
  const NodeDelays delays(node, now - began);
  const NodeDelays::Delay syncs = delays.syncs();
  sample["slowest_sync_us"] = figure_us(syncs.slowest);
  sample["oldest_sync_us"] = figure_us(syncs.oldest);
  // A follower may learn of a commit only with the next heartbeat.
  if (sample["leads"] != 0) sample["slowest_commit_us"] = figure_us(delays.commits().slowest);
  sample["slowest_step_us"] = figure_us(node.meters().slowest_steps().since(began).took);
  sample["oldest_request_us"] = figure_us(node.requests().oldest_age(now));
  sample["election_timeout_ms"] = io::ceil_ms(state.options.election_timeout);
  const auto& reading = node.replica().wall_clocks().reading();
  if (const auto own = node.replica().wall_clocks().own(); own && reading && reading->agreed) {
    sample["clock_ahead_ms"] = figure_us(*own - reading->offset) / 1000;
    sample["clock_behind_ms"] = figure_us(reading->offset - *own) / 1000;
  }
  if (node.removed()) return;
  for (const raft::Member& member : node.raft().configuration().members) {
    if (member.id != state.self.id) sample.links.push_back(sampled_link(node, member.id, delays));
  }
  std::ranges::sort(sample.links, {}, &record::Link::peer);
  sample.busiest = busiest_client(node.requests().accounts().loads());
}

}  // namespace

Sampler::Sampler(uv_loop_t* loop, HttpService& clients, const MemoryWatch& memory, Log& log,
                 Handlers handlers)
    : clients_(clients),
      memory_(memory),
      handlers_(std::move(handlers)),
      log_(log),
      timer_(loop, [this] { tick(); }) {}

void Sampler::start() {
  runs_ = true;
  start_timer();
  began_ = ticked_;
}

void Sampler::set_node(Node& node) {
  node_ = &node;
  // Making the node is not a standstill.
  if (runs_) start_timer();
}

void Sampler::start_timer() {
  ticked_ = boottime_now();
  tick_due_ = ticked_ + Standstills::kTick;
  cpu_at_tick_ = cpu_time_of_thread();
  timer_.start(Standstills::kTick, Standstills::kTick);
}

void Sampler::stop() {
  if (!std::exchange(runs_, false)) return;
  timer_.stop();
  const Instant now = boottime_now();
  measure_loop(now);
  follow_conditions(now);
  if (ended_) await_host(now);
  end_sample(now);
  publish({}, now);
}

void Sampler::tick() {
  const Instant now = boottime_now();
  measure_loop(now);
  follow_conditions(now);
  if (ended_) await_host(now);
  if (ended_ || now - began_ < 1s - Standstills::kTick / 2) return;
  end_sample(now);
  host_.ask();
  ticks_waited_ = 0;
}

void Sampler::measure_loop(Instant now) {
  const Duration cpu = cpu_time_of_thread();
  const Duration used = cpu - std::exchange(cpu_at_tick_, cpu);
  const Duration gap = now - std::exchange(ticked_, now);
  const Duration late = std::max(now - std::exchange(tick_due_, now + timer_.due_in()), Duration());
  lateness_.add(late);
  current_["loop_cpu_us"] += figure_us(used);
  if (figure_us(late) <= current_["standstill_us"]) return;
  current_["standstill_us"] = figure_us(late);
  current_["standstill_cpu_us"] = figure_us(late * (100 * std::min(used, gap) / gap) / 100);
}

void Sampler::follow_conditions(Instant now) {
  if (handlers_.stops()) current_["stopping"] = 1;
  if (handlers_.repairs()) current_["repairing"] = 1;
  if (node_ == nullptr) {
    current_["leaderless"] = 1;
    return;
  }
  note_conditions(*node_, now, current_);
  for (const LeaderChanges::Change& change : node_->leader_changes().take()) {
    if (change.leader.empty()) current_["leaderless"] = 1;
    current_["leader_silence_us"] =
        std::max(current_["leader_silence_us"], figure_us(change.silence));
    if (change.leader == node_->raft().state().self.id.name()) current_["leads"] = 1;
    changes_.push_back({.time_ms = unix_ms_at(change.time),
                        .term = change.term.value(),
                        .leader = change.leader,
                        .campaigns = change.campaigns,
                        .handed_over = change.handed_over});
  }
}

// Moves the current sample to `ended_`, or extends the one that is there.
void Sampler::end_sample(Instant now) {
  record::Sample sample = std::exchange(current_, {});
  sample.end_ms = unix_ms_at(now);
  sample.length_ms = std::max<std::uint64_t>(io::ceil_ms(now - began_), 1);
  const RequestTimes::Period requests = clients_.http().take_request_period();
  sample["writes"] = requests.writes.count();
  sample["write_p99_us"] = figure_us(requests.writes.p99());
  sample["slowest_write_us"] = figure_us(requests.writes.longest());
  sample["reads"] = requests.reads.count();
  sample["read_p99_us"] = figure_us(requests.reads.p99());
  sample["slowest_read_us"] = figure_us(requests.reads.longest());
  sample["resident_bytes"] = memory_.resident_bytes();
  if (node_ != nullptr) {
    const std::uint64_t syncs = node_->disk().commits().count();
    const std::uint64_t failures = node_->requests().failed_calls();
    sample["syncs"] = syncs - std::exchange(syncs_, syncs);
    sample["failed_requests"] = failures - std::exchange(failures_, failures);
    add_node_figures(*node_, began_, now, sample);
    if (const auto limits = clients_.shared_limits()) limits->note(sample);
    // A leader that stands still from now on may have been replaced by the next tick.
    note_conditions(*node_, now, current_);
  }
  began_ = now;
  if (ended_) return ended_->merge(sample);
  ended_ = std::move(sample);
}

void Sampler::await_host(Instant now) {
  constexpr int kMostTicks = 9;
  const auto reading = host_.take();
  if (!reading) {
    if (++ticks_waited_ == kMostTicks) publish({}, now);
    return;
  }
  // A standstill that has delayed the reading is in its counters, and so belongs to this sample.
  if (reading->ended - began_ > Standstills::kTick) end_sample(now);
  publish(reading->delays, now);
}

void Sampler::publish(const io::HostDelays& host, Instant now) {
  record::Sample sample = *std::exchange(ended_, std::nullopt);
  sample["run_queue_us"] = host.run_queue_us.value_or(0);
  sample["throttled_us"] = std::min(host.throttled_us.value_or(0), sample.length_ms * 1000);
  sample["major_faults"] = host.major_faults.value_or(0);
  sample["cpu_pressure_us"] = host.cpu_pressure_us.value_or(0);
  sample["memory_pressure_us"] = host.memory_pressure_us.value_or(0);
  sample["io_pressure_us"] = host.io_pressure_us.value_or(0);
  sample["swapped_bytes"] = host.swapped_bytes.value_or(0);
  sample["knows_throttling"] = host.throttled_us ? 1 : 0;
  sample["knows_pressure"] =
      host.cpu_pressure_us && host.memory_pressure_us && host.io_pressure_us ? 1 : 0;
  // Until this server is a member, nobody waits for its loop.
  if (node_ != nullptr) log_.report(sample, host, now);
  handlers_.sampled(std::move(sample), std::exchange(changes_, {}));
}

std::uint64_t Sampler::now_ms() const {
  return unix_ms_at(boottime_now());
}

std::uint64_t Sampler::unix_ms_at(Instant time) const {
  if (node_ != nullptr) {
    if (const auto& reading = node_->replica().wall_clocks().reading())
      return figure_us(reading->offset + time.time_since_epoch()) / 1000;
  }
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return figure_us(std::chrono::duration_cast<Duration>(wall) - (boottime_now() - time)) / 1000;
}

void Sampler::collect(Metrics& metrics) const {
  metrics.histogram("standstill_seconds", "lateness of a timer that is due ten times a second")
      .add(lateness_);
}

}  // namespace anchor::server
