#include "io/system/crash_message.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <csignal>
#include <string_view>
#include <tuple>

#include "core/kv/store/entry_note.h"
#include "io/system/last_word.h"

namespace anchor::io {
namespace {

// Builds a text without allocating, which a signal handler must not do.
class CrashText {
 public:
  CrashText& operator<<(std::string_view text) {
    size_ += text.copy(buffer_.data() + size_, buffer_.size() - size_);
    return *this;
  }
  CrashText& operator<<(std::uint64_t number) {
    std::array<char, 20> digits{};
    const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), number);
    return *this << std::string_view(digits.data(), written.ptr);
  }
  std::string_view view() const { return {buffer_.data(), size_}; }

 private:
  std::array<char, 512> buffer_{};
  std::size_t size_ = 0;
};

void describe_entry(const kv::NotedEntry& entry, CrashText& text) {
  text << "while applying log entry " << entry.index;
  if (entry.kind != nullptr && entry.user == UserId()) {
    text << " (" << entry.kind << ", no user)";
  } else if (entry.kind != nullptr) {
    const std::string_view name = entry.user_name.data();
    text << " (" << entry.kind << ", user " << name << (name.empty() ? "#" : " #")
         << entry.user.value() << ")";
  }
  text << ". If this repeats at the same entry, run 'anchorctl log DIR --from " << entry.index
       << "' on a data directory, and see docs/operate/crashing-entry.md";
}

struct CrashHandling {
  const char* program;
  pthread_t thread;
  std::array<struct sigaction, NSIG> previous;
  // The handler must also run when the thread's stack has overflowed.
  std::array<char, 64 << 10> stack;
};
CrashHandling crash_handling;

void report_crash(int signal, siginfo_t* cause, void* /*context*/) {
  const auto entry = kv::noted_entry();
  const bool applies = ::pthread_equal(::pthread_self(), crash_handling.thread) != 0;
  if (applies && entry && !entry->between_slices) {
    CrashText text;
    describe_entry(*entry, text << crash_handling.program << ": crashed ");
    const std::string_view line = (text << "\n").view();
    // A full pipe must not keep the process alive.
    constexpr int kPatienceMs = 1000;
    pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&output, 1, kPatienceMs) == 1)
      std::ignore = ::write(STDERR_FILENO, line.data(), line.size());
  }
  leave_last_word({.code = signal, .is_signal = true});
  ::sigaction(signal, &crash_handling.previous[signal], nullptr);
  // A faulting instruction runs again, so a core dump or a sanitizer sees the original fault.
  const bool repeats = cause->si_code > 0 && cause->si_code != SI_KERNEL;
  if (!repeats) static_cast<void>(::raise(signal));
}

}  // namespace

void report_crashing_entries(const char* program) {
  crash_handling.program = program;
  crash_handling.thread = ::pthread_self();
  // A sanitizer has set a stack of its own.
  if (stack_t stack{}; ::sigaltstack(nullptr, &stack) == 0 && stack.ss_flags == SS_DISABLE) {
    stack = {.ss_sp = crash_handling.stack.data(),
             .ss_flags = 0,
             .ss_size = crash_handling.stack.size()};
    ::sigaltstack(&stack, nullptr);
  }
  struct sigaction action{};
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  action.sa_sigaction = report_crash;
  // SIGBUS is left out: it means that the disk has failed.
  for (const int signal : {SIGABRT, SIGFPE, SIGILL, SIGSEGV}) {
    struct sigaction& previous = crash_handling.previous[signal];
    ::sigaction(signal, nullptr, &previous);
    if (previous.sa_handler != SIG_IGN) ::sigaction(signal, &action, nullptr);
  }
}

std::string describe_unfinished_entry() {
  CrashText text;
  if (const auto entry = kv::noted_entry()) describe_entry(*entry, text);
  return std::string(text.view());
}

}  // namespace anchor::io
