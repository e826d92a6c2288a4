// The key index changes no answer: random requests, beside a store that has only records.
#include "nodes/etcd/mvcc/key_index.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/maintenance/sweep_step.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/memory_machine.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::etcd::key_index_test {
namespace {

namespace pb = etcdserverpb;
using mvcc::KeyIndex;
using storage::expect_eq;
using storage::expect_ok;

struct Draws {
  std::int64_t below(std::int64_t end) { return static_cast<std::int64_t>(random() >> 1) % end; }
  bool one_in(std::int64_t times) { return below(times) == 0; }
  // A few keys are busy, and long ones make the tree deep.
  Bytes key() {
    const std::int64_t number = below(one_in(3) ? 4 : 400);
    return std::to_string(number * 7) + Bytes(number % 20 == 19 ? 3'000 : number % 3, '\0');
  }
  KeyRange range() {
    const Bytes first = key();
    if (one_in(2)) return {first, one_in(2) ? Bytes() : first + "9"};
    return {first, one_in(4) ? Bytes(1, '\0') : key()};
  }

  std::mt19937_64 random;
};

// Its index follows the writes to the records.
class WithIndex final : public mvcc::Backend {
 public:
  explicit WithIndex(mvcc::Backend& records) : records_(records) {}

  Index index() const override { return {&keys, KeyIndex::kNever.previous()}; }
  std::optional<Bytes> get(BytesView key) const override { return records_.get(key); }
  std::unique_ptr<mvcc::Cursor> cursor() const override { return records_.cursor(); }
  void put(BytesView key, BytesView value) override {
    if (key.starts_with(mvcc::kVersionRecords)) keys.apply({key, value});
    records_.put(key, value);
  }
  void erase(BytesView key) override {
    if (key.starts_with(mvcc::kVersionRecords)) keys.apply({key, std::nullopt});
    records_.erase(key);
  }

  KeyIndex keys;

 private:
  mvcc::Backend& records_;
};

std::vector<mvcc::KeyValue> all_of(mvcc::KeyScan scan) {
  std::vector<mvcc::KeyValue> all;
  while (scan.next()) all.push_back(scan.key_value());
  return all;
}

void expect_same_keys(const WithIndex& indexed, const mvcc::Backend& plain, const KeyRange& keys,
                      Revision at) {
  const auto wanted = all_of({plain, keys, at});
  ASSERT_TRUE(all_of({indexed, keys, at}) == wanted);
  ASSERT_EQ(mvcc::KeyScan(indexed, keys, at).count(), wanted.size());
}

void compare_scans(Draws draws) {
  mvcc::MemoryBackend plain;
  WithIndex indexed(plain);
  mvcc::Store store(indexed);
  for (int round = 0; round < 120 && !::testing::Test::HasFailure(); ++round) {
    const WithIndex copy = indexed;
    const Revision before = store.revision();
    for (int i = 0; i < 30; ++i) {
      const Bytes key = draws.key();
      ASSERT_EQ(indexed.keys.head_of(mvcc::first_version_key(key)).value_or(mvcc::Head()).position,
                plain.head_of(key).value_or(mvcc::Head()).position);
      (void)store.apply({mvcc::PutRequest{.key = key, .value = std::to_string(draws.random())}});
    }
    if (draws.one_in(2)) (void)store.apply({mvcc::DeleteRequest{.keys = draws.range()}});
    const std::int64_t first = std::max<std::int64_t>(store.compacted(), 1);
    const Revision old(first + draws.below(mvcc::number_of(store.revision()) - first));
    for (const Revision at : {old, store.revision()})
      expect_same_keys(indexed, plain, draws.range(), at);
    const KeyRange keys = draws.range();
    ASSERT_TRUE(all_of({copy, keys, mvcc::KeyScan::kNewest}) == all_of({plain, keys, before}));
    if (draws.one_in(40)) (void)store.compact(mvcc::number_of(old));
  }
  (void)store.apply({mvcc::DeleteRequest{.keys = {"0", "a"}}});
  (void)store.compact(mvcc::number_of(store.revision()));
  for (std::optional<mvcc::Position> from(std::in_place); from;) from = store.sweep(*from, 100);
  EXPECT_EQ(indexed.keys.entries() + indexed.keys.keys() + indexed.keys.value_bytes(), 0U);
  EXPECT_EQ(indexed.keys.bytes(), KeyIndex().bytes());
}

TEST(KeyIndex, ShowsWhatTheRecordsShowAndLeavesItsCopiesAlone) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    compare_scans({std::mt19937_64(seed)});
  }
}

