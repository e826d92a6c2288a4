// What a member remembers of its records never changes them.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/state/indexed_backend.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::etcd {
namespace {

mvcc::Head head_from(std::uint64_t bits) {
  const auto number = [bits](std::uint64_t field) { return combine(bits, field) >> bits % 64; };
  return {{Revision(number(0)), static_cast<std::uint32_t>(number(1))},
          {Revision(number(2)), static_cast<std::int64_t>(number(3)),
           LeaseId(static_cast<std::int64_t>(number(4)))}};
}

auto numbers_in(const mvcc::Head& head) {
  return std::tuple(head.position.revision.value, head.position.sub,
                    head.version.create_revision.value, head.version.version,
                    head.version.lease.value);
}

TEST(HeadIndex, KnowsTheLastHeadOrNoneAndKeepsItsBudget) {
  constexpr std::uint64_t kAmple = 1 << 20;
  for (const std::uint64_t budget : std::vector<std::uint64_t>{0, 600, 8'000, kAmple}) {
    HeadIndex index(budget);
    std::map<Bytes, mvcc::Head> all;
    for (std::uint64_t step = 1; step < 5'000; ++step) {
      const Bytes key(mix(step) % 300, '\xff');
      const std::optional<mvcc::Head> found = index.find(key);
      ASSERT_TRUE(!found || numbers_in(*found) == numbers_in(all.at(key)));
      ASSERT_TRUE(found || budget < kAmple || !all.contains(key) || key.size() > 255);
      if (step % 5 == 0) {
        index.forget(key);
        all.erase(key);
      } else {
        index.put(key, all[key] = head_from(step));
      }
      ASSERT_LE(index.bytes(), budget);
    }
  }
}

// Every fourth begins a segment.
std::vector<Bytes> keys_with_many_segments() {
  std::vector<Bytes> keys;
  for (int number = 100'000; keys.size() < 60; ++number) {
    const Bytes key = std::to_string(number);
    if (mvcc::KeyCounts::begins_segment(key) == (keys.size() % 4 == 1)) keys.push_back(key);
  }
  return keys;
}

mvcc::Operation writes_from(std::uint64_t bits, const std::vector<Bytes>& keys) {
  mvcc::TxnRequest txn;
  for (std::uint64_t i = 0; i <= bits % 4; ++i) {
    const std::size_t at = i * 15 + combine(bits, i) % 12;
    if (combine(bits, at) % 4 == 0) {
      txn.success.push_back({mvcc::DeleteRequest{.keys = {keys[at], keys[at + 3]}}});
    } else {
      txn.success.push_back({mvcc::PutRequest{.key = keys[at], .value = Bytes(bits % 99, 'v')}});
    }
  }
  return {txn};
}

storage::Content all_records_of(const mvcc::Backend& backend) {
  storage::Content records;
  const auto at = backend.cursor();
  for (at->seek({}); at->valid(); at->next()) records.emplace(at->key(), at->value());
  return records;
}

void compare_with_memory(Yield& yield, World& world, std::uint64_t budget) {
  const std::vector<Bytes> keys = keys_with_many_segments();
  storage::EngineOptions options = storage::kSmall;
  options.group_of = mvcc::group_in;
  const auto engine = std::move(*storage::Engine::open(yield, world, "kv", options));
  IndexedBackend indexed(*engine, budget);
  mvcc::MemoryBackend memory;
  int attempts = 0;
  constexpr int kCommands = 600;
  for (int command = 1; command <= kCommands; ++command) {
    const auto apply_to = [&](mvcc::Backend& backend) {
      mvcc::Store store(backend);
      if (command % 20 == 0) static_cast<void>(store.compact(mvcc::number_of(store.revision())));
      static_cast<void>(store.apply(writes_from(mix(command), keys)));
      store.save();
    };
    apply_to(memory);
    storage::expect_ok(engine->attempt(yield, [&] {
      ++attempts;
      indexed.drop_attempt();
      apply_to(indexed);
    }));
    indexed.keep_attempt();
    if (command % 3 == 0) storage::expect_ok(engine->commit(yield));
    if (command % 50 == 0) storage::expect_eq(all_records_of(indexed), all_records_of(memory));
  }
  storage::expect_eq(attempts > kCommands + 20, true);
}

TEST(IndexedBackend, HasTheRecordsOfABackendInMemoryThoughAttemptsAreRepeated) {
  for (const std::uint64_t budget : {600, 16 << 10, 1 << 20}) {
    storage::OneEngine one;
    EXPECT_TRUE(
        one.run([&](Yield& yield, World& world) { compare_with_memory(yield, world, budget); }));
  }
}

}  // namespace
}  // namespace plumbline::etcd
