#include "scenarios/campaign/processors.h"

#include <gtest/gtest.h>

#include <fstream>

namespace plumbline::scenarios {
namespace {

class Quota : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text;
  }

  const std::filesystem::path root_ = ::testing::TempDir() + "quota";
};

TEST_F(Quota, CountsOnlyWithALimit) {
  EXPECT_EQ(within_quota(64, root_), 64U);
  write("proc/self/cgroup", "0::/\n");
  write("sys/fs/cgroup/cpu.max", "max 100000\n");
  EXPECT_EQ(within_quota(64, root_), 64U);
  write("sys/fs/cgroup/cpu.max", "250000 100000\n");
  EXPECT_EQ(within_quota(64, root_), 3U);
  EXPECT_EQ(within_quota(2, root_), 2U);
  write("sys/fs/cgroup/cpu.max", "1000 100000\n");
  EXPECT_EQ(within_quota(64, root_), 1U);
}

TEST_F(Quota, OfAGroupAboveCountsToo) {
  write("proc/self/cgroup", "0::/pods/one\n");
  write("sys/fs/cgroup/pods/cpu.max", "400000 100000\n");
  write("sys/fs/cgroup/pods/one/cpu.max", "max 100000\n");
  EXPECT_EQ(within_quota(64, root_), 4U);
}

TEST_F(Quota, OfTheFirstVersionIsReadAsWell) {
  write("proc/self/cgroup", "5:memory:/\n4:cpu,cpuacct:/docker/one\n");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "200000\n");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(within_quota(64, root_), 2U);
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(within_quota(64, root_), 64U);
}

}  // namespace
}  // namespace plumbline::scenarios
