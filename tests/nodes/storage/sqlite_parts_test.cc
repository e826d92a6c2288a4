// Some versions of SQLite read parts of pages. These tests read as they do, with any version.

#include <string>

#include "nodes/storage/sqlite_store.h"
#include "nodes/storage/sqlite_wal.h"
#include "nodes/storage/states.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

// The file has a page at the offset `page`.
template <class Kind>
void expect_parts_are_verified(Yield& yield, Disk& disk, const std::string& path,
                               std::size_t page) {
  const Bytes intact = *read_file(disk, path);
  Kind file(disk, path, std::move(*disk.open(yield, path, OpenMode::kWrite)));
  Bytes header(32, '\0');
  expect_ok(file.read(0, header));
  for (const bool is_damaged : {false, true}) {
    const Bytes byte(1, static_cast<char>(intact[page + 2'000] ^ (is_damaged ? 1 : 0)));
    expect_ok((*disk.open(yield, path, OpenMode::kWrite))->write(yield, page + 2'000, byte));
    for (const std::size_t from : {0, 4, 1'999, 4'000}) {
      for (const std::size_t end : {4'001, 4'088, 4'096}) {
        Bytes part(end - from, '\0');
        const auto count = file.read(page + from, part);
        expect_eq(count.ok(), !is_damaged);
        if (count) expect_eq(part.substr(0, *count), intact.substr(page + from, part.size()));
        if (!count) expect_eq(count.error().code, Errc::kCorrupt);
      }
    }
  }
}

TEST(SqlitePages, EachPartOfADamagedPageIsRefused) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto store = *SqliteStore::open(world, "db");
    store->database().run("CREATE TABLE in_database AS SELECT randomblob(20000)");
    expect_ok(store->checkpoint(yield));
    store->database().run("CREATE TABLE in_log AS SELECT randomblob(20000)");
    for (const std::size_t number : {3, 0}) {
      expect_parts_are_verified<PageFile>(yield, world.disk, "db/1/state.db",
                                          number * kSqlitePageBytes);
      expect_parts_are_verified<WalFile>(yield, world.disk, "db/1/state.db-wal",
                                         32 + number * (24 + kSqlitePageBytes) + 24);
    }
  }));
}

TEST(SqlitePages, APageWhoseWriteWasLostIsNeitherReadNorSent) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    PageFile file(world.disk, "db", std::move(*world.disk.open(yield, "db", OpenMode::kCreate)));
    expect_ok(file.write(0, Bytes(kSqlitePageBytes, 'a')));
    const Bytes older = *read_file(world.disk, "db");
    expect_ok(file.write(0, Bytes(kSqlitePageBytes, 'b')));
    expect_ok((*world.disk.open(yield, "db", OpenMode::kWrite))->write(yield, 0, older));

    Bytes page(kSqlitePageBytes, '\0');
    expect_eq(file.read(0, page).error().code, Errc::kCorrupt);
    const auto image = *file.make_image();
    expect_eq(file.read_image(*image, 0, 1).error().code, Errc::kCorrupt);

    expect_ok(file.write(0, Bytes(kSqlitePageBytes, 'c')));
    expect_ok(file.read(0, page));
    expect_eq(file.read_image(*image, 0, 1).error().code, Errc::kCorrupt);
  }));
}

}  // namespace
}  // namespace plumbline::storage
