#include "io/system/host_counters.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "io/system/control_groups.h"

namespace anchor::io {
namespace {

// Returns an empty text if the file cannot be read.
std::string kernel_text(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return {};
  std::array<char, 4096> text{};
  const ssize_t size = ::read(file, text.data(), text.size());
  ::close(file);
  return {text.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

// Returns the number that follows `label` and `skipped` further words.
HostDelays::Count counter_after(std::string_view text, std::string_view label, int skipped = 0) {
  std::size_t at = text.find(label);
  if (at == std::string_view::npos) return std::nullopt;
  at = text.find_first_not_of(" \t", at + label.size());
  for (; skipped > 0; --skipped) at = text.find_first_not_of(' ', text.find(' ', at));
  std::uint64_t value = 0;
  if (at == std::string_view::npos ||
      std::from_chars(text.data() + at, text.data() + text.size(), value).ec != std::errc())
    return std::nullopt;
  return value;
}

HostDelays::Count counter_in_us(HostDelays::Count ns) {
  return ns ? HostDelays::Count(*ns / 1000) : std::nullopt;
}

}  // namespace

HostCounters::HostCounters(std::string root) : root_(std::move(root)) {}

HostDelays HostCounters::read() {
  follow_groups();
  const std::string schedstat = root_ + "/proc/self/schedstat";
  const std::string stat = root_ + "/proc/self/stat";
  const std::string scheduled = kernel_text(schedstat);
  // A kernel without these statistics shows that the thread has never run.
  const auto queued_ns =
      counter_after(scheduled, "", 2) > 0U ? counter_after(scheduled, "", 1) : std::nullopt;
  const auto swapped_kib = counter_after(kernel_text(root_ + "/proc/self/status"), "VmSwap:");
  return {.run_queue_us = growth(schedstat, counter_in_us(queued_ns)),
          .throttled_us = throttled_us(),
          .major_faults = growth(stat, counter_after(kernel_text(stat), ") ", 9)),
          .cpu_pressure_us = pressure_us(pressure_files_[0]),
          .memory_pressure_us = pressure_us(pressure_files_[1]),
          .io_pressure_us = pressure_us(pressure_files_[2]),
          .swapped_bytes = swapped_kib ? HostDelays::Count(*swapped_kib << 10) : std::nullopt};
}

void HostCounters::follow_groups() {
  const std::string membership = kernel_text(root_ + "/proc/self/cgroup");
  if (std::exchange(membership_, membership) == membership) return;
  for (const std::string& path : std::exchange(throttling_files_, {})) last_.erase(path);
  const auto exists = [](const std::string& path) { return ::access(path.c_str(), R_OK) == 0; };
  const std::vector<std::string> groups = control_groups(root_);
  for (const std::string& group : groups) {
    // The second file includes the limits of ancestors that a container cannot see.
    for (const char* name : {"/cpu.stat", "/cpu.stat.local"}) {
      const std::string path = group + name;
      if (exists(path) && std::ranges::count(throttling_files_, path) == 0)
        throttling_files_.push_back(path);
    }
  }
  const auto pressure_file = [&](const std::string& resource) {
    for (const std::string& group : groups) {
      if (std::string path = group + "/" + resource + ".pressure"; exists(path)) return path;
    }
    return root_ + "/proc/pressure/" + resource;
  };
  for (const std::string& path : pressure_files_) last_.erase(path);
  pressure_files_ = {pressure_file("cpu"), pressure_file("memory"), pressure_file("io")};
}

HostDelays::Count HostCounters::growth(const std::string& path, HostDelays::Count value) {
  const HostDelays::Count before = std::exchange(last_[path], value);
  if (!value || !before || *value < *before) return std::nullopt;
  return *value - *before;
}

HostDelays::Count HostCounters::throttled_us() {
  HostDelays::Count most;
  for (const std::string& path : throttling_files_) {
    const std::string text = kernel_text(path);
    HostDelays::Count total = counter_after(text, "throttled_usec");
    if (!total) total = counter_in_us(counter_after(text, "throttled_time"));
    if (const auto grown = growth(path, total)) most = std::max(most.value_or(0), *grown);
  }
  return most;
}

HostDelays::Count HostCounters::pressure_us(const std::string& path) {
  return growth(path, counter_after(kernel_text(path), "total="));
}

}  // namespace anchor::io
