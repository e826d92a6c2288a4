#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/storage/states.h"
#include "tests/nodes/partition/store.h"

namespace plumbline::partition {
namespace {

// R-mkv-21
TEST_F(Partitions, AnyReplicaOfTwoPhaseReadsAndCanBePromoted) {
  options_.policy = mkv::TWO_PHASE;
  start();
  ASSERT_EQ(move(1, {2, 3}), GrpcCode::kOk);
  put({{"z", "1"}});
  for (const std::uint32_t node : {1, 2, 3}) EXPECT_EQ(shown(get_at(NodeId(node), "z")), "1");
  EXPECT_TRUE(send(&Client::upsert, items({{"a", "2"}, {"z", "2"}})).is_invalid);

  const NodeId leader(ask<mkv::Partitions>(NodeId(2), "DataPlane/Locate", mkv::GetRequest())
                          .partitions(0)
                          .leader());
  auto promote = about<mkv::PromoteRequest>(1);
  promote.set_node(leader == NodeId(2) ? 3 : 2);
  EXPECT_EQ(control("Promote", promote), GrpcCode::kInvalidArgument);
  const std::uint64_t etag = put({{"a", "last"}});
  cluster_.simulation.power_loss(leader);
  wait(seconds(1));
  EXPECT_EQ(move(1, {1}), GrpcCode::kFailedPrecondition);
  EXPECT_EQ(ask<mkv::Position>(NodeId(1), "ControlPlane/Promote", promote).timestamp(), etag);
  EXPECT_EQ(get("a"), "last");
  put({{"a", "next"}});
  lose_power();
  EXPECT_EQ(move(1, {leader.value}), GrpcCode::kOk);
  EXPECT_EQ(get("a"), "next");
}

TEST_F(Partitions, TwoPhaseGoesOnWithoutAReplicaThatFailedDuringSleep) {
  options_.policy = mkv::TWO_PHASE;
  start();
  put({{"a", "1"}});
  wait(seconds(2));
  const auto known = ask<mkv::Partitions>(NodeId(1), "DataPlane/Locate", mkv::GetRequest());
  cluster_.simulation.power_loss(NodeId(known.partitions(0).leader() == 3 ? 2 : 3));
  wait(seconds(3));
  put({{"a", "2"}});
}

// R-mkv-23
TEST_F(Partitions, ThePolicyDiskLosesNothingWithoutALog) {
  options_.policy = mkv::DISK;
  start();
  const auto log_end = [this] {
    return cluster_.replica(NodeId(1)).group(placement::kFirstGroup)->core()->last_index();
  };
  const LogIndex before = log_end();
  put({{"a", "1"}});
  put({{"a", "2"}});
  EXPECT_EQ(log_end(), before);
  lose_power();
  EXPECT_EQ(get("a"), "2");
  EXPECT_EQ(move(1, {2}), GrpcCode::kInvalidArgument);
  EXPECT_EQ(control("RmPart", about<mkv::RmPartRequest>(1)), GrpcCode::kOk);
  EXPECT_EQ(add(1, {"", "m"}), GrpcCode::kOk);
  EXPECT_EQ(get("a"), "2");
}

// R-mkv-19, R-mkv-23, R-mkv-24
TEST_F(Partitions, CountersInMemoryReturnToTheirLastBackup) {
  options_.policy = mkv::MEMORY;
  options_.make_store = state_store::make_memory_store;
  options_.functions["tenfold"] = [](std::optional<BytesView> value, BytesView) {
    return Bytes(value.value_or("")) + "0";
  };
  start();
  send(&Client::txn, call_of("add", "a", "3"));
  send(&Client::txn, call_of("tenfold", "a", ""));
  wait(milliseconds(1200));
  lose_power();
  EXPECT_EQ(get("a"), "30");
  put({{"a", "kept"}});
  const std::uint64_t lost = put({{"a", "lost"}});
  cluster_.simulation.step_wall_clock(NodeId(1), seconds(-1000));
  lose_power();
  EXPECT_EQ(get("a"), "kept");
  EXPECT_GT(put({{"a", "new"}}), lost);
}

// A store of an application: it counts the reads of another one, and may flush slowly.
class CountingStore final : public state_store::StateStore {
 public:
  CountingStore(World& world, int& reads, Duration flush_time = {})
      : world_(world),
        flush_time_(flush_time),
        store_(state_store::make_engine_store(world)),
        reads_(reads) {}

