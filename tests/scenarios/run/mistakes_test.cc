// What the mistakes of an operator do to disks, with nodes that only count their starts.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "scenarios/nemesis/nemesis.h"
#include "scenarios/run/sim_cluster.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

// Each start appends a byte to the file "starts". The first one also makes an empty file.
class CountingCluster : public SimCluster {
 public:
  using SimCluster::SimCluster;
  bool can(FaultKind) const override { return true; }
  std::optional<NodeId> leader() const override { return NodeId(3); }

  std::map<std::uint32_t, std::string>
      found;  // by node: the count at each start; '!': no empty file
  bool needs_empty_file = false;

 private:
  std::unique_ptr<Node> make_node(World& world) override {
    Yield& yield = Yield::never();
    if (world.disk.open(yield, "starts", OpenMode::kCreate)) {
      EXPECT_TRUE(world.disk.open(yield, "empty", OpenMode::kCreate).ok());
    }
    const auto starts = world.disk.open(yield, "starts", OpenMode::kWrite);
    const std::uint64_t count = *(*starts)->size(yield);
    EXPECT_TRUE((*starts)->write(yield, count, "x").ok());
    const bool is_whole = world.disk.open(yield, "empty", OpenMode::kRead).ok();
    found[world.self.value] += std::to_string(count) + (is_whole ? "" : "!");
    if (!is_whole && needs_empty_file) world.tasks.halt("a file is missing");
    return std::make_unique<Node>();
  }
  sim::DiskState sibling_disk(NodeId, std::uint64_t seed) override { return sim::DiskState(seed); }
};

class OperatorMistake : public testing::Test {
 protected:
  void strike(const std::vector<Fault>& faults, Duration time = seconds(10)) {
    nemesis_ = std::make_unique<Nemesis>(cluster_, faults);
    nemesis_->arm();
    cluster_.start_everything();
    cluster_.simulation().run_for(time);
  }
  static Fault of(FaultKind kind, const std::vector<std::uint32_t>& nodes = {1}) {
    Fault made = fault(1, kind, seconds(1), seconds(2), nodes);
    made.amount = kind == FaultKind::kMissingFile ? 1 : 0;
    return made;
  }

  const System system_{.name = "counting"};
  const Scenario scenario_{};
  CountingCluster cluster_{system_, scenario_, {}};
  std::unique_ptr<Nemesis> nemesis_;
};

TEST_F(OperatorMistake, OldCopyLacksWhatWasWrittenSinceTheFaultBegan) {
  strike({of(FaultKind::kOldCopy), fault(2, FaultKind::kKill, seconds(2), milliseconds(1), {1})});
  EXPECT_EQ(cluster_.found[1], "011");
  EXPECT_TRUE(cluster_.simulation().has_own_disk(NodeId(1)));
}

TEST_F(OperatorMistake, EmptiedStrikesItsNodesOneAfterAnother) {
  strike({of(FaultKind::kEmptied, {1, 2})}, seconds(2));
  EXPECT_FALSE(cluster_.is_up(NodeId(1)));
  EXPECT_TRUE(cluster_.is_up(NodeId(2)));
  cluster_.simulation().run_for(seconds(5));
  EXPECT_EQ(cluster_.found[1], "00");
  EXPECT_EQ(cluster_.found[2], "00");
}

TEST_F(OperatorMistake, AimedMistakeStrikesTheLeader) {
  Fault aimed = of(FaultKind::kEmptied);
  aimed.at_leader = true;
  strike({aimed});
  EXPECT_EQ(cluster_.found[1], "0");
  EXPECT_EQ(cluster_.found[3], "00");
}

TEST_F(OperatorMistake, NodeThatHaltsGetsItsFileBack) {
  cluster_.needs_empty_file = true;
  strike({of(FaultKind::kMissingFile)});
  EXPECT_EQ(cluster_.found[1], "01!2");
}

TEST_F(OperatorMistake, NodeThatRunsStaysWithoutItsFile) {
  strike({of(FaultKind::kMissingFile), fault(2, FaultKind::kKill, seconds(8), seconds(1), {1})});
  EXPECT_EQ(cluster_.found[1], "01!2!");
  EXPECT_FALSE(cluster_.has_open_mistake(NodeId(1)));
}

TEST_F(OperatorMistake, SiblingDiskIsReplacedByTheOwnOneAtTheEnd) {
  strike({of(FaultKind::kSiblingDisk)});
  EXPECT_EQ(cluster_.found[1], "001");
}

TEST_F(OperatorMistake, MistakeThatTheStoreCannotAffordDoesNotStrike) {
  strike({of(FaultKind::kEmptied), fault(2, FaultKind::kKill, milliseconds(1), seconds(60), {2})});
  EXPECT_EQ(cluster_.found[1], "0");
  EXPECT_EQ(nemesis_->tallies()[FaultKind::kEmptied].struck, 0U);
}

}  // namespace
}  // namespace plumbline::scenarios
