#include "nodes/storage/sqlite_store.h"

#include <optional>
#include <vector>

#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

using Numbers = std::vector<std::int64_t>;

void add_number(Sqlite& database, std::int64_t number) {
  database.run("CREATE TABLE IF NOT EXISTS numbers(n, padding)");
  database.run("INSERT INTO numbers VALUES(?, ?)", {number, SqlBlob{Bytes(2'000, 'x')}});
}

Numbers numbers(Sqlite& database) {
  Numbers found;
  database.run("SELECT n FROM numbers", {},
               [&](const SqlRow& row) { found.push_back(row.number(0)); });
  return found;
}

TEST(SqliteStore, ACaptureKeepsItsStateAndReplacesAnother) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (!expect_ok(store)) return;
    add_number((*store)->database(), 1);
    const auto captured = (*store)->capture(yield);
    if (!expect_ok(captured)) return;
    add_number((*store)->database(), 2);
    expect_ok((*store)->checkpoint(yield));
    const auto loaded = SqliteStore::load(yield, world, "db", **captured);
    if (!expect_ok(loaded)) return;
    expect_eq(numbers((*loaded)->database()), Numbers{1});
    expect_eq(numbers((*store)->database()), Numbers{1, 2});
    expect_ok((*loaded)->take_over());
  }));
  EXPECT_TRUE(one.run([](Yield&, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (expect_ok(store)) expect_eq(numbers((*store)->database()), Numbers{1});
  }));
}

// Adds 12 MB, and changes its first pages again. `halfway` runs between the two.
Status spill_numbers(Sqlite& database, const std::function<void()>& halfway) {
  return database.spill_during([&] {
    database.run("BEGIN");
    for (int i = 0; i < 6'000; ++i) add_number(database, 2);
    expect_eq(database.cached_bytes() < 10 << 20, true);
    halfway();
    for (std::int64_t row = 1; row <= 6'001; ++row)
      database.run("UPDATE numbers SET n=3 WHERE rowid=?", {row});
    return database.commit();
  });
}

TEST(SqliteStore, ASpilledTransactionIsRecoveredFromTheLogOrHasNoEffect) {
  OneEngine one;
  const auto set_full = [&](bool full) {
    const sim::OutsideScope outside;
    one.simulation.set_disk_faults(kNode, {.full = full});
  };
  EXPECT_TRUE(one.run([&](Yield&, World& world) {
    const auto store = *SqliteStore::open(world, "db");
    Sqlite& database = store->database();
    add_number(database, 1);
    expect_eq(spill_numbers(database, [&] { set_full(true); }).error().code == Errc::kNoSpace,
              true);
    set_full(false);
    expect_eq(numbers(database), Numbers{1});
    expect_ok(spill_numbers(database, [] {}));
    add_number(database, 3);
  }));
  EXPECT_TRUE(one.run([](Yield&, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (expect_ok(store)) expect_eq(numbers((*store)->database()), Numbers(6'002, 3));
  }));
}

TEST(SqliteStore, WhatWasLoadedForNothingIsForgotten) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (!expect_ok(store)) return;
    const auto captured = (*store)->capture(yield);
    add_number((*store)->database(), 1);
    expect_ok(SqliteStore::load(yield, world, "db", **captured));
  }));
  EXPECT_TRUE(one.run([](Yield&, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (expect_ok(store)) expect_eq(numbers((*store)->database()), Numbers{1});
  }));
}

TEST(SqliteStore, ADamagedPageIsNeitherSentNorLoaded) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    const auto store = *SqliteStore::open(world, "db");
    add_number(store->database(), 1);
    const auto captured = *store->capture(yield);
    Bytes bytes = *machine::read_all(yield, *captured);
    expect_eq(*captured->read(yield, 4'090, 20), bytes.substr(4'090, 20));
    bytes[5'000] ^= 1;
    expect_eq(SqliteStore::load(yield, world, "db", *machine::copied(bytes)).error().message(),
              "page 2 of the database is damaged");
    const auto file = world.disk.open(yield, "db/1/state.db", OpenMode::kWrite);
    expect_ok((*file)->write(yield, 4'096, Bytes(4'096, '\0')));
    expect_eq(machine::read_all(yield, *captured).error().message(),
              "page 2 of db/1/state.db is damaged");
  }));
}

// R-plum-4, R-plum-62
TEST(Sqlite, AReaderKeepsItsCommitWhileTheWriterContinues) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield&, World& world) {
    const auto writer = std::move(*Sqlite::open(world, "a.db"));
    add_number(*writer, 1);
    const auto reader = std::move(*Sqlite::open_reader(world, *writer));
    writer->run("BEGIN");
    add_number(*writer, 2);
    reader->run("BEGIN");
    expect_eq(numbers(*reader), Numbers{1});
    expect_ok(writer->commit());
    expect_eq(numbers(*reader), Numbers{1});
    expect_ok(reader->commit());
    expect_eq(numbers(*reader), Numbers{1, 2});
    expect_ok(writer->checkpoint());
    add_number(*writer, 3);
    expect_eq(numbers(*reader), Numbers{1, 2, 3});
  }));
}

