#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_level.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>

#include "nodes/fiber/fiber.h"
#include "nodes/fiber/sync.h"
#include "nodes/storage/compactor.h"
#include "nodes/storage/engine.h"
#include "nodes/storage/file_system.h"
#include "nodes/storage/layers.h"
#include "nodes/storage/recovery.h"
#include "nodes/storage/table_writer.h"

namespace plumbline::storage {

// An open RocksDB with what it stands on, and the layers over it.
struct Database {
  Database(World& its_world, std::string its_path);
  ~Database();  // blocks the thread while a background job runs, which then ends soon
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  // Calls RocksDB, in this thread. The environment must know when RocksDB runs.
  template <class Call>
  auto run(Call call) const {
    std::invoke_result_t<Call> result{};
    world.workers.run(Yield::never(), [&] {
      // By default RocksDB counts each comparison of two keys.
      rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
      result = call();
    });
    return result;
  }

  World& world;
  std::string path;
  std::unique_ptr<rocksdb::Env> env;
  std::shared_ptr<Recovery> recovery = std::make_shared<Recovery>();
  std::unique_ptr<rocksdb::DB> rocks;
  std::shared_ptr<rocksdb::Cache> cache;
  EngineOptions options;
  Layers layers;
  std::shared_ptr<TableWriter> tables;
  std::shared_ptr<Compactor> compactor;
  CurrentManifest current_manifest;
  // If it was opened on a full disk: the manifest that stands for its first one (opening_files.h).
  std::string old_manifest;
  // Runs on a worker after RocksDB was closed.
  UniqueFunction<void()> clean_up;
  // For tasks. A checkpoint and a large commit (large_commit.h) exclude each other.
  fiber::Mutex whole_state;
  std::atomic<bool> has_part = false;  // of a large commit that has not ended
};

// Opens the database in `path`, or makes it. Blocks the thread.
Result<std::shared_ptr<Database>> open_database(World& world, std::string path,
                                                const EngineOptions& options);

// See Engine::rewrite_tables(). With an empty `from` it flushes first. Blocks the thread.
// REQUIRES: called within Recovery::with_space(), as for the next two.
Result<std::optional<Bytes>> rewrite_next_table(const Database& database, const Bytes& from);

// An image of all commits so far, whose tables get second names in the folder `links`. Blocks the
// thread.
Result<std::shared_ptr<machine::Capture>> make_checkpoint(const std::shared_ptr<Database>& database,
                                                          std::string links);

// Durably makes `folder` a complete state with all commits so far, which shares the tables. Blocks
// the thread.
Status link_state(const Database& database, const std::string& folder);

}  // namespace plumbline::storage
