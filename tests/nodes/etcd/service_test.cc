// Clients of etcd and of the map, and three simulated nodes.
#include "nodes/etcd/service.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/etcd/node.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;
using replica::test::Cluster;

// Flushes and compacts after a few writes.
constexpr storage::EngineOptions kSmallEngine{
    .flush_bytes = 2 << 10, .cache_bytes = 16 << 10, .table_bytes = 8 << 10};

// All tests run with the records in memory, and in a storage engine.
class EtcdService : public ::testing::TestWithParam<std::optional<storage::EngineOptions>> {
 protected:
  // One call of one server, over a connection of its own.
  GrpcStatus call(NodeId server, const std::string& method, const Bytes& request, Bytes& response) {
    http2::Reply reply;
    cluster_.run_client([&, address = cluster_.server(server).address](Yield& yield, World& world) {
      http2::Client client(world, address);
      reply = client.call(yield, "/etcdserverpb." + method, request,
                          {.deadline = world.clock.now() + time_limit_});
    });
    response = std::move(reply.message);
    return reply.status;
  }
  template <class Response, class Request>
  Response call(NodeId server, const std::string& method, const Request& request) {
    Bytes bytes;
    const GrpcStatus status = call(server, method, request.SerializeAsString(), bytes);
    EXPECT_TRUE(status.ok()) << status.message;
    Response response;
    EXPECT_TRUE(response.ParseFromString(bytes));
    return response;
  }
  template <class Request>
  GrpcStatus refusal(NodeId server, const std::string& method, const Request& request) {
    Bytes none;
    const GrpcStatus status = call(server, method, request.SerializeAsString(), none);
    EXPECT_EQ(none, "");
    return status;
  }

  pb::PutResponse put(const Bytes& key, const Bytes& value, NodeId server = {}) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return call<pb::PutResponse>(server ? server : leader_, "KV/Put", request);
  }
  pb::RangeResponse get(NodeId server, const Bytes& key, const Bytes& end = "",
                        bool serializable = false) {
    pb::RangeRequest request;
    request.set_key(key);
    request.set_range_end(end);
    request.set_serializable(serializable);
    return call<pb::RangeResponse>(server, "KV/Range", request);
  }

  Cluster cluster_{
      {.tune =
           [](replica::ReplicaOptions& options) {
             options.snapshot_log_entries = 20;
             options.raft.trailing_entries = 4;
           },
       .make =
           [engine = GetParam()](World& world, std::vector<replica::ReplicaOptions> groups) {
             return std::make_unique<Node>(world, std::move(groups.front()),
                                           Options{.engine = engine});
           }}};
  NodeId leader_ = test::elect(cluster_);
  Duration time_limit_ = seconds(10);  // of each call
};

// R-etcd-11, R-etcd-12, R-etcd-14, R-etcd-21
TEST_P(EtcdService, StoresAKeyThatEachMemberReturns) {
  const pb::PutResponse stored = put("k", "v");
  EXPECT_EQ(stored.header().cluster_id(), 1U);
  EXPECT_EQ(stored.header().member_id(), leader_.value);
  EXPECT_EQ(stored.header().revision(), 2);
  EXPECT_EQ(stored.header().raft_term(), cluster_.replica(leader_).core()->term().value);
  EXPECT_FALSE(stored.has_prev_kv());
  for (const NodeId node : cluster_.nodes) {
    const pb::RangeResponse found = get(node, "k");
    EXPECT_EQ(found.header().member_id(), node.value);
    ASSERT_EQ(found.kvs_size(), 1) << node.value;
    EXPECT_EQ(found.kvs(0).value(), "v");
    EXPECT_EQ(found.kvs(0).create_revision(), 2);
    EXPECT_EQ(found.kvs(0).mod_revision(), 2);
    EXPECT_EQ(found.kvs(0).version(), 1);
    EXPECT_EQ(found.count(), 1);
    EXPECT_EQ(get(node, "absent").kvs_size(), 0);
  }
}

