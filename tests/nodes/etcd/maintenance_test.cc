// Alarms, comparisons, compaction, snapshots and long responses, on three simulated nodes.
#include "nodes/etcd/maintenance/maintenance.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/http2/client.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/replica/first_log.h"
#include "nodes/world/memory_budget.h"
#include "tests/nodes/etcd/elect.h"
#include "tests/nodes/etcd/sealed.h"
#include "tests/nodes_replica/cluster.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;

const GrpcStatus kOverQuota{GrpcCode::kResourceExhausted,
                            "etcdserver: mvcc: database space exceeded"};

// It cannot be compressed.
Bytes noise(std::size_t bytes, std::uint64_t seed) {
  Bytes value;
  while (value.size() < bytes) append_number(value, combine(mix(seed), value.size()));
  return value.substr(0, bytes);
}

pb::RangeRequest every_key() {
  pb::RangeRequest range;
  range.set_key(Bytes(1, '\0'));
  range.set_range_end(Bytes(1, '\0'));
  return range;
}

struct MaintainedStore {
  using Prepare = std::function<void(World&, const replica::ReplicaOptions&)>;
  struct Called {
    GrpcStatus status;
    std::vector<Bytes> messages;
  };

  // `first_prepare` may write to the disk before a member starts.
  explicit MaintainedStore(const MaintenanceOptions& maintenance = {}, Prepare first_prepare = {},
                           std::uint32_t nodes = 3)
      : prepare(std::move(first_prepare)),
        cluster(
            {.nodes = nodes,
             .make =
                 [this, maintenance](World& world, std::vector<replica::ReplicaOptions> groups) {
                   if (prepare) prepare(world, groups.front());
                   Options options;
                   options.engine->flush_bytes = 32 << 10;
                   options.engine->table_bytes = 16 << 10;
                   options.maintenance = maintenance;
                   return std::make_unique<Node>(world, std::move(groups.front()), options);
                 }}),
        server(test::elect(cluster)) {}

  Called call(const std::string& method, const google::protobuf::MessageLite& request) {
    Called called;
    cluster.run_client([&](Yield& yield, World& world) {
      http2::Client client(world, cluster.server(server).address);
      http2::ClientCall open = client.begin(yield, "/etcdserverpb." + method);
      open.write(yield, request.SerializeAsString());
      open.finish_writing();
      while (auto message = open.read(yield)) called.messages.push_back(std::move(*message));
      called.status = open.wait_for_status(yield);
    });
    return called;
  }
  // All messages, merged.
  template <class Response>
  Response ask(const std::string& method, const google::protobuf::MessageLite& request) {
    const Called called = call(method, request);
    EXPECT_EQ(called.status.message, "") << method;
    Response response;
    for (const Bytes& message : called.messages) EXPECT_TRUE(response.MergeFromString(message));
    return response;
  }

