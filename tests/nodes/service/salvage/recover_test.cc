// Damaged logs of a sole member, and recoveries that crash, in the simulator.

#include "nodes/service/salvage/recover.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/restored_revision.h"
#include "nodes/map/survey/survey.h"
#include "nodes/replica/replica.h"
#include "nodes/service/directory/start.h"
#include "sim/disk/disk_state.h"
#include "sim/world.h"

namespace plumbline::salvage {
namespace {

constexpr NodeId kSurvivor{1};
constexpr std::uint64_t kWrites = 30;

// A map that has acknowledged kWrites writes, and whose nodes are down.
class Wreck {
 public:
  Wreck(std::uint32_t nodes, std::uint64_t snapshot_entries, std::uint64_t seed)
      : simulation(with_seed(seed)) {
    options_.snapshot_log_entries = snapshot_entries;
    options_.log.segment_bytes = 16 << 10;
    for (std::uint32_t n = 1; n <= nodes; ++n) {
      options_.members.push_back({ReplicaId(n), NodeId(n)});
      simulation.add_node(NodeId(n), "n" + std::to_string(n),
                          [this](World& world) { return make_node(world); });
    }
    for (const NodeId node : simulation.nodes()) simulation.start(node);
    simulation.run_for(seconds(5));
    for (std::uint64_t i = 0; i < kWrites; ++i) put();
    EXPECT_EQ(writes(), kWrites);
    for (const NodeId node : simulation.nodes()) simulation.kill(node);
  }

  replica::Group& group(NodeId node = kSurvivor) {
    return *static_cast<replica::Replica*>(simulation.node(node))->group(kMainGroup);
  }
  std::uint64_t writes() { return group().state().revision().value; }
  void put() {
    for (const NodeId node : simulation.nodes()) {
      if (!simulation.is_up(node) || group(node).core()->leading() == nullptr) continue;
      group(node).propose(options_.encode_command({.key = "key", .value = Bytes(300, 'v')}),
                          [](const replica::Reply&) {});
    }
    simulation.run_for(milliseconds(200));
  }

  // Whether the node runs afterwards.
  bool restart() {
    simulation.kill(kSurvivor);
    const auto image = simulation.current_image(kSurvivor);
    if (!directory::decide_start({*image, image.get(), "n1"}, owner_, true)) return false;
    simulation.start(kSurvivor);
    simulation.run_for(seconds(5));
    return simulation.is_up(kSurvivor);
  }

  // Whether it has come to its end. The power fails then at the latest.
  bool run_recover(std::uint64_t calls_before_crash = UINT32_MAX,
                   sim::CrashKind kind = sim::CrashKind::kPower) {
    simulation.kill(kSurvivor);
    recovers_ = true;
    has_recovered_ = false;
    simulation.start(kSurvivor);
    simulation.crash_in_disk_call(kSurvivor, kind, calls_before_crash);
    simulation.run_for(seconds(60));
    if (simulation.is_up(kSurvivor)) simulation.power_loss(kSurvivor);
    recovers_ = false;
    return has_recovered_;
  }

  sim::Simulation simulation;
  Engine engine;
  Result<std::vector<std::string>> losses = Errc::kNotFound;

 private:
  static sim::Options with_seed(std::uint64_t seed) {
    sim::Options options;
    options.seed = seed;
    return options;
  }

  std::unique_ptr<Node> make_node(World& world) {
    if (recovers_) {
      world.tasks.spawn("recover", [this, &world](Yield& yield) {
        const auto survey = take_survey(yield, world, owner_, engine);
        losses = survey ? losses_of(*survey) : survey.error();
        has_recovered_ = losses.ok() && recover(yield, world, *survey).ok();
      });
      return std::make_unique<Node>();
    }
    replica::ReplicaOptions options = options_;
    options.self = ReplicaId(world.self.value);
    options.client_address = {simulation.name(world.self), 7070};
    options.log.identity = {owner_.cluster, world.self};
    options.empty_disk_is_new = true;
    return std::make_unique<replica::Replica>(world, options);
  }

