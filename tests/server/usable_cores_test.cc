#include "server/options/usable_cores.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/io/temporary_directory.h"

namespace anchor::server::usable_cores_test {
namespace {

class CpuQuota : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text) {
    const std::filesystem::path path = root_ + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }

  io::TemporaryDirectory directory_;
  const std::string root_ = directory_.path_of("root");
};

TEST_F(CpuQuota, IsTheLowestOfTheGroupAndItsAncestors) {
  write("/proc/self/cgroup", "0::/a/b\n");
  write("/sys/fs/cgroup/a/b/cpu.max", "max 100000\n");
  EXPECT_EQ(cpu_quota(root_), std::nullopt);
  write("/sys/fs/cgroup/cpu.max", "800000 100000\n");
  EXPECT_EQ(cpu_quota(root_), 8U);
  write("/sys/fs/cgroup/a/cpu.max", "350000 100000\n");
  EXPECT_EQ(cpu_quota(root_), 3U);
}

TEST_F(CpuQuota, IsReadFromCgroupVersion1) {
  write("/proc/self/cgroup", "5:memory:/a\n4:cpu,cpuacct:/a\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(cpu_quota(root_), std::nullopt);
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000\n");
  EXPECT_EQ(cpu_quota(root_), 1U);
}

TEST(DefaultIoThreads, AreNoneOnUpToThreeCoresAndAtMostFour) {
  EXPECT_EQ(default_io_threads(3), 0U);
  EXPECT_EQ(default_io_threads(4), 2U);
  EXPECT_EQ(default_io_threads(64), 8U);
  EXPECT_EQ(answer_workers(2), 1U);
  EXPECT_EQ(answer_workers(8, UINT64_MAX), 4U);
  EXPECT_EQ(answer_workers(64, 1 << 30), 2U);
}

}  // namespace
}  // namespace anchor::server::usable_cores_test
