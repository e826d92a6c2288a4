#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include <limits>
#include "nodes/replica/hosted_groups.h"
#include "tests/nodes/partition/store.h"

namespace plumbline::partition {
namespace {

// R-mkv-1, R-mkv-16, R-mkv-30
TEST_F(Partitions, AClientOfAnyNodeWritesByEtag) {
  start();
  for (const Bytes key : {"a", "m", "z"}) {
    mkv::UpsertRequest next = items({{key, "1"}});
    next.mutable_items(0)->set_etag(0);
    const mkv::Response stored = send(&Client::upsert, next).response;
    EXPECT_EQ(send(&Client::get, key).response.etag(), stored.etag());
    next.mutable_items(0)->set_value("2");
    EXPECT_EQ(send(&Client::upsert, next).response.status(), mkv::CONFLICT);
    next.mutable_items(0)->set_etag(stored.etag());
    EXPECT_EQ(send(&Client::upsert, next).response.status(), mkv::SUCCESS);
    EXPECT_EQ(send(&Client::upsert, next).response.status(), mkv::CONFLICT);
    EXPECT_EQ(get(key), "2");
    mkv::RemoveRequest remove;
    remove.set_key(key);
    EXPECT_EQ(send(&Client::remove, remove).response.status(), mkv::SUCCESS);
    EXPECT_EQ(send(&Client::remove, remove).response.status(), mkv::NOT_FOUND);
    EXPECT_EQ(get(key), "NOT_FOUND");
  }
}

// R-mkv-30
TEST_F(Partitions, AnExpiredValueStaysAwayWhenClocksGoBack) {
  start();
  for (const NodeId node : cluster_.nodes) cluster_.simulation.step_wall_clock(node, seconds(100));
  mkv::UpsertRequest request = items({{"a", "brief"}, {"b", "lasting"}});
  request.mutable_items(0)->set_ttl_seconds(1.75);
  send(&Client::upsert, request);
  wait(milliseconds(1500));
  EXPECT_EQ(get("a"), "brief");
  wait(milliseconds(300));
  EXPECT_EQ(get("a"), "NOT_FOUND");
  for (const NodeId node : cluster_.nodes) cluster_.simulation.step_wall_clock(node, seconds(-100));
  lose_power();
  EXPECT_EQ(get("a"), "NOT_FOUND");
  EXPECT_EQ(get("b"), "lasting");
}

// R-mkv-15
TEST_F(Partitions, ANodeThatDoesNotLeadAnswersWithTheNewerRange) {
  start();
  ASSERT_EQ(split(2, "t"), GrpcCode::kOk);
  const NodeId leader = leader_of("z");
  for (const NodeId node : cluster_.nodes) {
    if (node == leader) continue;
    const mkv::Response refused = ask(node, "DataPlane/Upsert", items({{"z", "1"}}));
    EXPECT_EQ(refused.status(), mkv::BAD_NODE);
    EXPECT_EQ(refused.partition().start(), "t");
    EXPECT_EQ(refused.partition().nodes_size(), 3);
    EXPECT_EQ(refused.partition().leader(), node == NodeId(4) ? 0 : leader.value);
  }
  EXPECT_EQ(get("z"), "NOT_FOUND");
}

// R-mkv-29
TEST_F(Partitions, EachGatewayAnswersAsTheLeaderDoes) {
  options_.gateway = true;
  start();
  EXPECT_EQ(ask(NodeId(4), "DataPlane/Upsert", items({{"a", "1"}, {"z", "2"}})).status(),
            mkv::SUCCESS);
  EXPECT_EQ(get("z"), "2");
  for (const Bytes key : {"a", "b", "z"}) {
    for (const NodeId node : cluster_.nodes)
      EXPECT_EQ(get_at(node, key).SerializeAsString(),
                send(&Client::get, key).response.SerializeAsString());
  }
}

TEST_F(Partitions, AForwardedReadLeavesAFrozenLeader) {
  options_.gateway = true;
  start();
  put({{"a", "1"}});
  const auto all = ask<mkv::Partitions>(NodeId(1), "ControlPlane/ListPart", mkv::ListPartRequest());
  const NodeId leader(all.partitions(0).leader());
  cluster_.simulation.pause(leader);
  EXPECT_EQ(shown(get_at(NodeId(leader.value % 3 + 1), "a")), "1");
}

// R-mkv-2
TEST_F(Partitions, ABatchIsStoredAsAWholeOrRefused) {
  start();
  constexpr std::size_t kLimit = 1'048'576;
  mkv::UpsertRequest full = items({{"a", "1"}, {"z", ""}});
  Bytes& value = *full.mutable_items(1)->mutable_value();
  value.assign(kLimit - full.ByteSizeLong() - 5, 'x');
  ASSERT_EQ(full.ByteSizeLong(), kLimit + 1);
  EXPECT_TRUE(send(&Client::upsert, full).is_invalid);
  EXPECT_EQ(get("a"), "NOT_FOUND");
  value.pop_back();
  EXPECT_EQ(send(&Client::upsert, full).response.status(), mkv::SUCCESS);
  EXPECT_EQ(get("z").size(), value.size());

  mkv::UpsertRequest bad = items({{"a", "2"}, {"z", "2"}});
  bad.mutable_items(1)->set_etag(1);
  EXPECT_EQ(send(&Client::upsert, bad).response.status(), mkv::CONFLICT);
  for (const double ttl : {-1.0, 1e30, std::numeric_limits<double>::quiet_NaN()}) {
    bad.mutable_items(1)->set_ttl_seconds(ttl);
    EXPECT_TRUE(send(&Client::upsert, bad).is_invalid);
  }
  for (const Bytes& key : {Bytes(), Bytes("a"), Bytes(4097, 'k')}) {
    bad.mutable_items(1)->Clear();
    bad.mutable_items(1)->set_key(key);
    EXPECT_TRUE(send(&Client::upsert, bad).is_invalid);
  }
  EXPECT_TRUE(send(&Client::upsert, items({})).is_invalid);
  EXPECT_TRUE(send(&Client::txn, call_of("unknown", "a", "")).is_invalid);
  EXPECT_EQ(get("a"), "1");
}

TEST_F(Partitions, ATransactionWithTooLongResultsHasNoEffect) {
  start();
  put({{"b", Bytes(900'000, 'x')}});
  put({{"z", Bytes(900'000, 'x')}});
  for (const Bytes keys : {"bbbb", "bbzz"}) {
    mkv::TxnRequest request = call_of("add", "a", "1");
    for (const char key : keys) {
      mkv::Operation& read = *request.add_operations();
      read.set_kind(mkv::Operation::GET);
      read.set_key(Bytes(1, key));
    }
    EXPECT_TRUE(send(&Client::txn, request).is_invalid) << keys;
  }
  EXPECT_EQ(get("a"), "NOT_FOUND");
}

TEST_F(Partitions, AScanStopsBeforeALockAndThenWaitsForIt) {
  start();
  put({{"a", "1"}, {"b", "1"}, {"c", "1"}});
  ASSERT_EQ(move(2, {4}), GrpcCode::kOk);
  const NodeId leader = leader_of("a");
  cluster_.simulation.pause(NodeId(4));
  begin_call(leader, "DataPlane/Upsert", items({{"b", "2"}, {"z", "2"}}));
  wait(milliseconds(50));
  mkv::ScanRequest request;
  request.set_max_count(9);
  EXPECT_EQ(ask(leader, "DataPlane/Scan", request).rows_size(), 1);
  request.set_start("b");
  const auto waiting = begin_call(leader, "DataPlane/Scan", request);
  wait(milliseconds(50));
  cluster_.simulation.resume(NodeId(4));
  mkv::Response page;
  ASSERT_TRUE(page.ParseFromString(end_call(waiting).message));
  ASSERT_EQ(page.rows_size(), 2);
  EXPECT_EQ(page.rows(0).value(), "2");
}

// R-mkv-32
TEST_F(Partitions, PagesOfAScanContinueInTheNextPartition) {
  start();
  put({{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}, {"m", ""}, {"x", ""}});
  mkv::ScanRequest request;
  placement::set_range(request, {"b", "x"});
  EXPECT_TRUE(send(&Client::scan, request).is_invalid);
  request.set_max_count(2);
  Bytes keys;
  while (!request.start().empty()) {
    const mkv::Response page = send(&Client::scan, request).response;
    EXPECT_LE(page.rows_size(), 2);
    for (const mkv::Row& row : page.rows()) keys += row.key();
    request.set_start(page.next());
  }
  EXPECT_EQ(keys, "bcdm");
  request.set_start("y");
  EXPECT_TRUE(send(&Client::scan, request).is_invalid);
}

// R-mkv-11, R-mkv-22, R-mkv-31
TEST_F(Partitions, SlowStagesKeepTheOrderAndAFullQueueRefuses) {
  std::map<Bytes, fiber::Event> gates;
  options_.stage_kinds["gate"] = [&gates](std::string_view) {
    return pipeline::Stage([&gates](Yield& yield, mkv::Operation& write) {
      gates[write.value()].wait(yield);
      return Status();
    });
  };
  options_.stages = {"gate"};
  options_.queue_max = 3;
  start();
  const NodeId leader = leader_of("a");
  for (const Bytes digit : {"1", "2", "3"}) {
    begin_call(leader, "DataPlane/Txn", call_of("append", "a", digit));
    wait(milliseconds(50));
  }
  EXPECT_EQ(end_call(begin_call(leader, "DataPlane/Txn", call_of("append", "a", "4"))).status.code,
            GrpcCode::kResourceExhausted);
  EXPECT_EQ(get("z"), "NOT_FOUND");
  for (const Bytes digit : {"4", "3", "2", "1"}) {
    gates[digit].set();
    wait(milliseconds(50));
  }
  EXPECT_EQ(get("a"), "123");
}

// R-mkv-17, R-mkv-18, R-mkv-20
TEST_F(Partitions, TheBinlogHasWhatTheStagesLetPass) {
  options_.stages = {"filter:b",        "enricher:pin=1", "sanitizer:pin",
                     "enricher:site=x", "timestamp",      "binlog:2"};
  start();
  put({{"c", "{}"}});
  put({{"d", "{}"}});
  EXPECT_TRUE(send(&Client::upsert, items({{"a", "{}"}, {"bad", "{}"}})).is_invalid);
  EXPECT_TRUE(send(&Client::upsert, items({{"a", "pin=7"}})).is_invalid);
  const std::uint64_t etag = put({{"a", R"({"pin":7,"n":1})"}});
  lose_power();
  EXPECT_EQ(get("a"), R"({"n":1,"site":"x"})");
  mkv::BinlogRequest request;
  request.set_partition(1);
  const mkv::Response log = send(&Client::binlog, request).response;
  ASSERT_EQ(log.changes_size(), 2);
  EXPECT_EQ(log.changes(1).position(), log.changes(0).position() + 1);
  EXPECT_EQ(log.changes(1).timestamp(), etag);
  EXPECT_EQ(log.changes(1).rows(0).value(), get("a"));
  request.set_position(log.changes(0).position() - 1);
  EXPECT_TRUE(send(&Client::binlog, request).is_invalid);
}

// R-mkv-13
TEST_F(Partitions, EachOfManyTakesAHundredWritesASecond) {
  options_.split_at.clear();
  for (char key = 'b'; key < 'l'; ++key) options_.split_at.emplace_back(1, key);
  start();
  for (const Bytes& key : options_.split_at) {
    cluster_.start_client([this, key](Yield& yield, World& world) {
      Client client(world, client_options());
      const Instant end = world.clock.now() + seconds(1);
      for (int i = 0; i < 100 && world.clock.now() < end; ++i)
        client.txn(yield, call_of("add", key, "1"), end);
    });
  }
  wait(seconds(1));
  for (const Bytes& key : options_.split_at) EXPECT_EQ(get(key), "100");
}

TEST_F(Partitions, AfterARestartOneThatIsAskedForElectsBeforeTheOthers) {
  constexpr std::uint32_t kPartitions = 1200;
  options_.split_at.clear();
  for (std::uint32_t i = 1; i < kPartitions; ++i)
    options_.split_at.push_back("k" + std::to_string(1000 + i));
  start();
  put({{"z", "last"}});
  for (const NodeId node : cluster_.nodes) {
    cluster_.simulation.power_loss(node);
    cluster_.simulation.start(node);
    cluster_.simulation.set_processor(node, 4);
  }
  EXPECT_EQ(get("z"), "last");
  std::uint32_t led = 0;
  const replica::HostedGroups& hosted = *cluster_.replica(NodeId(1)).hosted();
  for (const GroupId id : hosted.running()) led += hosted.group(id)->core()->leader() ? 1 : 0;
  EXPECT_LT(led, kPartitions / 2);
}

}  // namespace

}  // namespace plumbline::partition
