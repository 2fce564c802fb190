#include "cli/bench/bench_run.h"

#include <uv.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cli/bench/bench_connection.h"
#include "cli/bench/bench_workload.h"
#include "cli/command/connection_options.h"
#include "cli/http/cluster_probe.h"
#include "cli/http/host_names.h"
#include "cli/http/reply_verdict.h"
#include "core/base/assert.h"
#include "io/loop/uv_support.h"
#include "io/net/socket_address.h"

namespace anchor::cli {
namespace {

// Tracks which keys must still be written before reads can be measured.
class BenchFill {
 public:
  explicit BenchFill(std::uint64_t keys) : keys_(keys) {}

  // Returns the next key to write; nullopt if all keys are written or in progress.
  std::optional<std::uint64_t> next() {
    if (!again_.empty()) {
      const std::uint64_t key = again_.back();
      again_.pop_back();
      return key;
    }
    if (next_ == keys_) return std::nullopt;
    return next_++;
  }
  // Records that a key from next() was written.
  void filled() { ++filled_; }
  // Records that a key from next() must be written again, because the write failed or its outcome
  // is unknown. Writing a key twice does no harm.
  void again(std::uint64_t key) { again_.push_back(key); }

  bool done() const { return filled_ == keys_; }
  unsigned percent() const {
    return keys_ == 0 ? 100 : static_cast<unsigned>(filled_ * 100 / keys_);
  }

 private:
  const std::uint64_t keys_;
  std::uint64_t next_ = 0;
  std::uint64_t filled_ = 0;
  std::vector<std::uint64_t> again_;
};

constexpr std::uint64_t kTickMs = 50;
constexpr std::uint64_t kScheduleMs = 1;
constexpr std::size_t kReadBufferBytes = 64 << 10;
// While keys are filled, nothing is measured, so more requests may be in flight than clients.
constexpr std::size_t kFillInFlight = 128;

enum class Phase : std::uint8_t { kFill, kWarmup, kMeasure, kDrain, kDone };

// One connection and the clients that share it.
struct Lane {
  std::unique_ptr<BenchConnection> connection{};
  std::size_t clients = 0;
  // Clients whose request has just failed pause until the next tick. A tight loop of failures would
  // measure nothing and slow down the recovery.
  std::size_t resting = 0;
  std::size_t endpoint = 0;
};

// Returns a failure if the server will refuse all further requests too.
std::optional<Failure> lasting_refusal(const std::string& endpoint, const io::HttpReply& reply) {
  if (const auto problem = tls_required(reply.status, reply.body.text())) {
    return unreachable(endpoint + ": " + problem->cause, problem->tls_hint);
  }
  if (reply.status == 421) {
    return Failure{ExitCode::kUnreachable,
                   endpoint + " belongs to another cluster than the first endpoint that answered",
                   "name only servers of one cluster with --endpoints"};
  }
  return denial_in(endpoint, {.status = reply.status, .body = std::string(reply.body.text())});
}

// Returns the cluster of the first endpoint that shows one; zero if none does.
raft::ClusterId first_cluster(const GlobalOptions& options) {
  HttpSender sender(options.security);
  for (const std::string& endpoint : options.endpoints) {
    const auto shown = probe_cluster(sender, endpoint, {options.timeout, options.timeout}, {});
    if (shown && *shown != raft::ClusterId()) return *shown;
  }
  return {};
}

std::string common_headers(const Security& security, raft::ClusterId cluster) {
  std::string lines = security.authorization_header();
  if (!lines.empty()) lines += "\r\n";
  return cluster == raft::ClusterId() ? lines : lines + cluster_header(cluster) + "\r\n";
}

class BenchRun final : public BenchConnection::Observer {
 public:
  BenchRun(uv_loop_t* loop, const GlobalOptions& options, raft::ClusterId cluster,
           const BenchPlan& plan, const BenchReports& reports)
      : loop_(loop),
        timeout_(options.timeout),
        security_(options.security),
        plan_(plan),
        reports_(reports),
        workload_(plan, common_headers(security_, cluster)),
        fill_(workload_.needs_filling() ? plan.keys : 0) {
    if (plan.rate) schedule_.emplace(*plan.rate);
  }

  std::expected<BenchResult, Failure> run(std::vector<BenchEndpoint> endpoints);

  void opened(BenchConnection& connection) override;
  void answered(BenchConnection& connection, const BenchConnection::InFlight& request,
                const io::HttpReply& reply, Instant now) override;
  void caught_up(BenchConnection& connection, Instant now) override;
  void lost(BenchConnection& connection, std::string_view cause,
            const std::deque<BenchConnection::InFlight>& unanswered) override;

