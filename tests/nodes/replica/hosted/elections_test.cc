// When leaders are replaced, with the timeouts of plumbd.

#include <gtest/gtest.h>

#include "tests/nodes/replica/hosted/stores.h"

namespace plumbline::replica::test {
namespace {

enum class Kind { kFixed, kSleeping, kBusy };

// With and without lease reads.
class Elections : public testing::TestWithParam<std::tuple<Kind, bool>> {
 protected:
  Elections() {
    run(milliseconds(1500));
    leader_ = stores_.leader(group_);
    term_ = core(leader_).term();
    std::erase(followers_, leader_);
  }

  static void tune(ReplicaOptions& options) {
    options.raft.silence_timeout = milliseconds(raft::kDefaultSilenceTimeoutMs);
    options.raft.lease_reads = std::get<bool>(GetParam());
    if (std::get<Kind>(GetParam()) != Kind::kFixed) return;
    for (const std::uint32_t id : {2U, 3U}) options.members.push_back({ReplicaId(id), NodeId(id)});
    options.join = options.self.value > 3;
  }

  const raft::Raft& core(NodeId node) const { return *stores_.member(node, group_)->core(); }

  void run(Duration time) {
    constexpr Duration kStep = milliseconds(20);
    for (Duration passed; passed < time; passed = passed + kStep) {
      if (kind_ == Kind::kBusy) stores_.write(group_);
      world_.run_for(kStep);
    }
  }

  void expect_same_leader() const {
    EXPECT_EQ(stores_.leader(group_), leader_);
    for (const NodeId node : followers_) EXPECT_EQ(core(node).term(), term_);
  }

  void expect_successor_between(Duration earliest, Duration latest) {
    run(earliest);
    for (const NodeId node : followers_) EXPECT_EQ(core(node).role(), raft::Role::kFollower);
    run(latest - earliest);
    EXPECT_TRUE(core(followers_[0]).leading() || core(followers_[1]).leading());
  }

  const Kind kind_ = std::get<Kind>(GetParam());
  const GroupId group_{kind_ == Kind::kFixed ? 1U : 2U};
  Stores stores_{{.groups = kind_ == Kind::kFixed ? 0U : 1U, .tune = tune}};
  sim::Simulation& world_ = stores_.simulation;
  NodeId leader_;
  std::vector<NodeId> followers_{NodeId(1), NodeId(2), NodeId(3)};
  Term term_;
};

TEST_P(Elections, KilledLeaderIsReplacedSoonAfterItsLease) {
  world_.kill(leader_);
  expect_successor_between(milliseconds(140), milliseconds(320));
}

TEST_P(Elections, FrozenLeaderIsReplacedAfterTheSilenceTimeout) {
  world_.pause(leader_);
  expect_successor_between(milliseconds(940), milliseconds(1200));
}

TEST_P(Elections, PowerLossClosesNoConnection) {
  world_.power_loss(leader_);
  expect_successor_between(milliseconds(940), milliseconds(1200));
}

TEST_P(Elections, PartitionHidesTheDeathOfTheLeader) {
  for (const NodeId node : followers_) stores_.cut(leader_, node);
  world_.kill(leader_);
  expect_successor_between(milliseconds(940), milliseconds(1200));
}

TEST_P(Elections, LeaderOutlastsResetsAndLaterPauses) {
  for (int i = 0; i < 5; ++i) {
    world_.reset_connections(leader_);
    run(milliseconds(140));
  }
  for (const auto& nodes : {std::vector{leader_}, followers_}) {
    for (const NodeId node : nodes) world_.pause(node);
    run(milliseconds(800));
    for (const NodeId node : nodes) world_.resume(node);
    run(milliseconds(400));
    expect_same_leader();
  }
}

TEST_P(Elections, LeaderOutlastsALongPauseOfAllNodes) {
  for (const NodeId node : stores_.nodes) world_.pause(node);
  world_.run_for(seconds(5));
  for (const NodeId node : followers_) world_.resume(node);
  run(milliseconds(100));
  world_.resume(leader_);
  run(milliseconds(400));
  expect_same_leader();
}

TEST_P(Elections, OneFollowerCannotDeposeAPausedLeader) {
  world_.pause(leader_);
  world_.reset_connections(followers_[0]);
  run(milliseconds(700));
  world_.resume(leader_);
  run(milliseconds(400));
  expect_same_leader();
}

TEST_P(Elections, LeaderStepsDownSoonIfItsFollowersAreKilled) {
  for (const NodeId node : followers_) world_.kill(node);
  run(milliseconds(400));
  EXPECT_FALSE(stores_.leader(group_));
}

TEST_P(Elections, LeaderStepsDownLaterIfItsFollowersAreSilent) {
  for (const NodeId node : followers_) stores_.cut(leader_, node);
  run(milliseconds(940));
  EXPECT_TRUE(core(leader_).leading());
  run(milliseconds(360));
  EXPECT_FALSE(core(leader_).leading());
}

INSTANTIATE_TEST_SUITE_P(
    Groups, Elections,
    testing::Combine(testing::Values(Kind::kFixed, Kind::kSleeping, Kind::kBusy), testing::Bool()));

}  // namespace
}  // namespace plumbline::replica::test