TEST_P(EtcdService, ExecutesATransactionWithAllOperations) {
  put("a", "1");
  pb::TxnRequest txn;
  pb::Compare& compare = *txn.add_compare();
  compare.set_key("a");
  compare.set_target(pb::Compare::VALUE);
  compare.set_value("1");
  pb::Compare& absent = *txn.add_compare();
  absent.set_key("b");
  absent.set_target(pb::Compare::CREATE);
  absent.set_result(pb::Compare::LESS);
  absent.set_create_revision(1);
  txn.add_success()->mutable_request_put()->set_key("b");
  txn.add_success()->mutable_request_range()->set_key("b");
  txn.add_success()->mutable_request_delete_range()->set_key("a");
  txn.mutable_success(2)->mutable_request_delete_range()->set_prev_kv(true);
  txn.add_success()->mutable_request_txn();
  const auto done = call<pb::TxnResponse>(leader_, "KV/Txn", txn);
  EXPECT_TRUE(done.succeeded());
  EXPECT_EQ(done.header().revision(), 3);
  ASSERT_EQ(done.responses_size(), 4);
  EXPECT_EQ(done.responses(0).response_put().header().revision(), 3);
  EXPECT_EQ(done.responses(1).response_range().kvs(0).key(), "b");
  EXPECT_EQ(done.responses(2).response_delete_range().prev_kvs(0).value(), "1");
  EXPECT_TRUE(done.responses(3).response_txn().succeeded());
  txn.clear_compare();
  txn.clear_success();
  txn.add_success()->mutable_request_range()->set_key("b");
  const auto read = call<pb::TxnResponse>(cluster_.followers().front(), "KV/Txn", txn);
  EXPECT_EQ(read.responses(0).response_range().count(), 1) << "any member answers it";
}

// R-etcd-20, R-raft-23
TEST_P(EtcdService, RefusesWithTheErrorsOfEtcd) {
  const LogIndex last = cluster_.last_index(leader_);
  pb::PutRequest put;
  EXPECT_EQ(refusal(leader_, "KV/Put", put),
            (GrpcStatus{GrpcCode::kInvalidArgument, "etcdserver: key is not provided"}));
  put.set_key("k");
  put.set_value(Bytes(3 << 19, 'v'));
  EXPECT_EQ(refusal(leader_, "KV/Put", put),
            (GrpcStatus{GrpcCode::kInvalidArgument, "etcdserver: request is too large"}));
  pb::TxnRequest txn;
  for (int i = 0; i < 129; ++i) txn.add_success()->mutable_request_range()->set_key("k");
  EXPECT_EQ(
      refusal(leader_, "KV/Txn", txn),
      (GrpcStatus{GrpcCode::kInvalidArgument, "etcdserver: too many operations in txn request"}));
  Bytes none;
  EXPECT_EQ(call(leader_, "KV/Txn", "\xff\xff", none).code, GrpcCode::kInternal);
  EXPECT_EQ(call(leader_, "Auth/AuthEnable", "", none).code, GrpcCode::kUnimplemented);
  EXPECT_EQ(cluster_.last_index(leader_), last) << "nothing was logged";

  pb::CompactionRequest compact;
  compact.set_revision(7);
  EXPECT_EQ(refusal(leader_, "KV/Compact", compact),
            (GrpcStatus{GrpcCode::kOutOfRange,
                        "etcdserver: mvcc: required revision is a future revision"}));
  pb::RangeRequest range;
  range.set_key("k");
  range.set_revision(7);
  EXPECT_EQ(refusal(leader_, "KV/Range", range).code, GrpcCode::kOutOfRange);
}

// R-etcd-19
TEST_P(EtcdService, Compacts) {
  put("k", "1");
  put("k", "2");
  pb::CompactionRequest compact;
  compact.set_revision(3);
  EXPECT_EQ(call<pb::CompactionResponse>(leader_, "KV/Compact", compact).header().revision(), 3);
  pb::RangeRequest range;
  range.set_key("k");
  range.set_revision(2);
  for (const NodeId node : cluster_.nodes) {
    EXPECT_EQ(refusal(node, "KV/Range", range),
              (GrpcStatus{GrpcCode::kOutOfRange,
                          "etcdserver: mvcc: required revision has been compacted"}));
  }
}