  GrpcStatus put(const Bytes& key, const Bytes& value, std::int64_t lease = 0) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_lease(lease);
    return call("KV/Put", request).status;
  }
  void fill(int keys, std::size_t bytes) {
    for (int i = 0; i < keys; ++i) ASSERT_TRUE(put("k" + std::to_string(i), noise(bytes, i)).ok());
  }
  GrpcStatus erase_all() {
    pb::DeleteRangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    return call("KV/DeleteRange", request).status;
  }
  GrpcStatus grant(std::int64_t lease) {
    pb::LeaseGrantRequest request;
    request.set_id(lease);
    request.set_ttl(1000);
    return call("Lease/LeaseGrant", request).status;
  }
  void compact_and_defragment() {
    pb::CompactionRequest request;
    request.set_revision(mvcc::number_of(machine(server).revision()));
    ask<pb::CompactionResponse>("KV/Compact", request);
    ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  }
  pb::AlarmResponse change_alarm(pb::AlarmRequest::AlarmAction action, const Alarm& alarm) {
    pb::AlarmRequest request;
    request.set_action(action);
    request.set_alarm(alarm.type);
    request.set_memberid(alarm.member);
    return ask<pb::AlarmResponse>("Maintenance/Alarm", request);
  }
  std::set<Alarm> alarms() {
    const pb::AlarmResponse listed = change_alarm(pb::AlarmRequest::GET, {});
    std::set<Alarm> all;
    for (const auto& one : listed.alarms()) all.insert({one.alarm(), one.memberid()});
    return all;
  }
  Bytes save() {
    const Called called = call("Maintenance/Snapshot", pb::SnapshotRequest());
    EXPECT_EQ(called.status.message, "");
    Bytes file;
    for (const Bytes& message : called.messages) {
      pb::SnapshotResponse part;
      EXPECT_TRUE(part.ParseFromString(message));
      file += part.blob();
    }
    return file;
  }
  const Machine& machine(NodeId node) {
    return static_cast<const Machine&>(cluster.replica(node).state());
  }

  // Starts a follower again with changed records.
  NodeId forge(const std::function<void(mvcc::Backend&)>& change) {
    const NodeId node = cluster.followers().front();
    cluster.settle();
    cluster.replica(node).group(GroupId(1))->renew_snapshot();
    cluster.simulation.run_for(seconds(1));
    cluster.simulation.kill(node);
    prepare = [&](World& world, const replica::ReplicaOptions&) {
      world.workers.run(Yield::never(), [&] {
        const auto engine = storage::Engine::open(Yield::never(), world, Node::kDirectory,
                                                  {.group_of = mvcc::group_in});
        EngineBackend records(**engine);
        change(records);
        EXPECT_TRUE((*engine)->commit(Yield::never()) && (*engine)->flush(Yield::never()));
      });
    };
    cluster.simulation.start(node);
    cluster.simulation.run_for(milliseconds(1));
    prepare = {};
    return node;
  }

  Prepare prepare;
  replica::test::Cluster cluster;
  NodeId server;  // of all calls
};

TEST(Quota, RefusesWritesEverywhereUntilSpaceIsReturnedAndTheAlarmIsCleared) {
  MaintainedStore store({.quota_bytes = 100 << 10});
  const Alarm raised{pb::NOSPACE, store.server.value};
  store.fill(9, 10 << 10);
  EXPECT_EQ(store.put("k", noise(20 << 10, 99)), kOverQuota);
  for (const NodeId node : store.cluster.nodes) store.cluster.simulation.power_loss(node);
  store.cluster.elect();
  for (const NodeId node : store.cluster.nodes) {
    store.server = node;
    EXPECT_EQ(store.alarms(), std::set{raised});
    EXPECT_EQ(store.put("k", "small"), kOverQuota);
  }
  EXPECT_EQ(store.grant(1), kOverQuota);
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_delete_range()->set_key("k0");
  EXPECT_TRUE(store.call("KV/Txn", txn).status.ok());
  txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_put()->set_key("k");
  EXPECT_EQ(store.call("KV/Txn", txn).status, kOverQuota);
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", every_key()).count(), 8);

  EXPECT_TRUE(store.erase_all().ok());
  store.compact_and_defragment();
  EXPECT_LT(store.machine(store.server).bytes(), 8U << 10);
  EXPECT_EQ(store.change_alarm(pb::AlarmRequest::DEACTIVATE, raised).alarms_size(), 1);
  EXPECT_EQ(store.change_alarm(pb::AlarmRequest::DEACTIVATE, raised).alarms_size(), 0);
  EXPECT_TRUE(store.put("k", "small").ok());
}

TEST(Quota, AlsoStopsTheClientsOfTheMap) {
  MaintainedStore store({.quota_bytes = 20 << 10});
  store.cluster.call([](Yield& yield, World& world, client::KvClient& client) {
    const auto soon = [&] { return world.clock.now() + seconds(5); };
    client.put(yield, "k", noise(30 << 10, 1), soon());
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    client.put(yield, "k1", "v", soon());
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_EQ(client.put(yield, "k2", "v", soon()).detail, kOverQuota.message);
  });
}

