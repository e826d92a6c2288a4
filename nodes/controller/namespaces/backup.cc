#include "nodes/controller/namespaces/backup.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <limits>

#include "nodes/base/little_endian.h"
#include "nodes/base/restored_revision.h"
#include "nodes/controller/namespaces/rows.h"
#include "nodes/controller/namespaces/write_behind.h"
#include "nodes/controller/namespaces/writer.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/sqlite_store.h"

namespace plumbline::namespaces {
namespace {

// https://sqlite.org/fileformat.html#the_database_header
constexpr BytesView kSqliteMark("SQLite format 3\0", 16);
// Pages of 4096 bytes, a write-ahead log, and 8 bytes for the hash of each page.
constexpr BytesView kOwnLayout("\x10\x00\x02\x02\x08", 5);
constexpr std::size_t kPagesInHeader = 28;
constexpr std::size_t kCheckedHeaderBytes = 32;
// The pages of a transaction stay in memory until it ends.
constexpr std::uint64_t kStepBytes = 4 << 20;

Status check_header(machine::Snapshot& backup) {
  Bytes header;
  while (header.size() < std::min<std::uint64_t>(backup.bytes(), kCheckedHeaderBytes)) {
    const auto more = backup.read(Yield::never(), header.size(), kCheckedHeaderBytes);
    if (!more) return more.error();
    header += *more;
  }
  if (header.size() < kCheckedHeaderBytes || !header.starts_with(kSqliteMark)) {
    return Error{Errc::kInvalid,
                 "the file is no SQLite database; name the body of GET /v1/backup, uncompressed"};
  }
  if (header.substr(kSqliteMark.size(), kOwnLayout.size()) != kOwnLayout) {
    return Error{Errc::kInvalid, "the file is a SQLite database, but no backup of a controller"};
  }
  const std::uint64_t pages = __builtin_bswap32(number_at<std::uint32_t>(header, kPagesInHeader));
  const std::uint64_t bytes = pages * storage::kSqlitePageBytes;
  if (bytes == backup.bytes()) return {};
  return Error{Errc::kInvalid, "the file has " + std::to_string(backup.bytes()) +
                                   " bytes instead of " + std::to_string(bytes) +
                                   "; download it again"};
}

// Hashes do not show that a file has pages of two backups.
Status check_database(storage::Sqlite& database) {
  if (!has_own_tables(database) && database.status()) {
    return Error{Errc::kInvalid,
                 "the file has other tables than this version of the controller; "
                 "restore it with the version that wrote it"};
  }
  std::string verdict;
  database.run("PRAGMA integrity_check(1)", {},
               [&](const storage::SqlRow& row) { verdict = row.bytes(0); });
  if (verdict == "ok" || !database.status()) return database.status();
  return Error{Errc::kCorrupt, "its tables are inconsistent", true};
}

// Changes a table of any size in several transactions. `select` returns the ids and sizes of the
// next rows after an id, and `change` takes that id and the last one.
template <class Change>
Status change_in_steps(storage::Sqlite& database, const char* select, const Change& change) {
  for (std::int64_t last = std::numeric_limits<std::int64_t>::min();;) {
    const std::int64_t after = last;
    std::uint64_t bytes = 0;
    database.run(select, {after}, [&](const storage::SqlRow& row) {
      if (bytes >= kStepBytes) return;
      last = row.number(0);
      bytes += unsigned_of(row.number(1));
    });
    if (last <= after) return database.status();
    change(after, last);
    if (database.log_pages() * storage::kSqlitePageBytes < 4 * kStepBytes) continue;
    if (Status copied = database.checkpoint(); !copied) return copied;
  }
}

// A client may have seen a later version of any key, so each key gets the new revision.
Status renew_rows(storage::Sqlite& database, Revision revision) {
  Status forgotten =
      change_in_steps(database, "SELECT id, size FROM history WHERE id>? ORDER BY id LIMIT 1000",
                      [&](std::int64_t, std::int64_t last) {
                        database.run("DELETE FROM history WHERE id<=?", {last});
                      });
  if (!forgotten) return forgotten;
  return change_in_steps(database,
                         "SELECT rowid, size FROM entries WHERE rowid>? ORDER BY rowid LIMIT 1000",
                         [&](std::int64_t after, std::int64_t last) {
                           database.run("UPDATE entries SET revision=? WHERE rowid>? AND rowid<=?",
                                        {signed_of(revision.value), after, last});
                         });
}

// Sets the revision of `first`.
Status continue_at(storage::Sqlite& database, Position& first, WallTime now) {
  Writer writer(database);
  const Result<Position> last = writer.open();
  if (!last) return last.error();
  if (last->revision > kSavedRevisionMax)
    return Error{Errc::kCorrupt, "its revision is " + std::to_string(last->revision.value), true};
  first.revision = restored_revision(last->revision, now);
  if (Status renewed = renew_rows(database, first.revision); !renewed) return renewed;
  database.run("BEGIN");
  writer.start_anew(first.revision);
  writer.save(first);
  const Status committed = database.commit();
  return committed ? database.checkpoint() : committed;
}

}  // namespace

Result<Revision> load_backup(World& world, const std::string& root, machine::Snapshot& backup,
                             LogIndex applied) {
  if (const Status fits = check_header(backup); !fits) return fits.error();
  Position first{.applied = applied};
  const auto store = storage::SqliteStore::load(Yield::never(), world, root, backup);
  Status done = store ? check_database((*store)->database()) : store.error();
  if (done) done = continue_at((*store)->database(), first, world.clock.wall());
  if (done) done = (*store)->take_over();
  if (done) return first.revision;
  if (done.error().code != Errc::kCorrupt) return done.error();
  return Error{Errc::kInvalid,
               done.error().message() + "; use a backup that no program has changed"};
}

Status renew_database(Yield& yield, World& world, std::shared_ptr<storage::SqliteStore> store,
                      std::vector<Blob> commands, LogIndex applied) {
  constexpr std::ptrdiff_t kCommandsAtOnce = 1024;
  const auto tables = std::make_shared<WriteBehind>(world, store);
  if (const Result<Position> opened = tables->open(yield); !opened) return opened.error();
  for (auto next = commands.begin(); next != commands.end();) {
    Batch batch{.commands = {next, next + std::min(commands.end() - next, kCommandsAtOnce)}};
    if (Status executed = tables->execute(yield, batch); !executed) return executed;
    next += std::ssize(batch.executed);
  }
  Position first{.applied = applied};
  const WallTime now = world.clock.wall();
  return store->write(yield, [&] {
    const Status done = continue_at(store->database(), first, now);
    return done ? store->take_over() : done;
  });
}

}  // namespace plumbline::namespaces
