#include "nodes/raft/witness/giving_up.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

namespace plumbline::witness {
namespace {

constexpr std::uint64_t kStateBytes = 100;
constexpr GroupId kGroup(1);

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
  Holding holding_of(std::uint32_t node, GroupId group = kGroup) const {
    const raft::Raft& core = cores_[node - 1];
    return {group, core.last_index(), core.term_at(core.last_index()), core.commit()};
  }
  // These nodes answer about the first holding.
  void answer(GivingUp& round, const std::set<std::uint32_t>& nodes) const {
    for (const std::uint32_t node : nodes) {
      const raft::Raft& core = cores_[node - 1];
      GivingUp::Answer answer;
      if (core.leading() != nullptr) answer.state_bytes = kStateBytes;
      if (has_stored(core, round.holdings().front())) {
        answer.copies.push_back(
            {kGroup, core.self(), core.configuration_index(), core.configuration()});
      }
      round.receive(NodeId(node), answer);
    }
  }
  bool permits(Holding holding, const std::set<std::uint32_t>& answering,
               std::uint64_t room = kStateBytes) const {
    GivingUp round(NodeId(5), {holding});
    answer(round, answering);
    return round.permits(room);
  }

  Instant now_ = Instant() + seconds(100);
  std::vector<raft::Raft> cores_;
  std::set<std::uint32_t> cut_off_;
};

TEST_F(StuckMembers, AMajorityWithoutTheNodeMustAnswer) {
  write();
  EXPECT_FALSE(permits(holding_of(5), {1, 2}));
  EXPECT_FALSE(permits(holding_of(5), {1, 2, 5}));
  EXPECT_TRUE(permits(holding_of(5), {1, 2, 3}));
}

TEST_F(StuckMembers, NodeKeepsItsStateWithoutALeaderOrIfThatOfTheLeaderWouldNotFit) {
  write();
  EXPECT_FALSE(permits(holding_of(5), {2, 3, 4}));
  EXPECT_FALSE(permits(holding_of(5), {1, 2, 3, 4}, kStateBytes - 1));
}

TEST_F(StuckMembers, NodeKeepsAnEntryThatWasCommittedWithItsCopy) {
  cut_off_ = {3, 4};
  write();
  ASSERT_EQ(cores_[0].commit(), cores_[0].last_index());
  EXPECT_FALSE(permits(holding_of(5), {1, 2, 3, 4}));
}

TEST_F(StuckMembers, EachGroupOfTheCopyNeedsItsMajority) {
  write();
  GivingUp round(NodeId(5), {holding_of(5), holding_of(5, GroupId(2))});
  answer(round, {1, 2, 3, 4});
  EXPECT_FALSE(round.permits(kStateBytes));
}

TEST_F(StuckMembers, ANodeWithoutALogKeepsItsDataUntilAMajorityHasWhatIsCommitted) {
  cut_off_ = {3, 4};
  write();
  const Holding set_aside{.group = kGroup, .last = {}, .term = {}, .committed = cores_[0].commit()};
  EXPECT_FALSE(permits(set_aside, {1, 2, 3, 4}));
  cut_off_ = {};
  for (int heartbeats = 0; heartbeats < 2; ++heartbeats) {
    now_ = cores_[0].next_deadline();
    drive(raft::DeadlineReached{});
  }
  EXPECT_TRUE(permits(set_aside, {1, 2, 3, 4}));
}

TEST_F(StuckMembers, EntriesOfAFormerLeaderThatCanNeverBeCommittedNeedNoCopy) {
  write();
  const Term led = cores_[0].term();
  const LogIndex later = cores_[0].last_index().plus(10);
  EXPECT_TRUE(has_stored(cores_[0], {kGroup, later, led.previous(), {}}));
  EXPECT_FALSE(has_stored(cores_[0], {kGroup, later, led, {}}));
}

TEST(Volume, SpaceIsTakenByOthersIfNoneStaysFreeAndTheyHoldHalfOfAReserve) {
  const auto is_taken = [](std::uint64_t free, std::uint64_t others) {
    return Volume{.free = free, .used = 100 + others, .own = 100, .reserve = 34, .segment = 1}
        .is_taken_by_others();
  };
  EXPECT_TRUE(is_taken(0, 34));
  EXPECT_FALSE(is_taken(0, 2));
  EXPECT_FALSE(is_taken(20, 1000));
}

}  // namespace
}  // namespace plumbline::witness