// R-etcd-24
TEST(Comparison, NamesTheMemberWhoseDataOrLeasesDiffer) {
  const std::vector<std::function<void(mvcc::Backend&)>> changes = {
      [](mvcc::Backend& records) {
        records.erase(mvcc::version_key("k1", {Revision(3), 0}));
      },
      [](mvcc::Backend& records) { records.erase(mvcc::lease_key(LeaseId(7))); }};
  for (const auto& change : changes) {
    MaintainedStore store({.compare_every = seconds(1)});
    store.fill(3, 10);
    ASSERT_TRUE(store.grant(7).ok());
    store.cluster.simulation.run_for(seconds(3));
    EXPECT_TRUE(store.alarms().empty());
    const NodeId forged = store.forge(change);
    store.cluster.simulation.run_for(seconds(5));
    EXPECT_EQ(store.alarms(), (std::set{Alarm{pb::CORRUPT, forged.value}}));
    const GrpcStatus corrupt{GrpcCode::kDataLoss, "etcdserver: corrupt cluster"};
    EXPECT_EQ(store.put("k", "v"), corrupt);
    EXPECT_EQ(store.erase_all(), corrupt);
    const auto hash = [&](NodeId node) {
      store.server = node;
      return store.ask<pb::HashResponse>("Maintenance/Hash", pb::HashRequest()).hash();
    };
    EXPECT_NE(hash(forged), hash(*store.cluster.leader()));
    EXPECT_EQ(hash(store.cluster.followers().back()), hash(*store.cluster.leader()));
  }
}

// R-etcd-24: the member that is down has the same state as the leader, but nobody knows that.
TEST(Comparison, WithoutAMajorityOfEqualHashesNamesNoMember) {
  MaintainedStore store({.compares_at_start = true});
  ASSERT_TRUE(store.grant(7).ok());
  store.cluster.simulation.run_for(seconds(5));
  store.forge([](mvcc::Backend& records) { records.erase(mvcc::lease_key(LeaseId(7))); });
  store.cluster.simulation.kill(store.cluster.nodes.back());
  store.cluster.simulation.run_for(seconds(10));
  EXPECT_EQ(store.alarms(), (std::set{Alarm{pb::CORRUPT, 0}}));
}

TEST(Compactor, KeepsTheHistoryOfATime) {
  MaintainedStore store({.history_age = seconds(10)});
  store.fill(3, 1);
  store.cluster.simulation.run_for(seconds(8));
  store.fill(3, 1);
  EXPECT_EQ(store.machine(store.server).compacted(), -1);
  store.cluster.simulation.kill(store.server);
  store.cluster.simulation.run_for(seconds(5));
  EXPECT_EQ(store.machine(*store.cluster.leader()).compacted(), 4);
}

TEST(Compactor, KeepsANumberOfRevisions) {
  MaintainedStore store({.history_revisions = 3}, {}, 1);
  store.fill(9, 1);
  store.cluster.simulation.run_for(seconds(301));
  EXPECT_EQ(store.machine(store.server).compacted(), 7);
}

void put_600_keys(MaintainedStore& store) {
  for (int round = 0; round < 6; ++round) {
    pb::TxnRequest txn;
    for (int i = 100 * round; i < 100 * (round + 1); ++i) {
      pb::PutRequest& put = *txn.add_success()->mutable_request_put();
      put.set_key("k" + std::to_string(i));
      put.set_value(noise(500, i));
    }
    store.ask<pb::TxnResponse>("KV/Txn", txn);
  }
}

