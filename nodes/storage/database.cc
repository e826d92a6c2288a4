#include "nodes/storage/database.h"

#include <rocksdb/cache.h>
#include <rocksdb/file_checksum.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/memory_allocator.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <vector>

#include "nodes/storage/env.h"
#include "nodes/storage/file_system.h"
#include "nodes/storage/next_table.h"
#include "nodes/storage/opening_files.h"
#include "nodes/storage/options_in_memory.h"
#include "nodes/storage/rocksdb_version.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"

namespace plumbline::storage {
namespace {

constexpr int kFilterBitsPerGroup = 10;

// RocksDB returns what concerns its caller.
class NoLog final : public rocksdb::Logger {
 public:
  NoLog() : Logger(rocksdb::InfoLogLevel::FATAL_LEVEL) {}
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

// So that a block counts with its own size. The size that malloc() gives depends on what was
// allocated before, and then so would what stays in the cache.
class Blocks final : public rocksdb::MemoryAllocator {
 public:
  const char* Name() const override { return "plumbline"; }
  void* Allocate(std::size_t size) override { return std::malloc(size); }
  void Deallocate(void* block) override { std::free(block); }
};

class Groups final : public rocksdb::SliceTransform {
 public:
  explicit Groups(BytesView (*group_of)(BytesView key)) : group_of_(group_of) {}
  const char* Name() const override { return "plumbline.groups"; }  // stored in tables
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    const BytesView group = group_of_({key.data(), key.size()});
    return {group.data(), group.size()};
  }
  bool InDomain(const rocksdb::Slice& key) const override { return !Transform(key).empty(); }

 private:
  BytesView (*group_of_)(BytesView key);
};

std::shared_ptr<rocksdb::TableFactory> make_tables(const EngineOptions& options) {
  rocksdb::LRUCacheOptions cache;
  cache.capacity = options.cache_bytes;
  cache.num_shard_bits = 0;
  cache.metadata_charge_policy = rocksdb::kDontChargeCacheMetadata;
  cache.memory_allocator = std::make_shared<Blocks>();
  rocksdb::BlockBasedTableOptions tables = pinned_table_options();
  tables.block_cache = rocksdb::NewLRUCache(cache);
  // Of groups only.
  tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kFilterBitsPerGroup));
  tables.whole_key_filtering = false;
  if (options.caches_indexes) {
    tables.cache_index_and_filter_blocks = true;
    // In small parts, so that a miss does not read the whole index of a table.
    tables.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  }
  return std::shared_ptr<rocksdb::TableFactory>(rocksdb::NewBlockBasedTableFactory(tables));
}

// The same calls of the same engine must give the same traffic on the disk. So nothing here may
// depend on other threads, on time or on addresses.
rocksdb::Options options_of(const EngineOptions& given, const Database& database) {
  rocksdb::Options options = pinned_options();
  options.env = database.env.get();
  options.create_if_missing = true;
  options.info_log = std::make_shared<NoLog>();
  options.db_host_id = "";
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.enable_thread_tracking = false;

  options.max_background_jobs = 2;
  options.max_subcompactions = 1;
  options.max_file_opening_threads = 1;
  options.allow_concurrent_memtable_write = false;
  options.enable_write_thread_adaptive_yield = false;
  // Files are removed in the background, not by the reader that used them last.
  options.avoid_unnecessary_blocking_io = true;
  options.avoid_flush_during_shutdown = true;
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(database.recovery);

  // Each write is flushed at once (table_writer.cc), so RocksDB's estimate of memory decides
  // nothing.
  options.write_buffer_size = std::max<std::uint64_t>(8 * given.flush_bytes, 64 << 20);
  options.arena_block_size = 64 << 10;
  // Engine::commit() slows writers down. RocksDB would do that by the clock.
  options.max_write_buffer_number = 3;
  options.level0_file_num_compaction_trigger = kTablesPerCompaction;
  options.level0_slowdown_writes_trigger = Recovery::kNewTablesMax;
  options.level0_stop_writes_trigger = Recovery::kNewTablesMax;
  options.soft_pending_compaction_bytes_limit = 0;
  options.hard_pending_compaction_bytes_limit = 0;

  options.max_open_files = -1;  // file_system.cc limits the descriptors
  options.skip_checking_sst_file_sizes_on_db_open = true;
  options.table_cache_numshardbits = 0;
  options.target_file_size_base = given.table_bytes;
  options.num_levels = kLastLevel + 1;
  options.max_bytes_for_level_base = given.rewritten_bytes_max() / 2;
  // Otherwise the first ingested tables would each take a level, and stay there.
  options.level_compaction_dynamic_level_bytes = true;
  options.compression = rocksdb::kLZ4Compression;
  options.table_factory = make_tables(given);
  options.prefix_extractor = std::make_shared<Groups>(given.group_of);
  options.file_checksum_gen_factory = rocksdb::GetFileChecksumGenCrc32cFactory();
  options.max_manifest_file_size = 0;  // each change writes a new one: see file_system.cc
  return options;
}

