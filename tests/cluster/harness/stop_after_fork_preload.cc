// Loaded before the C library by a program under test. The program stops, as by SIGSTOP, directly
// after each fork(). The programs that it starts do not.
#include <pthread.h>

#include <csignal>
#include <cstdlib>

namespace {

[[gnu::constructor]] void stop_after_fork() {
  ::unsetenv("LD_PRELOAD");
  ::pthread_atfork(nullptr, [] { ::raise(SIGSTOP); }, nullptr);
}

}  // namespace
