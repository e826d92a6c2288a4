// The layers in memory, as the callers of an engine see them.
#include <deque>

#include "nodes/storage/pacer.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

void write_uncommitted(Engine& engine, std::uint64_t number) {
  workload::change(
      number, [&](const Bytes& key, const Bytes& value) { engine.put(key, value); },
      [&](const Bytes& key) { engine.erase(key); });
}

// With random turns.
void walk(const Reader& reader, const Content& content, std::uint64_t seed) {
  const auto cursor = reader.cursor();
  const Bytes first = "key" + std::to_string(seed % 61);
  cursor->seek(first);
  auto at = content.lower_bound(first);
  for (std::uint64_t step = 0; step < 20; ++step) {
    expect_eq(cursor->valid(), at != content.end());
    if (!cursor->valid() || at == content.end()) return;
    expect_eq(Content::value_type(cursor->key(), cursor->value()), *at);
    if (combine(seed, step) % 2 == 0) {
      cursor->next();
      ++at;
    } else {
      cursor->previous();
      at = at == content.begin() ? content.end() : std::prev(at);
    }
  }
}

TEST(Layers, EachSnapshotKeepsItsMomentWhileLayersAreFrozenAndStored) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
    std::deque<std::pair<std::unique_ptr<Snapshot>, Content>> kept;
    for (std::uint64_t number = 1; number <= 300; ++number) {
      const std::uint64_t bits = mix(number);
      const Content content = workload::content_after(number);
      write_uncommitted(*engine, number);
      walk(*engine, content, bits);
      if (bits % 17 == 0) expect_ok(engine->flush(yield));
      if (bits % 13 == 0) world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      expect_eq(workload::read_all(*engine), content);
      kept.emplace_back(engine->snapshot(ReadFrom::kDisk), workload::content_after(number - 1));
      kept.emplace_back(engine->snapshot_with_writes(), content);
      expect_ok(engine->commit(yield));
      for (; kept.size() > 40; kept.pop_front()) {
        const auto& [snapshot, expected] = kept.front();
        expect_eq(workload::read_all(*snapshot), expected);
        walk(*snapshot, expected, bits);
      }
    }
  }));
}

TEST(Layers, AFlushDuringACommitStoresOnlyTheCommitsBefore) {
  for (const bool ends_commit : {false, true}) {
    OneEngine one;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
      expect_ok(workload::commit(*engine, 1));
      write_uncommitted(*engine, 2);
      expect_ok(engine->flush(yield));
      if (ends_commit) expect_ok(engine->commit(yield));
      expect_ok(engine->flush(yield));
    }));
    one.simulation.power_loss(kNode);
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
      expect_eq(workload::read_all(*engine), workload::content_after(ends_commit ? 2 : 1));
    }));
  }
}

TEST(Layers, TheFirstTableSurvivesACompactionBesideItsReaders) {
  for (const bool has_earlier_reader : {false, true}) {
    OneEngine one;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
      const auto earlier = has_earlier_reader ? engine->snapshot(ReadFrom::kDisk) : nullptr;
      for (const std::uint64_t number : {1, 2, 3}) expect_ok(workload::commit(*engine, number));
      expect_ok(engine->flush(yield));
      const auto reader = engine->snapshot(ReadFrom::kDisk);
      for (const std::uint64_t number : {4, 5}) {
        expect_ok(workload::commit(*engine, number));
        expect_ok(engine->rewrite_tables(yield, ""));
      }
      expect_eq(workload::read_all(*reader), workload::content_after(3));
      expect_eq(workload::read_all(*engine), workload::content_after(5));
    }));
  }
}

TEST(Pacer, PausesGrowWithTheLagInSmallSteps) {
  Pacer pacer;
  const auto pause_at = [&](const Pacer::Lag& lag) {
    EXPECT_FALSE(pacer.add(16 << 10));
    EXPECT_TRUE(pacer.add(16 << 10));
    return pacer.take_pause(lag);
  };
  EXPECT_EQ(pause_at({.new_tables = 12, .percent_in_memory = 150}), Duration());
  EXPECT_GT(pause_at({.percent_in_memory = 200}), Duration());
  Duration before;
  for (int tables = 13; tables <= 30; ++tables) {
    const Duration pause = pause_at({.new_tables = tables});
    EXPECT_GT(pause, before);
    EXPECT_LT(pause, before + milliseconds(2));
    before = pause;
  }
}

}  // namespace
}  // namespace plumbline::storage
