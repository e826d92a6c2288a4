// Single rules. The model `witness` checks them together (tests/scenarios/stores/model).

#include "nodes/raft/witness/witness.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <utility>

#include "nodes/replica/stamp_codec.h"

namespace plumbline::witness {
namespace {

using enum Witness::Verdict;

constexpr Duration kSilence = seconds(1);

// Replica 1 is the only voter, so it commits by itself. Replica 2 is a learner.
raft::Raft core_of(std::uint32_t number) {
  const raft::Configuration members{
      .voters = {ReplicaId(1)},
      .learners = {{.id = ReplicaId(2)}},
      .seats = {{ReplicaId(1), NodeId(1)}, {ReplicaId(2), NodeId(2)}}};
  return raft::Raft({.self = ReplicaId(number)}, raft::Raft::bootstrap(members), Instant());
}

struct Process {
  Process(std::uint32_t number, std::uint32_t life, Past::Stage stage = Past::Stage::kMember)
      : id(number),
        core(core_of(number)),
        witness({.protocol = 2, .life = life, .silence = kSilence},
                {.replica = ReplicaId(number), .stage = stage, .starts = 1, .recent = {{life}}}) {}

  raft::Update step(const raft::Event& event) {
    trace::NullSink sink;
    return core.step(Instant() + seconds(1), event, sink);
  }
  void sync(raft::Update update) {
    while (update.persist) update = step(raft::Synced{update.persist->ticket});
  }

  NodeId id;
  raft::Raft core;
  Witness witness;
  raft::GroupIdentity identity{7};
};

class Witnesses : public testing::Test {
 protected:
  Witnesses() { leader_.sync(leader_.step(raft::DeadlineReached{})); }

  Stamp stamp(Process& from, const Process& to) {
    return from.witness.stamp_for(to.id, {from.core, from.identity, 0, now_});
  }
  Witness::Verdict deliver(const Stamp& sent, const Process& from, Process& to) {
    return to.witness.receive(from.id, sent, {to.core, to.identity, 0, now_});
  }
  Witness::Verdict send(Process& from, Process& to) { return deliver(stamp(from, to), from, to); }
  auto next_change() const { return leader_.witness.next_change(leader_.core); }

  Witness::Verdict answer_leader(Process& process) {
    send(leader_, process);
    return send(process, leader_);
  }
  void raise_protocol() {
    answer_leader(member_);
    leader_.sync(leader_.step(next_change().value()));
  }
  void ask_after_silence() {
    now_ = now_ + kSilence;
    send(returning_, leader_);
  }

