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

#include "nodes/world/memory_budget.h"
#include "tests/nodes/etcd/maintained_store.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;

const GrpcStatus kOverQuota{GrpcCode::kResourceExhausted,
                            "etcdserver: mvcc: database space exceeded"};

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

TEST(Quota, DoesNotCountWhatACompactionHasRemoved) {
  MaintainedStore store({.quota_bytes = 100 << 10});
  for (int round = 0; round < 10 && !HasFailure(); ++round) {
    store.fill(3, 10 << 10);
    store.compact();
  }
  store.cluster.simulation.run_for(seconds(2));
  EXPECT_TRUE(store.alarms().empty());
}

TEST(Quota, SeesAWriteRightAfterTheStart) {
  MaintainedStore store({.quota_bytes = 20 << 10}, {}, 1);
  store.cluster.call([](Yield& yield, World& world, client::KvClient& client) {
    client.put(yield, "k", noise(30 << 10, 1), world.clock.now() + seconds(5));
  });
  store.cluster.simulation.run_for(seconds(2));
  EXPECT_EQ(store.alarms().size(), 1U);
}

TEST(Leases, ThatAreGrantedRightAfterTheStartAreListedInOrder) {
  MaintainedStore store({}, {}, 1);
  for (const int lease : {3, 2, 1}) ASSERT_TRUE(store.grant(lease).ok());
  store.cluster.simulation.run_for(seconds(2));
  const auto all =
      store.ask<pb::LeaseLeasesResponse>("Lease/LeaseLeases", pb::LeaseLeasesRequest());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(all.leases(i).id(), 3 - i);
}

