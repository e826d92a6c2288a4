#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "tests/sim/one_disk.h"

namespace plumbline::sim {
namespace {

// A volume of 64 KiB, on which the node has two files of 16 KiB.
class OtherProgramOnDisk : public testing::Test {
 protected:
  static constexpr std::uint64_t kFile = 16 << 10;

  OtherProgramOnDisk() {
    node_.simulation.set_disk_capacity(kOne, 4 * kFile);
    node_.put("kept", Bytes(kFile, 'x'));
    node_.put("removed", Bytes(kFile, 'x'));
  }

  void run(const std::optional<OtherProgram>& program) {
    node_.simulation.set_other_program(kOne, program);
  }
  std::uint64_t free() { return node_.disk().free_bytes(Yield::never()); }
  void free_a_file() { ASSERT_TRUE(node_.disk().remove(Yield::never(), "removed").ok()); }
  bool can_grow() { return node_.open("kept")->write(Yield::never(), kFile, "more").ok(); }

  OneDisk node_;
};

TEST_F(OtherProgramOnDisk, TakesFreedSpaceAtOnceUntilItsFileIsRemoved) {
  run(OtherProgram{});
  EXPECT_EQ(free(), 0U);
  free_a_file();
  EXPECT_FALSE(can_grow());
  EXPECT_TRUE(node_.open("kept")->write(Yield::never(), 0, "in place").ok());
  run(std::nullopt);
  EXPECT_EQ(free(), 3 * kFile);
  EXPECT_TRUE(can_grow());
}

TEST_F(OtherProgramOnDisk, LeavesFreedSpaceUntilItsNextLook) {
  run(OtherProgram{.every = seconds(1)});
  free_a_file();
  node_.simulation.run_for(milliseconds(900));
  EXPECT_EQ(free(), kFile);
  node_.simulation.run_for(milliseconds(200));
  EXPECT_EQ(free(), 0U);
}

TEST_F(OtherProgramOnDisk, LeavesItsFloorButGivesNothingBack) {
  run(OtherProgram{.floor_bytes = 8 << 10});
  EXPECT_EQ(free(), 8U << 10);
  EXPECT_TRUE(can_grow());
  EXPECT_EQ(free(), 4U << 10);
}

TEST_F(OtherProgramOnDisk, CountsAmongTheUsedBytes) {
  EXPECT_EQ(node_.disk().used_bytes(Yield::never()), 2 * kFile);
  run(OtherProgram{.floor_bytes = kFile});
  EXPECT_EQ(node_.disk().used_bytes(Yield::never()), 3 * kFile);
}

TEST_F(OtherProgramOnDisk, OutlivesTheNode) {
  run(OtherProgram{});
  node_.power_cycle();
  EXPECT_FALSE(can_grow());
}

}  // namespace
}  // namespace plumbline::sim
