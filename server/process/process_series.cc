#include "server/process/process_series.h"

#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>

#include "core/base/text.h"

namespace anchor::server {
namespace {

// Returns a field of /proc/self/stat by its number in proc(5). Requires: it is after the name.
std::optional<std::uint64_t> own_stat_field(int number) {
  std::ifstream file("/proc/self/stat");
  std::string word;
  std::getline(file, word);
  std::istringstream fields(word.substr(word.rfind(')') + 1));
  for (int at = 3; at <= number; ++at) fields >> word;
  return fields ? parse_number(word) : std::nullopt;
}

std::optional<std::uint64_t> own_start_seconds() {
  constexpr int kStartTicks = 22;
  const auto ticks = own_stat_field(kStartTicks);
  std::ifstream file("/proc/stat");
  std::string word;
  while (file >> word && word != "btime") std::getline(file, word);
  std::uint64_t boot_s = 0;
  if (!ticks || !(file >> boot_s)) return std::nullopt;
  return boot_s + *ticks / static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
}

std::optional<std::uint64_t> own_descriptor_count() {
  std::error_code error;
  std::uint64_t count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error)) {
    ++count;
  }
  // The listing has one of its own.
  return error ? std::nullopt : std::optional(count - 1);
}

}  // namespace

void collect_process_series(Metrics& metrics) {
  metrics.set_prefix("process_");
  if (timespec used{}; ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0) {
    metrics.counter("cpu_seconds_total", "processor time of this process")
        .add_seconds(std::chrono::seconds(used.tv_sec) +
                     std::chrono::microseconds(used.tv_nsec / 1000));
  }
  if (const auto count = own_descriptor_count())
    metrics.gauge("open_fds", "open file descriptors").add(*count);
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    metrics.gauge("max_fds", "maximum number of file descriptors").add(limit.rlim_cur);
  if (std::size_t bytes = 0; uv_resident_set_memory(&bytes) == 0)
    metrics.gauge("resident_memory_bytes", "resident memory of this process").add(bytes);
  constexpr int kVirtualBytes = 23;
  if (const auto bytes = own_stat_field(kVirtualBytes))
    metrics.gauge("virtual_memory_bytes", "size of the address space in use").add(*bytes);
  if (rlimit limit{}; ::getrlimit(RLIMIT_AS, &limit) == 0)
    metrics.gauge("virtual_memory_max_bytes", "limit of the address space").add(limit.rlim_cur);
  if (const auto started = own_start_seconds())
    metrics.gauge("start_time_seconds", "start of this process, since 1970").add(*started);
}

}  // namespace anchor::server
