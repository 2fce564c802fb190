#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace anchor::io {

// What has kept this process from running in some period. Nullopt: the kernel does not tell it.
struct HostDelays {
  using Count = std::optional<std::uint64_t>;

  Count run_queue_us{};  // of the main thread
  Count throttled_us{};  // summed over processors, of the group or ancestor with the most
  Count major_faults{};
  // Some task of the control group, or else of the machine, has waited.
  Count cpu_pressure_us{};
  Count memory_pressure_us{};
  Count io_pressure_us{};
  Count swapped_bytes{};  // at the end of the period
};

// Reads the kernel's counters, of cgroup v1 and v2. It follows the process into other groups.
class HostCounters {
 public:
  // `root` precedes the paths /proc and /sys.
  explicit HostCounters(std::string root = "");

  // Returns the delays since the previous call. May wait for locks of the kernel.
  HostDelays read();

 private:
  void follow_groups();
  HostDelays::Count growth(const std::string& path, HostDelays::Count value);
  HostDelays::Count throttled_us();
  HostDelays::Count pressure_us(const std::string& path);

  const std::string root_;
  std::optional<std::string> membership_;  // the text of /proc/self/cgroup
  std::vector<std::string> throttling_files_;
  std::array<std::string, 3> pressure_files_;      // processor, memory, I/O
  std::map<std::string, HostDelays::Count> last_;  // by path
};

}  // namespace anchor::io
