#include <gtest/gtest.h>

#include "tests/nodes/replica/hosted/stores.h"

namespace plumbline::replica::test {
namespace {

// The first group, and its leader.
constexpr GroupId kGroup(2);
constexpr NodeId kN1(1), kN2(2), kLeader(3), kSpare(4);

std::vector<std::string> files_of(Stores& stores, NodeId node) {
  return stores.simulation.current_image(node)->list(Yield::never(), "").value();
}

void restart(Stores& stores, NodeId node) {
  stores.simulation.power_loss(node);
  stores.simulation.start(node);
}

// Writes 1,000 bytes to each of these groups, `times` times.
void write_much(Stores& stores, const std::vector<GroupId>& groups, int times) {
  for (int i = 0; i < times; ++i) {
    for (const GroupId id : groups) stores.write(id, Blob(Bytes(1000, 'a')));
    stores.simulation.run_for(milliseconds(5));
  }
}

TEST(HostedGroups, ChildOfASplitHasALeaderBeforeAnyTimeout) {
  Stores stores({});
  stores.write(kGroup, Store::split(GroupId(5)));
  stores.simulation.run_for(milliseconds(100));
  EXPECT_EQ(stores.leader(GroupId(5)), kLeader);
}

TEST(HostedGroups, SplitSurvivesAPowerLossOfAllNodesInEachDiskCall) {
  for (std::uint64_t call = 0; call < 26; ++call) {
    SCOPED_TRACE(call);
    Stores stores({.groups = 1, .options = {.seed = call}});
    for (const NodeId node : {kN1, kN2, kLeader})
      stores.simulation.crash_in_disk_call(node, sim::CrashKind::kPower, call);
    stores.write(kGroup, Store::split(GroupId(5)));
    for (int i = 0; i < 10; ++i) {
      stores.simulation.run_for(milliseconds(100));
      for (const NodeId node : stores.nodes) stores.simulation.start(node);
    }
    ASSERT_TRUE(stores.settle()) << stores.describe();
    const bool has_split =
        stores.member(stores.leader(kGroup), kGroup)->state().revision() == Revision(1);
    if (has_split) stores.groups.emplace_back(5);
    EXPECT_TRUE(stores.settle()) << stores.describe();
    EXPECT_EQ(has_split, static_cast<bool>(stores.leader(GroupId(5))));
  }
}

TEST(HostedGroups, EndedReplicaStaysEndedAndALaterOneJoins) {
  Stores stores({});
  stores.on(kN1, [](Store& store) { store.hosted()->end(kGroup, ReplicaId(1)); });
  stores.write(kGroup);
  stores.simulation.run_for(milliseconds(300));
  EXPECT_FALSE(stores.store(kN1)->rows.contains(kGroup));
  restart(stores, kN1);
  // The leader still sends to it.
  stores.simulation.run_for(milliseconds(500));
  EXPECT_FALSE(stores.store(kN1)->hosted()->has(kGroup));
  stores.move(kGroup, kN1, kSpare, ReplicaId(4));
  ASSERT_TRUE(stores.settle()) << stores.describe();
  stores.move(kGroup, kN2, kN1, ReplicaId(5));
  ASSERT_TRUE(stores.settle()) << stores.describe();
  stores.on(kN1, [](Store& store) { store.hosted()->end(kGroup, ReplicaId(1)); });
  stores.simulation.run_for(milliseconds(100));
  restart(stores, kN1);
  ASSERT_TRUE(stores.settle()) << stores.describe();
  EXPECT_EQ(stores.member(kN1, kGroup)->options().self, ReplicaId(5));
  EXPECT_EQ(stores.member(kN1, kGroup)->state().revision(), Revision(1));
  EXPECT_EQ(files_of(stores, kSpare),
            (std::vector<std::string>{"engine", "log", "member", "snapshots"}));
}

TEST(HostedGroups, EndAnswersOpenRequests) {
  Stores stores({});
  stores.write(kGroup);
  stores.read(kLeader, kGroup);
  stores.on(kLeader, [](Store& store) { store.hosted()->end(kGroup); });
  stores.simulation.run_for(milliseconds(1));
  EXPECT_EQ(stores.endings, (std::map<Ended, int>{{Ended::kUnknown, 1}, {Ended::kNotLeader, 1}}));
}

TEST(HostedGroups, ReplicaThatEndsDuringABatchConfirmsNoneOfIt) {
  Stores stores({});
  stores.write(kGroup, Store::end_replica());
  stores.simulation.run_for(milliseconds(100));
  EXPECT_FALSE(stores.store(kLeader)->hosted()->has(kGroup));
  EXPECT_EQ(stores.endings, (std::map<Ended, int>{{Ended::kUnknown, 1}}));
}

TEST(HostedGroups, QuietGroupsKeepNoSegmentAndHaveNoFile) {
  Stores stores({.tune = [](ReplicaOptions& options) { options.snapshot_log_bytes = 16 << 10; }});
  stores.write(GroupId(3));
  write_much(stores, {kGroup}, 200);
  EXPECT_LE(stores.store(kN2)->log_bytes(), 96U << 10);
  EXPECT_EQ(files_of(stores, kN2),
            (std::vector<std::string>{"engine", "log", "member", "snapshots"}));
  EXPECT_TRUE(stores.is_settled(GroupId(3)));
}

TEST(HostedGroups, GroupWithoutAQuorumKeepsItsEntriesAndNoSegment) {
  Stores stores({.tune = [](ReplicaOptions& options) { options.snapshot_log_bytes = 16 << 10; }});
  for (const NodeId node : {kN1, kN2})
    stores.on(node, [](Store& store) { store.hosted()->end(kGroup); });
  const LogIndex last = stores.member(kLeader, kGroup)->core()->last_index();
  write_much(stores, {kGroup}, 2);
  write_much(stores, {GroupId(3)}, 300);
  EXPECT_LE(stores.store(kLeader)->log_bytes(), 160U << 10);
  restart(stores, kLeader);
  stores.simulation.run_for(milliseconds(100));
  EXPECT_EQ(stores.member(kLeader, kGroup)->core()->last_index(), last.plus(2));
}

TEST(HostedGroups, EntriesForASilentFollowerStayWithinTheLimitOfTheNode) {
  constexpr std::uint64_t kLimit = 64 << 10;
  Stores stores({.tune = [](ReplicaOptions& options) { options.entry_bytes_max = kLimit; }});
  stores.simulation.kill(kN1);
  ASSERT_TRUE(stores.settle());
  for (int i = 0; i < 80; ++i) {
    write_much(stores, stores.groups, 1);
    ASSERT_LE(stores.store(kLeader)->hosted()->entry_bytes(), kLimit);
  }
  stores.simulation.start(kN1);
  ASSERT_TRUE(stores.settle()) << stores.describe();
  EXPECT_EQ(stores.endings[Ended::kDone], 240);
  EXPECT_GT(stores.store(kN1)->snapshots_loaded, 0);
  write_much(stores, std::vector(100, kGroup), 1);
  EXPECT_GT(stores.endings[Ended::kOverloaded], 30);
}

// One seed accepts between 130 and 190 writes.
TEST(HostedGroups, FullDiskIsFreedWithoutHelp) {
  constexpr int kSeeds = 12;
  int done = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Stores stores({.options = {.seed = seed, .disk = {.capacity_bytes = 300 << 10}}});
    write_much(stores, {kGroup}, 400);
    EXPECT_GT(stores.endings[Ended::kNoSpace], 0);
    EXPECT_TRUE(stores.settle()) << stores.describe();
    done += stores.endings[Ended::kDone];
  }
  EXPECT_GT(done, 150 * kSeeds);
}

TEST(HostedGroups, NodeThatWindsDownLeadsNothing) {
  Stores stores({.groups = 9});
  bool done = false;
  stores.on(kLeader, [&done](Store& store) { store.wind_down([&done] { done = true; }); });
  stores.simulation.run_for(milliseconds(100));
  EXPECT_TRUE(done);
  for (const GroupId id : stores.groups)
    EXPECT_TRUE(stores.leader(id) == kN1 || stores.leader(id) == kN2);
}

TEST(SleepingGroups, CauseNoEventsAlsoWithoutAQuorum) {
  const auto events_with = [](std::uint32_t groups) {
    Stores stores({.groups = groups, .checks_invariants = false});
    std::vector<std::uint64_t> events;
    for (const NodeId next : {kN1, kN2, kLeader}) {
      stores.simulation.run_for(seconds(2));
      stores.sent.clear();
      const std::uint64_t before = stores.simulation.events();
      stores.simulation.run_for(seconds(2));
      events.push_back(stores.simulation.events() - before);
      EXPECT_EQ(stores.sent.size(), 1U) << "more than heartbeats of nodes";
      stores.simulation.kill(next);
    }
    return events;
  };
  EXPECT_EQ(events_with(1), events_with(60));
}

TEST(SleepingGroups, ElectLeadersOnceWhenANodeFails) {
  Stores stores({.groups = 900, .checks_invariants = false});
  stores.sent.clear();
  stores.simulation.kill(kLeader);
  EXPECT_TRUE(stores.settle(milliseconds(700))) << stores.describe();
  EXPECT_LE(stores.sent["vote"], 2 * 330);
}

// Each event takes half a millisecond, so all elections at once would outlast many time-outs.
TEST(SleepingGroups, ElectLeadersOnSlowNodes) {
  Stores stores({.groups = 900, .checks_invariants = false});
  for (const NodeId node : {kN1, kN2, kLeader}) {
    restart(stores, node);
    stores.simulation.set_processor(node, 4);
  }
  EXPECT_TRUE(stores.settle(seconds(15))) << stores.describe();
}

TEST(SleepingGroups, NoticeALeaderThatRestartsAtOnceAndCannotCampaign) {
  Stores stores({});
  stores.on(kLeader, [](Store& store) { store.hosted()->end(kGroup); });
  stores.simulation.run_for(milliseconds(50));
  restart(stores, kLeader);
  stores.simulation.run_for(seconds(1));
  EXPECT_TRUE(stores.leader(kGroup));
}

TEST(SleepingGroups, KeepALeaderThatOnlyOneFollowerMisses) {
  Stores stores({});
  const Term term = stores.member(kLeader, kGroup)->core()->term();
  stores.cut(kN1, kLeader);
  stores.simulation.run_for(seconds(3));
  EXPECT_EQ(stores.member(kN2, kGroup)->core()->term(), term);
}

TEST(SleepingGroups, ReplaceALeaderThatSendsAndDoesNotReceive) {
  Stores stores({});
  for (const NodeId node : {kN1, kN2}) stores.simulation.set_link(node, kLeader, {.blocked = true});
  stores.simulation.run_for(seconds(1));
  EXPECT_TRUE(stores.leader(kGroup) == kN1 || stores.leader(kGroup) == kN2);
  EXPECT_EQ(stores.member(kLeader, kGroup)->core()->leading(), nullptr);
}

TEST(SleepingGroups, DeposedLeaderHasNoLease) {
  Stores stores({.tune = [](ReplicaOptions& options) { options.raft.lease_reads = true; }});
  for (const NodeId node : {kN1, kN2}) stores.cut(node, kLeader);
  stores.simulation.pause(kLeader);
  stores.simulation.run_for(seconds(1));
  write_much(stores, {kGroup}, 1);
  stores.simulation.resume(kLeader);
  stores.read(kLeader, kGroup);
  stores.simulation.run_for(seconds(1));
  EXPECT_EQ(stores.endings, (std::map<Ended, int>{{Ended::kDone, 1}, {Ended::kNotLeader, 1}}));
}

}  // namespace
}  // namespace plumbline::replica::test