TEST(Sweeper, FreesFewLargeValues) {
  MaintainedStore store;
  store.fill(3, 500 << 10);
  ASSERT_TRUE(store.erase_all().ok());
  store.compact();
  store.cluster.simulation.run_for(seconds(10));
  for (const NodeId node : store.cluster.nodes) EXPECT_LT(store.machine(node).bytes(), 100U << 10);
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
      [](mvcc::Backend& records) { records.erase(mvcc::version_key("k1", {Revision(3), 0})); },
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

TEST(Defragment, FreesAllAlthoughAStatusMeasuresTheSizeMeanwhile) {
  MaintainedStore store({}, {}, 1);
  store.fill(10, 50'000);
  for (int i = 0; i < 10; ++i)
    ASSERT_TRUE(store.put("a" + std::to_string(i), noise(100'000, i)).ok());
  ASSERT_TRUE(store.erase_all().ok());
  store.compact();
  store.cluster.start_client([&](Yield& yield, World& world) {
    http2::Client client(world, store.cluster.server(store.server).address);
    client.call(yield, "/etcdserverpb.Maintenance/Status", "");
  });
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  EXPECT_LT(store.machine(store.server).bytes(), 1'100'000U);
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

TEST(Status, ReportsTheSizeThatADefragmentationLeaves) {
  MaintainedStore store({}, {}, 1);
  store.fill(20, 20'000);
  ASSERT_TRUE(store.put("stays", noise(100'000, 99)).ok() && store.erase_all().ok());
  const auto ask = [&] {
    store.cluster.simulation.run_for(seconds(5));
    return store.ask<pb::StatusResponse>("Maintenance/Status", pb::StatusRequest());
  };
  EXPECT_GT(ask().dbsizeinuse(), 500'000) << "the history is in use";
  pb::CompactionRequest compact;
  compact.set_revision(ask().header().revision());
  store.ask<pb::CompactionResponse>("KV/Compact", compact);
  const pb::StatusResponse before = ask();
  EXPECT_GT(before.dbsize(), 500'000);
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  const pb::StatusResponse after = ask();
  EXPECT_LT(std::abs(before.dbsizeinuse() - after.dbsize()), 10'000);
  EXPECT_EQ(after.dbsizeinuse(), after.dbsize());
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

TEST(Snapshot, OneThatIsNotReadLosesItsPlaceAndASlowOneDoesNot) {
  MaintainedStore store({}, {}, 1);
  store.fill(6, 600 << 10);
  store.cluster.run_client([&](Yield& yield, World& world) {
    http2::Client client(world, store.cluster.server(store.server).address);
    std::vector<http2::ClientCall> calls;
    while (calls.size() <= Maintenance::kSnapshotsMax) {
      calls.push_back(client.begin(yield, "/etcdserverpb.Maintenance/Snapshot"));
      world.tasks.sleep_until(yield, world.clock.now() + seconds(3));
      calls.front().read(yield);
    }
    for (std::size_t i = 0; i < calls.size(); ++i) {
      while (calls[i].read(yield)) continue;
      EXPECT_EQ(calls[i].wait_for_status(yield).ok(), i != 1) << i;
    }
  });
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

TEST(Responses, ThatExceedTheirMemoryComeInPieces) {
  MaintainedStore store({.response_bytes = 128 << 10}, {}, 1);
  store.fill(12, 50 << 10);
  pb::RangeRequest range = every_key();
  range.set_sort_order(pb::RangeRequest::DESCEND);
  const auto whole = store.ask<pb::RangeResponse>("KV/Range", range);
  ASSERT_EQ(whole.kvs_size(), 12);
  EXPECT_EQ(whole.kvs(0).key(), "k9");
  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_range() = range;
  EXPECT_EQ(store.ask<pb::TxnResponse>("KV/Txn", txn).responses(0).response_range().kvs_size(), 12);
  EXPECT_EQ(store.call("KV/RangeStream", range).messages.size(), 12U);
  const auto merged = store.ask<pb::RangeStreamResponse>("KV/RangeStream", range);
  EXPECT_TRUE(merged.range_response().SerializeAsString() == whole.SerializeAsString());
}

TEST(Responses, InPiecesOutliveACompactionButNotAClientThatStopsReading) {
  for (const Duration pause : {seconds(50), seconds(70)}) {
    MaintainedStore store({.response_bytes = 128 << 10}, {}, 1);
    store.fill(12, 50 << 10);
    bool has_ended = false;
    store.cluster.start_client([&](Yield& yield, World& world) {
      http2::Client client(world, store.cluster.server(store.server).address);
      http2::ClientCall open = client.begin(yield, "/etcdserverpb.KV/RangeStream");
      pb::RangeRequest range = every_key();
      range.set_sort_target(pb::RangeRequest::VALUE);
      open.write(yield, range.SerializeAsString());
      open.read(yield);
      pb::DeleteRangeRequest erase;
      erase.set_key("k");
      erase.set_range_end("l");
      EXPECT_TRUE(client.call(yield, "/etcdserverpb.KV/DeleteRange", erase.SerializeAsString())
                      .status.ok());
      pb::CompactionRequest compaction;
      compaction.set_revision(14);
      compaction.set_physical(true);
      EXPECT_TRUE(client.call(yield, "/etcdserverpb.KV/Compact", compaction.SerializeAsString())
                      .status.ok());
      world.tasks.sleep_until(yield, world.clock.now() + pause);
      int further_keys = 0;
      while (open.read(yield)) ++further_keys;
      EXPECT_EQ(further_keys == 11, pause < seconds(60));
      EXPECT_EQ(open.wait_for_status(yield).ok(), pause < seconds(60));
      has_ended = true;
    });
    store.cluster.simulation.run_until([&] { return has_ended; },
                                       store.cluster.simulation.now() + seconds(90));
    EXPECT_TRUE(has_ended);
  }
}

// Answers get 768 KiB of it.
void set_small_budget(World& world, const replica::ReplicaOptions& /*options*/) {
  memory_of(world)->set_limit(2 << 20);
}

TEST(Responses, OfWatchersHaveARevisionThatExceedsTheBudget) {
  std::shared_ptr<MemoryBudget> budget;
  MaintainedStore store({}, [&](World& world, const auto&) { budget = memory_of(world); }, 1);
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