TEST(KeyIndex, PassesDeletedKeysAndCountsWithoutVisitingEachLeaf) {
  mvcc::MemoryBackend plain;
  WithIndex indexed(plain);
  mvcc::Store store(indexed);
  for (int i = 10'000; i < 30'000; ++i) (void)store.apply({mvcc::PutRequest{std::to_string(i)}});
  (void)store.apply({mvcc::DeleteRequest{.keys = {"1", "2"}}});
  int nodes = 0;
  KeyIndex::Walk walk(indexed.keys, mvcc::versions_in({"1", "3"}), store.revision(),
                      [&] { return ++nodes > 0; });
  EXPECT_TRUE(walk.next());
  EXPECT_EQ(walk.count(), 9'999U);
  EXPECT_LT(nodes, 10);
}

void draw_keys(Draws& draws, auto& request) {
  const KeyRange keys = draws.range();
  request.set_key(keys.key);
  request.set_range_end(keys.end);
}

pb::RangeRequest draw_range(Draws& draws, std::int64_t revision) {
  pb::RangeRequest range;
  draw_keys(draws, range);
  range.set_limit(draws.below(4));
  range.set_count_only(draws.one_in(6));
  range.set_keys_only(draws.one_in(6));
  if (draws.one_in(2)) range.set_revision(revision - draws.below(20));
  if (draws.one_in(3)) range.set_sort_order(pb::RangeRequest::DESCEND);
  if (draws.one_in(3)) range.set_sort_target(pb::RangeRequest::SortTarget(draws.below(5)));
  return range;
}

Bytes draw_command(Draws& draws, std::int64_t revision) {
  pb::CompactionRequest compaction;
  compaction.set_revision(revision - draws.below(3));
  if (draws.one_in(60)) return encode({Method::kCompact, compaction.SerializeAsString()});
  if (draws.one_in(30)) return sweep_command({});
  pb::TxnRequest txn;
  if (draws.one_in(5)) {
    draw_keys(draws, *txn.add_compare());
    txn.mutable_compare(0)->set_result(pb::Compare::GREATER);
  }
  for (std::int64_t left = draws.below(8); left >= 0; --left) {
    pb::RequestOp& one = *txn.add_success();
    if (draws.one_in(4)) {
      *one.mutable_request_range() = draw_range(draws, revision);
    } else if (draws.one_in(15)) {
      draw_keys(draws, *one.mutable_request_delete_range());
    } else {
      pb::PutRequest& put = *one.mutable_request_put();
      put.set_key(draws.key());
      put.set_value(std::to_string(revision) + Bytes(draws.one_in(9) ? 9'000 : 0, 'v'));
      put.set_prev_kv(draws.one_in(4));
    }
  }
  return encode({Method::kTxn, txn.SerializeAsString()});
}

// The machine in memory applies each batch after the other one, so it shows the last commit.
struct Machines {
  void read(DiskMachine& disk) {
    const pb::RangeRequest range = draw_range(draws, mvcc::number_of(memory.revision()));
    const Bytes request = encode({Method::kRange, range.SerializeAsString()});
    ++open_reads;
    memory.read(request, [&](Result<machine::Answer> wanted) {
      disk.read(request, [this, wanted = *wanted](const Result<machine::Answer>& answer) {
        expect_eq(answer && *answer == wanted, true);
        --open_reads;
      });
    });
  }

  void apply_batch(Yield& yield, World& world, DiskMachine& disk) {
    std::vector<Bytes> batch;
    while (batch.empty() || !draws.one_in(4)) {
      const Bytes command = draw_command(draws, mvcc::number_of(disk.revision()));
      if (disk.refusal(command)) continue;
      batch.push_back(command);
      expect_ok(disk.apply(yield, LogIndex(applied + batch.size()), command));
      read(disk);
    }
    expect_ok(disk.show(yield, [this](const mvcc::Store&, const mvcc::Backend& backend) {
      const char state = backend.index().keys != nullptr ? 'I' : '-';
      if (!states.ends_with(state)) states += state;
    }));
    while (open_reads > 0) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    for (const Bytes& command : batch) expect_ok(memory.apply(yield, LogIndex(++applied), command));
    expect_ok(memory.end_batch(yield, LogIndex(applied)));
    expect_ok(disk.end_batch(yield, LogIndex(applied)));
    expect_eq(disk.digest(), memory.digest());  // which covers the answers
  }

  Draws draws;
  MemoryMachine memory{nullptr};
  std::uint64_t applied = 0;
  int open_reads = 0;
  std::string states;  // with and without an index, in their order
};

// Commands draw no range with these keys, which make a build take several steps.
void add_ballast(Yield& yield, Machines& both, DiskMachine& disk) {
  for (int i = 0; i < 8; ++i) {
    pb::PutRequest put;
    put.set_key("!" + std::to_string(i));
    put.set_value(Bytes(1 << 20, 'b'));
    const LogIndex index(++both.applied);
    for (Machine* const machine : std::initializer_list<Machine*>{&disk, &both.memory}) {
      expect_ok(machine->apply(yield, index, encode({Method::kPut, put.SerializeAsString()})));
      expect_ok(machine->end_batch(yield, index));
    }
  }
}

std::string compare_machines(std::uint64_t budget, bool has_ballast = false) {
  Machines both{{std::mt19937_64(budget)}};
  storage::OneEngine one(budget);
  for (int starts = 0; starts < 2; ++starts) {
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      DiskMachine disk(world, "kv", {.flush_bytes = 256 << 10, .cache_bytes = budget}, nullptr,
                       {.large_commit_bytes = 32 << 10});
      disk.limit_key_index(budget);
      expect_ok(disk.open(yield));
      for (int i = 0; i < 100; ++i) both.apply_batch(yield, world, disk);
      if (has_ballast && starts == 0) add_ballast(yield, both, disk);
      expect_ok(disk.capture(yield));
    }));
  }
  return both.states;
}

TEST(LiveIndex, ChangesNoAnswerWithAnyBudget) {
  EXPECT_EQ(compare_machines(0), "-");
  EXPECT_EQ(compare_machines(1 << 20), "I");
  EXPECT_EQ(compare_machines(2 << 20, true), "I-I");
  for (const std::uint64_t kib : {60, 70, 80})
    EXPECT_EQ(compare_machines(kib << 10).substr(0, 3), "I-I") << kib;
}

}  // namespace
}  // namespace plumbline::etcd::key_index_test