  const directory::Owner owner_{kSurvivor, ReplicaId(1), 1};
  replica::ReplicaOptions options_;
  bool recovers_ = false;
  bool has_recovered_ = false;
};

void crash_in_each_call(sim::CrashKind kind) {
  Wreck wreck(3, 0, 1);
  const sim::DiskState before = wreck.simulation.disk(kSurvivor).copy();
  int refused = 0;
  bool is_complete = false;
  for (std::uint64_t calls = 0; !is_complete; ++calls) {
    SCOPED_TRACE(calls);
    wreck.simulation.kill(kSurvivor);
    sim::DiskState disk = before.copy();
    wreck.simulation.swap_disk(kSurvivor, disk);
    is_complete = wreck.run_recover(calls, kind);
    if (wreck.restart()) {
      ASSERT_GT(wreck.group().core()->last_index().value, kWrites);
    } else {
      ++refused;
    }
    ASSERT_TRUE(is_complete || wreck.run_recover());
    ASSERT_TRUE(wreck.restart());
    wreck.put();
    ASSERT_EQ(wreck.writes(), kWrites + 1);
  }
  EXPECT_GT(refused, 0);
}

TEST(Recover, KillInAnyDiskCallLosesNothing) { crash_in_each_call(sim::CrashKind::kProcess); }
TEST(Recover, PowerLossInAnyDiskCallLosesNothing) { crash_in_each_call(sim::CrashKind::kPower); }

// Whenever the node runs, it is either the former member, or a new store with new revisions.
void crash_in_each_call_of_renewal(sim::CrashKind kind, std::uint64_t snapshot_entries) {
  Wreck wreck(3, snapshot_entries, 1);
  wreck.engine.survey = map::survey_map;
  ASSERT_TRUE(wreck.restart());
  const raft::GroupIdentity former = wreck.group().identity();
  wreck.simulation.kill(kSurvivor);
  const sim::DiskState before = wreck.simulation.disk(kSurvivor).copy();
  std::uint64_t held = kWrites;
  bool is_complete = false;
  for (std::uint64_t calls = 0; !is_complete; ++calls) {
    SCOPED_TRACE(calls);
    wreck.simulation.kill(kSurvivor);
    sim::DiskState disk = before.copy();
    wreck.simulation.swap_disk(kSurvivor, disk);
    is_complete = wreck.run_recover(calls, kind);
    if (wreck.restart()) {
      ASSERT_EQ(wreck.group().identity() == former, wreck.writes() <= kWrites);
    }
    ASSERT_TRUE(is_complete || wreck.run_recover());
    ASSERT_TRUE(wreck.restart());
    const auto& state = dynamic_cast<const replica::MapMachine&>(wreck.group().state());
    ASSERT_EQ(state.map().get("key"), Bytes(300, 'v'));
    ASSERT_GT(wreck.writes(), held);
    ASSERT_GT(wreck.group().applied().value, held) << "indices name sessions";
    held = wreck.writes();
    wreck.put();
    ASSERT_EQ(wreck.writes(), ++held);
  }
}

TEST(Recover, CrashInAnyDiskCallRepeatsNoRevision) {
  crash_in_each_call_of_renewal(sim::CrashKind::kProcess, 0);
  crash_in_each_call_of_renewal(sim::CrashKind::kPower, 8);
}

TEST(RestoredRevision, RisesWithTheTimeWhateverTheDataAndTheClock) {
  constexpr Duration kNow = seconds(1'800'000'000);
  const Revision restored = restored_revision(Revision(5), {kNow.ns});
  EXPECT_EQ(restored.value, 1'800'000'000'000'000U);
  const Revision later(restored.value + 1000);
  EXPECT_EQ(restored_revision(later, {(kNow + seconds(1)).ns}).value, restored.value + 1'000'000);
  for (const Duration behind : {seconds(1), seconds(3600), seconds(86'400), kNow - seconds(5)}) {
    const Revision first = restored_revision(later, {(kNow - behind - seconds(2)).ns});
    EXPECT_GT(first.value, later.value + 10'000'000'000);
    EXPECT_LT(first.value, std::uint64_t{1} << 53);
    const Revision second = restored_revision(restored, {(kNow - behind - seconds(1)).ns});
    EXPECT_EQ(second.value, first.value + 1'000'000);
  }
}

TEST(Recover, FormerMembersAreStrangers) {
  Wreck wreck(3, 8, 1);
  ASSERT_TRUE(wreck.run_recover());
  EXPECT_EQ(wreck.losses->size(), 1U);
  for (const NodeId node : {NodeId(2), NodeId(3)}) wreck.simulation.start(node);
  wreck.simulation.run_for(seconds(5));
  wreck.put();
  ASSERT_TRUE(wreck.restart());
  EXPECT_NE(wreck.group().identity(), wreck.group(NodeId(2)).identity());
  EXPECT_EQ(wreck.writes(), kWrites);
  EXPECT_EQ(wreck.group(NodeId(2)).state().revision().value, kWrites + 1);
}

// The member has all writes, or it halts and the recovery announces each loss.
TEST(SoleMember, DamageNeverLosesWritesSilentlyAndNeverLeavesItWaiting) {
  int went_on = 0;
  int lost = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    Wreck wreck(1, seed % 3 * 10, seed);
    for (std::uint64_t bit = 0; bit <= seed % 4; ++bit)
      wreck.simulation.rot(kSurvivor, Key("test.rot").with(bit));
    std::uint64_t expected = kWrites;
    if (wreck.restart()) {
      went_on += wreck.group().core()->base().index ? 1 : 0;
    } else {
      const std::string reason = wreck.simulation.halted(kSurvivor);
      EXPECT_NE(reason.find("`plumbd recover"), std::string::npos) << reason;
      ASSERT_TRUE(wreck.run_recover());
      ASSERT_TRUE(wreck.restart()) << wreck.simulation.halted(kSurvivor);
      if (!wreck.losses->empty()) expected = wreck.writes();
      lost += expected < kWrites ? 1 : 0;
    }
    wreck.put();
    ASSERT_TRUE(wreck.restart()) << wreck.simulation.halted(kSurvivor);
    ASSERT_EQ(wreck.writes(), expected + 1);
  }
  EXPECT_GT(went_on, 0);
  EXPECT_GT(lost, 0);
}

}  // namespace
}  // namespace plumbline::salvage