TEST(Sqlite, DamageToALogThatWasCopiedTakesNoCommitBack) {
  OneEngine one;
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    auto database = std::move(*Sqlite::open(world, "a.db"));
    for (std::int64_t number = 0; number < 6; ++number) add_number(*database, number);
    expect_ok(database->checkpoint());
    database.reset();
    const auto log = std::move(*world.disk.open(yield, "a.db-wal", OpenMode::kWrite));
    expect_ok(log->write(yield, *log->size(yield) / 2, "?"));
    expect_eq(numbers(**Sqlite::open(world, "a.db")), Numbers{0, 1, 2, 3, 4, 5});
  }));
}

// Each table has pages of its own, so a mix of two states has a later row without an earlier one.
TEST(Sqlite, DamageToTheLogOfAnInterruptedCheckpointMixesNoStates) {
  int refusals = 0;
  for (std::uint64_t call = 0;; ++call) {
    SCOPED_TRACE(call);
    OneEngine one;
    const bool has_ended = one.run([&](Yield&, World& world) {
      const auto database = std::move(*Sqlite::open(world, "a.db"));
      database->run("CREATE TABLE first(n)");
      database->run("CREATE TABLE second(n)");
      expect_ok(database->checkpoint());
      database->run("INSERT INTO second VALUES(1)");
      database->run("INSERT INTO second VALUES(2)");
      database->run("INSERT INTO first VALUES(4)");
      {
        const sim::OutsideScope outside;
        one.simulation.crash_in_disk_call(kNode, sim::CrashKind::kProcess, call);
      }
      static_cast<void>(database->checkpoint());
    });
    if (has_ended) break;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      constexpr std::uint64_t kInSecondFrame = 6'000;
      const auto log = world.disk.open(yield, "a.db-wal", OpenMode::kWrite);
      expect_ok((*log)->write(yield, kInSecondFrame, "?"));
      const auto database = Sqlite::reopen(world, "a.db");
      refusals += database ? 0 : 1;
      if (!database) return expect_eq(database.error().code == Errc::kCorrupt, true);
      std::int64_t sum = 0;
      (*database)->run("SELECT n FROM first UNION SELECT n FROM second", {},
                       [&](const SqlRow& row) { sum += row.number(0); });
      expect_eq(sum == 0 || sum == 1 || sum == 7, true);
    }));
  }
  EXPECT_GT(refusals, 0);
}

TEST(Sqlite, AFullDiskTakesBackATransactionAndIsForgotten) {
  OneEngine one;
  const auto set_full = [&](bool full) {
    const sim::OutsideScope outside;
    sim::DiskFaults faults;
    faults.full = full;
    one.simulation.set_disk_faults(kNode, faults);
  };
  EXPECT_TRUE(one.run([&](Yield&, World& world) {
    const auto database = Sqlite::open(world, "a.db");
    if (!expect_ok(database)) return;
    add_number(**database, 1);
    (*database)->run("BEGIN");
    add_number(**database, 2);
    set_full(true);
    const Status refused = (*database)->commit();
    expect_eq(refused.ok(), false);
    expect_eq(refused.error().code == Errc::kNoSpace, true);
    expect_eq(numbers(**database), Numbers{1});
    set_full(false);
    (*database)->run("BEGIN");
    add_number(**database, 3);
    expect_ok((*database)->commit());
    expect_ok((*database)->checkpoint());
    expect_eq(numbers(**database), Numbers{1, 3});
  }));
}

// Of the database file, and of the log that SQLite has not copied into it yet.
TEST(Sqlite, ADamagedPageIsAnErrorThatNamesIt) {
  for (const std::string file : {"a.db", "a.db-wal"}) {
    OneEngine one;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto database = Sqlite::open(world, "a.db");
      if (!expect_ok(database)) return;
      (*database)->run("PRAGMA cache_size=1");
      for (std::int64_t number = 0; number < 20; ++number) add_number(**database, number);
      if (file == "a.db") expect_ok((*database)->checkpoint());
      const auto damaged = world.disk.open(yield, file, OpenMode::kWrite);
      if (!expect_ok(damaged)) return;
      const auto size = (*damaged)->size(yield);
      for (std::uint64_t at = 5'000; at < *size; at += 1'000) {
        expect_ok((*damaged)->write(yield, at, "?"));
      }
      numbers(**database);
      const Status& status = (*database)->status();
      expect_eq(status.ok(), false);
      expect_eq(status.error().code == Errc::kCorrupt, true);
      expect_eq(status.error().detail.find(" of " + file + " is damaged") != std::string::npos,
                true);
    }));
  }
}

}  // namespace
}  // namespace plumbline::storage
