#include "nodes/storage/usage.h"

#include <optional>

#include "nodes/storage/reads.h"
#include "nodes/storage/status.h"

namespace plumbline::storage {
namespace {

// Other calls get a worker between two steps.
constexpr std::uint64_t kMeasuredBytesPerStep = 4 << 20;

// Before compression, as a layer would count them.
Result<std::uint64_t> raw_bytes_of_tables(const Database& database) {
  constexpr std::uint64_t kSequenceBytes = 8;  // that RocksDB adds to each key
  rocksdb::TablePropertiesCollection tables;
  const rocksdb::Status read =
      database.run([&] { return database.rocks->GetPropertiesOfAllTables(&tables); });
  if (!read.ok()) return status_of(read, database.path).error();
  std::uint64_t bytes = 0;
  for (const auto& [name, table] : tables) {
    bytes += table->raw_key_size + table->raw_value_size +
             table->num_entries * (Layer::bytes_of({}, {}) - kSequenceBytes);
  }
  return bytes;
}

}  // namespace

Result<Engine::Usage> measure(Yield& yield, const std::shared_ptr<Database>& database,
                              std::uint64_t bytes) {
  // The tables are open, so this reads no file.
  const Result<std::uint64_t> tables = raw_bytes_of_tables(*database);
  if (!tables) return tables.error();
  const std::uint64_t stored = *tables + database->layers.bytes();
  Workers& workers = database->world.workers;
  const std::unique_ptr<Snapshot> records = make_snapshot_for_scan(database, moment_of(database));
  std::uint64_t live = 0;
  for (std::optional<Bytes> from(std::in_place); from;) {
    workers.run(yield, [&] {
      const std::uint64_t limit = live + kMeasuredBytesPerStep;
      const std::unique_ptr<Cursor> at = records->cursor();
      for (at->seek(*from); at->valid() && live < limit; at->next())
        live += Layer::bytes_of(at->key(), at->value());
      from = at->valid() ? std::optional<Bytes>(at->key()) : std::nullopt;
    });
  }
  if (const Status read = records->status(); !read) return read.error();
  if (live >= stored) return Engine::Usage{bytes, bytes};
  return Engine::Usage{bytes, static_cast<std::uint64_t>(__uint128_t{bytes} * live / stored)};
}

}  // namespace plumbline::storage
