#include "real/asio/machine_memory.h"

#include <gtest/gtest.h>

#include <fstream>

namespace plumbline::real {
namespace {

TEST(MachineMemory, IsTheLowestLimitOfAllControlGroups) {
  const std::filesystem::path root = ::testing::TempDir() + "machine_memory";
  std::filesystem::remove_all(root);
  const auto write = [&](const char* path, const char* text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  };
  EXPECT_EQ(within_memory_limit(900, root), 900U);
  write("proc/self/cgroup", "0::/pods/one\n");
  write("sys/fs/cgroup/pods/one/memory.max", "max\n");
  EXPECT_EQ(within_memory_limit(900, root), 900U);
  write("sys/fs/cgroup/pods/memory.max", "700\n");
  EXPECT_EQ(within_memory_limit(900, root), 700U);
  EXPECT_EQ(within_memory_limit(600, root), 600U);
  // With version 1, a container sees its own group at the top.
  write("proc/self/cgroup", "5:cpu:/other\n4:memory:/docker/one\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "500\n");
  EXPECT_EQ(within_memory_limit(900, root), 500U);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace plumbline::real