TEST(Defragment, SweepsInSeveralStepsAndChangesNoHash) {
  MaintainedStore store({}, {}, 1);
  put_600_keys(store);
  ASSERT_TRUE(store.put("stays", "v").ok() && store.erase_all().ok());
  pb::CompactionRequest compact;
  compact.set_revision(9);
  store.ask<pb::CompactionResponse>("KV/Compact", compact);
  const auto before = store.ask<pb::HashResponse>("Maintenance/Hash", pb::HashRequest());
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  EXPECT_EQ(store.ask<pb::HashResponse>("Maintenance/Hash", pb::HashRequest()).hash(),
            before.hash());
  EXPECT_LT(store.machine(store.server).bytes(), 30U << 10);
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", every_key()).count(), 1);
}

TEST(Compaction, FreesDeletedKeysWithoutLaterWrites) {
  for (const bool is_physical : {false, true}) {
    MaintainedStore store;
    put_600_keys(store);
    ASSERT_TRUE(store.erase_all().ok());
    pb::CompactionRequest compact;
    compact.set_revision(8);
    compact.set_physical(is_physical);
    store.ask<pb::CompactionResponse>("KV/Compact", compact);
    EXPECT_EQ(store.machine(store.server).bytes() < 30U << 10, is_physical);
    store.cluster.simulation.run_for(seconds(5));
    for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)})
      EXPECT_LT(store.machine(node).bytes(), 30U << 10) << node.value;
  }
}

TEST(Restore, StartsThreeMembersAtOneLaterRevision) {
  MaintainedStore former;
  former.fill(20, 3000);
  ASSERT_TRUE(former.grant(7).ok() && former.put("leased", "v", 7).ok());
  former.change_alarm(pb::AlarmRequest::ACTIVATE, {pb::NOSPACE, 1});
  const auto saved = former.ask<pb::RangeResponse>("KV/Range", every_key());
  const Bytes file = former.save();
  for (const NodeId node : former.cluster.followers()) former.cluster.simulation.kill(node);
  EXPECT_EQ(former.call("Maintenance/Snapshot", pb::SnapshotRequest()).status.code,
            GrpcCode::kFailedPrecondition)
      << "the others may have acknowledged later writes";
  EXPECT_EQ(file, test::sealed(file.substr(0, file.size() - 32)));

  MaintainedStore store({.compares_at_start = true}, [&](World& world, const auto& options) {
    const Result<Revision> restored = restore_store(world, options, {}, *machine::copied(file));
    EXPECT_EQ(mvcc::number_of(*restored), saved.header().revision());
    EXPECT_FALSE(restore_store(world, options, {}, *machine::copied(file))) << "it has a store";
  });
  store.prepare = {};
  const Revision first = store.machine(store.server).revision();
  EXPECT_GT(first, Revision(1'000'000'000));
  pb::RangeRequest past = every_key();
  past.set_revision(saved.header().revision());
  EXPECT_EQ(store.call("KV/Range", past).status.code, GrpcCode::kOutOfRange);
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  for (const NodeId node : store.cluster.nodes) store.cluster.simulation.power_loss(node);
  store.cluster.elect();
  for (const NodeId node : store.cluster.nodes) {
    store.server = node;
    auto found = store.ask<pb::RangeResponse>("KV/Range", every_key());
    EXPECT_EQ(found.header().revision(), mvcc::number_of(first));
    *found.mutable_header() = saved.header();
    EXPECT_EQ(found.SerializeAsString(), saved.SerializeAsString());
  }
  store.cluster.simulation.run_for(seconds(5));
  EXPECT_TRUE(store.alarms().empty());
  EXPECT_TRUE(store.put("leased", "again", 7).ok());
}

TEST(Restore, RefusesAFileWithAnyOneByteChanged) {
  MaintainedStore former;
  former.fill(1, 10);
  const Bytes file = former.save();
  const auto check = [&](World& world, const replica::ReplicaOptions& options) {
    const auto is_refused = [&](const Bytes& changed) {
      const auto restored = restore_store(world, options, {}, *machine::copied(changed));
      return !restored && restored.error().code == Errc::kInvalid &&
             replica::check_has_no_log(world.disk);
    };
    for (std::size_t at = 0; at < file.size(); ++at) {
      Bytes changed = file;
      changed[at] = static_cast<char>(changed[at] ^ 1);
      EXPECT_TRUE(is_refused(changed) && is_refused(file.substr(0, at))) << at;
      if (at > 300 || at % 20 != 0) continue;
      EXPECT_TRUE(is_refused(test::sealed(changed.substr(0, file.size() - 32)))) << at;
    }
    EXPECT_TRUE(restore_store(world, options, {}, *machine::copied(file)).ok());
  };
  MaintainedStore store({}, check, 1);
  EXPECT_EQ(store.machine(store.server).members().find(ReplicaId(2)), nullptr);
}

TEST(Snapshot, AMemberSendsOnlyAFewAtATime) {
  MaintainedStore store({}, {}, 1);
  store.fill(2, 600 << 10);
  store.cluster.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, store.cluster.server(store.server).address);
    const std::string method = "/etcdserverpb.Maintenance/Snapshot";
    std::vector<http2::ClientCall> unread;
    while (unread.size() < Maintenance::kSnapshotsMax)
      unread.push_back(client.begin(yield, method));
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_EQ(client.call(yield, method, "").status.code, GrpcCode::kResourceExhausted);
  });
  store.cluster.simulation.run_for(seconds(1));
  EXPECT_GT(store.save().size(), 1200U << 10);
}

