// A lost write leaves older bytes that are valid in themselves. The database then shows a state
// that it once had, and none before its last checkpoint, or it says that it is damaged.

#include <array>
#include <random>
#include <string>
#include <vector>

#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/storage/states.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

// Each row has a page of its own, and holds the number of the last commit that changed it. Row 0 is
// in every commit.
using Rows = std::array<std::int64_t, 4>;

void create_rows(Yield& yield, World& world) {
  const auto store = *SqliteStore::open(world, "db");
  store->database().run("CREATE TABLE rows(id INTEGER PRIMARY KEY, n, padding)");
  for (std::int64_t id = 0; id < std::ssize(Rows{}); ++id) {
    store->database().run("INSERT INTO rows VALUES(?, 0, zeroblob(3000))", {id});
  }
  expect_ok(store->checkpoint(yield));
}

Result<Rows> read_rows(Yield& yield, SqliteStore& store) {
  Rows rows{};
  const Status done = store.read(yield, [&](Sqlite& reader) {
    reader.run("SELECT id, n FROM rows", {}, [&](const SqlRow& row) {
      rows.at(static_cast<std::size_t>(row.number(0))) = row.number(1);
    });
  });
  return done ? Result<Rows>(rows) : done.error();
}

// Commits, checkpoints, crashes and full disks in a drawn order.
class DrawnRun {
 public:
  DrawnRun(std::uint64_t seed, bool loses_writes)
      : one_(seed), random_(seed), loses_writes_(loses_writes) {}

  // Returns the message about damage, if there is one.
  std::string run() {
    EXPECT_TRUE(one_.run(create_rows));
    for (int start = 0; start < 8 && damage_.empty(); ++start) {
      if (one_in(2)) {
        const auto kind = one_in(2) ? sim::CrashKind::kProcess : sim::CrashKind::kPower;
        one_.crash_in_call(random_() % 120, kind);
      }
      one_.run([this](Yield& yield, World& world) { work(yield, world); });
    }
    return damage_;
  }

 private:
  bool one_in(std::uint64_t count) { return random_() % count == 0; }

  template <class T>
  bool goes_on(const Result<T>& done) {
    if (done) return true;
    const Errc code = done.error().code;
    if (code == Errc::kCorrupt) {
      damage_ = done.error().message();
    } else if (code != Errc::kNoSpace && code != Errc::kCrashed) {
      expect_ok(done);
    }
    return false;
  }

  void draw_faults() {
    const sim::OutsideScope outside;
    one_.simulation.set_disk_faults(kNode, {.full = one_in(10)});
    if (!loses_writes_ || !one_in(6)) return;
    const sim::Area area{.prefix = one_in(2) ? "db/1/state.db-" : ""};
    for (std::uint64_t left = 1 + random_() % 4; left > 0; --left) {
      one_.simulation.damage_next_call(kNode, sim::DamageKind::kLostWrite,
                                       Key("lost").with(std::uint64_t{random_()}), area);
    }
  }

  Status commit(Sqlite& database) {
    const std::int64_t number = std::ssize(commits_);
    Rows& rows = commits_.emplace_back(now_);
    database.run("BEGIN");
    database.run("UPDATE rows SET n = -1 WHERE id = 0");  // may be spilled, and is replaced below
    for (std::int64_t id = std::ssize(rows) - 1; id >= 0; --id) {
      if (id != 0 && !one_in(3)) continue;
      rows.at(static_cast<std::size_t>(id)) = number;
      database.run("UPDATE rows SET n = ? WHERE id = ?", {number, id});
    }
    Status done = database.commit();
    if (done) now_ = rows;
    return done;
  }

  void work(Yield& yield, World& world) {
    const auto store = SqliteStore::open(world, "db");
    const Result<Rows> found = store ? read_rows(yield, **store) : store.error();
    if (!goes_on(found)) return;
    Sqlite& database = (*store)->database();
    database.run("PRAGMA cache_size=1");
    now_ = *found;
    expect_eq(now_, commits_.at(static_cast<std::size_t>(now_[0])));
    expect_eq(now_[0] >= checkpointed_, true);
    for (std::uint64_t left = random_() % 12; left > 0; --left) {
      draw_faults();
      if (!one_in(4)) {
        const auto transaction = [&] { return commit(database); };
        goes_on(one_in(3) ? database.spill_during(transaction) : transaction());
      } else if (goes_on((*store)->checkpoint(yield))) {
        checkpointed_ = now_[0];
      }
      if (!database.status()) return;
      if (!one_in(8)) continue;
      if (const auto rows = read_rows(yield, **store); goes_on(rows)) expect_eq(*rows, now_);
    }
  }

