#include "sim/program/swarm.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "core/base/assert.h"

namespace anchor::sim {
namespace {

using WallClock = std::chrono::steady_clock;

// Each seed that is a multiple of this runs twice.
constexpr std::uint64_t kTwiceOneIn = 16;

// A child writes this to its pipe when it begins a seed and when the seed has ended. A report is
// smaller than a pipe's atomic write.
struct Report {
  std::uint64_t seed;
  const Profile* profile;  // a forked child has its parent's addresses
  bool begins;
  bool violated;
  ExitCode kind;
  std::array<char, 48> invariant;
  Totals totals;
};
static_assert(std::is_trivially_copyable_v<Report>);

void write_report(int pipe, const Report& report) {
  // If the parent is gone, there is no reason to continue.
  if (::write(pipe, &report, sizeof report) != sizeof report) ::_exit(1);
}

Report run_seed(SimulationOptions options, std::uint64_t seed) {
  options.seed = seed;
  SimulationResult result = simulate(options);
  if (!result.violation && seed % kTwiceOneIn == 0 && simulate(options).hash != result.hash) {
    result.violation = Violation{ExitCode::kNotDeterministic, "deterministic", ""};
  }
  Report report{};
  report.seed = seed;
  report.profile = options.profile;
  if (result.violation) {
    report.violated = true;
    report.kind = result.violation->kind;
    const std::string& id = result.violation->invariant;
    std::memcpy(report.invariant.data(), id.data(),
                std::min(id.size(), report.invariant.size() - 1));
  }
  report.totals = result;
  return report;
}

class Swarm {
 public:
  explicit Swarm(const SwarmOptions& options) : options_(options), began_(WallClock::now()) {
    for (std::size_t job = 0; job < options.jobs; ++job) {
      workers_.push_back({.next_seed = options.first_seed + job});
    }
  }

  SwarmResult run() {
    for (Worker& worker : workers_) start(worker);
    while (std::ranges::any_of(workers_, [](const Worker& worker) { return worker.pid != 0; })) {
      read_reports();
      if (options_.progress) options_.progress(result_.seeds, result_.totals.events);
    }
    std::ranges::sort(result_.violations, {}, &SwarmViolation::seed);
    result_.wall_seconds = elapsed_seconds();
    return std::move(result_);
  }

 private:
  struct Worker {
    std::uint64_t next_seed = 0;
    pid_t pid = 0;
    int pipe = -1;
    // The seed that the child has begun and not ended.
    std::optional<Report> running{};
  };

  double elapsed_seconds() const {
    return std::chrono::duration<double>(WallClock::now() - began_).count();
  }
  bool more(std::uint64_t seed) const {
    if (!result_.violations.empty() && !options_.keep_going) return false;
    if (options_.last_seed && seed > *options_.last_seed) return false;
    return !options_.budget || WallClock::now() < began_ + *options_.budget;
  }

  void start(Worker& worker) {
    if (!more(worker.next_seed)) return;
    std::array<int, 2> ends{};
    ANCHOR_ASSERT(::pipe(ends.data()) == 0, std::strerror(errno));
    worker.pid = ::fork();
    ANCHOR_ASSERT(worker.pid >= 0, std::strerror(errno));
    if (worker.pid == 0) {
      ::close(ends[0]);
      work(worker.next_seed, ends[1]);
      ::_exit(0);
    }
    ::close(ends[1]);
    worker.pipe = ends[0];
  }

  // Runs in the child process.
  void work(std::uint64_t seed, int pipe) const {
    auto shares = options_.shares;
    if (shares.empty()) shares = {{options_.simulation.profile, 1}};
    // The time that each profile has had, divided by its weight.
    std::vector<WallClock::duration> spent(shares.size());
    for (; more(seed); seed += options_.jobs) {
      const auto next = std::ranges::min_element(spent) - spent.begin();
      SimulationOptions simulation = options_.simulation;
      simulation.profile = shares[next].profile;
      Report begin{};
      begin.seed = seed;
      begin.profile = simulation.profile;
      begin.begins = true;
      write_report(pipe, begin);
      const WallClock::time_point began = WallClock::now();
      const Report end = run_seed(simulation, seed);
      spent[next] += (WallClock::now() - began) / shares[next].weight;
      write_report(pipe, end);
      if (end.violated) return;
    }
  }

  void read_reports() {
    std::vector<pollfd> waiting;
    std::vector<Worker*> owners;
    for (Worker& worker : workers_) {
      if (worker.pid == 0) continue;
      waiting.push_back({worker.pipe, POLLIN, 0});
      owners.push_back(&worker);
    }
    constexpr int kProgressMs = 500;
    ::poll(waiting.data(), waiting.size(), kProgressMs);
    for (std::size_t i = 0; i < waiting.size(); ++i) {
      if (waiting[i].revents != 0) read_report(*owners[i]);
    }
  }

  void read_report(Worker& worker) {
    Report report{};
    const ssize_t size = ::read(worker.pipe, &report, sizeof report);
    if (size != sizeof report) return ended(worker);
    worker.next_seed = report.seed + options_.jobs;
    if (report.begins) {
      worker.running = report;
      return;
    }
    worker.running.reset();
    add(report);
  }

  // Call when the child has finished, or has died within a seed.
  void ended(Worker& worker) {
    ::waitpid(worker.pid, nullptr, 0);
    ::close(worker.pipe);
    worker.pid = 0;
    if (worker.running) {
      ++result_.seeds;
      result_.violations.push_back(
          {worker.running->seed, worker.running->profile, ExitCode::kCrash, "crash"});
      worker.running.reset();
    }
    start(worker);
  }

  void add(const Report& report) {
    ++result_.seeds;
    result_.totals.add(report.totals);
    if (report.violated) {
      result_.violations.push_back(
          {report.seed, report.profile, report.kind, report.invariant.data()});
    }
  }

  const SwarmOptions& options_;
  const WallClock::time_point began_;
  std::vector<Worker> workers_;
  SwarmResult result_;
};

}  // namespace

SwarmResult run_swarm(const SwarmOptions& options) {
  return Swarm(options).run();
}

std::string replay_line(const SimulationOptions& options, std::uint64_t seed) {
  std::string line = "anchor-sim run --seed " + std::to_string(seed);
  if (options.nodes) line += " --nodes " + std::to_string(*options.nodes);
  line += " --time " + std::to_string(options.time / std::chrono::milliseconds(1)) + "ms";
  line += " --profile " + std::string(options.profile->name);
  return line;
}

}  // namespace anchor::sim
