#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/client/backup.h"
#include "nodes/storage/states.h"
#include "tests/nodes/partition/store.h"

namespace plumbline::partition {
namespace {

// R-mkv-3, R-mkv-4, R-mkv-5, R-mkv-6
TEST_F(Partitions, ValuesOutliveTheirPartitionUnlessPurged) {
  start();
  put({{"a", "1"}, {"n", "2"}, {"z", "3"}});
  EXPECT_EQ(control("RmPart", mkv::RmPartRequest()), GrpcCode::kInvalidArgument);
  EXPECT_EQ(control("RmPart", about<mkv::RmPartRequest>(9)), GrpcCode::kNotFound);
  EXPECT_EQ(control("RmPart", about<mkv::RmPartRequest>(2)), GrpcCode::kOk);
  EXPECT_EQ(get("n"), "BAD_NODE");
  EXPECT_EQ(send(&Client::upsert, items({{"a", "4"}, {"n", "4"}})).fate, Outcome::Fate::kFailed);
  EXPECT_EQ(add(0, {"l", "p"}), GrpcCode::kAlreadyExists);
  EXPECT_EQ(add(1, {"m", "p"}), GrpcCode::kAlreadyExists);
  EXPECT_EQ(add(0, {"q", "p"}), GrpcCode::kInvalidArgument);
  EXPECT_EQ(add(0, {"m", "p"}, {"sanitiser:x"}), GrpcCode::kInvalidArgument);
  EXPECT_EQ(ranges(), "1[,m) ");
  EXPECT_EQ(add(70, {"n", "p"}), GrpcCode::kOk);
  EXPECT_EQ(get("n"), "2");
  EXPECT_EQ(get("p"), "BAD_NODE");

  mkv::RmPartRequest purge;
  purge.set_purge(true);
  placement::set_range(purge, {"c", "q"});
  EXPECT_EQ(control("RmPart", purge), GrpcCode::kInvalidArgument);
  purge.set_start("m");
  EXPECT_EQ(control("RmPart", purge), GrpcCode::kOk);
  EXPECT_EQ(add(0, {"m", ""}), GrpcCode::kOk);
  EXPECT_EQ(ranges(), "1[,m) 71[m,) ");
  EXPECT_EQ(get("a") + get("n") + get("z"), "1NOT_FOUND3");
}

// R-mkv-19, R-mkv-26, R-mkv-27, R-mkv-28
TEST_F(Partitions, NoWriteFailsWhileItsPartitionSplitsMovesAndMerges) {
  start();
  cluster_.simulation.step_wall_clock(leader_of("z"), seconds(1000));
  int writes = 0;
  bool stop = false;
  const auto ended = cluster_.start_client([&](Yield& yield, World& world) {
    Client client(world, client_options());
    for (std::uint64_t etag = 0; !stop; ++writes) {
      const Outcome added =
          client.txn(yield, call_of("add", "z", "1"), world.clock.now() + seconds(2));
      ASSERT_GT(added.response.etag(), etag) << added.detail;
      etag = added.response.etag();
    }
  });
  EXPECT_EQ(split(2, "m"), GrpcCode::kInvalidArgument);
  EXPECT_EQ(split(2, "t"), GrpcCode::kOk);
  EXPECT_EQ(ranges(), "1[,m) 2[m,t) 3[t,) ");
  EXPECT_EQ(move(3, {4, 9}), GrpcCode::kInvalidArgument);
  EXPECT_EQ(move(3, {4}), GrpcCode::kOk);
  wait(milliseconds(100));
  const mkv::Response forwarded = get_at(NodeId(1), "z");
  EXPECT_EQ(forwarded.status(), mkv::SUCCESS);
  EXPECT_EQ(forwarded.partition().state(), mkv::PROXY);
  EXPECT_EQ(merge(3), GrpcCode::kInvalidArgument);
  EXPECT_EQ(merge(2), GrpcCode::kOk);
  EXPECT_EQ(move(2, {2, 3, 4}), GrpcCode::kOk);
  stop = true;
  wait(seconds(61));
  EXPECT_TRUE(*ended);
  EXPECT_EQ(get_at(NodeId(1), "z").partition().state(), mkv::RETIRED);
  EXPECT_EQ(ranges(), "1[,m) 2[m,) ");
  EXPECT_EQ(get("z"), std::to_string(writes));
}

// R-mkv-27
TEST_F(Partitions, ChangesThatNeedADeadNodeAreGivenUp) {
  start();
  ASSERT_EQ(move(1, {1, 2, 4}), GrpcCode::kOk);
  cluster_.simulation.kill(NodeId(4));
  EXPECT_EQ(move(2, {1, 2, 4}), GrpcCode::kAborted);
  ASSERT_EQ(split(1, "c"), GrpcCode::kOk);
  EXPECT_EQ(merge(1), GrpcCode::kAborted);
  put({{"a", "1"}, {"d", "1"}, {"z", "1"}});
  EXPECT_EQ(ranges(), "1[,c) 3[c,m) 2[m,) ");
}

// R-mkv-14
TEST_F(Partitions, TheRegistryResumesAMergeAfterALossOfPower) {
  start();
  put({{"a", "1"}, {"z", "2"}});
  begin_call(NodeId(1), "ControlPlane/Merge", about<mkv::MergeRequest>(1));
  const auto& node = static_cast<const Node&>(cluster_.replica(NodeId(1)));
  const GroupId source(node.registry().find("z")->shape().group());
  cluster_.simulation.run_until(
      [&] { return node.parts().find(source)->shape().frozen_for() != 0; });
  lose_power();
  EXPECT_EQ(get("a") + get("z"), "12");
  EXPECT_EQ(ranges(), "1[,) ");
}

// R-mkv-9, R-mkv-10
TEST_F(Partitions, EachServiceHasItsOwnRateAndOnlyControlNeedsTheToken) {
  options_.control_rate = {.burst = 2, .per_second = 1};
  options_.data_rate = {.burst = 20, .per_second = 1};
  options_.gateway = true;
  start();
  const std::string token = std::exchange(token_, "wrong");
  EXPECT_EQ(merge(1), GrpcCode::kUnauthenticated);
  EXPECT_EQ(end_call(begin_call(NodeId(1), "Peer/Call", mkv::Call())).status.code,
            GrpcCode::kUnauthenticated);
  put({{"a", "1"}});
  token_ = token;
  const auto flood = [this](const char* method, const Message& request) {
    std::vector<std::shared_ptr<std::optional<http2::Reply>>> calls(30);
    for (auto& call : calls) call = begin_call(NodeId(1), method, request);
    return std::count_if(calls.begin(), calls.end(), [this](const auto& call) {
      return end_call(call).status.code == GrpcCode::kResourceExhausted;
    });
  };
  EXPECT_EQ(flood("ControlPlane/ListPart", mkv::ListPartRequest()), 28);
  EXPECT_EQ(flood("DataPlane/Txn", call_of("add", "b", "1")), 10);
  wait(seconds(1));
  EXPECT_EQ(ranges(), "1[,m) 2[m,) ");
  EXPECT_EQ(get("b"), "20");
}

// R-mkv-7, R-mkv-8
TEST_F(Partitions, ASnapshotAppearsLaterWithTheStateOfItsCall) {
  start();
  std::map<Bytes, Bytes> values;
  for (int i = 0; i < 3000; ++i) values["a" + std::to_string(i)] = "before";
  put(values);
  auto request = about<mkv::SnapshotRequest>(1);
  request.set_path("../up");
  EXPECT_EQ(control("Snapshot", request), GrpcCode::kInvalidArgument);
  request.set_path("first");
  const auto at = ask<mkv::Position>(NodeId(2), "ControlPlane/Snapshot", request);
  const auto file = [&](const std::string& name) {
    return storage::read_file(*cluster_.simulation.current_image(NodeId(at.node())),
                              "exports/first/" + name);
  };
  EXPECT_FALSE(file(kRowsFile).ok());
  put({{"a999", "after"}});
  wait(seconds(1));
  lose_power();
  EXPECT_EQ(parse_manifest(*file(kManifestFile))->position, at.position());
  const Bytes rows = *file(kRowsFile);
  EXPECT_EQ(std::count(rows.begin(), rows.end(), '\n'), 3000);
  EXPECT_EQ(rows.find("after"), rows.npos);
  EXPECT_EQ(end_call(begin_call(NodeId(2), "ControlPlane/Snapshot", request)).status.code,
            GrpcCode::kInvalidArgument);
}

TEST_F(Partitions, ANewPartitionAvoidsANodeThatIsDown) {
  start();
  cluster_.simulation.power_loss(NodeId(4));
  wait(seconds(2));
  ASSERT_EQ(control("RmPart", about<mkv::RmPartRequest>(2)), GrpcCode::kOk);
  EXPECT_EQ(add(5, {"m", ""}), GrpcCode::kOk);
}

class PartitionsWithACutLink : public Partitions {
 protected:
  // Only the first of the other nodes has partition 1.
  void SetUp() override {
    options_.has_planner = false;
    start();
    driver_ = cluster_.elect();
    others_ = cluster_.nodes;
    std::erase(others_, driver_);
    ASSERT_EQ(move(1, {others_[0].value}), GrpcCode::kOk);
  }

