#pragma once

#include <rocksdb/db.h>
#include <rocksdb/utilities/write_batch_with_index.h>

#include <array>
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
  Layers::View layers = {};
  // Making an iterator costs as much as a search, so the next cursor gets that of the last one.
  struct Spare {
    std::unique_ptr<rocksdb::Iterator> iterator;
    rocksdb::ReadTier tier = rocksdb::kReadAllTier;
    std::weak_ptr<const Layers::List> layers;  // that had all which its tables lack
  };
  std::array<Spare, 2> spares = {};  // by Within
  bool keeps_iterators = false;
  Cancellation cancellation = {};
  std::uint64_t steps = 0;

  // Must not wait for the disk from now on, or may.
  void read_from(ReadFrom from);
  void note(const rocksdb::Status& status);
  // Counts a move of a cursor. False: it is one too many, and the read has missed.
  bool may_move();
  // Counts a step. True: the read is cancelled, and has missed.
  bool must_stop();
  // From the layers or the tables.
  std::optional<Bytes> value_of(BytesView key);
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

// With `writes`, if given, in front of what the tables hold. An empty `end` is no bound.
std::unique_ptr<Cursor> make_cursor(std::shared_ptr<Reads> reads, Within within,
                                    rocksdb::WriteBatchWithIndex* writes = nullptr,
                                    BytesView end = {});

// A state of a database, which stays readable while this lives.
struct Moment {
  Layers::View layers;
  std::shared_ptr<const rocksdb::Snapshot> tables;
};
// Of the last commit. REQUIRES: no commit runs meanwhile.
Moment moment_of(const std::shared_ptr<Database>& database);

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from);
std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from,
                                        Moment at);
// See Engine::snapshot_with_writes().
std::unique_ptr<Snapshot> make_snapshot_with_writes(std::shared_ptr<Database> database);
// Reads from the disk, and does not displace other blocks from the cache.
std::unique_ptr<Snapshot> make_snapshot_for_scan(std::shared_ptr<Database> database, Moment at);

}  // namespace plumbline::storage
