#include "io/system/host_counters.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/io/temporary_directory.h"

namespace anchor::io::host_counters_test {
namespace {

class KernelCounters : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_.path_of(name);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }

  TemporaryDirectory root_;
  HostCounters counters_{root_.path()};
};

TEST_F(KernelCounters, AreUnknownIfMissing) {
  write("proc/self/cgroup", "0::/");
  write("proc/self/schedstat", "0 0 0");
  write("sys/fs/cgroup/cpu.stat", "usage_usec 5");
  counters_.read();
  const HostDelays found = counters_.read();
  EXPECT_FALSE(found.throttled_us || found.run_queue_us || found.io_pressure_us ||
               found.major_faults || found.swapped_bytes);
}

TEST_F(KernelCounters, ShowLimitOfParentAndPressureOfOwnGroupInVersion2) {
  write("proc/self/cgroup", "0::/pod/own");
  write("proc/pressure/io", "some total=1");
  write("sys/fs/cgroup/pod/own/cpu.stat", "throttled_usec 900");
  HostDelays found;
  for (const std::string count : {"10", "17"}) {
    write("sys/fs/cgroup/pod/cpu.stat", "nr_throttled 1\nthrottled_usec " + count);
    write("sys/fs/cgroup/pod/own/io.pressure", "some avg10=0.00 total=" + count + "\nfull total=1");
    write("proc/self/schedstat", "1 " + count + "000 1");
    write("proc/self/stat", "1 (an chor) S 1 1 1 0 -1 4 5 6 " + count + " 0");
    write("proc/self/status", "VmSwap:\t   2 kB");
    found = counters_.read();
  }
  for (const auto count :
       {found.throttled_us, found.io_pressure_us, found.run_queue_us, found.major_faults})
    EXPECT_EQ(count, 7U);
  EXPECT_EQ(found.swapped_bytes, 2048U);
}

TEST_F(KernelCounters, FollowProcessIntoAnotherGroupInVersion1) {
  write("proc/self/cgroup", "1:cpu,cpuacct:/");
  counters_.read();
  write("proc/self/cgroup", "1:cpu,cpuacct:/pod/own");
  write("sys/fs/cgroup/cpu,cpuacct/pod/cpu.stat", "throttled_time 5000");
  EXPECT_FALSE(counters_.read().throttled_us);
  write("sys/fs/cgroup/cpu,cpuacct/pod/cpu.stat", "throttled_time 8000");
  EXPECT_EQ(counters_.read().throttled_us, 3U);
}

}  // namespace
}  // namespace anchor::io::host_counters_test