  GrpcCode change_with_cut(NodeId cut_off, const std::string& method, const Message& request) {
    cluster_.simulation.set_link(others_[0], cut_off, {.blocked = true});
    cluster_.simulation.set_link(cut_off, others_[0], {.blocked = true});
    return end_call(begin_call(others_[2], "ControlPlane/" + method, request)).status.code;
  }

  NodeId driver_;
  std::vector<NodeId> others_;
};

TEST_F(PartitionsWithACutLink, AStepReachesItsLeaderThroughAThirdNode) {
  auto request = about<mkv::SplitRequest>(1);
  request.add_keys("c");
  EXPECT_EQ(change_with_cut(driver_, "Split", request), GrpcCode::kOk);
}

TEST_F(PartitionsWithACutLink, AMoveIsGivenUpIfItsLeaderCannotReachTheNewNode) {
  auto request = about<mkv::MoveRequest>(1);
  request.add_nodes(others_[1].value);
  EXPECT_EQ(change_with_cut(others_[1], "Move", request), GrpcCode::kAborted);
}

TEST_F(PartitionsWithACutLink, AnotherLeaderMakesTheNextAttemptOfAMove) {
  ASSERT_EQ(move(1, {others_[0].value, others_[2].value}), GrpcCode::kOk);
  auto request = about<mkv::MoveRequest>(1);
  for (const NodeId node : others_) request.add_nodes(node.value);
  EXPECT_EQ(change_with_cut(others_[1], "Move", request), GrpcCode::kAborted);
  EXPECT_EQ(change_with_cut(others_[1], "Move", request), GrpcCode::kOk);
}

}  // namespace

}  // namespace plumbline::partition