// R-raft-15
TEST_P(EtcdService, EachMemberTakesCommandsAndHasThenAppliedThem) {
  std::int64_t revision = 1;
  for (const NodeId node : cluster_.nodes) {
    const Bytes key = std::to_string(node.value);
    const pb::PutResponse stored = put(key, "v", node);
    EXPECT_EQ(stored.header().member_id(), node.value);
    EXPECT_EQ(stored.header().revision(), ++revision);
    EXPECT_EQ(get(node, key, "", true).kvs_size(), 1) << "without asking the leader";
    pb::PutRequest refused;
    refused.set_key("absent");
    refused.set_ignore_value(true);
    EXPECT_EQ(refusal(node, "KV/Put", refused),
              (GrpcStatus{GrpcCode::kInvalidArgument, "etcdserver: key not found"}));
  }
}

TEST_P(EtcdService, CommandsThatAFollowerForwardsTogetherGetTheirOwnAnswers) {
  constexpr int kCalls = 40;  // more than one message to the leader takes
  std::set<std::int64_t> revisions;
  cluster_.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_.server(cluster_.followers().front()).address);
    std::vector<http2::ClientCall> calls;
    for (int i = 0; i < kCalls; ++i) {
      pb::PutRequest request;
      request.set_key(std::to_string(i));
      request.set_value(Bytes(20'000, 'v'));
      calls.push_back(client.begin(yield, "/etcdserverpb.KV/Put"));
      calls.back().write(yield, request.SerializeAsString());
      calls.back().finish_writing();
    }
    for (http2::ClientCall& call : calls) {
      pb::PutResponse response;
      response.ParseFromString(call.read(yield).value_or(""));
      revisions.insert(response.header().revision());
    }
  });
  EXPECT_EQ(revisions.size(), kCalls);
  EXPECT_EQ(*revisions.begin(), 2);
  EXPECT_EQ(*revisions.rbegin(), 1 + kCalls);
}

TEST_P(EtcdService, AFollowerAnswersBeforeTheNextHeartbeat) {
  constexpr int kCalls = 10;
  Duration taken;
  cluster_.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_.server(cluster_.followers().front()).address);
    pb::PutRequest request;
    request.set_key("k");
    const Instant begun = world.clock.now();
    for (int i = 0; i < kCalls; ++i) {
      client.call(yield, "/etcdserverpb.KV/Put", request.SerializeAsString());
    }
    taken = world.clock.now() - begun;
  });
  EXPECT_LT(taken / kCalls, raft::Options().heartbeat_interval / 4);
}

// R-raft-20
TEST_P(EtcdService, ACommandWaitsForTheNextLeader) {
  const NodeId other = cluster_.followers().front();
  cluster_.simulation.kill(leader_);
  EXPECT_EQ(put("k", "v", other).header().revision(), 2);
}

// R-raft-24
TEST_P(EtcdService, AForwardedCommandWithoutAnAnswerIsUnknown) {
  const NodeId other = cluster_.followers().front();
  GrpcStatus status;
  const auto done = cluster_.start_client([&](Yield& yield, World& world) {
    http2::Client client(world, cluster_.server(other).address);
    pb::PutRequest request;
    request.set_key("k");
    status = client.call(yield, "/etcdserverpb.KV/Put", request.SerializeAsString(), {}).status;
  });
  const LogIndex last = cluster_.last_index(leader_);
  cluster_.simulation.run_until([&] { return cluster_.last_index(leader_) > last; },
                                cluster_.simulation.now() + seconds(1));
  cluster_.isolate(leader_);
  cluster_.simulation.run_until([&] { return *done; }, cluster_.simulation.now() + seconds(10));
  EXPECT_EQ(status, (GrpcStatus{GrpcCode::kUnavailable,
                                "etcdserver: request timed out, possibly due to previous leader "
                                "failure"}));
}

