#include "nodes/storage/engine.h"

#include <gtest/gtest.h>

#include "nodes/base/little_endian.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

using Found = std::optional<Bytes>;
using Place = std::pair<Bytes, Bytes>;

TEST(Engine, ReadsItsOwnWritesAtOnceAndSnapshotsReadCommits) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    (*engine)->put("a", "1");
    expect_eq((*engine)->get("a"), Found("1"));
    expect_eq((*engine)->snapshot(ReadFrom::kDisk)->get("a"), Found());
    expect_ok((*engine)->commit(yield));
    const auto before = (*engine)->snapshot(ReadFrom::kDisk);
    (*engine)->put("a", "2");
    (*engine)->erase("b");
    expect_ok((*engine)->commit(yield));
    expect_ok((*engine)->flush(yield));
    expect_eq((*engine)->get("a"), Found("2"));
    expect_eq((*engine)->get("b"), Found());
    expect_eq(before->get("a"), Found("1"));
    expect_ok((*engine)->status());
  }));
}

TEST(Engine, ASnapshotOutlivesItsEngine) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    (*engine)->put("a", "1");
    expect_ok((*engine)->commit(yield));
    const auto snapshot = (*engine)->snapshot(ReadFrom::kDisk);
    engine->reset();
    expect_eq(snapshot->get("a"), Found("1"));
  }));
}

TEST(Engine, ASnapshotFromMemoryReportsWhatItMisses) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    (*engine)->put("a", "1");
    expect_ok((*engine)->commit(yield));
    expect_eq((*engine)->snapshot(ReadFrom::kMemory)->get("a"), Found("1"));
    expect_ok((*engine)->flush(yield));

    const auto memory = (*engine)->snapshot(ReadFrom::kMemory);
    expect_eq(memory->get("a"), Found());
    expect_eq(memory->missed(), true);
    expect_eq(memory->status().ok(), false);
    expect_eq((*engine)->snapshot(ReadFrom::kDisk)->get("a"), Found("1"));
    const auto again = (*engine)->snapshot(ReadFrom::kMemory);
    expect_eq(again->get("a"), Found("1"));
    expect_eq(again->missed(), false);
  }));
}

// The simulated disk has no page cache to read from.
TEST(Engine, ACachedGetThatMissesLeavesTheSnapshotUsable) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    for (const char* value : {"old", "new"}) {
      (*engine)->put("a", value);
      expect_ok((*engine)->commit(yield));
      expect_ok((*engine)->flush(yield));
      const auto snapshot = (*engine)->snapshot(ReadFrom::kDisk);
      expect_eq(snapshot->get_cached("a"), Found());
      expect_eq(snapshot->get("a"), Found(value));
      expect_eq(snapshot->get_cached("a"), Found(value));
      expect_ok(snapshot->status());
    }
  }));
}

// What `call` reads at first is not in memory: it finds nothing, and its writes must not stay,
// neither those before that read nor those after it.
TEST(Engine, AnAttemptThatMissesSomethingIsRepeated) {
  for (const bool writes_first : {false, true}) {
    OneEngine one;
    EXPECT_TRUE(one.run([writes_first](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      (*engine)->put("a", "1");
      expect_ok((*engine)->commit(yield));
      expect_ok((*engine)->flush(yield));
      (*engine)->put("b", "2");
      int calls = 0;
      const auto count_up = [&] {
        if (++calls == 1 && writes_first) (*engine)->put("first", "");
        const Found a = (*engine)->get("a");
        const auto cursor = (*engine)->cursor();
        cursor->seek("b");
        (*engine)->put(a ? "found" : "missed", cursor->valid() ? Bytes(cursor->value()) : "");
      };
      expect_ok((*engine)->attempt(yield, count_up));
      expect_eq(calls, 2);
      expect_eq((*engine)->get("found"), Found("2"));
      expect_eq((*engine)->get("missed"), Found());
      expect_eq((*engine)->get("first"), Found());
      expect_ok((*engine)->attempt(yield, count_up));
      expect_eq(calls, 3);
    }));
  }
}

TEST(Engine, ALongReadGoesOnOnAWorker) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", {});
    if (!expect_ok(engine)) return;
    constexpr int kKeys = 10'000;
    for (int i = 0; i < kKeys; ++i) (*engine)->put("key" + std::to_string(i), "");
    expect_ok((*engine)->commit(yield));
    const auto memory = (*engine)->snapshot(ReadFrom::kMemory);
    workload::read_all(*memory);
    expect_eq(memory->missed(), true);
    int calls = 0;
    std::size_t found = 0;
    expect_ok((*engine)->attempt(yield, [&] {
      ++calls;
      found = workload::read_all(**engine).size();
    }));
    expect_eq(found, std::size_t{kKeys});
    expect_eq(calls, 2);
  }));
}