 private:
  void open_lanes();
  void start_timers();
  void begin(Phase phase);
  void phase_ended();
  void interrupted();
  void stop(Failure failure);
  void finish();
  void finish_if_drained();

  void tick();
  void report_progress(Instant now) const;
  void report_connection(const Lane& lane, std::string_view state) const;
  // Sends requests for the lane's idle clients.
  void pump(Lane& lane, Instant now);
  // Sends the requests that are due, on lanes with an idle client.
  void send_due();
  std::size_t clients_of(const Lane& lane) const;
  bool measured() const { return phase_ == Phase::kMeasure || phase_ == Phase::kDrain; }
  // Records the problem, and increments `count` if the current phase is measured.
  void count_failure(std::uint64_t& count, std::string problem);

  uv_loop_t* loop_;
  const Duration timeout_;
  const Security& security_;
  const BenchPlan plan_;
  const BenchReports& reports_;
  BenchWorkload workload_;
  BenchFill fill_;
  std::optional<BenchSchedule> schedule_;
  std::size_t next_lane_ = 0;
  std::vector<BenchEndpoint> endpoints_;
  std::vector<Lane> lanes_;
  std::array<char, kReadBufferBytes> read_buffer_;

  uv_timer_t tick_timer_{};
  uv_timer_t phase_timer_{};
  uv_timer_t schedule_timer_{};
  uv_signal_t interrupt_{};

  Phase phase_ = Phase::kFill;
  Instant phase_began_{};
  Instant last_filled_{};
  bool ever_opened_ = false;
  std::size_t failed_opens_ = 0;
  std::string last_problem_;