  OneEngine one_;
  std::mt19937_64 random_;
  const bool loses_writes_;
  std::vector<Rows> commits_{Rows{}};  // by number, also those that failed
  Rows now_{};
  std::int64_t checkpointed_ = 0;
  std::string damage_;
};

TEST(SqliteLostWrites, NeverGiveAWrongState) {
  int noticed = 0;
  for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
    SCOPED_TRACE(seed);
    noticed += DrawnRun(seed, /*loses_writes=*/true).run().empty() ? 0 : 1;
  }
  EXPECT_GT(noticed, 0);
}

TEST(SqliteLostWrites, AreNotSuspectedAfterCrashesAndFullDisks) {
  for (std::uint64_t seed = 1; seed <= 1'000; ++seed) {
    SCOPED_TRACE(seed);
    EXPECT_EQ(DrawnRun(seed, /*loses_writes=*/false).run(), "");
  }
}

void change_rows(Yield& yield, World& world) {
  const auto store = *SqliteStore::open(world, "db");
  store->database().run("UPDATE rows SET n = n + 1");
  expect_ok(store->checkpoint(yield));
}

void overwrite(Yield& yield, Disk& disk, const std::string& path, BytesView bytes) {
  expect_ok((*disk.open(yield, path, OpenMode::kWrite))->write(yield, 0, bytes));
}

Result<Rows> open_and_read(Yield& yield, World& world) {
  const auto store = SqliteStore::open(world, "db");
  return store ? read_rows(yield, **store) : store.error();
}

TEST(SqliteLostWrites, AreNoticedWithoutTheListOfHashes) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    create_rows(yield, world);
    const Bytes older = *read_file(world.disk, "db/1/state.db");
    change_rows(yield, world);
    expect_ok(world.disk.remove(yield, "db/1/state.db-hashes"));
    expect_eq(*open_and_read(yield, world), Rows{1, 1, 1, 1});
    overwrite(yield, world.disk, "db/1/state.db", older);
    expect_eq(open_and_read(yield, world).error().message(),
              "db/1/state.db is damaged: it differs from its last checkpoint");
  }));
}

TEST(SqliteLostWrites, AreNoticedInAFrameThatHasItsNewHead) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    constexpr std::size_t kFirstPage = 32 + 24;
    const std::string log = "db/1/state.db-wal";
    create_rows(yield, world);
    change_rows(yield, world);
    const Bytes older = read_file(world.disk, log)->substr(kFirstPage, kSqlitePageBytes);
    const auto store = *SqliteStore::open(world, "db");
    store->database().run("UPDATE rows SET n = n + 1");
    overwrite(yield, world.disk, log, read_file(world.disk, log)->substr(0, kFirstPage) + older);
    expect_eq(store->checkpoint(yield).error().message(), "page 1 of " + log + " is damaged");
  }));
}

// After its checkpoint, 0.3.0 fills the header of the log with zeros, and `sqlite3` removes the
// log.
TEST(SqliteLostWrites, AreNotSuspectedAfterTheCheckpointOfAnotherProgram) {
  for (const bool removes_log : {false, true}) {
    EXPECT_TRUE(OneEngine().run([&](Yield& yield, World& world) {
      create_rows(yield, world);
      const Bytes other = *read_file(world.disk, "db/1/state.db");
      change_rows(yield, world);
      overwrite(yield, world.disk, "db/1/state.db", other);
      overwrite(yield, world.disk, "db/1/state.db-wal", Bytes(32, '\0'));
      if (removes_log) expect_ok(world.disk.remove(yield, "db/1/state.db-wal"));
      for (int start = 0; start < 2; ++start) expect_eq(*open_and_read(yield, world), Rows{});
    }));
  }
}

}  // namespace
}  // namespace plumbline::storage
