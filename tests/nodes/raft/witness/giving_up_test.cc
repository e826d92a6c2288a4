#include "nodes/raft/witness/giving_up.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "nodes/raft/witness/witness.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/stamp_codec.h"

namespace plumbline::witness {
namespace {

constexpr Duration kPatience = seconds(10);
constexpr std::uint64_t kStateBytes = 100;
constexpr Stuck kStuck{.number = 7, .room = kStateBytes};

// Node 1 leads five voters.
class StuckMembers : public testing::Test {
 protected:
  StuckMembers() {
    raft::Configuration members;
    for (std::uint32_t n = 1; n <= 5; ++n) {
      members.voters.push_back(ReplicaId(n));
      members.seats.push_back({ReplicaId(n), NodeId(n)});
    }
    for (const ReplicaId id : members.voters)
      cores_.emplace_back(raft::Options{.self = id}, raft::Raft::bootstrap(members), Instant());
    drive(raft::DeadlineReached{});
    drive(raft::ChangeMembers{.protocol = 2});
  }

  // Steps the leader, and delivers all messages except those to the nodes that are `cut_off_`.
  void drive(const raft::Event& event) {
    trace::NullSink sink;
    for (std::deque<std::pair<ReplicaId, raft::Event>> events{{ReplicaId(1), event}};
         !events.empty(); events.pop_front()) {
      const ReplicaId at = events.front().first;
      if (at.value > cores_.size() || cut_off_.contains(at.value)) continue;
      raft::Update update = cores_[at.value - 1].step(now_, events.front().second, sink);
      if (update.persist) events.emplace_back(at, raft::Synced{update.persist->ticket});
      for (raft::Outgoing& one : update.messages)
        events.emplace_back(one.message.to, raft::Receive{one.message});
    }
  }
  void write() {
    raft::Propose propose;
    propose.entries.push_back({{}, raft::EntryKind::kCommand, Blob(Bytes("x"))});
    drive(propose);
  }
  void report(std::uint32_t node, const Stuck& stuck, Duration later = {}) {
    giving_up_.receive(NodeId(node), stuck, cores_[0], now_ + later);
  }
  void stay_stuck(std::uint32_t node, const Stuck& stuck = kStuck) {
    report(node, stuck);
    report(node, stuck, kPatience);
  }
  std::uint32_t permit(std::uint32_t node, std::set<NodeId> returning = {}) {
    return giving_up_.permit(NodeId(node), {cores_[0], now_, kStateBytes, std::move(returning)});
  }

  Instant now_ = Instant() + seconds(100);
  std::vector<raft::Raft> cores_;
  std::set<std::uint32_t> cut_off_;
  GivingUp giving_up_{kPatience};
};

TEST_F(StuckMembers, ProgressBeginsThePatienceAgain) {
  report(5, kStuck);
  EXPECT_EQ(permit(5), 0U);
  report(5, {.number = 8, .room = kStateBytes}, kPatience);
  EXPECT_EQ(permit(5), 0U);
  report(5, {.number = 8, .room = kStateBytes}, kPatience * 2);
  EXPECT_EQ(permit(5), 8U);
  report(5, {}, kPatience * 2);
  EXPECT_EQ(permit(5), 0U);
}

TEST_F(StuckMembers, NodeKeepsItsStateIfTheLeadersWouldNotFit) {
  stay_stuck(5, {.number = 7, .room = kStateBytes - 1});
  EXPECT_EQ(permit(5), 0U);
}

TEST_F(StuckMembers, OnlyOneOfTwoMayGiveUpUntilItIsRebuiltOrHasRecovered) {
  stay_stuck(4);
  stay_stuck(5);
  EXPECT_EQ(permit(4, {NodeId(3)}), 0U);
  EXPECT_EQ(permit(5), 7U);
  EXPECT_EQ(permit(4), 0U);
  report(5, {});
  EXPECT_EQ(permit(4), 7U);
  // A new leader knows of the rebuild from the configuration.
  giving_up_ = GivingUp(kPatience);
  drive(raft::ChangeMembers{
      .changes = {{.id = ReplicaId(6), .node = NodeId(4), .replaces = ReplicaId(4)}}});
  stay_stuck(5);
  EXPECT_EQ(permit(5), 0U);
}

TEST_F(StuckMembers, OthersThatAreStuckAreNoMajority) {
  for (const std::uint32_t node : {3U, 4U, 5U}) stay_stuck(node);
  EXPECT_EQ(permit(5), 0U);
  report(3, {});
  EXPECT_EQ(permit(5), 7U);
}

TEST_F(StuckMembers, NodeKeepsAnEntryThatWasCommittedWithItsCopy) {
  stay_stuck(5);
  cut_off_ = {3, 4};
  write();
  ASSERT_EQ(cores_[0].commit(), cores_[0].last_index());
  EXPECT_EQ(permit(5), 0U);
}

TEST_F(StuckMembers, NodeObeysOnlyAPermissionForItsPresentRequestAndStart) {
  const raft::GroupIdentity store(7);
  Witness witness({.protocol = 2, .life = 50}, {.replica = ReplicaId(5)});
  const Witness::Local local{cores_[4], store, 0, now_};
  const Stamp permission{.identity = store,
                         .claim = {.term = cores_[4].term()},
                         .leads = true,
                         .heard_life = 50,
                         .may_give_up = kStuck.number};
  Stamp of_earlier_start = permission;
  of_earlier_start.heard_life = 49;
  Stamp of_earlier_term = permission;
  of_earlier_term.claim.term = cores_[4].term().previous();
  EXPECT_FALSE(witness.give_up(of_earlier_start, local, kStuck));
  EXPECT_FALSE(witness.give_up(of_earlier_term, local, kStuck));
  EXPECT_FALSE(witness.give_up(permission, local, {.number = 8}));
  EXPECT_TRUE(witness.takes_part());

  const Bytes sent = replica::put_stamp(permission, {});
  BytesView received = sent;
  EXPECT_TRUE(witness.give_up(replica::take_stamp(received).value(), local, kStuck));
  EXPECT_FALSE(witness.takes_part());
  EXPECT_TRUE(replica::decode_past(replica::encode_past(witness.past())).value().gives_up);
}

}  // namespace
}  // namespace plumbline::witness
