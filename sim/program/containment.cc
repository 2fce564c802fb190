#include "sim/program/containment.h"

#include <setjmp.h>
#include <sys/wait.h>
#include <unistd.h>
#include <array>
#include <cerrno>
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
constexpr std::array kFatalSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};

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

// Remembers the time, which cannot be asked of the world after a crash.
class LastTime final : public Witness {
 public:
  void stepping(const Node& /*node*/, const std::vector<Input>& /*inputs*/) override {
    time = world->now();
  }
  void performing(const Action& /*action*/, RequestId /*first*/) override { time = world->now(); }

  const World* world = nullptr;
  Instant time{};
};

}  // namespace

SimulationResult run_contained(const Observe& observe,
                               const std::function<SimulationResult(const Observe&)>& run) {
  static LastTime last;
  const auto crashed = [](std::string detail) {
    handle_fatal_signals(SIG_DFL);
    SimulationResult result;
    result.violation = {ExitCode::kCrash, "crash", std::move(detail)};
    // The crash may have been in an event after the last step.
    result.simulated = last.time - Instant() + 1s;
    return result;
  };
  if (const int signal = sigsetjmp(landing, 1); signal != 0) return crashed(::strsignal(signal));
  handle_fatal_signals(land);
  try {
    SimulationResult result = run([&](Driver& driver) {
      last.world = &driver.world();
      if (observe) observe(driver);
      driver.world().add_witness(last);
    });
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