// No checksum covers this field of an ingested table. The engine leaves it zero.
bool has_own_sequence(const rocksdb::TableProperties& table) {
  const auto field = table.user_collected_properties.find("rocksdb.external_sst_file.global_seqno");
  return field != table.user_collected_properties.end() &&
         field->second.find_first_not_of('\0') != std::string::npos;
}

// RocksDB does not say which table has kept it from opening.
std::string damaged_tables(Database& database, const rocksdb::Options& options) {
  std::string found;
  const auto names = database.world.disk.list(Yield::never(), database.path);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (!name.ends_with(".sst")) continue;
    rocksdb::SstFileReader table(options);
    rocksdb::Status status = table.Open(database.path + "/" + name);
    if (status.ok()) status = table.VerifyChecksum();
    if (!status.ok() || has_own_sequence(*table.GetTableProperties())) found += " " + name;
  }
  return found;
}

// At a start, RocksDB reports its tables as missing if it cannot list its folder, and its options
// as invalid if it cannot open CURRENT. This notices such failures.
class WatchedFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "plumbline.watched"; }
  bool has_failed() const { return has_failed_; }

  rocksdb::IOStatus GetChildren(const std::string& path, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* debug) override {
    return note(target()->GetChildren(path, options, names, debug));
  }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    return note(target()->NewRandomAccessFile(path, options, file, debug));
  }

 private:
  rocksdb::IOStatus note(rocksdb::IOStatus status) {
    if (status.IsIOError() && !status.IsPathNotFound()) has_failed_ = true;
    return status;
  }

  std::atomic<bool> has_failed_ = false;
};

Result<std::shared_ptr<Database>> open_on(World& world, std::string path,
                                          const std::shared_ptr<rocksdb::FileSystem>& files,
                                          const CurrentManifest& current_manifest,
                                          const EngineOptions& options) {
  const auto database = std::make_shared<Database>(world, std::move(path));
  database->current_manifest = current_manifest;
  const auto watched = std::make_shared<WatchedFiles>(files);
  database->env =
      make_env(world, kOpenNeedsOptionsFile ? keep_options_in_memory(watched) : watched);
  rocksdb::Options all = options_of(options, *database);
  database->cache = all.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>()->block_cache;
  database->options = options;
  database->tables = std::make_shared<TableWriter>(*database, all);
  database->compactor = std::make_shared<Compactor>(*database);
  database->compactor->prepare(all);
  database->recovery->set_compactor(*database->compactor);
  rocksdb::DB** const opened = database->recovery->place_of_rocks();
  const rocksdb::Status done = rocksdb::DB::Open(all, database->path, opened);
  database->rocks.reset(*opened);
  if (done.ok()) {
    // A crash may have left this file, which nothing would remove before the next ingestion.
    files->DeleteFile(database->path + kNextTable, {}, nullptr).PermitUncheckedError();
    database->compactor->begin();
    return database;
  }
  Error error = status_of(done, database->path).error();
  if (watched->has_failed() && error.code != Errc::kNoSpace) error.code = Errc::kIo;
  if (error.code == Errc::kCorrupt) {
    const std::string tables = damaged_tables(*database, all);
    if (!tables.empty()) error.detail += "; damaged files:" + tables;
  }
  return error;
}

}  // namespace

Database::Database(World& its_world, std::string its_path)
    : world(its_world), path(std::move(its_path)), env(make_env(its_world)) {}

Database::~Database() {
  world.workers.run(Yield::never(), [this] {
    if (tables) tables->close();
    if (compactor) compactor->close();
    rocks.reset();
  });
  if (clean_up) world.workers.post(nullptr, std::move(clean_up));
}

Result<std::shared_ptr<Database>> open_database(World& world, std::string path,
                                                const EngineOptions& options) {
  const auto named = std::make_shared<std::atomic<std::uint64_t>>();
  const auto files =
      keep_next_table_in_memory(make_file_system(world.disk, options.open_tables_max, named));
  auto database = open_on(world, path, files, named, options);
  if (database || database.error().code != Errc::kNoSpace) return database;
  const auto current = read_file(world.disk, path + "/" + kCurrent);
  if (!current) return database;
  const std::string manifest = current->substr(0, current->find('\n'));
  const auto opening = std::make_shared<OpeningFiles>(files, manifest);
  auto without_space = open_on(world, std::move(path), opening, named, options);
  if (!without_space || opening->drops_files()) return database;
  (*without_space)->old_manifest = manifest;
  return without_space;
}

Result<std::optional<Bytes>> rewrite_next_table(const Database& database, const Bytes& from) {
  std::optional<Bytes> next = from;
  const rocksdb::Status done = database.compactor->rewrite(next);
  if (!done.ok()) return status_of(done, database.path).error();
  return next;
}

}  // namespace plumbline::storage