// Tables without the group are not read. Here nothing can be, because nothing is in the cache.
TEST(Engine, ACursorInAGroupReadsOnlyTablesThatHaveIt) {
  OneEngine one;
  const auto open = [](Yield& yield, World& world) {
    EngineOptions options = kSmall;
    options.group_of = [](BytesView key) { return key.substr(0, 1); };
    return Engine::open(yield, world, "kv", options);
  };
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto engine = open(yield, world);
    if (!expect_ok(engine)) return;
    for (const char* key : {"a1", "a2", "c1"}) (*engine)->put(key, "");
    expect_ok((*engine)->commit(yield));
    expect_ok((*engine)->flush(yield));
  }));
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto engine = open(yield, world);
    if (!expect_ok(engine)) return;
    const auto memory = (*engine)->snapshot(ReadFrom::kMemory);
    const auto absent = memory->cursor_in_group();
    absent->seek("b1");
    expect_eq(absent->valid(), false);
    expect_eq(memory->missed(), false);
    memory->cursor_in_group()->seek("a1");
    expect_eq(memory->missed(), true);
    const auto present = (*engine)->cursor_in_group();
    present->seek("a1");
    expect_eq(present->key(), BytesView("a1"));
    present->next();
    expect_eq(present->key(), BytesView("a2"));
  }));
}

// The place that a cursor must reach, from a map with the same content.
std::optional<Place> place_of(const Content& content, Content::const_iterator at) {
  if (at == content.end()) return std::nullopt;
  return Place(at->first, at->second);
}

std::optional<Place> place_of(const Cursor& cursor) {
  if (!cursor.valid()) return std::nullopt;
  return Place(cursor.key(), cursor.value());
}

// Cursors over tables, memory and writes that are not committed yet.
TEST(Engine, CursorsMoveInBothDirectionsAsInAMap) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    Content content;
    for (std::uint64_t step = 0; step < 300; ++step) {
      workload::change(
          step,
          [&](const Bytes& key, const Bytes& value) {
            content[key] = value;
            (*engine)->put(key, value);
          },
          [&](const Bytes& key) {
            content.erase(key);
            (*engine)->erase(key);
          });
      if (step % 3 == 0) expect_ok((*engine)->commit(yield));
      const Bytes key = "key" + std::to_string(combine(step, 99) % 61);
      const auto cursor = (*engine)->cursor();
      cursor->seek(key);
      auto at = content.lower_bound(key);
      expect_eq(place_of(*cursor), place_of(content, at));
      for (int i = 0; i < 3 && at != content.end(); ++i) {
        cursor->next();
        expect_eq(place_of(*cursor), place_of(content, ++at));
      }
      cursor->seek_before(key);
      at = content.lower_bound(key);
      for (int i = 0; i < 3; ++i) {
        if (at == content.begin()) {
          expect_eq(cursor->valid(), false);
          break;
        }
        expect_eq(place_of(*cursor), place_of(content, --at));
        cursor->previous();
      }
      expect_eq((*engine)->get(key), content.contains(key) ? Found(content.at(key)) : Found());
    }
    expect_ok((*engine)->status());
  }));
}

// Flushes and compactions on a slow disk must not keep a leader from sending heartbeats.
TEST(Engine, BackgroundWorkDelaysNoTask) {
  OneEngine one;
  sim::DiskFaults faults;
  faults.slow_percent = 10'000;
  one.simulation.set_disk_faults(kNode, faults);
  Duration longest;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    world.tasks.spawn("heartbeat", [&](Yield& beside) {
      for (;;) {
        const Instant last = world.clock.now();
        world.tasks.sleep_until(beside, last + milliseconds(10));
        longest = std::max(longest, world.clock.now() - last);
      }
    });
    // More than the disk can take, so the writer itself has to wait.
    for (std::uint64_t number = 1; number <= 1'000; ++number) {
      expect_ok(workload::commit(**engine, number, yield));
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(10));
    }
  }));
  EXPECT_GE(longest, milliseconds(10));
  EXPECT_LT(longest, milliseconds(11));
}

}  // namespace
}  // namespace plumbline::storage
