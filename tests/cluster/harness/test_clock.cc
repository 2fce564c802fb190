#include "tests/cluster/harness/test_clock.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <condition_variable>
#include <csignal>
#include <map>
#include <mutex>
#include <set>
#include <string_view>
#include <thread>
#include <vector>

#include "core/base/assert.h"
#include "tests/cluster/harness/test_clock_state.h"

namespace anchor::cluster::test_clock {
namespace {

using std::chrono::nanoseconds;

// A heartbeat is due every 50 ms, and passes three threads until the leader has its answer. Each
// may delay it by this time, and the sum must stay below the election timeout of 300 ms.
constexpr nanoseconds kLongestDelay = 50ms;
// A skip makes timers late by half of it on average, and at 15 ms a server counts as starved. Long
// skips would also often let two servers campaign at the same time.
constexpr nanoseconds kSkip = 24ms;

struct Thread {
  pid_t process = 0;
  pid_t id = 0;
  bool busy = false;
};

// Returns whether a thread runs, waits for a core, or waits for the real disk.
bool is_busy(const std::string& thread_directory) {
  std::array<char, 64> start{};  // "ID (NAME) STATE ..."
  // ThreadSanitizer does not see openat(), and would take the file for a socket that libuv closed.
  const int file = ::open((thread_directory + "/stat").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  const ssize_t size = ::read(file, start.data(), start.size() - 1);
  ::close(file);
  const std::string_view text = start.data();
  const std::size_t name_end = text.rfind(") ");
  return size > 0 && name_end != text.npos &&
         (text[name_end + 2] == 'R' || text[name_end + 2] == 'D');
}

// Leaves out the calling thread.
std::vector<Thread> threads_of(const std::set<pid_t>& processes) {
  std::vector<Thread> threads;
  const pid_t own = ::gettid();
  for (const pid_t process : processes) {
    const std::string directory = "/proc/" + std::to_string(process) + "/task/";
    DIR* const tasks = ::opendir(directory.c_str());
    if (tasks == nullptr) continue;
    while (const dirent* task = ::readdir(tasks)) {
      const pid_t id = static_cast<pid_t>(std::strtol(task->d_name, nullptr, 10));
      if (id == 0 || id == own) continue;
      threads.push_back({process, id, is_busy(directory + task->d_name)});
    }
    ::closedir(tasks);
  }
  return threads;
}

std::int64_t real_time() {
  return nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

class Driver {
 public:
  Driver() {
    ANCHOR_ASSERT(file_ >= 0 && ::ftruncate(file_, sizeof(*state_)) == 0);
    void* mapped = ::mmap(nullptr, sizeof(*state_), PROT_READ | PROT_WRITE, MAP_SHARED, file_, 0);
    ANCHOR_ASSERT(mapped != MAP_FAILED);
    state_ = new (mapped) TestClockState();
  }

  bool follows_machine = false;

  TestClockState& state() const { return *state_; }

  // Returns the path of the shared memory.
  std::string start() {
    const std::scoped_lock lock(mutex_);
    if (!follows_machine && !thread_.joinable())
      thread_ = std::jthread([this](const auto& stop) { run(stop); });
    return "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(file_);
  }

  // Calls the function with the set of the watched processes.
  auto with_processes(const auto& function) {
    const std::scoped_lock lock(mutex_);
    return function(processes_);
  }

  bool all_asleep() {
    const std::scoped_lock lock(mutex_);
    return std::ranges::none_of(watched_threads(), &Thread::busy);
  }

  void count_fast_forwards(int change) {
    const std::scoped_lock lock(mutex_);
    fast_forwards_ += change;
    changed_.notify_one();
  }

 private:
  // Requires: the mutex is held.
  std::vector<Thread> watched_threads() const {
    std::set<pid_t> watched(state_->symbolizers.begin(), state_->symbolizers.end());
    watched.insert(processes_.begin(), processes_.end());
    return threads_of(watched);
  }

  // Holds the mutex except in its pauses, so that no thread signals a process that was forgotten.
  void run(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    while (!stop.stop_requested()) {
      const bool fast = fast_forwards_ > 0;
      const bool skipped = tick(fast);
      const auto pause = skipped ? 2ms : fast ? 5ms : 20ms;
      changed_.wait_for(lock, stop, pause, [&] { return !fast && fast_forwards_ > 0; });
    }
  }

  // Returns whether the clock has skipped.
  bool tick(bool may_skip) {
    const std::vector<Thread> threads = watched_threads();
    const bool skips = may_skip && std::ranges::none_of(threads, &Thread::busy);
    const std::int64_t real = real_time();
    const std::int64_t now = state_->read(real) + (skips ? kSkip.count() : 0);
    std::int64_t earliest = now;
    std::map<pid_t, std::int64_t> asleep;
    for (const Thread& thread : threads) {
      const auto known = last_asleep_.find(thread.id);
      asleep[thread.id] = thread.busy && known != last_asleep_.end() ? known->second : now;
      earliest = std::min(earliest, asleep[thread.id]);
    }
    last_asleep_ = std::move(asleep);
    state_->offset = now - real;
    state_->slow_after = std::max(now, earliest + kLongestDelay.count());
    for (const Thread& thread : threads) {
      if (skips && thread.process != ::getpid() && processes_.contains(thread.process))
        ::tgkill(thread.process, thread.id, SIGURG);
    }
    return skips;
  }

  const int file_ = ::memfd_create("test_clock", MFD_CLOEXEC);
  TestClockState* state_ = nullptr;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::set<pid_t> processes_{::getpid()};
  int fast_forwards_ = 0;
  std::map<pid_t, std::int64_t> last_asleep_;  // by thread
  std::jthread thread_;
};

// Servers of different Clusters, and servers outside of any, talk to each other. So a program has
// one clock.
Driver& driver() {
  static Driver driver;
  return driver;
}

}  // namespace

std::string variable() {
  return "TEST_CLOCK_FILE=" + driver().start();
}

void follow_machine() {
  driver().follows_machine = true;
}

void watch(pid_t process) {
  driver().with_processes([&](auto& processes) { processes.insert(process); });
}

void forget(pid_t process) {
  driver().with_processes([&](auto& processes) { processes.erase(process); });
}

Instant now() {
  const nanoseconds time(driver().state().read(real_time()));
  return Instant(std::chrono::duration_cast<Duration>(time));
}

void wait_until_idle() {
  // One look may miss work that passes from one thread to another.
  int idle_looks = 0;
  ANCHOR_ASSERT(eventually([&] {
    idle_looks = driver().all_asleep() ? idle_looks + 1 : 0;
    return idle_looks == 2;
  }));
}

void set_date(std::chrono::system_clock::time_point date) {
  driver().state().date = std::chrono::system_clock::to_time_t(date);
}

FastForward::FastForward() {
  driver().count_fast_forwards(1);
}

FastForward::~FastForward() {
  driver().count_fast_forwards(-1);
}

}  // namespace anchor::cluster::test_clock