  BenchResult result_;
  std::optional<Failure> failure_;
};

std::expected<BenchResult, Failure> BenchRun::run(std::vector<BenchEndpoint> endpoints) {
  endpoints_ = std::move(endpoints);
  start_timers();
  begin(fill_.done() ? Phase::kWarmup : Phase::kFill);
  open_lanes();
  uv_run(loop_, UV_RUN_DEFAULT);
  if (failure_) return std::unexpected(std::move(*failure_));
  result_.last_problem = last_problem_;
  return std::move(result_);
}

void BenchRun::open_lanes() {
  lanes_.resize(plan_.connections);
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    Lane& lane = lanes_[i];
    lane.connection = std::make_unique<BenchConnection>(i, loop_, *this, workload_, read_buffer_);
    lane.clients = plan_.clients / lanes_.size() + (i < plan_.clients % lanes_.size() ? 1 : 0);
    lane.endpoint = i % endpoints_.size();
  }
  // Connect only after all lanes exist, because a failed connection may end the run.
  for (Lane& lane : lanes_) {
    if (phase_ != Phase::kDone) lane.connection->open(endpoints_[lane.endpoint]);
  }
}

void BenchRun::start_timers() {
  tick_timer_.data = phase_timer_.data = schedule_timer_.data = interrupt_.data = this;
  uv_timer_init(loop_, &phase_timer_);
  uv_timer_init(loop_, &schedule_timer_);
  uv_timer_init(loop_, &tick_timer_);
  uv_timer_start(
      &tick_timer_, [](uv_timer_t* timer) { static_cast<BenchRun*>(timer->data)->tick(); }, kTickMs,
      kTickMs);
  uv_signal_init(loop_, &interrupt_);
  uv_signal_start(
      &interrupt_,
      [](uv_signal_t* signal, int) { static_cast<BenchRun*>(signal->data)->interrupted(); },
      SIGINT);
}

// --- Phases -------------------------------------------------------------------------------------

void BenchRun::begin(Phase phase) {
  phase_ = phase;
  phase_began_ = last_filled_ = bench_now();
  if (phase != Phase::kWarmup && phase != Phase::kMeasure) return;
  const Duration length = phase == Phase::kWarmup ? plan_.warmup : plan_.duration;
  uv_update_time(loop_);
  uv_timer_start(
      &phase_timer_, [](uv_timer_t* timer) { static_cast<BenchRun*>(timer->data)->phase_ended(); },
      static_cast<std::uint64_t>(length / 1ms), 0);
  if (!schedule_ || phase != Phase::kWarmup) return;
  schedule_->begin(phase_began_);
  uv_timer_start(
      &schedule_timer_, [](uv_timer_t* timer) { static_cast<BenchRun*>(timer->data)->send_due(); },
      kScheduleMs, kScheduleMs);
}

void BenchRun::phase_ended() {
  if (phase_ == Phase::kWarmup) return begin(Phase::kMeasure);
  ANCHOR_ASSERT(phase_ == Phase::kMeasure);
  result_.elapsed = bench_now() - phase_began_;
  begin(Phase::kDrain);
  finish_if_drained();
}

void BenchRun::interrupted() {
  result_.interrupted = true;
  if (phase_ == Phase::kMeasure) result_.elapsed = bench_now() - phase_began_;
  finish();
}

void BenchRun::stop(Failure failure) {
  failure_ = std::move(failure);
  finish();
}

void BenchRun::finish_if_drained() {
  const auto idle = [](const Lane& lane) { return lane.connection->in_flight() == 0; };
  if (phase_ == Phase::kDrain && std::ranges::all_of(lanes_, idle)) finish();
}

void BenchRun::finish() {
  if (phase_ == Phase::kDone) return;
  phase_ = Phase::kDone;
  for (Lane& lane : lanes_) lane.connection->close();
  uv_close(io::as_uv_handle(phase_timer_), nullptr);
  uv_close(io::as_uv_handle(schedule_timer_), nullptr);
  uv_close(io::as_uv_handle(tick_timer_), nullptr);
  uv_close(io::as_uv_handle(interrupt_), nullptr);
}

// --- Requests and answers -----------------------------------------------------------------------

std::size_t BenchRun::clients_of(const Lane& lane) const {
  switch (phase_) {
    case Phase::kFill:
      return std::max(lane.clients, (kFillInFlight + lanes_.size() - 1) / lanes_.size());
    case Phase::kWarmup:
    case Phase::kMeasure:
      return lane.clients;
    case Phase::kDrain:
    case Phase::kDone:
      break;
  }
  return 0;
}

void BenchRun::pump(Lane& lane, Instant now) {
  BenchConnection& connection = *lane.connection;
  if (!connection.is_open()) return;
  if (schedule_ && phase_ != Phase::kFill) return send_due();
  const std::size_t clients = clients_of(lane);
  while (connection.in_flight() + lane.resting < clients) {
    if (phase_ == Phase::kFill) {
      const auto key = fill_.next();
      if (!key) break;
      connection.send(workload_.fill(*key), now, now);
    } else {
      connection.send(workload_.draw(), now, now);
    }
  }
  connection.flush();
}

void BenchRun::send_due() {
  const Instant now = bench_now();
  const auto free = [&](const Lane& lane) {
    return lane.connection->is_open() && lane.connection->in_flight() < clients_of(lane);
  };
  for (std::size_t busy = 0; busy < lanes_.size(); next_lane_ = (next_lane_ + 1) % lanes_.size()) {
    Lane& lane = lanes_[next_lane_];
    if (!free(lane)) {
      ++busy;
      continue;
    }
    const auto due = schedule_->take(now);
    if (!due) break;
    busy = 0;
    lane.connection->send(workload_.draw(), *due, now);
  }
  for (Lane& lane : lanes_) lane.connection->flush();
}

void BenchRun::opened(BenchConnection& connection) {
  ever_opened_ = true;
  Lane& lane = lanes_[connection.id()];
  report_connection(lane, "open");
  pump(lane, bench_now());
}

void BenchRun::answered(BenchConnection& connection, const BenchConnection::InFlight& request,
                        const io::HttpReply& reply, Instant now) {
  const int status = reply.status;
  const bool success = status / 100 == 2;
  if (!success) {
    const std::string& endpoint = endpoints_[lanes_[connection.id()].endpoint].host;
    if (auto refusal = lasting_refusal(endpoint, reply)) return stop(*std::move(refusal));
    ++lanes_[connection.id()].resting;
    if (phase_ == Phase::kFill) fill_.again(request.request.key);
    const std::string problem = "status " + std::to_string(status);
    if (status == 503 || status == 429) return count_failure(result_.refused, problem);
    return count_failure(
        status == 504 && request.request.writes() ? result_.unknown : result_.errors, problem);
  }
  if (phase_ == Phase::kFill) {
    workload_.filled(request.request, reply);
    fill_.filled();
    last_filled_ = now;
  } else if (measured()) {
    // Requests that end after the measurement count for the latencies, but not for the throughput.
    if (phase_ == Phase::kMeasure) ++result_.ops;
    result_.latencies.record(now - request.due);
  }
}

void BenchRun::caught_up(BenchConnection& connection, Instant now) {
  if (phase_ == Phase::kFill && fill_.done()) {
    begin(Phase::kWarmup);
    for (Lane& lane : lanes_) pump(lane, now);
    return;
  }
  pump(lanes_[connection.id()], now);
  finish_if_drained();
}

void BenchRun::lost(BenchConnection& connection, std::string_view cause,
                    const std::deque<BenchConnection::InFlight>& unanswered) {
  Lane& lane = lanes_[connection.id()];
  const std::string problem = endpoints_[lane.endpoint].host + ": " + std::string(cause);
  last_problem_ = problem;
  report_connection(lane, cause);
  for (const auto& request : unanswered) {
    if (phase_ == Phase::kFill) fill_.again(request.request.key);
    count_failure(request.request.writes() ? result_.unknown : result_.errors, problem);
  }
  if (connection.tls_failed()) {
    return stop(unreachable(problem,
                            "check --tls-ca and --tls-cert; for a server without TLS, write "
                            "http:// before the endpoint"));
  }
  lane.endpoint = (lane.endpoint + 1) % endpoints_.size();
  if (!ever_opened_ && ++failed_opens_ >= lanes_.size() * endpoints_.size()) {
    return stop(
        {ExitCode::kUnreachable, problem,
         "is a node running there? Set its HTTP address with --endpoints or ANCHOR_ENDPOINTS"});
  }
  finish_if_drained();
}

void BenchRun::count_failure(std::uint64_t& count, std::string problem) {
  last_problem_ = std::move(problem);
  if (measured()) ++count;
}

void BenchRun::tick() {
  const Instant now = bench_now();
  if (phase_ == Phase::kFill && now - last_filled_ > timeout_) {
    return stop({ExitCode::kFailed, "cannot write the keys for the benchmark: " + last_problem_,
                 "'anchorctl status' shows the nodes"});
  }
  for (Lane& lane : lanes_) {
    BenchConnection& connection = *lane.connection;
    const auto since = connection.waiting_since();
    if (since && now - *since > timeout_) connection.fail("no answer in time");
    // The failed connection may have been the last one that the run waited for.
    if (phase_ == Phase::kDone) return;
    lane.resting = 0;
    if (connection.closed() && phase_ != Phase::kDrain) {
      connection.open(endpoints_[lane.endpoint]);
    } else {
      pump(lane, now);
    }
    if (phase_ == Phase::kDone) return;
  }
  report_progress(now);
}

void BenchRun::report_progress(Instant now) const {
  const auto percent_of = [&](Duration length) {
    const auto part = (now - phase_began_) * 100 / std::max(length, Duration(1));
    return static_cast<unsigned>(std::clamp<Duration::rep>(part, 0, 100));
  };
  switch (phase_) {
    case Phase::kFill:
      return reports_.progress({"fill", fill_.percent(), 0});
    case Phase::kWarmup:
      return reports_.progress({"warm-up", percent_of(plan_.warmup), 0});
    case Phase::kMeasure:
      return reports_.progress({"measure", percent_of(plan_.duration), result_.ops});
    case Phase::kDrain:
    case Phase::kDone:
      break;
  }
}

void BenchRun::report_connection(const Lane& lane, std::string_view state) const {
  std::string line = "connection " + std::to_string(lane.connection->id() + 1);
  line.append(" to ")
      .append(security_.url_of(endpoints_[lane.endpoint].host))
      .append(": ")
      .append(state);
  reports_.connection(line);
}

std::expected<BenchEndpoint, Failure> resolve(const std::string& endpoint, Duration timeout) {
  const auto parts = io::parse_host_port(endpoint);
  ANCHOR_ASSERT(parts.has_value());  // checked when the command line was parsed
  auto address = io::numeric_address(*parts);
  if (!address) {
    const auto ips = host_names().wait_for(parts->host, timeout);
    if (ips && *ips) address = io::numeric_address({(*ips)->front(), parts->port});
  }
  if (!address) {
    return std::unexpected(
        Failure{ExitCode::kUnreachable, endpoint + ": " + host_names().trouble(parts->host)});
  }
  return BenchEndpoint{.host = endpoint, .address = *address, .certified_host = parts->host};
}

}  // namespace

std::expected<BenchResult, Failure> run_bench_load(const GlobalOptions& options,
                                                   const BenchPlan& plan,
                                                   const BenchReports& reports) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  const auto run = [&]() -> std::expected<BenchResult, Failure> {
    std::vector<BenchEndpoint> endpoints;
    for (const std::string& endpoint : options.endpoints) {
      auto resolved = TRY(resolve(endpoint, options.timeout));
      endpoints.push_back(std::move(resolved));
    }
    if (options.security.https) {
      const auto tls = load_tls(options.security);
      if (!tls) return std::unexpected(Failure{ExitCode::kLocalFile, tls.error().message});
      for (BenchEndpoint& endpoint : endpoints) endpoint.tls = *tls;
    }
    return BenchRun(&loop, options, first_cluster(options), plan, reports)
        .run(std::move(endpoints));
  };
  auto result = run();
  const int closed = uv_loop_close(&loop);
  ANCHOR_ASSERT(closed == 0);
  return result;
}

}  // namespace anchor::cli
