#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "nodes/controller/namespaces/entry.h"
#include "nodes/service/watch/event.h"
#include "nodes/storage/sqlite.h"

// The rows that both readers and the writer use (FORMAT.md).
namespace plumbline::namespaces {

inline std::int64_t signed_of(std::uint64_t number) { return static_cast<std::int64_t>(number); }
inline std::uint64_t unsigned_of(std::int64_t number) { return static_cast<std::uint64_t>(number); }

// Makes the tables if the database is empty. Errors: kInvalid when another version made them.
Status make_tables(storage::Sqlite& database);
// The database has exactly what make_tables() makes.
bool has_own_tables(storage::Sqlite& database);

// One version of a key, as `entries` and `history` store it.
struct Row {
  Revision revision;  // zero: the key is absent
  Type type = Type::kString;
  std::int64_t updated_at = 0;
  Duration ttl;
  Duration expires_at;
  std::int64_t size = 0;  // of the value
  bool is_compressed = false;
  Bytes stored;
  std::int64_t rowid = 0;

  // The column `value`.
  storage::SqlValue column() const;
};
// Without revision and times.
Row pack(const Value& value);
// None: the key is absent. A value that cannot be decompressed is an error of the database.
std::optional<Entry> unpack(storage::Sqlite& database, std::string_view key, Row row);

// The ids of `history`, which are in the order of all changes.
struct ChangeIds {
  // The index `versions` begins with id / kPerPeriod, so that new and forgotten changes touch few
  // of its pages. A search for a key therefore asks each period.
  static constexpr std::int64_t kPerPeriod = 6'553'600'000;

  Revision base;  // at which the store has begun

  std::int64_t id_of(watch::Position position) const;
  std::int64_t first_after(Revision revision) const { return id_of({revision.next(), 0}); }
  watch::Position position_of(std::int64_t id) const;
};

Row find_row(storage::Sqlite& database, std::string_view space, std::string_view key);
// The version that this change of the history has replaced.
Row find_replaced_row(storage::Sqlite& database, std::int64_t id);

}  // namespace plumbline::namespaces
