#pragma once

#include <rocksdb/db.h>
#include <rocksdb/utilities/write_batch_with_index.h>

#include <memory>
#include <optional>

#include "nodes/storage/database.h"

namespace plumbline::storage {

// How one Reader reads, and what went wrong. Its cursors share it.
struct Reads {
  // How far cursors may move on the event loop: for some milliseconds.
  static constexpr int kMovesFromMemory = 5'000;

  std::shared_ptr<Database> database;
  rocksdb::ReadOptions options = {};
  Status failure = {};
  bool missed = false;
  int moves_left = 0;  // from memory

  // Must not wait for the disk from now on, or may.
  void read_from(ReadFrom from);
  void note(const rocksdb::Status& status);
  // `find` reads one value.
  template <class Find>
  std::optional<Bytes> get(Find find) {
    Bytes value;
    const rocksdb::Status found = database->run([&] { return find(value); });
    if (found.ok()) return value;
    if (!found.IsNotFound()) note(found);
    return std::nullopt;
  }
};

enum class Within { kAll, kGroup };

// With `writes`, if given, in front of what the database holds. An empty `end` is no bound.
std::unique_ptr<Cursor> make_cursor(std::shared_ptr<Reads> reads, Within within,
                                    rocksdb::WriteBatchWithIndex* writes = nullptr,
                                    BytesView end = {});
// What RocksDB holds now stays readable while this lives.
using Moment = std::shared_ptr<const rocksdb::Snapshot>;
Moment moment_of(const std::shared_ptr<Database>& database);

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from);
std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from,
                                        Moment at);
// See Engine::snapshot_with_writes().
std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database,
                                        rocksdb::WriteBatchWithIndex& writes);

}  // namespace plumbline::storage
