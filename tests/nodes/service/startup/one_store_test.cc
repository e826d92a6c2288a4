// The pure rules by which nodes, clients and `status` keep to one store.

#include <gtest/gtest.h>

#include "nodes/base/store_pin.h"
#include "nodes/raft/witness/founding.h"
#include "nodes/service/diagnosis/diagnosis.h"
#include "nodes/service/startup/origin_keeper.h"

namespace plumbline::startup {
namespace {

using Action = Advice::Action;
using diagnosis::Report;

const NodeId kOne(1), kTwo(2), kThree(3);
const Instant kListened = Instant() + seconds(1);

wire::Origin origin_of(wire::Origin::Cause cause, std::int64_t since) {
  wire::Origin origin;
  origin.set_cause(cause);
  origin.set_since(since);
  return origin;
}

witness::Stamp stamp_of_leader() {
  witness::Stamp stamp{.identity = raft::GroupIdentity(7), .leads = true, .seat = ReplicaId(1)};
  stamp.marks.push_back({ReplicaId(1), {1, 1}});
  return stamp;
}

TEST(Founding, ConfirmedMajorityListensAndWaitsForPeersInReach) {
  witness::Founding founding({{kTwo, kThree}, kListened});
  founding.confirm();
  EXPECT_FALSE(founding.may_vote(kListened, {}));
  founding.receive(kTwo, {});
  EXPECT_FALSE(founding.may_vote(Instant(), {kTwo}));
  EXPECT_FALSE(founding.may_vote(kListened, {kTwo, kThree}));
  EXPECT_TRUE(founding.may_vote(kListened, {kTwo}));
  founding.receive(kThree, {.returns = true});
  EXPECT_FALSE(founding.may_vote(kListened, {}));
}

TEST(Founding, AllFoundersAreNeededUnlessTheStoreExists) {
  witness::Founding founding({{kTwo, kThree}, kListened});
  founding.receive(kTwo, {});
  EXPECT_EQ(founding.awaited({}), std::set{kThree});
  founding.receive(kTwo, stamp_of_leader());
  EXPECT_TRUE(founding.may_vote(Instant(), {}));
}

TEST(Founding, FounderWithAnotherStoreHasNotMet) {
  witness::Founding founding({{kTwo, kThree}, kListened});
  founding.receive(kTwo, {});
  founding.receive(kThree, {.identity = raft::GroupIdentity(7)});
  EXPECT_FALSE(founding.may_vote(kListened, {}));
  founding.receive(kThree, {});
  EXPECT_TRUE(founding.may_vote(kListened, {}));
}

TEST(Founding, NodeThatCannotAskAllMembersNeedsConfirmation) {
  witness::Founding founding({{}, kListened, /*needs_confirmation=*/true});
  EXPECT_FALSE(founding.may_vote(kListened, {}));
  founding.confirm();
  EXPECT_TRUE(founding.may_vote(kListened, {}));
}

TEST(Founding, OnlyFounderIsNeverLate) {
  witness::Founding founding({{}, kListened});
  founding.receive(kTwo, stamp_of_leader());
  EXPECT_FALSE(founding.may_vote(kListened, {}));
}

TEST(SecondStore, GivesWayOnlyIfEachConditionHolds) {
  const wire::Origin own = origin_of(wire::Origin::BY_DEFAULT, 20);
  const wire::Origin older = origin_of(wire::Origin::BY_DEFAULT, 10);
  const witness::Stamp leader = stamp_of_leader();
  witness::Stamp follower = leader;
  follower.leads = false;
  witness::Stamp without_start = leader;
  without_start.marks = {};
  const raft::Configuration with_sender{.seats = {{ReplicaId(2), kTwo, {1, 1}}}};
  EXPECT_TRUE(must_give_way(own, {}, kTwo, older, leader));
  EXPECT_TRUE(must_give_way(older, {}, kTwo, own, leader)) << "no clock decides";
  EXPECT_FALSE(must_give_way(origin_of(wire::Origin::BY_COMMAND, 20), {}, kTwo, older, leader));
  EXPECT_FALSE(must_give_way(own, {.next_id = ReplicaId(6)}, kTwo, older, leader))
      << "it has removed its own node 2";
  EXPECT_FALSE(must_give_way(origin_of(wire::Origin::ON_PURPOSE, 20), {}, kTwo, older, leader));
  EXPECT_FALSE(must_give_way({}, {}, kTwo, older, leader));
  EXPECT_FALSE(must_give_way(own, {}, kTwo, older, follower));
  EXPECT_FALSE(must_give_way(own, {}, kTwo, older, without_start));
  EXPECT_FALSE(must_give_way(own, with_sender, kTwo, older, leader));
}

TEST(StorePin, LearnedAddressDecidesNothing) {
  StorePin pin(1);
  EXPECT_TRUE(pin.receive(0, 7, false));
  EXPECT_EQ(pin.required_at(std::nullopt), 7U);
  EXPECT_FALSE(pin.receive(std::nullopt, 8, true));
  EXPECT_EQ(pin.store(), 7U);
}

TEST(StorePin, SilenceLeadsOnlyToStoreOnPurpose) {
  for (const bool is_on_purpose : {false, true}) {
    StorePin pin(2);
    pin.receive(0, 7, false);
    pin.note_service();
    EXPECT_FALSE(pin.receive(1, 8, is_on_purpose));
    EXPECT_EQ(pin.store(), 7U);
    pin.note_silence(0);
    EXPECT_FALSE(pin.receive(1, 8, is_on_purpose));
    EXPECT_EQ(pin.receive(1, 8, is_on_purpose), is_on_purpose);
  }
}

Report member_of(std::uint64_t store, NodeId node, const std::set<NodeId>& members,
                 bool has_quorum) {
  return {.server = "n" + std::to_string(node.value),
          .node = node,
          .store = store,
          .origin = origin_of(wire::Origin::BY_DEFAULT, static_cast<std::int64_t>(store)),
          .has_quorum = has_quorum,
          .members = members,
          .have_run = members};
}

TEST(Diagnosis, SecondStoreIsBlamedEvenIfOnlyItServes) {
  std::vector reports{member_of(8, kOne, {kOne}, true),
                      member_of(7, kTwo, {kOne, kTwo, kThree}, false)};
  const diagnosis::Diagnosis found = diagnosis::diagnose(reports);
  EXPECT_FALSE(found.is_one);
  ASSERT_EQ(found.findings.size(), 2U);
  EXPECT_EQ(found.findings[0].advice.action, Action::kChooseCluster);
  // A removal would need a leader.
  EXPECT_EQ(found.findings[1].if_gone, (Advice{Action::kRecover, kTwo}));
  reports[0].origin.set_cause(wire::Origin::ON_PURPOSE);
  reports[1].has_quorum = true;
  EXPECT_EQ(diagnosis::diagnose(reports).findings[0].advice.action, Action::kChooseCluster);
  reports[0].rival = 7;
  EXPECT_EQ(diagnosis::diagnose(reports).findings[0].advice, (Advice{Action::kStartEmpty, kOne}));
  reports[1].is_named = false;
  EXPECT_EQ(diagnosis::diagnose(reports).findings.back().advice.action, Action::kConfirm);
}

TEST(Diagnosis, SecondStoreIsBlamedAfterItHasGivenAwayTheNumberOfASurvivor) {
  std::vector reports{member_of(8, kOne, {kOne, kTwo}, true),
                      member_of(7, kTwo, {kOne, kTwo, kThree}, false)};
  reports[0].addresses = {{kOne, "a:1"}, {kTwo, "c:1"}};
  reports[1].addresses = {{kOne, "a:1"}, {kTwo, "b:1"}, {kThree, "c:1"}};
  EXPECT_EQ(diagnosis::choose_store(reports), 7U);
  reports[1].addresses = {{kOne, "x:1"}, {kTwo, "y:1"}, {kThree, "z:1"}};
  EXPECT_EQ(diagnosis::choose_store(reports), 8U) << "the older store is a stranger";
  reports[1].addresses = reports[0].addresses;
  EXPECT_EQ(diagnosis::choose_store(reports), 8U) << "a member runs on a stranger's directory";
}

TEST(Diagnosis, WaitingCopyOfARunningNodeIsToStop) {
  const Report waiting =
      diagnosis::report_of_ring("n9", R"({"waiting_node":1})").value_or(Report());
  const auto found = diagnosis::diagnose({member_of(7, kOne, {kOne}, true), waiting}).findings;
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].server, "n9");
  EXPECT_EQ(found[0].advice.action, Action::kStop);
}