  Instant now_;
  Process leader_{1, 10};
  Process member_{2, 20};
  Process on_other_disk_{2, 21};
  Process returning_{2, 22, Past::Stage::kReturning};
};

TEST_F(Witnesses, DiskWithoutASeenStartTakesNoPart) {
  EXPECT_EQ(answer_leader(member_), kDeliver);
  EXPECT_EQ(send(leader_, member_), kDeliver);
  EXPECT_EQ(send(leader_, on_other_disk_), kForgotten);
  EXPECT_EQ(on_other_disk_.witness.past().stage, Past::Stage::kForgetful);
  EXPECT_EQ(send(leader_, on_other_disk_), kDrop);
}

TEST_F(Witnesses, MarksOfAnotherStoreAccuseNobody) {
  answer_leader(member_);
  on_other_disk_.identity = raft::GroupIdentity(8);
  send(leader_, on_other_disk_);
  EXPECT_TRUE(on_other_disk_.witness.takes_part());
}

TEST_F(Witnesses, ProcessThatReceivesNothingLeavesNoMarkAndNoRequest) {
  raise_protocol();
  send(on_other_disk_, leader_);
  ask_after_silence();
  ask_after_silence();
  EXPECT_FALSE(next_change());
  EXPECT_EQ(send(leader_, member_), kDeliver);
}

TEST_F(Witnesses, ProtocolWaitsForALearnerAndForOneThatWasDowngraded) {
  EXPECT_FALSE(next_change());
  answer_leader(member_);
  EXPECT_EQ(next_change().value().protocol, 2U);
  Stamp downgraded = stamp(member_, leader_);
  downgraded.protocol = raft::kFirstProtocol;
  EXPECT_EQ(deliver(downgraded, member_, leader_), kDeliver);
  EXPECT_FALSE(next_change());
}

TEST_F(Witnesses, ReplicaIsReplacedOnlyAfterItsSilence) {
  raise_protocol();
  EXPECT_EQ(answer_leader(returning_), kSenderReturns);
  EXPECT_FALSE(next_change());
  send(member_, leader_);
  ask_after_silence();
  EXPECT_FALSE(next_change());
  ask_after_silence();
  EXPECT_EQ(next_change().value().changes.back().kind, raft::ChangeKind::kAddLearner);
}

TEST_F(Witnesses, RequestFromBeforeAnAddedReplicaDoesNotTakeIt) {
  raise_protocol();
  answer_leader(returning_);
  ask_after_silence();
  for (const raft::MemberChange& change :
       {raft::MemberChange{.kind = raft::ChangeKind::kRemove, .id = ReplicaId(2)},
        raft::MemberChange{
            .kind = raft::ChangeKind::kAddLearner, .id = ReplicaId(3), .node = NodeId(2)}})
    leader_.sync(leader_.step(raft::ChangeMembers{.changes = {change}}));
  EXPECT_FALSE(next_change());
  ask_after_silence();
  EXPECT_FALSE(next_change());
  ask_after_silence();
  EXPECT_EQ(next_change().value().starts.back().id, ReplicaId(3));
}

TEST_F(Witnesses, OnlyTheStartThatAskedTakesACommittedReplica) {
  raise_protocol();
  answer_leader(returning_);
  ask_after_silence();
  raft::Update added = leader_.step(next_change().value());
  EXPECT_EQ(send(leader_, returning_), kDrop);
  leader_.sync(std::move(added));
  Process other_start(2, 23, Past::Stage::kReturning);
  EXPECT_EQ(send(leader_, other_start), kDrop);
  EXPECT_EQ(send(leader_, returning_), kSeated);
  EXPECT_EQ(returning_.witness.past().replica, ReplicaId(3));
  EXPECT_FALSE(next_change());
  EXPECT_EQ(send(leader_, member_), kForgotten);
}

TEST_F(Witnesses, LeaderContradictsOnlyWhatItShouldHave) {
  const auto [term, commit, commit_term, members] = claim_of(leader_.core);
  EXPECT_FALSE(contradicts(leader_.core, {term, commit, commit_term, members}));
  EXPECT_FALSE(contradicts(leader_.core, {term.next(), commit.next(), commit_term, members}));
  EXPECT_TRUE(contradicts(leader_.core, {term, commit.next(), commit_term, members}));
  EXPECT_TRUE(contradicts(leader_.core, {term, commit, commit_term.previous(), members}));
  EXPECT_TRUE(contradicts(leader_.core, {term, commit, commit_term, members + 1}));
}

TEST_F(Witnesses, ContradictedMemberHaltsAndKeepsItsData) {
  send(leader_, member_);
  Stamp ahead = stamp(member_, leader_);
  ahead.claim.commit = leader_.core.last_index().next();
  EXPECT_EQ(deliver(ahead, member_, leader_), kSenderContradicted);
  EXPECT_EQ(send(member_, leader_), kDrop);
  EXPECT_EQ(send(leader_, member_), kContradicted);
  EXPECT_FALSE(member_.witness.takes_part());
  EXPECT_EQ(member_.witness.past().stage, Past::Stage::kMember);
}

TEST_F(Witnesses, StampIsDecodedOnlyIfWhole) {
  raise_protocol();
  const Stamp sent = stamp(leader_, member_);
  const Bytes bytes = replica::put_stamp(sent, "message");
  BytesView rest = bytes;
  EXPECT_EQ(replica::take_stamp(rest), sent);
  EXPECT_EQ(rest, "message");
  for (std::size_t size = 0; size < bytes.size() - rest.size(); ++size) {
    BytesView part = BytesView(bytes).substr(0, size);
    EXPECT_FALSE(replica::take_stamp(part)) << size;
  }
}

}  // namespace
}  // namespace plumbline::witness
