#include <cstdint>
#include <string>

#include "nodes/partition/pipeline/timestamps.h"
#include "tests/nodes/partition/store.h"

namespace plumbline::partition {
namespace {

class LostDisks : public Partitions {
 protected:
  void empty(std::uint32_t node) {
    cluster_.simulation.kill(NodeId(node));
    cluster_.simulation.wipe_disk(NodeId(node));
    cluster_.simulation.start(NodeId(node));
    wait(seconds(10));
  }
  // Two of four would cost the registry its majority. So node 2 first returns as a member whose
  // data service cannot be reached, which keeps its replicas from being rebuilt.
  void empty_two_and_three() {
    options_.token = "another";
    empty(2);
    options_.token = token_;
    empty(3);
    cluster_.simulation.kill(NodeId(2));
    cluster_.simulation.start(NodeId(2));
    wait(seconds(5));
  }
  // Such as "1:123 2:123-3 ", where partition 2 misses its replica on node 3.
  std::string replicas() {
    std::string text;
    auto all = ask<mkv::Partitions>(NodeId(1), "ControlPlane/ListPart", mkv::ListPartRequest());
    all.mutable_partitions()->MergeFrom(all.vacant());
    for (const mkv::Partition& one : all.partitions()) {
      text += std::to_string(one.id()) + ":";
      for (const mkv::Node& node : one.nodes()) text += std::to_string(node.number());
      for (const std::uint32_t node : one.missing()) text += "-" + std::to_string(node);
      text += " ";
    }
    return text;
  }
  GrpcCode promote(std::uint64_t id, std::uint32_t node, std::uint32_t group = 0) {
    auto request = about<mkv::PromoteRequest>(id);
    request.set_node(node);
    request.set_group(group);
    return control("Promote", request);
  }
  GrpcCode reset(std::uint64_t id) {
    auto request = about<mkv::ResetRequest>(id);
    request.set_accept_loss(true);
    return control("Reset", request);
  }
  auto begin_reset(NodeId node, std::uint64_t id) {
    auto request = about<mkv::ResetRequest>(id);
    request.set_accept_loss(true);
    return begin_call(node, "ControlPlane/Reset", request);
  }
  void begin_split(std::uint64_t id, const Bytes& key) {
    auto request = about<mkv::SplitRequest>(id);
    request.add_keys(key);
    begin_call(NodeId(1), "ControlPlane/Split", request);
    const auto& node = static_cast<const Node&>(cluster_.replica(*cluster_.leader()));
    cluster_.simulation.run_until([&] { return node.registry().find_job(key) != nullptr; });
  }
};

TEST_F(LostDisks, TheSurvivorOfTwoCompletesASplitAndIsCopied) {
  start();
  ASSERT_EQ(move(2, {2, 3}), GrpcCode::kOk);
  put({{"n", "1"}, {"z", "2"}});
  begin_split(2, "t");
  empty(3);
  EXPECT_EQ(replicas(), "1:123 2:23 3:23 ");
  empty(2);
  EXPECT_EQ(get("n") + get("z"), "12");
}

TEST_F(LostDisks, AMinorityGoesOnOnlyByCommandAndHalfByItself) {
  start();
  ASSERT_EQ(split(2, "t"), GrpcCode::kOk);
  ASSERT_EQ(move(3, {1, 2, 3, 4}), GrpcCode::kOk);
  put({{"a", "1"}, {"n", "2"}, {"z", "3"}});
  ASSERT_EQ(control("RmPart", about<mkv::RmPartRequest>(1)), GrpcCode::kOk);
  empty_two_and_three();
  // Partition 3 has half of its replicas, but one of its nodes waits for a disk that others need.
  EXPECT_EQ(replicas(), "2:123-2-3 3:1234-2-3 0:123-2-3 ");
  EXPECT_EQ(move(2, {1, 2, 3}), GrpcCode::kFailedPrecondition);
  EXPECT_EQ(reset(2), GrpcCode::kInvalidArgument);
  EXPECT_EQ(promote(2, 2), GrpcCode::kInvalidArgument);
  EXPECT_EQ(promote(2, 1), GrpcCode::kOk);
  EXPECT_EQ(promote(0, 1, placement::kFirstGroup.value), GrpcCode::kOk);
  wait(seconds(5));
  EXPECT_EQ(replicas(), "2:123 3:1234 ");
  EXPECT_EQ(add(1, {"", "m"}), GrpcCode::kOk);
  cluster_.simulation.kill(NodeId(1));
  wait(seconds(2));
  EXPECT_EQ(get("a") + get("n") + get("z"), "123");
}

TEST_F(LostDisks, AReplicaOfRaftIsPromotedAndTheSilentOneEndsWhenItReturns) {
  start();
  ASSERT_EQ(move(2, {2, 3}), GrpcCode::kOk);
  put({{"z", "1"}});
  cluster_.simulation.kill(NodeId(3));
  wait(seconds(1));
  EXPECT_EQ(promote(2, 2), GrpcCode::kOk);
  cluster_.simulation.start(NodeId(3));
  wait(seconds(2));
  EXPECT_EQ(move(2, {3}), GrpcCode::kOk);
  EXPECT_EQ(get("z"), "1");
}

TEST_F(LostDisks, AResetEndsTheChangeThatWaitsForTheOnlyReplica) {
  start();
  ASSERT_EQ(move(2, {4}), GrpcCode::kOk);
  put({{"a", "1"}, {"z", "2"}});
  begin_split(2, "t");
  cluster_.simulation.kill(NodeId(4));
  EXPECT_EQ(reset(2), GrpcCode::kFailedPrecondition);
  empty(4);
  EXPECT_EQ(replicas(), "1:123 2:4-4 ");
  EXPECT_EQ(reset(2), GrpcCode::kOk);
  EXPECT_EQ(replicas(), "1:123 2:123 ");
  put({{"n", "3"}});
  EXPECT_EQ(get("a") + get("n") + get("z"), "13NOT_FOUND");
}

TEST_F(LostDisks, ASlowerResetSparesWhatWasWrittenAfterTheFirst) {
  start();
  ASSERT_EQ(move(2, {4}), GrpcCode::kOk);
  cluster_.simulation.pause(NodeId(4));  // each reset waits for its answer
  wait(seconds(2));
  const auto first = begin_reset(NodeId(1), 2);
  wait(milliseconds(700));
  const auto second = begin_reset(NodeId(2), 2);
  ASSERT_EQ(end_call(first).status.code, GrpcCode::kOk);
  ASSERT_EQ(ask(NodeId(1), "DataPlane/Upsert", items({{"z", "1"}})).status(), mkv::SUCCESS);
  EXPECT_EQ(end_call(second).status.code, GrpcCode::kResourceExhausted);
  cluster_.simulation.kill(NodeId(4));
  EXPECT_EQ(get("z"), "1");
}

TEST_F(LostDisks, TheRegistryRefusesAResetThatIsOvertakenOnItsWay) {
  start();
  ASSERT_EQ(move(2, {4}), GrpcCode::kOk);
  cluster_.simulation.pause(NodeId(4));  // each reset waits for its answer
  wait(seconds(2));
  const NodeId leader = *cluster_.leader();
  const NodeId other(leader.value % 3 + 1);
  const auto overtaken = begin_reset(other, 2);
  wait(milliseconds(50));
  const auto faster = begin_reset(leader, 2);
  wait(options_.patience - milliseconds(60));
  network::LinkState clog;
  clog.clogged = true;
  cluster_.simulation.set_link(other, leader, clog);
  wait(milliseconds(80));
  cluster_.simulation.resume(NodeId(4));  // the registry needs its vote now
  ASSERT_EQ(end_call(faster).status.code, GrpcCode::kOk);
  ASSERT_EQ(ask(leader, "DataPlane/Upsert", items({{"z", "1"}})).status(), mkv::SUCCESS);
  cluster_.simulation.set_link(other, leader, {});
  EXPECT_EQ(end_call(overtaken).status.code, GrpcCode::kResourceExhausted);
  EXPECT_EQ(get("z"), "1");
}

TEST(Timestamps, OneWrongClockIsOutvotedAndOfTwoTheEarlierCounts) {
  constexpr std::uint64_t kNow = 1'000'000'000;
  EXPECT_EQ(pipeline::agreed_time(2 * kNow, {kNow, kNow}), kNow);
  EXPECT_EQ(pipeline::agreed_time(0, {kNow, kNow}), kNow);
  EXPECT_EQ(pipeline::agreed_time(2 * kNow, {kNow}), kNow);
  EXPECT_EQ(pipeline::agreed_time(kNow + 1, {kNow, kNow}), kNow + 1);
}

TEST_F(Partitions, ClocksThatWereBehindEndNoKeyWhenTheyAreCorrected) {
  start();
  mkv::UpsertRequest request = items({{"a", "1"}});
  request.mutable_items(0)->set_ttl_seconds(60);
  send(&Client::upsert, request);
  for (const Duration step : {seconds(-100'000), seconds(100'000)}) {
    for (const NodeId node : cluster_.nodes) cluster_.simulation.step_wall_clock(node, step);
    put({{"b", "2"}});
    wait(seconds(25));
    EXPECT_EQ(get("a"), "1");
  }
  wait(seconds(11));
  EXPECT_EQ(get("a"), "NOT_FOUND");
}

}  // namespace
}  // namespace plumbline::partition