TEST(Diagnosis, NodeThatWaitsBesideAQuorumGetsAnAddress) {
  const Report waiting{.server = "n9", .data = Report::Data::kNone, .waits_for = "no answer"};
  EXPECT_EQ(diagnosis::diagnose({member_of(7, kOne, {kOne}, true), waiting}).findings.at(0).advice,
            (Advice{Action::kJoinAgain, {}, "n1"}));
}

TEST(Diagnosis, SecondStoreAtAnUnknownAddressMustJoin) {
  std::vector reports{member_of(8, kOne, {kOne}, true),
                      member_of(7, kTwo, {kOne, kTwo, kThree}, true)};
  reports[0].is_named = false;
  reports[0].addresses[kOne] = "new:1";
  reports[1].addresses[kOne] = "old:1";
  EXPECT_EQ(diagnosis::diagnose(reports).findings.at(0).advice,
            (Advice{Action::kJoinAgain, kOne, "n2"}));
}

TEST(Diagnosis, RingMemberIsNotRemovedWhileARefillWaitsForIt) {
  std::vector reports{member_of(7, kOne, {kOne, kTwo, kThree}, true),
                      member_of(7, kTwo, {kOne, kTwo, kThree}, true)};
  for (Report& one : reports) one.is_of_ring = true;
  EXPECT_EQ(diagnosis::diagnose(reports).findings.at(0).if_gone, (Advice{Action::kRemove, kThree}));
  reports[1].data = Report::Data::kFilling;
  EXPECT_EQ(diagnosis::diagnose(reports).findings.at(1).if_gone,
            (Advice{Action::kStartEmpty, kThree, "--node 3"}));
}

TEST(Diagnosis, StaleAddressAtAReturningNodeIsNamed) {
  std::vector reports{member_of(7, kOne, {kOne, kTwo}, true), member_of(0, kTwo, {}, false)};
  reports[0].addresses[kOne] = "new:1";
  reports[1].addresses[kOne] = "old:1";
  reports[1].data = Report::Data::kLost;
  EXPECT_EQ(diagnosis::diagnose(reports).findings.at(0).advice,
            (Advice{Action::kNameAddresses, kOne}));
}

}  // namespace
}  // namespace plumbline::startup
