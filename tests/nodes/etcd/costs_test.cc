// The bytes that requests and compactions read from tables, or write to them.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "nodes/etcd/state/disk_machine.h"
#include "real/meters/meters.h"
#include "tests/nodes/etcd/maintained_store.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::etcd::costs_test {
namespace {

using storage::expect_eq;
using storage::expect_ok;

constexpr int kKeys = 300;

Bytes key_of(int number) { return "k" + std::to_string(1'000 + number); }

struct Member {
  Member(Yield& its_yield, World& world, std::uint64_t cache_bytes)
      : yield(its_yield),
        meters(world),
        live(std::make_shared<LiveState>(world.clock)),
        machine(meters.world(), "kv", {.cache_bytes = cache_bytes}, live) {
    expect_ok(machine.open(yield));
    machine.begin();
    wait();
  }

  void wait() { meters.world().tasks.sleep_until(yield, meters.world().clock.now() + seconds(10)); }
  void apply(Method method, const google::protobuf::MessageLite& request) {
    index = index.next();
    expect_ok(machine.apply(yield, index, encode({method, request.SerializeAsString()})));
    expect_ok(machine.end_batch(yield, index));
  }
  void write_all(int rounds) {
    for (int i = 0; i < rounds * kKeys; ++i) {
      pb::PutRequest put;
      put.set_key(key_of(i * 7 % kKeys));
      put.set_value(noise(2'000, index.value));
      apply(Method::kPut, put);
    }
  }
  void expect_count(const pb::RangeRequest& range, int count) {
    pb::RangeResponse response;
    machine.read(encode({Method::kRange, range.SerializeAsString()}),
                 [&](Result<machine::Answer> answer) { response.ParseFromString(*answer->value); });
    wait();
    expect_eq(response.count(), count);
  }
  // Since the last call.
  void expect_read_at_most(std::uint64_t bytes_max, int line = __builtin_LINE()) {
    const std::uint64_t all = meters.engine().read_bytes;
    const std::uint64_t bytes = all - std::exchange(read_before, all);
    if (bytes > bytes_max) expect_eq(bytes, bytes_max, __FILE__, line);
  }

  Yield& yield;
  real::Meters meters;
  // The machine leaves a job that uses the disk of the meters.
  struct Drain {
    Member& member;
    ~Drain() { member.wait(); }
  } drain{*this};
  std::shared_ptr<LiveState> live;
  DiskMachine machine;
  LogIndex index;
  std::uint64_t read_before = 0;
};

// A few blocks have the store's revision, and the one value that is returned.
void ask_about_keys(Member& member) {
  constexpr std::uint64_t kFewBlocks = 32 << 10;
  member.expect_read_at_most(UINT64_MAX);
  for (int kind = 0; kind < 6; ++kind) {
    pb::RangeRequest range = every_key();
    range.set_key(key_of(kind));
    range.set_count_only(kind == 0);
    range.set_keys_only(kind == 1);
    range.set_limit(kind > 1 ? 1 : 0);
    if (kind == 3) range.set_revision(3 * std::int64_t{kKeys});
    if (kind == 4) range.set_sort_order(pb::RangeRequest::DESCEND);
    if (kind == 5) range.set_sort_target(pb::RangeRequest::CREATE);
    member.expect_count(range, kKeys - kind);
    member.expect_read_at_most(kFewBlocks);
  }
}

TEST(Costs, AQuestionAboutKeysReadsNoValuesAlsoAfterARestart) {
  storage::OneEngine one;
  for (const int rounds : {6, 0}) {
    ASSERT_TRUE(one.run([&](Yield& yield, World& world) {
      Member member(yield, world, 32 << 10);
      member.write_all(rounds);
      expect_ok(member.machine.capture(yield));
      ask_about_keys(member);
    }));
  }
}

TEST(Costs, WatchedUpdatesAndListsReadNoTableWhileTheLiveDataFits) {
  storage::OneEngine one;
  ASSERT_TRUE(one.run([](Yield& yield, World& world) {
    Member member(yield, world, 2 << 20);
    member.write_all(4);
    expect_ok(member.machine.capture(yield));
    member.expect_read_at_most(UINT64_MAX);
    watch::Watches& watches = member.live->watches;
    watches.create(watches.open(), {.selection = {.keys = {"k", "l"}, .previous = true}});
    pb::CompactionRequest compaction;
    compaction.set_revision(3 * std::int64_t{kKeys});
    member.apply(Method::kCompact, compaction);
    member.write_all(1);
    member.expect_read_at_most(0);
    member.expect_count(every_key(), kKeys);
    member.expect_read_at_most(0);
  }));
}

void put_under(MaintainedStore& store, const Bytes& prefix, int keys, std::size_t bytes) {
  for (int first = 0; first < keys; first += 20) {
    pb::TxnRequest txn;
    for (int i = first; i < first + 20; ++i) {
      pb::PutRequest& put = *txn.add_success()->mutable_request_put();
      put.set_key(prefix + key_of(i));
      put.set_value(noise(bytes, i));
    }
    store.ask<pb::TxnResponse>("KV/Txn", txn);
  }
}

std::map<std::string, std::uint64_t> tables_of(MaintainedStore& store) {
  store.cluster.simulation.run_for(seconds(30));
  const auto disk = store.cluster.simulation.current_image(store.server);
  Yield& yield = Yield::never();
  std::map<std::string, std::uint64_t> tables;
  const auto states = disk->list(yield, Node::kDirectory);
  for (const std::string& state : *states) {
    const std::string folder = std::string(Node::kDirectory) + "/" + state;
    const auto names = disk->list(yield, folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (name.ends_with(".sst"))
        tables[name] = *(*disk->open(yield, folder + "/" + name, OpenMode::kRead))->size(yield);
    }
  }
  return tables;
}

TEST(Costs, ACompactionRewritesOnlyTheTablesWithItsGarbage) {
  MaintainedStore store({}, {}, 1);
  put_under(store, "/registry/", 120, 50'000);
  for (const char* const prefix : {"/a/", "/z/", "/a/", "/z/"}) put_under(store, prefix, 600, 200);
  store.ask<pb::DefragmentResponse>("Maintenance/Defragment", pb::DefragmentRequest());
  const auto before = tables_of(store);
  const std::uint64_t size = store.machine(store.server).bytes();
  store.compact();
  std::uint64_t written = 0;
  for (const auto& [name, bytes] : tables_of(store)) written += before.contains(name) ? 0 : bytes;
  EXPECT_LT(written, 1'200'000U);
  EXPECT_LT(store.machine(store.server).bytes(), size);
}

}  // namespace
}  // namespace plumbline::etcd::costs_test
