#include "server/process/memory_watch.h"

#include <pthread.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <sstream>
#include <utility>

#include "io/system/control_groups.h"
#include "io/text/human_text.h"

#ifdef ANCHOR_JEMALLOC
#include <jemalloc/jemalloc.h>
#endif

namespace anchor::server {
namespace {

// Returns how much of the resident memory holds objects; all of it if the allocator does not say.
std::uint64_t allocated_part_of(std::uint64_t resident_bytes) {
#ifdef ANCHOR_JEMALLOC
  std::uint64_t epoch = 1;  // any write refreshes the statistics
  std::size_t bytes = 0;
  std::size_t size = sizeof(bytes);
  if (::mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch)) == 0 &&
      ::mallctl("stats.allocated", &bytes, &size, nullptr, 0) == 0) {
    return std::min<std::uint64_t>(bytes, resident_bytes);
  }
#endif
  return resident_bytes;
}

void return_unused_memory() {
#ifdef ANCHOR_JEMALLOC
  const std::string all_arenas = "arena." + std::to_string(MALLCTL_ARENAS_ALL) + ".purge";
  ::mallctl(all_arenas.c_str(), nullptr, nullptr, nullptr, 0);
#endif
}

}  // namespace

MemoryWatch::MemoryWatch(std::function<void(const std::string&)> exhausted)
    : exhausted_(std::move(exhausted)),
      statm_(io::File::open("/proc/self/statm", O_RDONLY)),
      limit_bytes_(io::usable_memory_bytes()),
      thread_([this] { run(); }) {}

MemoryWatch::~MemoryWatch() {
  {
    const std::lock_guard lock(mutex_);
    stops_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void MemoryWatch::expect(std::uint64_t state_bytes, std::uint64_t quota_bytes, std::uint64_t keys) {
  keys_.store(keys, std::memory_order_relaxed);
  state_bytes_.store(state_bytes, std::memory_order_relaxed);
  quota_bytes_.store(quota_bytes, std::memory_order_relaxed);
  // Huge pages make a large state quicker to load and to search. But each part of the heap then
  // takes whole pages of 2 MiB, which adds about 60 MiB. With pages above 4 KiB, a huge page has
  // 32 MiB or more, and would waste too much.
  constexpr std::uint64_t kLargeStateBytes = 256 << 20;
  const bool avoids = state_bytes < kLargeStateBytes || ::sysconf(_SC_PAGESIZE) > 4096;
  if (std::exchange(avoids_huge_pages_, avoids) != avoids)
    ::prctl(PR_SET_THP_DISABLE, avoids ? 1UL : 0UL, 0UL, 0UL, 0UL);
}

// Returns zero without /proc.
std::uint64_t MemoryWatch::resident_bytes() const {
  std::array<std::byte, 256> buffer{};
  const std::size_t size = statm_ ? statm_->read_at(0, buffer).value_or(0) : 0;
  std::istringstream fields{std::string(as_text(std::span(buffer).first(size)))};
  std::uint64_t mapped = 0;
  std::uint64_t resident = 0;
  std::uint64_t of_files = 0;
  fields >> mapped >> resident >> of_files;
  return (resident - std::min(resident, of_files)) * ::sysconf(_SC_PAGESIZE);
}

void MemoryWatch::run() {
  ::pthread_setname_np(::pthread_self(), "memory");
  // A container's limit can change while it runs.
  constexpr Duration kLimitPeriod = 2s;
  Duration since_limit{};
  std::unique_lock lock(mutex_);
  while (true) {
    const Duration pause = look();
    if (wake_.wait_for(lock, pause, [this] { return stops_; })) return;
    since_limit += pause;
    if (since_limit < kLimitPeriod) continue;
    since_limit = {};
    limit_bytes_ = io::usable_memory_bytes();
  }
}

Duration MemoryWatch::look() {
  // Deletes are never refused, and each adds a change and a part of a tree node before it frees
  // anything.
  constexpr std::uint64_t kDeleteBytes = 72;
  const std::uint64_t kept_free = kDeleteBytes * keys_;
  const io::MemoryBudget now = budget();
  std::uint64_t resident = resident_bytes();
  // The allocator returns unused memory only after a while.
  if (now.room({resident + kept_free, 0}, room_) == MemoryRoom::kShort) {
    return_unused_memory();
    resident = resident_bytes();
  }
  if (resident > now.fatal_bytes()) {
    const io::MemoryBudget fatal(io::fatal_memory_bytes());
    if (resident > fatal.fatal_bytes()) exhausted_(message(fatal.limit_bytes()));
  }
  const std::uint64_t allocated =
      resident < now.ample_bytes() ? resident : allocated_part_of(resident);
  room_ = now.room({resident + kept_free, allocated}, room_);
  // Looks again before 2 GB a second could have used up 2 % of the memory, or the ample part.
  constexpr std::uint64_t kBytesPerMicrosecond = 2000;
  const std::uint64_t left = now.ample_bytes() - std::min(now.ample_bytes(), resident + kept_free);
  const auto microseconds = std::max(left, now.limit_bytes() / 50) / kBytesPerMicrosecond;
  return std::clamp<Duration>(Duration(static_cast<Duration::rep>(microseconds)), 5ms, 1s);
}

std::string MemoryWatch::message(std::uint64_t limit) const {
  using monitor::amount;
  const std::uint64_t needed = std::max(io::MemoryBudget::needed_for(state_bytes_), limit / 2 * 3);
  const std::uint64_t for_quota = io::MemoryBudget::needed_for(quota_bytes_);
  return "out of memory: this server may use " + amount(limit) + ", but needs at least " +
         amount(needed) + " for the cluster's data" +
         (for_quota > needed ? ", and " + amount(for_quota) + " once the data reaches its quota"
                             : "") +
         ". Give it more memory, then start it again with the same data directory";
}

}  // namespace anchor::server
