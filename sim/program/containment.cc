#include "sim/program/containment.h"

#include <setjmp.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <exception>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "sim/trace/replay.h"

namespace anchor::sim {
namespace {

sigjmp_buf landing;
constexpr std::array kFatalSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGVTALRM};

void land(int signal) {
  ::siglongjmp(landing, signal);
}

void handle_fatal_signals(void (*handler)(int)) {
  // The ordinary stack may have overflowed.
  static std::vector<char> memory(256 << 10);
  const stack_t stack{.ss_sp = memory.data(), .ss_flags = 0, .ss_size = memory.size()};
  ::sigaltstack(&stack, nullptr);
  struct sigaction action{};
  action.sa_handler = handler;
  action.sa_flags = SA_ONSTACK;
  for (const int signal : kFatalSignals) ::sigaction(signal, &action, nullptr);
}

// Only this process's own processor time counts, so neither a busy machine nor a branch ends it.
void limit_processor_time(std::chrono::seconds most) {
  const itimerval timer{.it_interval = {}, .it_value = {.tv_sec = most.count(), .tv_usec = 0}};
  ::setitimer(ITIMER_VIRTUAL, &timer, nullptr);
}

// Remembers the time, which cannot be asked of the world after a crash.
class LastTime final : public Witness {
 public:
  void stepping(const Node& /*node*/, const std::vector<Input>& /*inputs*/) override {
    time = world->now();
    watch_for_hang(world->processes().step_count());
  }
  void performing(const Action& /*action*/, RequestId /*first*/) override { time = world->now(); }

  const World* world = nullptr;
  Instant time{};
};

}  // namespace

// These steps take a few milliseconds, and much less than the limit with any sanitizer.
void watch_for_hang(std::uint64_t steps) {
  constexpr std::uint64_t kSteps = 256;
  if (steps % kSteps == 0) limit_processor_time(10s);
}

void stop_watching_for_hang() {
  limit_processor_time(0s);
}

SimulationResult run_contained(const Observe& observe,
                               const std::function<SimulationResult(const Observe&)>& run) {
  static LastTime last;
  const auto crashed = [](std::string detail) {
    stop_watching_for_hang();
    handle_fatal_signals(SIG_DFL);
    SimulationResult result;
    result.violation = {ExitCode::kCrash, "crash", std::move(detail)};
    // The crash may have been in an event after the last step.
    result.simulated = last.time - Instant() + 1s;
    return result;
  };
  if (const int signal = sigsetjmp(landing, 1); signal != 0)
    return crashed(signal == SIGVTALRM ? "a step does not end" : ::strsignal(signal));
  handle_fatal_signals(land);
  watch_for_hang(0);
  try {
    SimulationResult result = run([&](Driver& driver) {
      last.world = &driver.world();
      if (observe) observe(driver);
      driver.world().add_witness(last);
    });
    stop_watching_for_hang();
    handle_fatal_signals(SIG_DFL);
    return result;
  } catch (const std::exception& exception) {
    return crashed(exception.what());
  }
}

std::optional<Failure> failure_in_child(const Trace& trace, Duration longest) {
  // Smaller than a pipe's atomic write.
  struct Verdict {
    std::array<char, 200> cause;
    Instant at;
  } verdict{};
  std::array<int, 2> ends{};
  ANCHOR_ASSERT(::pipe(ends.data()) == 0, std::strerror(errno));
  const pid_t child = ::fork();
  ANCHOR_ASSERT(child >= 0, std::strerror(errno));
  if (child == 0) {
    ::alarm(static_cast<unsigned>(1 + longest / 1s));
    const SimulationResult result =
        run_contained(nullptr, [&](const Observe& observe) { return replay(trace, {observe}); });
    if (!result.violation) ::_exit(0);
    cause_of(*result.violation).copy(verdict.cause.data(), verdict.cause.size() - 1);
    verdict.at = Instant(result.simulated);
    ::_exit(::write(ends[1], &verdict, sizeof verdict) < 0 ? 1 : 0);
  }
  ::close(ends[1]);
  const bool failed = ::read(ends[0], &verdict, sizeof verdict) == sizeof verdict;
  ::close(ends[0]);
  ::waitpid(child, nullptr, 0);
  return failed ? std::optional(Failure{verdict.cause.data(), verdict.at}) : std::nullopt;
}

}  // namespace anchor::sim