TEST_P(EtcdService, ListsItsMembers) {
  pb::MemberListRequest request;
  request.set_linearizable(true);
  for (const NodeId node : cluster_.nodes) {
    const auto list = call<pb::MemberListResponse>(node, "Cluster/MemberList", request);
    ASSERT_EQ(list.members_size(), 3);
    for (int i = 0; i < 3; ++i) {
      const pb::Member& member = list.members(i);
      const Address client = cluster_.server(NodeId(member.id())).address;
      EXPECT_EQ(member.id(), i + 1);
      EXPECT_EQ(member.name(), "n" + std::to_string(i + 1));
      ASSERT_EQ(member.clienturls_size(), 1);
      EXPECT_EQ(member.clienturls(0), "http://" + text_of(client));
      EXPECT_FALSE(member.islearner());
    }
  }
}

// R-raft-2, R-raft-24
TEST_P(EtcdService, WithoutAMajorityOnlySerializableReadsSucceed) {
  time_limit_ = seconds(1);
  for (const NodeId node : cluster_.followers()) cluster_.simulation.kill(node);
  pb::PutRequest put;
  put.set_key("k");
  EXPECT_EQ(refusal(leader_, "KV/Put", put).code, GrpcCode::kUnavailable);
  pb::RangeRequest range;
  range.set_key("k");
  EXPECT_EQ(refusal(leader_, "KV/Range", range).code, GrpcCode::kUnavailable)
      << "the reason, before the time limit has passed";
  pb::TxnRequest only_compares;
  only_compares.add_compare()->set_key("k");
  EXPECT_EQ(refusal(leader_, "KV/Txn", only_compares).code, GrpcCode::kUnavailable);
  range.set_serializable(true);
  EXPECT_EQ(call<pb::RangeResponse>(leader_, "KV/Range", range).count(), 0);
}

TEST_P(EtcdService, ARestartedMemberShowsNothingOlderThanBefore) {
  put("k", "v");
  const std::vector<NodeId> others = cluster_.followers();
  for (const NodeId node : others) cluster_.simulation.kill(node);
  cluster_.simulation.power_loss(leader_);
  cluster_.simulation.start(leader_);
  cluster_.simulation.run_for(seconds(1));
  time_limit_ = seconds(1);
  pb::RangeRequest range;
  range.set_key("k");
  range.set_serializable(true);
  EXPECT_EQ(refusal(leader_, "KV/Range", range).code, GrpcCode::kUnavailable);
  for (const NodeId node : others) cluster_.simulation.start(node);
  time_limit_ = seconds(10);
  EXPECT_EQ(get(leader_, "k", "", true).count(), 1);
}