TEST(RangeStream, MergesToTheResponseOfRange) {
  MaintainedStore store({}, {}, 1);
  ASSERT_TRUE(store.grant(-7).ok() && store.put("a", "", -7).ok());
  store.fill(7, 100 << 10);
  ASSERT_TRUE(store.put("k3", noise(300 << 10, 1)).ok());
  std::vector<pb::RangeRequest> ranges(9, every_key());
  ranges[1].set_limit(5);
  ranges[2].set_limit(3);  // ends with a page
  ranges[3].set_revision(8);
  ranges[4].set_min_mod_revision(5);
  ranges[5].set_count_only(true);
  ranges[6].set_sort_order(pb::RangeRequest::DESCEND);
  ranges[7].set_keys_only(true);
  ranges[8].set_key("z");
  for (const pb::RangeRequest& range : ranges) {
    const auto merged = store.ask<pb::RangeStreamResponse>("KV/RangeStream", range);
    const auto whole = store.ask<pb::RangeResponse>("KV/Range", range);
    EXPECT_TRUE(merged.range_response().SerializeAsString() == whole.SerializeAsString())
        << &range - ranges.data();
  }
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", ranges[0]).kvs(0).lease(), -7);
  EXPECT_EQ(store.call("KV/RangeStream", ranges[0]).messages.size(), 5U);
}

// R-etcd-4
TEST(RangeStream, ShowsOneRevisionWhileKeysChange) {
  MaintainedStore store({}, {}, 1);
  store.fill(8, 200 << 10);
  pb::RangeStreamResponse merged;
  store.cluster.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, store.cluster.server(store.server).address);
    http2::ClientCall open = client.begin(yield, "/etcdserverpb.KV/RangeStream");
    open.write(yield, every_key().SerializeAsString());
    pb::DeleteRangeRequest erase;
    erase.set_key("k7");
    while (const auto message = open.read(yield)) {
      EXPECT_TRUE(merged.MergeFromString(*message));
      client.call(yield, "/etcdserverpb.KV/DeleteRange", erase.SerializeAsString());
    }
  });
  EXPECT_EQ(merged.range_response().kvs_size(), 8);
  EXPECT_EQ(merged.range_response().header().revision(), 9);
  EXPECT_EQ(store.machine(store.server).revision(), Revision(10));
}

TEST(Responses, HaveAllKeysWhenOnlyTheFirstTableIsInTheCache) {
  MaintainedStore store({}, {}, 1);
  store.fill(9, 50 << 10);
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  pb::RangeRequest first;
  first.set_key("k0");
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", first).kvs_size(), 1);
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", every_key()).kvs_size(), 9);
}

