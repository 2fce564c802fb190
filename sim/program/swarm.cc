#include "sim/program/swarm.h"

#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstring>
#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "sim/program/explorer.h"
#include "sim/search/time_shares.h"

namespace anchor::sim {
namespace {

// Each seed that is a multiple of this runs twice.
constexpr std::uint64_t kTwiceOneIn = 16;

// A child writes this to its pipe when it begins a seed, when a branch has a violation, and when
// the seed has ended.
struct Report {
  enum class Of : std::uint8_t { kBeginning, kBranch, kEnd };

  void note(const Violation& violation) {
    kind = violation.kind;
    violation.invariant.copy(invariant.data(), invariant.size() - 1);
  }

  Of of = Of::kBeginning;
  SimulationOptions simulation{};  // a forked child has its parent's addresses
  std::size_t fork_count = 0;
  std::array<Fork, Explorer::kMostForks> forks{};
  ExitCode kind = ExitCode::kHeld;
  std::array<char, 48> invariant{};
  Totals totals{};
  double seconds = 0;
  double seconds_in_branches = 0;
};
static_assert(std::is_trivially_copyable_v<Report>);
static_assert(sizeof(Report) <= PIPE_BUF, "a report must be written atomically");

void write_report(int pipe, const Report& report) {
  // If the parent is gone, there is no reason to continue.
  if (::write(pipe, &report, sizeof report) != sizeof report) ::_exit(1);
}

// Returns an object that stays the same one in the processes that are forked later.
template <typename T>
std::shared_ptr<T> make_shared_with_children() {
  void* memory =
      ::mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ANCHOR_ASSERT(memory != MAP_FAILED, std::strerror(errno));
  return {new (memory) T(), [](T* object) { ::munmap(object, sizeof(T)); }};
}

// The runs with the heaviest loads would take most of a budget, although each has only one mix of
// options and faults. So a search begins with many short runs. Later, runs are longer, and a few
// are whole: one of those may take a minute.
std::optional<std::uint64_t> events_for(std::uint64_t seed, WallTime::duration searched) {
  Choices choices(~mix64(seed));
  if (searched < 60s) return choices.scaled(2'000, 30'000, Stream::kMix);
  if (choices.below(32, Stream::kMix) == 0) return std::nullopt;
  return choices.scaled(4'000, 60'000, Stream::kMix);
}

double seconds_since(WallTime::time_point began) {
  return std::chrono::duration<double>(WallTime::now() - began).count();
}

class Swarm {
 public:
  explicit Swarm(const SwarmOptions& options) : options_(options) {
    for (std::size_t job = 0; job < options.jobs; ++job) {
      workers_.push_back({.next_seed = options.first_seed + job});
    }
  }

  SwarmResult run() {
    for (Worker& worker : workers_) start(worker);
    while (std::ranges::any_of(workers_, [](const Worker& worker) { return worker.pid != 0; })) {
      read_reports();
      result_.wall_seconds = seconds_since(began_);
      result_.situations = board_->rarity.situations();
      result_.branches = board_->branches;
      if (options_.progress) options_.progress(result_);
    }
    std::ranges::stable_sort(result_.violations, {},
                             [](const SwarmViolation& each) { return each.simulation.seed; });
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

  WallTime::time_point end() const {
    return options_.budget ? began_ + *options_.budget : WallTime::time_point::max();
  }
  bool more(std::uint64_t seed) const {
    if (options_.last_seed && seed > *options_.last_seed) return false;
    return !board_->stopped && WallTime::now() < end();
  }
  void note_violation(Report& report, const Violation& violation) const {
    report.note(violation);
    if (!options_.keep_going) board_->stopped = true;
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
    Report begin;
    const auto report_branch = [&](std::span<const Fork> forks, const Violation& violation) {
      Report report{.of = Report::Of::kBranch, .simulation = begin.simulation};
      report.fork_count = forks.size();
      std::ranges::copy(forks, report.forks.begin());
      note_violation(report, violation);
      write_report(pipe, report);
    };
    const auto yield = make_shared_with_children<double>();
    Explorer explorer(*board_, *yield, {options_.branches, end(), report_branch});
    TimeShares shares(options_.profiles.size());
    for (; more(seed); seed += options_.jobs) {
      const std::size_t profile = options_.budget ? shares.next() : seed % options_.profiles.size();
      SimulationOptions& simulation = begin.simulation = options_.simulation;
      simulation.seed = seed;
      simulation.profile = options_.profiles[profile];
      if (options_.budget && !simulation.events)
        simulation.events = events_for(seed, WallTime::now() - began_);
      write_report(pipe, begin);
      const WallTime::time_point began = WallTime::now();
      auto [result, yielded, in_branches] =
          options_.budget ? explorer.run(simulation) : Explorer::Run{simulate(simulation)};
      shares.ran(profile, seconds_since(began), yielded);
      if (!result.violation && seed % kTwiceOneIn == 0 && simulate(simulation).hash != result.hash)
        result.violation = Violation{ExitCode::kNotDeterministic, "deterministic", ""};
      Report report{.of = Report::Of::kEnd,
                    .simulation = simulation,
                    .totals = result,
                    .seconds = seconds_since(began),
                    .seconds_in_branches = in_branches};
      if (result.violation) note_violation(report, *result.violation);
      write_report(pipe, report);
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
    worker.next_seed = report.simulation.seed + options_.jobs;
    if (report.of == Report::Of::kBeginning) worker.running = report;
    if (report.of == Report::Of::kEnd) worker.running.reset();
    add(report);
  }

  // Call when the child has finished, or has died within a seed.
  void ended(Worker& worker) {
    ::waitpid(worker.pid, nullptr, 0);
    ::close(worker.pipe);
    worker.pid = 0;
    if (auto report = std::exchange(worker.running, std::nullopt)) {
      report->of = Report::Of::kEnd;
      note_violation(*report, {ExitCode::kCrash, "crash", ""});
      add(*report);
    }
    start(worker);
  }

  void add(const Report& report) {
    if (report.of == Report::Of::kEnd) {
      ++result_.seeds;
      result_.totals.add(report.totals);
      result_.seconds[report.simulation.profile->name] += report.seconds;
      result_.seconds_in_branches += report.seconds_in_branches;
    }
    if (report.kind == ExitCode::kHeld) return;
    const auto forks = std::span(report.forks).first(report.fork_count);
    SwarmViolation violation{.simulation = report.simulation,
                             .forks = {forks.begin(), forks.end()},
                             .kind = report.kind,
                             .invariant = report.invariant.data(),
                             .replay = forks.empty() ? replay_line(report.simulation) : ""};
    if (options_.found) options_.found(violation);
    result_.violations.push_back(std::move(violation));
  }

  const SwarmOptions& options_;
  const WallTime::time_point began_ = WallTime::now();
  const std::shared_ptr<SearchBoard> board_ = make_shared_with_children<SearchBoard>();
  std::vector<Worker> workers_;
  SwarmResult result_;
};

}  // namespace

SwarmResult run_swarm(const SwarmOptions& options) {
  return Swarm(options).run();
}

std::string replay_line(const SimulationOptions& options) {
  std::string line = "anchor-sim run --seed " + std::to_string(options.seed);
  if (options.nodes) line += " --nodes " + std::to_string(*options.nodes);
  line += " --time " + std::to_string(options.time / std::chrono::milliseconds(1)) + "ms";
  if (options.events) line += " --events " + std::to_string(*options.events);
  line += " --profile " + std::string(options.profile->name);
  return line;
}

}  // namespace anchor::sim
