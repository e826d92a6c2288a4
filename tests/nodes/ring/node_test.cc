#include <gmock/gmock.h>

#include "nodes/ring/backup.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/membership.h"
#include "nodes/ring/repair.h"
#include "tests/nodes/ring/small_ring.h"

namespace plumbline::ring {
namespace {

using enum quorum::Outcome;
using Kind = Message::Kind;
using testing::HasSubstr;

class RingNodes : public SmallRing {
 protected:
  static constexpr std::size_t kKeys = 30;

  void fill() {
    for (std::size_t i = 0; i < kKeys; ++i) ASSERT_EQ(put(1, std::to_string(i), "v"), kDone);
    pass(1);
  }
  void remove(std::uint32_t n) {
    on(1,
       [&](Yield& yield) { EXPECT_TRUE(node(1).membership().remove(yield, NodeId(n), {}).ok()); });
    pass(3);
  }
  void drop(Kind kind) {
    drops_ = [kind](auto, auto, const Message& message) { return message.kind == kind; };
  }
  void expect_copies_on_owners(const std::vector<std::uint32_t>& nodes) {
    ASSERT_EQ(record_.step, hash_ring::Step::kStable);
    std::map<Bytes, std::vector<NodeId>> holders;
    std::set<std::uint64_t> digests;
    for (const std::uint32_t n : nodes) {
      on(n, [&](Yield& yield) {
        node(n).local().get_all_no_value(yield, [&](const Entry& entry, std::uint64_t digest) {
          holders[entry.key].emplace_back(n);
          digests.insert(digest);
          return true;
        });
      });
    }
    EXPECT_EQ(holders.size(), kKeys);
    EXPECT_EQ(digests.size(), kKeys);
    const hash_ring::HashRing ring(record_.members, 3, options_.points);
    for (const auto& [key, found] : holders) {
      EXPECT_TRUE(std::ranges::is_permutation(found, ring.owners_of(key))) << key;
    }
  }
};

TEST_F(RingNodes, InitRemovesTheRowsOfAnInterruptedRestoreButNotThoseOfARing) {
  start();
  options_.self = member(1);
  on(1, [&](Yield& yield) {
    const auto storage = make_memory_storage();
    ASSERT_TRUE(storage->open(yield).ok());
    ASSERT_TRUE(storage->write(yield, {{kRestoredRow, ""}, {"c1", "a"}, {"c2", "b"}}).ok());
    ASSERT_TRUE(create_ring(yield, *worlds_.at(1), *storage, options_).ok());
    EXPECT_TRUE(storage->scan(yield, kCopiesBegin, kCopiesEnd, 100)->rows.empty());
    ASSERT_TRUE(storage->write(yield, {{"c1", "a"}}).ok());
    EXPECT_FALSE(create_ring(yield, *worlds_.at(1), *storage, options_).ok());
    EXPECT_EQ(*storage->read(yield, "c1"), "a");
  });
}

// R-ring-4, R-ring-12
TEST_F(RingNodes, LocalRepoMergesAndRemembersDeletes) {
  options_.merger = std::make_shared<quorum::CounterMerger>();
  start();
  for (const char* part : {"a=2", "b=5", "a=1"}) EXPECT_EQ(put(1, "n", part), kDone);
  EXPECT_EQ(put(2, "gone", std::nullopt), kDone);
  pass(1);
  on(3, [&](Yield& yield) {
    LocalKVRepo& local = node(3).local();
    EXPECT_EQ(local.get(yield, "n").value, "a=2,b=5");
    EXPECT_EQ(local.get_no_value(yield, "n").value, "");
    EXPECT_FALSE(local.check_tombstone(yield, "n"));
    EXPECT_EQ(local.check_tombstone(yield, "gone").value().node, NodeId(2));
  });
}

// R-ring-14
TEST_F(RingNodes, FailedWriteLeavesNothingAndUnknownOneIsCompleted) {
  start();
  drop(Kind::kGetNoValue);
  EXPECT_EQ(put(1, "failed", "x"), kFailed);
  drop(Kind::kWrite);
  EXPECT_EQ(put(1, "unknown", "x"), kUnknown);
  drops_ = nullptr;
  pass(3);
  for (const std::uint32_t n : {1, 2, 3}) {
    EXPECT_EQ(copy_on(n, "failed").value, std::nullopt);
    EXPECT_EQ(copy_on(n, "unknown").value, "x");
  }
}

// R-ring-24
TEST_F(RingNodes, HintsOutliveARestartWithinTheirLimit) {
  options_.hint_bytes_max = 300;
  start();
  drop(Kind::kCompare);
  kill(3);
  fill();
  pass(3);
  kill(1);
  start({1});
  EXPECT_GT(node(1).metrics().hint_bytes, 250U);
  EXPECT_LE(node(1).metrics().hint_bytes, 300U);
  start({3});
  EXPECT_EQ(node(1).metrics().hint_bytes, 0U);
  EXPECT_EQ(copy_on(3, "0").value, "v");
  EXPECT_LT(node(3).metrics().pairs, kKeys);
}

// R-ring-25
TEST_F(RingNodes, RepairSendsOnlyDifferencesAndThenOnlyReports) {
  options_.hint_bytes_max = 0;
  start();
  fill();
  kill(3);
  EXPECT_EQ(put(1, "7", "new"), kDone);
  start({3});
  EXPECT_EQ(node(3).metrics().repaired, 1U);
  expect_copies_on_owners({1, 2, 3});
  std::set<Kind> sent;
  drops_ = [&](auto, auto, const Message& message) { return sent.insert(message.kind), false; };
  pass(5);
  EXPECT_EQ(sent, std::set{Kind::kReport});
}

TEST_F(RingNodes, WipedNodeCountsInNoQuorumUntilItIsRefilled) {
  has_discovery_ = false;
  start();
  kill(3);
  EXPECT_EQ(put(1, "k", "x"), kDone);
  kill(1);
  wipe(2);
  start({2, 3});
  EXPECT_EQ(get(3, "k"), "failed");
  start({1});
  kill(1);
  EXPECT_EQ(get(3, "k"), "x");
}

TEST_F(RingNodes, AcknowledgmentOfAWipedDiskDoesNotCount) {
  options_.timeout = seconds(30);
  start({1, 2, 3, 4});
  Bytes key = "k";
  while (node(4).local().plan_of(key).has(NodeId(4))) key += "k";
  std::uint32_t reached = 1;
  drops_ = [&](auto, auto to, const Message& message) {
    return message.kind == Kind::kPull || (message.kind == Kind::kWrite && to != reached);
  };
  quorum::Outcome outcome = kOpen;
  begin(4, [&](Yield& yield) {
    outcome = node(4).processor().add_or_update(yield, key, "x").outcome;
  });
  pass(1);
  reached = 0;
  wipe(1);
  start({1});
  reached = 2;
  pass(1);
  EXPECT_EQ(outcome, kOpen);
  reached = 3;
  pass(1);
  EXPECT_EQ(outcome, kDone);
}

// R-ring-15
TEST_F(RingNodes, TombstoneStaysForItsTtlAndUntilAllCopiesHaveIt) {
  options_.tombstone_ttl = seconds(10);
  start();
  EXPECT_EQ(put(1, "early", std::nullopt), kDone);
  EXPECT_EQ(put(1, "k", "old"), kDone);
  pass(9);
  EXPECT_EQ(node(1).metrics().tombstones, 1U);
  pass(6);
  EXPECT_EQ(node(1).metrics().tombstones, 0U);
  const Entry old{"k", copy_on(3, "k")};
  kill(3);
  EXPECT_EQ(put(1, "k", std::nullopt), kDone);
  pass(50);
  EXPECT_EQ(node(1).metrics().tombstones, 1U);
  start({3});
  for (const std::uint32_t n : {1, 2, 3}) {
    for (const Kind kind : {Kind::kWrite, Kind::kWriteBack}) {
      const Message late{.kind = kind, .stamp = node(n).local().stamp(), .entries = {old}};
      on(n, [&](Yield&) { node(n).receive(NodeId(5), encode(late)); });
    }
    pass(1);
    EXPECT_EQ(node(n).metrics().tombstones + node(n).metrics().pairs, 0U);
  }
  simulation_.step_wall_clock(NodeId(3), seconds(-86'400));
  EXPECT_EQ(put(3, "k", "new"), kDone);
  EXPECT_EQ(get(2, "k"), "new");
}

// R-ring-20, R-ring-21, R-ring-23
TEST_F(RingNodes, OldOwnersServeUntilJoiningNodesHaveCopied) {
  start();
  fill();
  drop(Kind::kPull);
  start({4, 5});
  ASSERT_EQ(record_.step, hash_ring::Step::kCopying);
  EXPECT_EQ(record_.next.size(), 5U);
  for (const std::uint32_t n : {1, 2, 3}) EXPECT_EQ(node(n).metrics().pairs, kKeys);
  for (std::size_t i = 0; i < kKeys; ++i) EXPECT_EQ(get(4, std::to_string(i)), "v");
  int key = 0;
  while (!node(1).local().plan_of(std::to_string(key)).has(NodeId(4))) ++key;
  EXPECT_EQ(put(1, std::to_string(key), "during"), kDone);
  pass(1);
  for (const std::uint32_t n : {1, 2, 3, 4})
    EXPECT_EQ(copy_on(n, std::to_string(key)).value, "during");
  drops_ = nullptr;
  pass(8);
  expect_copies_on_owners({1, 2, 3, 4, 5});
}

// R-ring-18, R-ring-21
TEST_F(RingNodes, DeadMemberIsReplacedAndAWeightChanges) {
  start({1, 2, 3, 4});
  fill();
  kill(3);
  kill(2);
  weights_[2] = 3;
  options_.replaces = NodeId(3);
  start({2, 5});
  EXPECT_EQ(record_.members, (std::vector{member(1), {NodeId(2), "n2", 3}, member(4), member(5)}));
  start({3});
  expect_copies_on_owners({1, 2, 3, 4, 5});
  EXPECT_FALSE(record_.nodes().contains(NodeId(3)));
}

TEST_F(RingNodes, RingGrowsFromOneNodeAndShrinksToOne) {
  options_.founders = {};
  start({1});
  fill();
  start({2, 3});
  expect_copies_on_owners({1, 2, 3});
  on(3, [&](Yield& yield) {
    for (const std::uint32_t n : {1, 2, 3})
      EXPECT_EQ(node(3).membership().remove(yield, NodeId(n), {}).ok(), n != 3);
  });
  pass(3);
  expect_copies_on_owners({1, 2, 3});
  EXPECT_EQ(record_.members, std::vector{member(3)});
}

TEST_F(RingNodes, NumberThatHasLeftJoinsAgainWithAnEmptyDisk) {
  options_.founders = {};
  start({1});
  fill();
  start({2});
  remove(2);
  ASSERT_EQ(record_.members, std::vector{member(1)});
  wipe(2);
  start({2});
  ASSERT_EQ(record_.members.size(), 2U);
  EXPECT_EQ(node(2).local().abandoned(), "");
  expect_copies_on_owners({1, 2});

  // After a restart it cannot tell earlier disks from later ones, and begins anew.
  remove(2);
  wipe(2);
  drop(Kind::kView);
  start({2});
  kill(2);
  drops_ = nullptr;
  start({2});
  pass(10);
  ASSERT_EQ(record_.members.size(), 2U);
  expect_copies_on_owners({1, 2});
}

TEST_F(RingNodes, DiskOfAnOnlyOwnerIsReplaced) {
  options_.copies = 1;
  options_.quorums = {1, 1};
  start();
  wipe(2);
  drop(Kind::kView);
  start({2});
  ASSERT_FALSE(node(2).local().state().whole);
  drops_ = nullptr;
  pass(3);
  ASSERT_FALSE(node(2).local().state().whole);
  ASSERT_TRUE(node(2).repair().accept_loss());
  pass(3);
  fill();
  EXPECT_GT(node(2).metrics().pairs, 0U);
}

TEST_F(RingNodes, LeavingNodeWithAnEmptyDiskStillLeaves) {
  start({1, 2});
  remove(3);
  ASSERT_EQ(record_.step, hash_ring::Step::kCopying);
  start({3});
  EXPECT_EQ(record_.nodes(), (std::set{NodeId(1), NodeId(2)}));
}

TEST_F(RingNodes, RepairJoinsCopiesBeyondTheLimitOfWrites) {
  options_.merger = std::make_shared<quorum::CounterMerger>();
  options_.hint_bytes_max = 0;
  start();
  drops_ = [](auto, auto, const Message& message) {
    return message.kind == Kind::kWrite || message.kind == Kind::kCompare;
  };
  for (const std::uint32_t n : {1, 2, 3})
    EXPECT_EQ(put(n, "k", Bytes(kValueBytesMax - 3, 'x') + std::to_string(n) + "=1"), kUnknown);
  drops_ = nullptr;
  pass(5);
  EXPECT_EQ(put(1, "k", "more=1"), kUnknown);
  for (const std::uint32_t n : {1, 2, 3})
    EXPECT_EQ(quorum::CounterMerger::total_of(copy_on(n, "k").value.value()), 3U);
  EXPECT_EQ(put(1, "k", std::nullopt), kDone);
}

// R-ring-9
TEST_F(RingNodes, DiscoveryThatFailsOrIsEmptyStopsOnlyChanges) {
  start();
  discovery_answers_ = false;
  kill(1);
  start({1, 4});
  EXPECT_EQ(put(1, "k", "x"), kDone);
  kill(4);
  discovery_answers_ = true;
  record_ = {};
  pass(12);
  EXPECT_EQ(get(2, "k"), "x");
  EXPECT_EQ(node(2).local().record().members, options_.founders);
}

// R-ring-29, R-ring-30
TEST_F(RingNodes, RequestUnderAnOldRingIsAnsweredWithTheNewRingAndNothingElse) {
  start();
  const Message old{.kind = Kind::kGet, .stamp = node(1).local().stamp(), .entries = {{"k"}}};
  start({4});
  std::vector<Message> sent;
  drops_ = [&](auto, auto, const Message& message) {
    if (message.kind != Kind::kReport) sent.push_back(message);
    return false;
  };
  on(1, [&](Yield&) { node(1).receive(NodeId(2), encode(old)); });
  pass(2);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].view.value().record, record_);
}

// R-ring-17
TEST_F(RingNodes, AnotherMergerOrHashIsRefusedAtTheStart) {
  start();
  const hash_ring::Record before = record_;
  options_.hash = [](BytesView text) { return hash_ring::Position{std::ssize(text)}; };
  kill(3);
  start({3, 4});
  EXPECT_THAT(simulation_.halted(NodeId(3)), HasSubstr("same settings"));
  EXPECT_THAT(simulation_.halted(NodeId(4)), HasSubstr("same settings"));
  options_.hash = hash_ring::position_of;
  options_.merger = std::make_shared<quorum::CounterMerger>();
  start({5});
  EXPECT_THAT(simulation_.halted(NodeId(5)), HasSubstr("merger counter"));
  EXPECT_EQ(record_, before);
}

TEST_F(RingNodes, FixedMemberWithAnotherMergerHalts) {
  has_discovery_ = false;
  start();
  wipe(3);
  options_.merger = std::make_shared<quorum::CounterMerger>();
  start({3});
  EXPECT_THAT(simulation_.halted(NodeId(3)), HasSubstr("merger counter"));
  EXPECT_EQ(put(1, "k", "x"), kDone);
}

TEST_F(RingNodes, OnlyCopyThatIsDamagedIsNotServedAsEmpty) {
  has_discovery_ = false;
  options_.founders = {};
  start({1});
  for (int i = 0; i < 4; ++i) EXPECT_EQ(put(1, "k", Bytes(20'000, 'x')), kDone);
  kill(1);
  simulation_.wipe_disk(NodeId(1), "copies-1/tables");
  start({1});
  EXPECT_THAT(simulation_.halted(NodeId(1)), HasSubstr("copies-1"));
}

TEST_F(RingNodes, RequestsBeyondTheLimitFailAtOnce) {
  options_.requests_max = 2;
  start();
  std::vector<quorum::Outcome> outcomes;
  for (int i = 0; i < 3; ++i) {
    begin(1, [&](Yield& yield) {
      const Answer answer = node(1).processor().remove(yield, "k");
      EXPECT_EQ(answer.is_overloaded, answer.outcome == kFailed);
      outcomes.push_back(answer.outcome);
    });
  }
  pass(1);
  EXPECT_EQ(outcomes, (std::vector{kFailed, kDone, kDone}));
}

}  // namespace
}  // namespace plumbline::ring
