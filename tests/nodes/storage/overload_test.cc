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
    expect_eq(begun.size(), 16U);
    world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1500));
    expect_eq(begun.size(), 32U);  // because the first ones are stuck
    cancellation.cancel();
    begun.clear();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    expect_eq(dropped, 68);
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
    expect_eq(refused, 32);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    expect_eq(refused, 100);
  }));
}

TEST(Overload, WritesAreShedOnlyForAWhileAfterAClientHasGivenUp) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    WriteWindow window(world);
    std::vector<WriteWindow::Pass> begun;
    int refused = 0;
    // Each 100 ms, more writes arrive than a stuck window admits.
    const auto offer = [&](int steps, const Cancellation& cancellation) {
      refused = 0;
      for (int step = 0; step < steps; ++step) {
        for (int i = 0; i < 20; ++i) {
          window.enter(cancellation, 1 << 20, [&](WriteWindow::Pass pass) {
            refused += pass ? 0 : 1;
            if (pass) begun.push_back(std::move(pass));
          });
        }
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(100));
      }
      return refused;
    };
    const Cancellation impatient = Cancellation::make();
    const Cancellation patient = Cancellation::make();
    expect_eq(offer(5, impatient), 0);
    impatient.cancel();
    expect_eq(offer(1, patient), 84);
    // Only those of the last 300 ms still wait, and the window has grown by 16 once.
    expect_eq(offer(8, patient), 9 * 20 - 3 * 20 - 16);
    offer(100, patient);
    expect_eq(offer(20, patient), 0);
    patient.cancel();
    begun.clear();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  }));
}

}  // namespace
}  // namespace plumbline::storage