  Status open(Yield& yield) override { return store_->open(yield); }
  std::shared_ptr<state_store::View> view() override {
    return std::make_shared<CountingView>(store_->view(), reads_);
  }
  Status commit(Yield& yield, const state_store::Writes& writes) override {
    return store_->commit(yield, writes);
  }
  Status flush(Yield& yield) override {
    world_.tasks.sleep_until(yield, world_.clock.now() + flush_time_);
    return store_->flush(yield);
  }
  std::uint64_t flush_bytes() const override { return 0; }

 private:
  struct CountingView final : state_store::View {
    CountingView(std::shared_ptr<View> its_view, int& its_reads)
        : view(std::move(its_view)), reads(its_reads) {}
    Result<std::optional<Bytes>> get(Yield& yield, BytesView key) override {
      ++reads;
      return view->get(yield, key);
    }
    Result<state_store::Page> scan(Yield& yield, BytesView from, BytesView to,
                                   std::size_t count) override {
      return view->scan(yield, from, to, count);
    }

    std::shared_ptr<View> view;
    int& reads;
  };

  World& world_;
  Duration flush_time_;
  std::unique_ptr<StateStore> store_;
  int& reads_;
};

// R-mkv-24, R-mkv-25
TEST_F(Partitions, ACacheServesReadsOnlyWhileItsVersionAgrees) {
  int reads = 0;
  const state_store::MakeStateStore plain = options_.make_store;
  const state_store::MakeStateStore cached = [&reads](World& world) {
    return state_store::make_cached_store(world, std::make_unique<CountingStore>(world, reads),
                                          1 << 20);
  };
  const auto slow_reads_for = [&](const Bytes& value) {
    reads = 0;
    EXPECT_EQ(get("a"), value);
    return reads;
  };
  options_.policy = mkv::DISK;
  options_.make_store = cached;
  start();
  put({{"a", "1"}});
  lose_power();
  EXPECT_EQ(slow_reads_for("1"), 0);
  options_.make_store = plain;
  lose_power();
  put({{"a", "2"}});
  options_.make_store = cached;
  lose_power();
  EXPECT_EQ(slow_reads_for("2"), 1);
  EXPECT_EQ(slow_reads_for("2"), 0);
  cluster_.simulation.kill(NodeId(1));
  cluster_.simulation.wipe_disk(NodeId(1), state_store::kCacheFolder);
  start();
  EXPECT_EQ(slow_reads_for("2"), 1);
}

TEST_F(Partitions, WithSlowFlushesASplitEndsWhenItIsDurable) {
  int reads = 0;
  options_.replicas = 1;
  options_.make_store = [&reads](World& world) {
    return std::make_unique<CountingStore>(world, reads, seconds(world.self == NodeId(1) ? 2 : 0));
  };
  start();
  wait(seconds(10));
  put({{"n", "1"}, {"z", "2"}});
  EXPECT_EQ(split(2, "t"), GrpcCode::kOk);
  EXPECT_EQ(move(2, {2}), GrpcCode::kOk);
  lose_power();
  EXPECT_EQ(merge(1), GrpcCode::kOk);
  EXPECT_EQ(get("n") + get("z"), "12");
}

TEST_F(Partitions, ANodeRefusesTheStateOfAnotherKindOfStore) {
  start();
  cluster_.simulation.kill(NodeId(2));
  options_.make_store = state_store::make_memory_store;
  cluster_.simulation.start(NodeId(2));
  wait(seconds(1));
  EXPECT_NE(cluster_.simulation.halted(NodeId(2)).find("--state-store rocksdb"), std::string::npos);
}

TEST_F(Partitions, RowsThatHaveExpiredOrMovedAwayLeaveTheDisk) {
  options_.make_store = state_store::make_memory_store;
  start();
  mkv::UpsertRequest brief = items({{"a", "has expired"}});
  brief.mutable_items(0)->set_ttl_seconds(0.001);
  send(&Client::upsert, brief);
  put({{"z", "has moved"}});
  ASSERT_EQ(move(2, {4}), GrpcCode::kOk);
  wait(seconds(20));
  std::map<Bytes, Bytes> values;
  for (int i = 0; i < 100; ++i) values["b" + std::to_string(i)] = "stays";
  put(values);
  ASSERT_EQ(split(1, "c"), GrpcCode::kOk);
  wait(seconds(1));
  const Bytes state =
      *storage::read_file(*cluster_.simulation.current_image(NodeId(1)), "backup/state");
  EXPECT_NE(state.find("stays"), state.npos);
  EXPECT_EQ(state.find("has expired"), state.npos);
  EXPECT_EQ(state.find("has moved"), state.npos);
}

}  // namespace

}  // namespace plumbline::partition
