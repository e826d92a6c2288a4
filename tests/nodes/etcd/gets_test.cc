// Gets of one key: by the index of heads, from hot values, and together on a worker.
#include <gtest/gtest.h>

#include <string>

#include "network/etcd/messages.pb.h"
#include "nodes/base/hash.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/fiber/fiber.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::etcd::gets_test {
namespace {

namespace pb = etcdserverpb;
using storage::expect_eq;
using storage::expect_ok;

TEST(HotValues, HasOnlyTheNewestVersionOfAKeyAndKeepsItsBudget) {
  const auto version = [](const char* key, std::uint64_t revision) {
    return mvcc::version_key(key, {Revision(revision), 0});
  };
  HotValues values;
  for (const std::uint64_t at : {2, 4, 3}) values.put(version("a", at), std::to_string(at));
  values.put(version("b", 5), Bytes(1'000, 'b'));
  EXPECT_EQ(*values.find(version("a", 4)), "4");
  EXPECT_EQ(values.find(version("a", 3)), nullptr);
  EXPECT_GT(values.bytes(), 1'000U);
  values.shrink_to(values.bytes() - 1);
  EXPECT_EQ(values.find(version("a", 4)), nullptr);
  EXPECT_NE(values.find(version("b", 5)), nullptr);
  values.shrink_to(0);
  EXPECT_EQ(values.bytes(), 0U);
}

// Some are too long for the index, and each is a prefix of the next.
Bytes key_from(std::uint64_t bits) { return "k" + Bytes(bits % 30 * 9, '\0'); }

Bytes put_of(const Bytes& key, const Bytes& value) {
  pb::PutRequest put;
  put.set_key(key);
  put.set_value(value);
  put.set_prev_kv(true);
  return encode({Method::kPut, put.SerializeAsString()});
}

Bytes command_from(std::uint64_t bits, Revision revision) {
  pb::DeleteRangeRequest erase;
  erase.set_key(key_from(bits));
  pb::CompactionRequest compaction;
  compaction.set_revision(mvcc::number_of(revision));
  const std::uint64_t kind = mix(bits) % 40;
  if (kind < 8) return encode({Method::kDeleteRange, erase.SerializeAsString()});
  if (kind == 8) return encode({Method::kCompact, compaction.SerializeAsString()});
  return put_of(key_from(bits), Bytes(kind == 9 ? 40'000 : bits % 7 * 100, 'v'));
}

Bytes get_from(std::uint64_t bits, Revision revision) {
  pb::RangeRequest get;
  get.set_key(key_from(bits));
  get.set_count_only(combine(bits, 1) % 8 == 0);
  get.set_keys_only(combine(bits, 2) % 8 == 0);
  if (combine(bits, 3) % 8 == 0) get.set_min_mod_revision(mvcc::number_of(revision) - 20);
  if (combine(bits, 4) % 8 == 0) get.set_sort_target(pb::RangeRequest::VALUE);
  return encode({Method::kRange, get.SerializeAsString()});
}

// Gets are left open while later batches are applied.
void compare_gets(Yield& yield, World& world, std::uint64_t cache_bytes, bool has_index) {
  storage::EngineOptions options = storage::kSmall;
  options.cache_bytes = cache_bytes;
  DiskMachine disk(world, "kv", options);
  if (!has_index) disk.limit_key_index(0);
  MemoryMachine memory;
  expect_ok(disk.open(yield));
  int open = 0;
  for (std::uint64_t index = 1; index <= 500; ++index) {
    const Bytes command = command_from(mix(index), memory.revision());
    const auto applied = disk.apply(yield, LogIndex(index), command);
    expect_eq(applied && *applied == *memory.apply(yield, LogIndex(index), command), true);
    expect_ok(memory.end_batch(yield, LogIndex(index)));
    expect_ok(disk.end_batch(yield, LogIndex(index)));
    for (std::uint64_t i = 0; i < 6; ++i, ++open) {
      const Bytes get = get_from(combine(mix(index), i), memory.revision());
      memory.read(get, [&](Result<machine::Answer> wanted) {
        disk.read(get, [&open, wanted = *wanted](const Result<machine::Answer>& answer) {
          expect_eq(answer && *answer == wanted, true);
          --open;
        });
      });
    }
    if (index % 5 == 0) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(50));
  }
  while (open > 0) world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
}

TEST(Gets, AreAnsweredAsByAMachineInMemory) {
  for (const std::uint64_t bytes : {100, 4 << 10, 16 << 10, 1 << 20}) {
    for (const bool has_index : {false, true}) {
      storage::OneEngine one;
      EXPECT_TRUE(one.run(
          [&](Yield& yield, World& world) { compare_gets(yield, world, bytes, has_index); }));
    }
  }
}

// Counts the calls that a task waits for.
class CountedWorkers final : public Workers {
 public:
  explicit CountedWorkers(Workers& inner) : inner_(inner) {}
  void run(Yield& yield, UniqueFunction<void()> call) override {
    visits += yield.can_suspend() ? 1 : 0;
    inner_.run(yield, std::move(call));
  }
  void post(const void* owner, UniqueFunction<void()> job) override {
    inner_.post(owner, std::move(job));
  }
  std::size_t withdraw(const void* owner) override { return inner_.withdraw(owner); }
  void back_off(Duration time) override { inner_.back_off(time); }

  int visits = 0;

 private:
  Workers& inner_;
};

TEST(Gets, ShareOneVisitAfterARestartAndThenNeedNone) {
  storage::OneEngine one;
  ASSERT_TRUE(one.run([](Yield& yield, World& world) {
    DiskMachine disk(world, "kv", storage::kSmall);
    expect_ok(disk.open(yield));
    for (int i = 1; i <= 2'000; ++i)
      expect_ok(disk.apply(yield, LogIndex(i), put_of(std::to_string(i), Bytes(200, 'v'))));
    expect_ok(disk.end_batch(yield, LogIndex(2'000)));
    expect_ok(disk.capture(yield));
  }));
  ASSERT_TRUE(one.run([](Yield& yield, World& world) {
    CountedWorkers workers(world.workers);
    World counted{world.self,      world.incarnation, world.clock, world.tasks,
                  world.transport, world.streams,     world.disk,  world.random,
                  workers,         world.trace,       world.memory};
    DiskMachine disk(counted, "kv", storage::kSmall);
    expect_ok(disk.open(yield));
    // The blocks of these keys are three times as large as the cache.
    for (const int visits : {1, 0}) {
      workers.visits = 0;
      int found = 0;
      for (int i = 1'040; i <= 2'000; i += 40) {
        pb::RangeRequest get;
        get.set_key(std::to_string(i));
        disk.read(encode({Method::kRange, get.SerializeAsString()}),
                  [&](const Result<machine::Answer>& answer) {
                    found += answer->value.value_or("").size() > 200 ? 1 : 0;
                  });
      }
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      expect_eq(found, 25);
      expect_eq(workers.visits, visits);
    }
    // Commands use the hot values too.
    for (int i = 1; i <= 25; ++i)
      expect_ok(disk.apply(yield, LogIndex(2'000 + i), put_of(std::to_string(1'000 + 40 * i), "")));
    expect_eq(workers.visits, 0);
  }));
}

}  // namespace
}  // namespace plumbline::etcd::gets_test
