// What a replica makes of a message, by its sender's identity.

#include "nodes/replica/kinship.h"

#include <gtest/gtest.h>

#include <optional>

namespace plumbline::replica::test {
namespace {

using raft::GroupIdentity;
using raft::MessageKind;

constexpr GroupIdentity kOwn(7);
constexpr GroupIdentity kOther(8);
constexpr GroupIdentity kNone;
constexpr Term kTerm(3);

raft::Raft receiver(std::vector<raft::Entry> more = {}, LogIndex base = {}) {
  raft::Configuration members;
  members.voters = {ReplicaId(1), ReplicaId(2)};
  raft::Raft::Recovered disk = raft::Raft::bootstrap(members);
  disk.hard_state.term = kTerm;
  if (base) {
    disk.base = {.index = base, .term = Term(1), .configuration = members};
    disk.hard_state.commit = base;
    disk.snapshot = disk.base;
    disk.entries.clear();
  }
  for (raft::Entry& entry : more) {
    entry.term = kTerm;
    disk.entries.push_back(std::move(entry));
  }
  return {{.self = ReplicaId(1)}, std::move(disk), Instant()};
}

// It leads a group of its own.
raft::Raft leader(LogIndex base) {
  raft::Configuration members;
  members.voters = {ReplicaId(1)};
  raft::Raft::Recovered disk = raft::Raft::bootstrap(members);
  if (base) {
    disk.base = {.index = base, .term = Term(1), .configuration = members};
    disk.hard_state.commit = base;
    disk.snapshot = disk.base;
    disk.entries.clear();
  }
  raft::Raft core({.self = ReplicaId(1)}, std::move(disk), Instant());
  trace::NullSink silent;
  while (core.leading() == nullptr) {
    const raft::Update update = core.step(core.next_deadline(), raft::DeadlineReached{}, silent);
    if (update.persist) core.step(Instant(), raft::Synced{update.persist->ticket}, silent);
  }
  return core;
}

PeerMessage message(MessageKind kind, GroupIdentity identity, Term term = kTerm) {
  raft::Message sent;
  sent.kind = kind;
  sent.term = term;
  return {.group = GroupId(1), .message = sent, .identity = identity};
}

TEST(Kinship, TwoIdentitiesDecide) {
  for (const MessageKind kind : {MessageKind::kAppend, MessageKind::kAppendReply}) {
    EXPECT_EQ(judge(receiver(), kOwn, message(kind, kOwn)), Kinship::kSame);
    EXPECT_EQ(judge(receiver(), kOwn, message(kind, kOther)), Kinship::kOther);
  }
}

TEST(Kinship, ALeaderWithoutIdentityReplacesNothing) {
  EXPECT_EQ(judge(receiver(), kOwn, message(MessageKind::kAppend, kNone)), Kinship::kUnproven);
  EXPECT_EQ(
      judge(receiver(), kOwn,
            {.group = GroupId(1), .message = SnapshotChunk{.term = kTerm}, .identity = kNone}),
      Kinship::kUnproven);
  EXPECT_EQ(judge(receiver(), kOwn, message(MessageKind::kVote, kNone)), Kinship::kSame);
  EXPECT_EQ(judge(receiver(), kOwn, message(MessageKind::kAppendReply, kNone)), Kinship::kSame);
}

TEST(Kinship, AFollowerLearnsFromItsLeader) {
  EXPECT_EQ(judge(receiver(), kNone, message(MessageKind::kAppend, kOwn)), Kinship::kTeaches);
  EXPECT_EQ(judge(receiver(), kNone, message(MessageKind::kAppend, kOwn, Term(2))), Kinship::kSame)
      << "a former leader";
  EXPECT_EQ(judge(receiver(), kNone, message(MessageKind::kVote, kOwn)), Kinship::kSame);
}

TEST(Kinship, AnIdentityInTheLogIsConfirmedByAnyMember) {
  const raft::Raft core = receiver({raft::make_identity_entry(kOwn)});
  EXPECT_EQ(judge(core, kNone, message(MessageKind::kVote, kOwn)), Kinship::kTeaches);
  EXPECT_EQ(judge(core, kNone, message(MessageKind::kVote, kOther)), Kinship::kSame);
}

// Its log begins after the entry that may have had the identity.
TEST(Kinship, ALeaderLearnsWhatItsLogMayHaveHad) {
  const PeerMessage answer = message(MessageKind::kAppendReply, kOwn);
  EXPECT_EQ(judge(leader(LogIndex(5)), kNone, answer), Kinship::kTeaches);
  EXPECT_EQ(judge(leader(LogIndex()), kNone, answer), Kinship::kSame);
  EXPECT_EQ(judge(receiver({}, LogIndex(5)), kNone, answer), Kinship::kSame) << "it does not lead";
}

TEST(Kinship, OnlyRequestsAreAnswered) {
  EXPECT_TRUE(is_request(message(MessageKind::kAppend, kOwn)));
  EXPECT_FALSE(is_request(message(MessageKind::kPreVoteReply, kOwn)));
  EXPECT_FALSE(is_request({.group = GroupId(1), .message = SnapshotAck{}, .identity = kOwn}));
}

}  // namespace
}  // namespace plumbline::replica::test
