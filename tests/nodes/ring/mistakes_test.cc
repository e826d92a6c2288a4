#include <gmock/gmock.h>

#include "nodes/ring/repair.h"
#include "sim/disk/disk_state.h"
#include "tests/nodes/ring/small_ring.h"

namespace plumbline::ring {
namespace {

using enum quorum::Outcome;
using testing::HasSubstr;
using testing::Not;

class RingMistakes : public SmallRing {
 protected:
  using Disks = std::map<std::uint32_t, sim::DiskState>;

  RingMistakes() { has_discovery_ = false; }

  Disks copy(const std::vector<std::uint32_t>& nodes = {1, 2, 3}) {
    Disks disks;
    for (const std::uint32_t n : nodes) disks[n] = simulation_.disk(NodeId(n)).copy();
    return disks;
  }
  // Leaves the nodes down.
  void insert(const Disks& disks) {
    for (const auto& [n, disk] : disks) {
      kill(n);
      sim::DiskState own = disk.copy();
      simulation_.swap_disk(NodeId(n), own);
    }
  }
  void restart(std::uint32_t n) {
    kill(n);
    start({n});
  }
  void write(const Bytes& key, const std::optional<Bytes>& value) {
    EXPECT_EQ(put(1, key, value), kDone);
    pass(2);
  }
  // Returns the disk of node 3 in a first ring, and leaves a second one running.
  Disks found_two_rings() {
    start();
    write("k", "other");
    Disks other = copy({3});
    for (const std::uint32_t n : {1, 2, 3}) wipe(n);
    pass(1);
    start();
    write("k", "own");
    return other;
  }
  void expect_stranger_is_ignored(const Disks& stranger) {
    kill(3);
    const Disks own = copy({3});
    insert(stranger);
    start({3});
    restart(2);
    EXPECT_THAT(logs_[1], HasSubstr("ignores a member: node 3"));
    EXPECT_EQ(get(2, "k"), "own");
    EXPECT_EQ(get(3, "k"), "failed");
    EXPECT_FALSE(node(3).local().is_trusted());
    insert(own);
    start({3});
    expect_everywhere("k", "own");
    EXPECT_EQ(node(1).local().state().view.disks.size(), 3U);
  }
  void expect_everywhere(const Bytes& key, const std::optional<Bytes>& value) {
    for (const std::uint32_t n : {1, 2, 3}) {
      ASSERT_TRUE(simulation_.is_up(NodeId(n))) << simulation_.halted(NodeId(n));
      EXPECT_TRUE(node(n).local().state().whole) << n << logs_[n];
      EXPECT_EQ(copy_on(n, key).value, value) << n;
    }
  }
  void expect_rolling_upgrade() {
    options_.protocol = 1;
    start();
    write("k", "v");
    options_.protocol = 2;
    for (const std::uint32_t n : {1, 2, 3}) {
      EXPECT_EQ(node(1).local().record().protocol, 1U);
      restart(n);
    }
    EXPECT_EQ(node(1).local().record().protocol, 2U);
    EXPECT_NE(node(1).local().record().identity, 0U);
    EXPECT_EQ(node(1).local().record(), node(3).local().record());
    expect_everywhere("k", "v");
  }
};

TEST_F(RingMistakes, StrangerIsIgnored) { expect_stranger_is_ignored(found_two_rings()); }

TEST_F(RingMistakes, StrangerIsIgnoredBeforeTheRingHasAnIdentity) {
  options_.protocol = 1;
  expect_stranger_is_ignored(found_two_rings());
}

TEST_F(RingMistakes, NodeOfACloneOfTheRingIsIgnored) {
  start();
  const Disks origin = copy();
  insert(origin);
  start();
  write("k", "other");
  const Disks other = copy({3});
  insert(origin);
  pass(1);
  start();
  write("k", "own");
  expect_stranger_is_ignored(other);
}

TEST_F(RingMistakes, EmptyNodeDoesNotJoinTwoRingsTogether) {
  const Disks other = found_two_rings();
  const Disks own = copy({3});
  insert(other);
  wipe(2);
  drops_ = [](auto from, auto, const Message&) { return from == 1; };
  start({2, 3});
  drops_ = nullptr;
  pass(3);
  EXPECT_EQ(get(2, "k"), "failed");
  insert(own);
  start({3});
  EXPECT_THAT(simulation_.halted(NodeId(2)), HasSubstr("give an empty data directory"));
  wipe(2);
  start({2});
  expect_everywhere("k", "own");
}

TEST_F(RingMistakes, ProtocolBeginsWithTheLastFixedMember) { expect_rolling_upgrade(); }

TEST_F(RingMistakes, ProtocolBeginsThroughTheDiscovery) {
  has_discovery_ = true;
  expect_rolling_upgrade();
  EXPECT_EQ(record_.protocol, 2U);
}

TEST_F(RingMistakes, EarlierProtocolIsIgnoredUntilItIsUpgraded) {
  start();
  write("k", "v");
  wipe(3);
  options_.protocol = 1;
  start({3});
  EXPECT_THAT(logs_[1], HasSubstr("start it with the release of the other nodes"));
  options_.protocol = 2;
  restart(3);
  expect_everywhere("k", "v");
}

TEST_F(RingMistakes, OldCopyWaitsForItsOnlyWitness) {
  start();
  const Disks old = copy({3});
  kill(2);
  write("k", "v");
  insert(old);
  const TrueTime until = simulation_.now() + seconds(3) + milliseconds(300);
  drops_ = [&](auto from, auto, const Message&) { return from == 1 && simulation_.now() < until; };
  start({2});
  simulation_.start(NodeId(3));
  EXPECT_EQ(get(2, "k"), "v");
  pass(3);
  EXPECT_THAT(logs_[3], HasSubstr("old copy of its data: node 1"));
  EXPECT_THAT(logs_[1], HasSubstr("node 3 has lost data"));
  expect_everywhere("k", "v");
}

TEST_F(RingMistakes, OldCopyIsNoticedAfterAllNodesHaveRestarted) {
  options_.tombstone_ttl = milliseconds(500);
  start();
  write("k", "v");
  const Disks old = copy({3});
  write("k", std::nullopt);
  pass(5);
  insert(old);
  for (const std::uint32_t n : {1, 2}) kill(n);
  for (int i = 0; i < 3; ++i) restart(3);
  start({1, 2});
  pass(5);
  expect_everywhere("k", std::nullopt);
  EXPECT_EQ(node(3).local().abandoned(), "copies-1");
}

TEST_F(RingMistakes, CopiesOfAllNodesFromDifferentMomentsMakeARing) {
  start();
  Disks backup;
  for (const std::uint32_t n : {1, 2, 3}) {
    write("k", std::to_string(n));
    backup.merge(copy({n}));
  }
  insert(backup);
  start();
  EXPECT_EQ(get(3, "k"), "failed");
  EXPECT_TRUE(node(1).repair().accept_loss());
  pass(3);
  expect_everywhere("k", "3");
  EXPECT_EQ(node(1).local().abandoned(), "");
}

TEST_F(RingMistakes, TwoDamagedNodesGoOnWhenTheLossIsAccepted) {
  start();
  write("k", "v");
  for (const std::uint32_t n : {2, 3}) {
    kill(n);
    simulation_.wipe_disk(NodeId(n), "copies-1/log");
  }
  start({2, 3});
  pass(3);
  EXPECT_EQ(get(1, "k"), "failed");
  for (const std::uint32_t n : {2, 3}) {
    EXPECT_THAT(logs_[n], HasSubstr("refill --accept-loss"));
    EXPECT_TRUE(node(n).repair().accept_loss());
  }
  pass(3);
  expect_everywhere("k", "v");
  EXPECT_EQ(node(2).local().abandoned(), "copies-1");
}

TEST_F(RingMistakes, RefusedNodeReturnsWithTheRightSettingsAndMembers) {
  start();
  write("k", "v");
  const Options right = options_;
  options_.points = 5;
  restart(3);
  EXPECT_THAT(simulation_.halted(NodeId(3)), HasSubstr("same settings"));
  wipe(3);
  start({3});
  EXPECT_THAT(simulation_.halted(NodeId(3)), HasSubstr("give an empty data directory"));
  options_ = right;
  options_.founders.push_back(member(4));
  restart(2);
  EXPECT_THAT(simulation_.halted(NodeId(2)), HasSubstr("same members"));
  options_ = right;
  wipe(3);
  start({2, 3});
  expect_everywhere("k", "v");
}

TEST_F(RingMistakes, ClockFarAheadIsReportedAndDatesNoWrite) {
  options_.tombstone_ttl = seconds(1);
  start();
  const Duration year = seconds(31'536'000);
  kill(1);
  simulation_.step_wall_clock(NodeId(1), year);
  start({1});
  write("k", "v");
  write("gone", std::nullopt);
  EXPECT_THAT(logs_[2], HasSubstr("clock of node 1 3153"));
  EXPECT_THAT(logs_[2], Not(HasSubstr("clock of node 3")));
  simulation_.step_wall_clock(NodeId(1), year * -1);
  write("k", "later");
  pass(5);
  EXPECT_LT(copy_on(2, "k").version.time, worlds_[2]->clock.wall().ns);
  EXPECT_EQ(node(2).metrics().tombstones, 0U);
}

TEST_F(RingMistakes, FullDisksServeReadsAndDeletesAlsoAfterARestart) {
  start();
  write("kept", "v");
  write("gone", "v");
  for (const std::uint32_t n : {1, 2, 3}) simulation_.set_disk_faults(NodeId(n), {.full = true});
  for (int i = 0; put(1, "filler", Bytes(4000, 'x')) == kDone; ++i) ASSERT_LT(i, 100);
  pass(1);
  EXPECT_THAT(logs_[1], HasSubstr("its disk is full"));
  EXPECT_EQ(put(1, "new", "v"), kFailed);
  write("gone", std::nullopt);
  EXPECT_EQ(get(2, "gone"), "absent");
  for (const std::uint32_t n : {1, 2, 3}) restart(n);
  EXPECT_EQ(get(2, "kept"), "v") << logs_[2];
  EXPECT_EQ(get(2, "gone"), "absent");
  EXPECT_EQ(node(2).metrics().pairs, 2U);
  for (const std::uint32_t n : {1, 2, 3}) simulation_.set_disk_faults(NodeId(n), {});
  pass(3);
  write("new", "v");
  expect_everywhere("new", "v");
  expect_everywhere("gone", std::nullopt);
}

TEST(RingPast, StartsThatAreNoLongerKeptRaiseNoAlarm) {
  hash_ring::Past past{.disk = 7};
  for (std::uint64_t start = 1; start <= 40; ++start) past.add_start({start, 10 * start});
  EXPECT_FALSE(past.lacks({7, 2, 25}, 405));
  EXPECT_FALSE(past.lacks({7, 39, 400}, 405));
  EXPECT_TRUE(past.lacks({7, 39, 401}, 405));
  EXPECT_TRUE(past.lacks({7, 40, 406}, 405));
  EXPECT_TRUE(past.lacks({7, 99, 200}, 405));
}

}  // namespace
}  // namespace plumbline::ring
