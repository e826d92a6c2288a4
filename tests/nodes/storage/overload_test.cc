#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "nodes/fiber/write_window.h"
#include "nodes/storage/sqlite_store.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

TEST(Overload, ACancelledScanOfAnEngineStopsAtTheNextRecord) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto engine = std::move(*Engine::open(yield, world, "kv"));
    for (int i = 0; i < 1000; ++i) engine->put(std::to_string(i), "value");
    expect_ok(engine->commit(yield));
    for (const bool is_in_tables : {false, true}) {
      if (is_in_tables) expect_ok(engine->flush(yield));
      const auto snapshot = engine->snapshot(ReadFrom::kDisk);
      const Cancellation cancellation = Cancellation::make();
      snapshot->stop_on(cancellation);
      int records = 0;
      const auto cursor = snapshot->cursor();
      for (cursor->seek(""); cursor->valid(); cursor->next()) {
        if (++records == 100) cancellation.cancel();
      }
      expect_eq(records, 100);
      expect_eq(is_abandoned(snapshot->status().error()), true);
    }
  }));
}

std::shared_ptr<SqliteStore> open_empty_sqlite(Yield& yield, World& world) {
  std::shared_ptr<SqliteStore> store;
  world.workers.run(yield, [&] { store = *SqliteStore::open(world, "db"); });
  return store;
}

TEST(Overload, ACancelledQueryStopsAndTheNextOneWorks) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto store = open_empty_sqlite(yield, world);
    for (const bool leaves : {true, false, false, false}) {
      yield.set_cancellation(Cancellation::make());
      int rows = 0;
      const Status read = store->read(yield, [&](Sqlite& reader) {
        reader.run(
            "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000) SELECT i FROM n", {},
            [&](const SqlRow&) {
              if (++rows == 100 && leaves) yield.cancellation().cancel();
            });
      });
      expect_eq(leaves ? is_abandoned(read.error()) && rows < 200 : read && rows == 1000, true);
    }
  }));
}

TEST(Overload, ACheckpointPassesTheReadsThatWait) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto store = open_empty_sqlite(yield, world);
    int reads = 0;
    for (int i = 0; i < 100; ++i)
      world.tasks.spawn(
          "read", [&](Yield& own) { expect_ok(store->read(own, [&](Sqlite&) { ++reads; })); });
    world.tasks.sleep_until(yield, world.clock.now());
    expect_ok(store->checkpoint(yield));
    expect_eq(reads < 10, true);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(10));
    expect_eq(reads, 100);
  }));
}

TEST(Overload, WritesBeyondTheWindowWaitAndAreDroppedWithTheirClient) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    WriteWindow window(world);
    const Cancellation cancellation = Cancellation::make();
    std::vector<WriteWindow::Pass> begun;
    int dropped = 0;
    for (int i = 0; i < 100; ++i) {
      window.enter(cancellation, 1 << 20, [&](WriteWindow::Pass pass) {
        dropped += pass ? 0 : 1;
        if (pass) begun.push_back(std::move(pass));
      });
    }
    expect_eq(begun.size(), 4U);
    world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1500));
    expect_eq(begun.size(), 5U);  // because the first ones are stuck
    cancellation.cancel();
    begun.clear();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    expect_eq(dropped, 95);
  }));
}

TEST(Overload, RefusalsOfTheLogDoNotDrainTheQueue) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    WriteWindow window(world);
    int refused = 0;
    for (int i = 0; i < 100; ++i) {
      window.enter({}, 1 << 20, [&](WriteWindow::Pass pass) {
        WriteWindow::note_refusal(std::move(pass));
        ++refused;
      });
    }
    world.tasks.sleep_until(yield, world.clock.now() + milliseconds(150));
    expect_eq(refused, 5);  // the window has shrunk to one of them
    world.tasks.sleep_until(yield, world.clock.now() + seconds(10));
    expect_eq(refused, 100);
  }));
}

// Clients of a window, whose writes of 32 KiB end only with commit().
struct WindowClients {
  WindowClients(Yield& own, World& node) : yield(own), world(node), window(node) {}

  void offer(int count, const Cancellation& cancellation) {
    for (int i = 0; i < count; ++i) {
      window.enter(cancellation, 32 << 10, [this, cancellation](WriteWindow::Pass pass) {
        refused += pass || cancellation.is_cancelled() ? 0 : 1;
        if (pass) begun.push_back(std::move(pass));
      });
    }
    settle();
  }
  // Returns the number of writes that have ended.
  std::size_t commit() {
    world.tasks.sleep_until(yield, world.clock.now() + milliseconds(300));
    const std::size_t count = std::exchange(begun, {}).size();
    settle();
    return count;
  }
  void settle() { world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1)); }

  Yield& yield;
  World& world;
  WriteWindow window;
  std::vector<WriteWindow::Pass> begun;
  int refused = 0;
};

TEST(Overload, SlowWritesWidenTheWindowAndImpatientClientsHaveNoOtherRefused) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    WindowClients clients(yield, world);
    clients.offer(3000, Cancellation::make());
    expect_eq(clients.begun.size(), 128U);
    for (int round = 0; round < 50; ++round) {
      const Cancellation impatient = Cancellation::make();
      clients.offer(200, impatient);
      impatient.cancel();
      clients.offer(static_cast<int>(clients.commit()), Cancellation::make());
    }
    expect_eq(clients.begun.size(), 224U);
    while (clients.commit() != 0) continue;
    expect_eq(clients.refused, 0);
  }));
}

TEST(Overload, TheQueueIsBoundedFromWhenItsOldestClientsLeaveUntilItIsCalm) {
  for (const int leaving : {63, 64}) {
    EXPECT_TRUE(OneEngine().run([leaving](Yield& yield, World& world) {
      WindowClients clients(yield, world);
      const Cancellation oldest = Cancellation::make();
      clients.offer(128, Cancellation::make());
      clients.offer(leaving, oldest);
      clients.offer(500, Cancellation::make());
      oldest.cancel();
      for (int i = 0; i < 2; ++i) clients.offer(1, Cancellation::make());
      expect_eq(std::exchange(clients.refused, 0), leaving == 64 ? 502 - 256 : 0);
      while (clients.commit() != 0) continue;
      world.tasks.sleep_until(yield, world.clock.now() + seconds(5));
      clients.offer(2000, Cancellation::make());
      while (clients.commit() != 0) continue;
      expect_eq(clients.refused, 0);
    }));
  }
}

TEST(Overload, WritesThatEndAfterTheirClientHasLeftNarrowTheWindow) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    WindowClients clients(yield, world);
    const Cancellation leaving = Cancellation::make();
    clients.offer(128, leaving);
    leaving.cancel();
    clients.commit();
    clients.offer(128, Cancellation::make());
    expect_eq(clients.begun.size(), 16U);
    while (clients.commit() != 0) continue;
  }));
}

}  // namespace
}  // namespace plumbline::storage