TEST_P(EtcdService, TellsItsStatus) {
  put("k", Bytes(1000, 'v'));
  ASSERT_TRUE(cluster_.settle());
  for (const NodeId node : cluster_.nodes) {
    const auto status = call<pb::StatusResponse>(node, "Maintenance/Status", pb::StatusRequest());
    EXPECT_EQ(status.header().member_id(), node.value);
    EXPECT_EQ(status.leader(), leader_.value);
    EXPECT_EQ(status.version(), "3.6.0");
    EXPECT_GE(status.raftindex(), status.raftappliedindex());
    EXPECT_GT(status.raftappliedindex(), 0U);
    EXPECT_FALSE(status.islearner());
    EXPECT_GT(status.dbsize(), 1000);
    EXPECT_LT(status.dbsize(), 10'000);
  }
}

// The port tells the protocols apart. What one client writes, the other reads (R-raft-25).
TEST_P(EtcdService, ServesClientsOfTheMapToo) {
  put("k", "etcd");
  cluster_.call(
      [](Yield& yield, World& world, client::KvClient& map) {
        const Instant end = world.clock.now() + seconds(10);
        EXPECT_EQ(map.get(yield, "k", end).value, "etcd");
        EXPECT_EQ(map.append(yield, "k", "+map", end).fate, client::Fate::kOk);
        EXPECT_EQ(map.append(yield, "new", "x", end).fate, client::Fate::kOk);
        EXPECT_EQ(map.compare_and_swap(yield, "new", "y", "z", end).value, "x");
        EXPECT_EQ(map.compare_and_swap(yield, "new", "x", "z", end).fate, client::Fate::kOk);
        EXPECT_EQ(map.remove(yield, "new", end).fate, client::Fate::kOk);
        EXPECT_EQ(map.get(yield, "new", end).value, std::nullopt);
      },
      {.servers = cluster_.servers(), .session = true});
  const pb::RangeResponse found = get(leader_, "k");
  EXPECT_EQ(found.kvs(0).value(), "etcd+map");
  EXPECT_EQ(found.kvs(0).version(), 2);
}

// R-etcd-24: whatever each member has removed after a compaction, and however it got its state.
TEST_P(EtcdService, AllMembersHaveTheSameHashOfARevision) {
  const NodeId away = cluster_.followers().front();
  const auto hash = [&](NodeId node, std::int64_t revision) {
    pb::HashKVRequest request;
    request.set_revision(revision);
    return call<pb::HashKVResponse>(node, "Maintenance/HashKV", request).hash();
  };
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i % 7), std::to_string(i));
  cluster_.simulation.kill(away);
  pb::DeleteRangeRequest erase;
  erase.set_key("k3");
  call<pb::DeleteRangeResponse>(leader_, "KV/DeleteRange", erase);
  const std::uint32_t complete = hash(leader_, 30);
  pb::CompactionRequest compact;
  compact.set_revision(25);
  call<pb::CompactionResponse>(leader_, "KV/Compact", compact);
  const std::uint32_t compacted = hash(leader_, 30);
  EXPECT_NE(compacted, complete);
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i % 5), std::to_string(i));
  cluster_.simulation.start(away);
  ASSERT_TRUE(cluster_.settle());
  for (const NodeId node : cluster_.nodes) {
    EXPECT_EQ(hash(node, 30), compacted);
    EXPECT_EQ(hash(node, 0), hash(leader_, 0));
  }
  EXPECT_NE(hash(leader_, 0), compacted);
  EXPECT_NE(hash(leader_, 25), compacted) << "since etcd 3.5, the compacted revision has a hash";
  pb::HashKVRequest request;
  request.set_revision(24);
  EXPECT_EQ(refusal(leader_, "Maintenance/HashKV", request).code, GrpcCode::kOutOfRange);
}

// R-raft-18, R-raft-22; I11
TEST_P(EtcdService, KeepsItsHistoryThroughSnapshotsAndPowerLoss) {
  const NodeId away = cluster_.followers().front();
  put("k", "first");
  cluster_.simulation.kill(away);
  for (int i = 0; i < 60; ++i) put("k" + std::to_string(i % 7), std::to_string(i));
  cluster_.simulation.start(away);
  ASSERT_TRUE(cluster_.settle());
  EXPECT_GT(cluster_.replica(away).core()->base().index, LogIndex(20)) << "it was sent a snapshot";
  for (const NodeId node : cluster_.nodes) cluster_.simulation.power_loss(node);
  leader_ = cluster_.elect();
  pb::RangeRequest range;
  range.set_key("k");
  range.set_range_end("l");
  range.set_revision(2);
  for (const NodeId node : cluster_.nodes) {
    EXPECT_EQ(cluster_.replica(node).state().digest(), cluster_.replica(leader_).state().digest());
    const auto then = call<pb::RangeResponse>(node, "KV/Range", range);
    ASSERT_EQ(then.kvs_size(), 1);
    EXPECT_EQ(then.kvs(0).value(), "first");
    EXPECT_EQ(get(node, "k", "l").count(), 8);
  }
}

INSTANTIATE_TEST_SUITE_P(, EtcdService, ::testing::Values(std::nullopt, kSmallEngine),
                         [](const auto& engine) { return engine.param ? "OnDisk" : "InMemory"; });

}  // namespace
}  // namespace plumbline::etcd