TEST(Responses, ThatExceedTheirMemoryAreRefused) {
  MaintainedStore store({.response_bytes = 1 << 20}, {}, 1);
  store.fill(12, 50 << 10);
  pb::RangeRequest range = every_key();
  const GrpcStatus refused = store.call("KV/Range", range).status;
  EXPECT_EQ(refused.code, GrpcCode::kResourceExhausted);
  EXPECT_NE(refused.message.find("512 KiB that --memory-mib-max"), std::string::npos);
  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_range() = range;
  EXPECT_EQ(store.call("KV/Txn", txn).status, refused);
  EXPECT_EQ(store.ask<pb::RangeStreamResponse>("KV/RangeStream", range).range_response().kvs_size(),
            12);
  range.set_limit(10);
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", range).kvs_size(), 10);
  range.set_limit(1);
  range.set_sort_order(pb::RangeRequest::DESCEND);
  EXPECT_EQ(store.ask<pb::RangeResponse>("KV/Range", range).kvs(0).key(), "k9");
}

// Answers get 768 KiB of it.
void set_small_budget(World& world, const replica::ReplicaOptions& /*options*/) {
  memory_of(world)->set_limit(2 << 20);
}

TEST(Responses, OfWatchersHaveARevisionThatExceedsTheBudget) {
  std::shared_ptr<MemoryBudget> budget;
  MaintainedStore store(
      {}, [&](World& world, const auto&) { budget = memory_of(world); }, 1);
  store.fill(10, 500 << 10);
  budget->set_limit(4 << 20);
  ASSERT_TRUE(store.erase_all().ok());
  pb::WatchRequest request;
  pb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key("k");
  create.set_range_end("l");
  create.set_prev_kv(true);
  create.set_start_revision(mvcc::number_of(store.machine(store.server).revision()));
  int served = 0;
  for (int i = 0; i < 3; ++i) {
    store.cluster.start_client([&](Yield& yield, World& world) {
      http2::Client client(world, store.cluster.server(store.server).address);
      http2::ClientCall call = client.begin(yield, "/etcdserverpb.Watch/Watch");
      call.write(yield, request.SerializeAsString());
      call.read(yield);
      pb::WatchResponse response;
      EXPECT_TRUE(response.ParseFromString(call.read(yield).value_or("")));
      EXPECT_EQ(response.events_size(), 10);
      EXPECT_GT(response.ByteSizeLong(), 5000U << 10);
      ++served;
    });
  }
  store.cluster.simulation.run_until([&] { return served == 3; },
                                     store.cluster.simulation.now() + seconds(20));
  EXPECT_EQ(served, 3);
  EXPECT_LE(budget->peak(), budget->limit() / 2);
}

TEST(Responses, ThatAreNotReadKeepOtherLongOnesWaiting) {
  MaintainedStore store({.response_bytes = 1 << 20}, set_small_budget, 1);
  store.fill(10, 50 << 10);
  store.cluster.run_client([&](Yield& yield, World& world) {
    const Address address = store.cluster.server(store.server).address;
    const std::string method = "/etcdserverpb.KV/Range";
    pb::RangeRequest range = every_key();
    http2::Client slow(world, address);
    std::vector<http2::ClientCall> unread;
    while (unread.size() < 3) {
      unread.push_back(slow.begin(yield, method + "Stream"));
      unread.back().write(yield, range.SerializeAsString());
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    }
    http2::Client other(world, address);
    EXPECT_EQ(other.call(yield, method, range.SerializeAsString(), {world.clock.now() + seconds(2)})
                  .status.code,
              GrpcCode::kDeadlineExceeded);
    range.set_limit(1);
    EXPECT_TRUE(other.call(yield, method, range.SerializeAsString()).status.ok());
    unread.clear();
    EXPECT_TRUE(other.call(yield, method, every_key().SerializeAsString()).status.ok());
  });
}

}  // namespace
}  // namespace plumbline::etcd
