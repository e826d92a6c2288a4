#include "nodes/controller/namespaces/rows.h"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "nodes/controller/namespaces/command.h"

namespace plumbline::namespaces {
namespace {

using storage::SqlRow;
using storage::SqlText;

constexpr std::size_t kPlainBytesMax = 1024;
constexpr int kCompressionLevel = 1;
constexpr std::uint64_t kIdsPerRevision = 100'000;
static_assert(kItemsMax < kIdsPerRevision);

constexpr std::int64_t kTablesVersion = 3;
// `value` is last, so that SQLite reads the other columns without the pages of a long value.
constexpr std::array kSchema = {
    "PRAGMA user_version=3",
    ("CREATE TABLE entries(namespace TEXT NOT NULL, key TEXT NOT NULL, revision INTEGER,"
     " type TEXT, updated_at INTEGER, ttl INTEGER, expires_at INTEGER, size INTEGER,"
     " zstd INTEGER, value BLOB, PRIMARY KEY(namespace, key))"),
    "CREATE INDEX expiries ON entries(expires_at, namespace, key) WHERE expires_at>0",
    ("CREATE TABLE history(id INTEGER PRIMARY KEY, namespace TEXT, key TEXT, changed_at INTEGER,"
     " clock INTEGER, revision INTEGER, type TEXT, updated_at INTEGER, ttl INTEGER,"
     " size INTEGER, zstd INTEGER, value BLOB)"),
    "CREATE INDEX versions ON history(id/6553600000, namespace, key)",
    ("CREATE TABLE namespaces(namespace TEXT PRIMARY KEY, keys INTEGER, bytes INTEGER,"
     " stored_bytes INTEGER, revision INTEGER) WITHOUT ROWID"),
    "CREATE INDEX emptied ON namespaces(revision) WHERE keys=0",
    "CREATE TABLE sessions(id INTEGER PRIMARY KEY, owner BLOB, state BLOB)",
    "CREATE TABLE tokens(name TEXT PRIMARY KEY, command BLOB) WITHOUT ROWID",
    "CREATE TABLE members(replica INTEGER PRIMARY KEY, address TEXT)",
    ("CREATE TABLE position(applied INTEGER, revision INTEGER, digest INTEGER, base INTEGER,"
     " forgotten INTEGER, clock INTEGER, history_bytes INTEGER)"),
    "INSERT INTO position VALUES(0, 0, 0, 0, 0, 0, 0)"};

Row row_of(const SqlRow& row) {
  return {.revision = Revision(unsigned_of(row.number(0))),
          .type = type_of(row.bytes(1)).value_or(Type::kString),
          .updated_at = row.number(2),
          .ttl = nanoseconds(row.number(3)),
          .expires_at = nanoseconds(row.number(4)),
          .size = row.number(5),
          .is_compressed = row.number(6) != 0,
          .stored = Bytes(row.bytes(7)),
          .rowid = row.number(8)};
}

}  // namespace

Status make_tables(storage::Sqlite& database) {
  std::int64_t version = 0;
  database.run("PRAGMA user_version", {}, [&](const SqlRow& row) { version = row.number(0); });
  if (version == kTablesVersion) return database.status();
  if (version != 0) {
    return Error{Errc::kInvalid, database.path() + " was written by " +
                                     (version > kTablesVersion ? "a later" : "an earlier") +
                                     " version of this program"};
  }
  database.run("BEGIN");
  for (const char* const statement : kSchema) database.run(statement);
  return database.commit();
}

bool has_own_tables(storage::Sqlite& database) {
  std::string own;
  for (const std::string_view statement : kSchema) {
    if (statement.starts_with("CREATE")) own += statement;
  }
  std::string found;
  database.run("SELECT sql FROM sqlite_schema WHERE sql NOT NULL ORDER BY rowid", {},
               [&](const SqlRow& row) { found += row.bytes(0); });
  return found == own;
}

storage::SqlValue Row::column() const {
  if (is_compressed || type == Type::kBytes) return storage::SqlBlob{stored};
  return SqlText{stored};
}

Row pack(const Value& value) {
  const Bytes& data = value.data;
  Row row{.type = value.type, .size = signed_of(data.size())};
  if (data.size() > kPlainBytesMax) {
    row.stored.resize(data.size() - 1);  // zstd fails if it saves nothing
    const std::size_t size = ZSTD_compress(row.stored.data(), row.stored.size(), data.data(),
                                           data.size(), kCompressionLevel);
    row.is_compressed = ZSTD_isError(size) == 0;
    if (row.is_compressed) row.stored.resize(size);
  }
  if (!row.is_compressed) row.stored = data;
  return row;
}

std::optional<Entry> unpack(storage::Sqlite& database, std::string_view key, Row row) {
  if (!row.revision) return std::nullopt;
  if (row.is_compressed) {
    Bytes data(std::min<std::size_t>(unsigned_of(row.size), kValueBytesMax), '\0');
    if (ZSTD_decompress(data.data(), data.size(), row.stored.data(), row.stored.size()) !=
        data.size()) {
      database.report_damage("the value of revision " + std::to_string(row.revision.value) +
                             " cannot be decompressed");
      return std::nullopt;
    }
    row.stored = std::move(data);
  }
  return Entry{std::string(key), {row.type, std::move(row.stored)},
               row.revision,     row.updated_at,
               row.ttl,          row.expires_at};
}

std::int64_t ChangeIds::id_of(watch::Position position) const {
  if (position.revision <= base) return 0;
  return signed_of((position.revision.value - base.value) * kIdsPerRevision + position.sub);
}

watch::Position ChangeIds::position_of(std::int64_t id) const {
  return {base.plus(unsigned_of(id) / kIdsPerRevision),
          static_cast<std::uint32_t>(unsigned_of(id) % kIdsPerRevision)};
}

Row find_row(storage::Sqlite& database, std::string_view space, std::string_view key) {
  Row found;
  database.run(
      "SELECT revision, type, updated_at, ttl, expires_at, size, zstd, value, rowid FROM entries"
      " WHERE namespace=? AND key=?",
      {SqlText{space}, SqlText{key}}, [&](const SqlRow& row) { found = row_of(row); });
  return found;
}

Row find_replaced_row(storage::Sqlite& database, std::int64_t id) {
  Row found;
  database.run(
      "SELECT revision, type, updated_at, ttl, 0, size, zstd, value, id FROM history WHERE id=?",
      {id}, [&](const SqlRow& row) { found = row_of(row); });
  return found;
}

}  // namespace plumbline::namespaces
