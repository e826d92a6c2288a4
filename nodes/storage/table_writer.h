#pragma once

#include <rocksdb/options.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "nodes/storage/layers.h"

namespace plumbline::storage {

struct Database;

// Turns the layers of a database into durable tables of RocksDB, one at a time and in their order.
// A table appears as a whole, so a crash leaves whole commits.
class TableWriter : public std::enable_shared_from_this<TableWriter> {
 public:
  TableWriter(Database& database, rocksdb::Options options)
      : database_(&database), options_(std::move(options)) {}

  // Stores the frozen layers in a background job. Never blocks.
  void begin();
  // Stores all commits so far. Blocks the thread. REQUIRES: called within Recovery::with_space(),
  // as for the next.
  rocksdb::Status flush();
  // Returns when needs_waiting() is false, or with the error.
  rocksdb::Status catch_up();
  bool is_memory_full() const;
  // The memory is full, or the last table has failed.
  bool needs_waiting() const;
  // Waits for the table that is being written. Jobs do nothing afterwards.
  void close();

 private:
  template <class Next>
  rocksdb::Status store_while(const Next& next);
  bool store_in_background();
  rocksdb::Status store(const Layers::Piece& piece, bool may_wait);
  rocksdb::Status ingest(const Layers::Piece& piece);
  rocksdb::Status write_and_flush(const Layers::Piece& piece);

  std::mutex storing_;
  Database* database_;  // null after close()
  const rocksdb::Options options_;
  rocksdb::Status broken_;          // an error other than a lack of space is final
  std::uint64_t failed_bytes_ = 0;  // of the last table, if that did not fit
  std::atomic<int> waiting_calls_ = 0;
  std::atomic<bool> has_job_ = false;
  std::atomic<bool> has_stored_ = false;  // or is broken; until then, kFrozenMaxAtStart applies
  std::atomic<bool> has_failed_ = false;
};

}  // namespace plumbline::storage
