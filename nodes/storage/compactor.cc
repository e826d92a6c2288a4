#include "nodes/storage/compactor.h"

#include <rocksdb/convenience.h>
#include <rocksdb/sst_partitioner.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "nodes/storage/database.h"
#include "nodes/storage/keep_tables.h"
#include "nodes/storage/states.h"

namespace plumbline::storage {
namespace {

// In units of EngineOptions::flush_bytes: what may be written while a compaction runs.
constexpr std::uint64_t kWrittenMeanwhile = 4;
constexpr std::uint64_t kCopiesInLargeCommit = 4;
constexpr std::size_t kUsualKeyBytesMax = 256;
constexpr std::uint64_t kManifestsOfStep = 3;
constexpr std::uint64_t kTablesPerManifest = 64;  // by their sizes
// A small database gets small tables, down to this part of the usual size. A step then needs only
// a part of its reserve.
constexpr std::uint64_t kTablesMin = 16;
constexpr std::uint64_t kSmallestTablesPerUsual = 8;

class Cutter final : public rocksdb::SstPartitioner {
 public:
  explicit Cutter(std::vector<Bytes> cuts) : cuts_(std::move(cuts)) {}
  const char* Name() const override { return "plumbline.cuts"; }
  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& keys) override {
    return CanDoTrivialMove(*keys.prev_user_key, *keys.current_user_key) ? rocksdb::kNotRequired
                                                                         : rocksdb::kRequired;
  }
  bool CanDoTrivialMove(const rocksdb::Slice& first, const rocksdb::Slice& last) override {
    const auto cut = std::upper_bound(cuts_.begin(), cuts_.end(), first.ToStringView());
    return cut == cuts_.end() || *cut > last.ToStringView();
  }

 private:
  const std::vector<Bytes> cuts_;
};

std::vector<rocksdb::LiveFileMetaData> files_of(rocksdb::DB& rocks) {
  std::vector<rocksdb::LiveFileMetaData> files;
  rocks.GetLiveFilesMetaData(&files);
  return files;
}

// Of a database that is not open. One that cannot be listed does not open either.
std::uint64_t bytes_of_tables_in(Disk& disk, const std::string& path) {
  std::uint64_t bytes = 0;
  const auto names = disk.list(Yield::never(), path);
  const std::string folder = path + "/";
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (!name.ends_with(".sst")) continue;
    if (const auto size = file_bytes(Yield::never(), disk, folder + name)) bytes += *size;
  }
  return bytes;
}

}  // namespace

// The cuts of the running step.
class Compactor::Cuts final : public rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return "plumbline.cuts"; }
  std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context& /*context*/) const override {
    const std::lock_guard lock(mutex_);
    return std::make_unique<Cutter>(keys_);
  }
  void set(std::vector<Bytes> keys) {
    const std::lock_guard lock(mutex_);
    keys_ = std::move(keys);
  }

 private:
  mutable std::mutex mutex_;
  std::vector<Bytes> keys_;
};

Compactor::Compactor(Database& database)
    : database_(&database), workers_(database.world.workers), cuts_(std::make_shared<Cuts>()) {}

void Compactor::prepare(rocksdb::Options& options) {
  const std::uint64_t free = free_bytes();
  is_tight_ =
      free != UINT64_MAX && free < bytes_of_tables_in(database_->world.disk, database_->path) +
                                       kWrittenMeanwhile * database_->options.flush_bytes;
  options.disable_auto_compactions = is_tight_;
  options.sst_partitioner_factory = cuts_;
}

// A change costs a manifest, so a disk stays tight until the tables would fit twice. A large commit
// keeps all earlier tables, so a compaction then frees nothing, and the commit needs space too.
rocksdb::Status Compactor::adapt() {
  const std::unique_lock lock(adapting_, std::try_to_lock);
  if (!lock) return {};
  const std::uint64_t copies = database_->has_part ? kCopiesInLargeCommit : (is_tight_ ? 2 : 1);
  const bool is_tight =
      free_bytes() < copies * table_bytes() + kWrittenMeanwhile * database_->options.flush_bytes;
  // One delete can take a disk from ample to full, so the reserve must know these sizes before.
  if (!is_tight) levels();
  if (is_tight == is_tight_) return {};
  rocksdb::DB& rocks = *database_->rocks;
  const KeepTables removes_old_manifest(rocks);
  rocksdb::Status done =
      rocks.SetOptions({{"disable_auto_compactions", is_tight ? "true" : "false"}});
  // The option takes effect without its manifest too.
  is_tight_ = rocks.GetOptions().disable_auto_compactions;
  return done.IsNoSpace() ? rocksdb::Status() : done;
}

void Compactor::begin() {
  if (!is_tight_ || has_job_.exchange(true)) return;
  // Each step is a job of its own, so that new tables are written in between.
  workers_.post(nullptr, [self = shared_from_this()] {
    const bool has_run = self->run_in_background();
    self->has_job_ = false;
    if (has_run) self->begin();
  });
}

// A job must not wait for a call (table_writer.cc). The next table begins what is left over. An
// error other than a lack of space stops RocksDB, so the next flush reports it.
bool Compactor::run_in_background() {
  if (waiting_calls_ > 0) return false;
  const std::unique_lock lock(running_, std::try_to_lock);
  if (!lock || database_ == nullptr || !is_tight_ || database_->has_part) return false;
  const rocksdb::Status done = database_->recovery->unless_stopped([this] {
    const std::optional<CompactionStep> step = plan_upkeep(levels(), limits());
    // An attempt that cannot fit would take the last space from the log, again and again.
    return step && step->bytes < free_bytes() ? run(*step) : rocksdb::Status::Busy();
  });
  return done.ok();
}

template <class Plan>
rocksdb::Status Compactor::run_for_caller(const Plan& plan) {
  ++waiting_calls_;
  std::unique_lock lock(running_);
  // One of RocksDB's own compactions may still have the tables.
  rocksdb::Status done = database_->recovery->wait_for_jobs();
  if (const std::optional<CompactionStep> step = plan(); done.ok() && step) done = run(*step);
  lock.unlock();
  --waiting_calls_;
  begin();
  return done;
}

rocksdb::Status Compactor::catch_up() {
  return run_for_caller([this] { return plan_upkeep(levels(), limits()); });
}

rocksdb::Status Compactor::rewrite(std::optional<Bytes>& from) {
  if (from->empty()) {
    if (rocksdb::Status flushed = database_->tables->flush(); !flushed.ok()) return flushed;
    old_sequence_ = database_->rocks->GetLatestSequenceNumber();
    for (const auto& file : files_of(*database_->rocks))
      old_file_ = std::max<std::uint64_t>(old_file_, file.file_number);
  }
  if (rocksdb::Status adapted = adapt(); !adapted.ok()) return adapted;
  if (!is_tight_) return rewrite_range(from);
  return run_for_caller([&] {
    std::optional<CompactionStep> step = plan_rewrite(levels(), limits(), *from);
    if (!step) {
      from.reset();
    } else if (step->rewritten_to || from->empty()) {
      from = step->rewritten_to.value_or(Bytes()) + '\0';
    }
    return step;
  });
}

// With enough space: all levels at once, up to the end of the next table.
rocksdb::Status Compactor::rewrite_range(std::optional<Bytes>& from) {
  const Bytes first = *std::exchange(from, std::nullopt);
  for (const rocksdb::LiveFileMetaData& table : files_of(*database_->rocks)) {
    if (table.largestkey >= first && (!from || table.largestkey < *from)) from = table.largestkey;
  }
  if (!from) return {};
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.allow_write_stall = true;  // otherwise it waits for a pause of the writers
  const rocksdb::Slice begin(first);
  const rocksdb::Slice end(*from);
  rocksdb::Status done = database_->rocks->CompactRange(options, &begin, &end);
  from->push_back('\0');
  return done;
}

rocksdb::Status Compactor::run(const CompactionStep& step) {
  const std::uint64_t usual = database_->options.table_bytes;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // that of the database
  options.output_file_size_limit =
      std::clamp(table_bytes() / kTablesMin, usual / kSmallestTablesPerUsual, usual);
  // With very long keys, small tables would cost more in the manifest than they save.
  if (long_key_bytes_ > table_bytes() / kTablesPerManifest) options.output_file_size_limit = usual;
  cuts_->set(step.cuts);
  rocksdb::Status done = database_->rocks->CompactFiles(options, step.inputs, step.level);
  cuts_->set({});
  return done;
}

void Compactor::close() {
  ++waiting_calls_;
  if (has_job_ && database_->rocks) rocksdb::CancelAllBackgroundWork(database_->rocks.get());
  const std::lock_guard lock(running_);
  database_ = nullptr;
}

Levels Compactor::levels() {
  Levels levels;
  std::uint64_t largest = 0;
  std::uint64_t long_keys = 0;
  for (rocksdb::LiveFileMetaData& file : files_of(*database_->rocks)) {
    for (const std::size_t bytes : {file.smallestkey.size(), file.largestkey.size()})
      long_keys += bytes > kUsualKeyBytesMax ? bytes : 0;
    // The last level gets new files for old records, and forgets their sequence numbers.
    const bool is_old = file.level == kLastLevel ? file.file_number <= old_file_
                                                 : file.smallest_seqno <= old_sequence_;
    add_table(levels, file.level,
              {std::move(file.name), std::move(file.smallestkey), std::move(file.largestkey),
               file.size, is_old});
    largest = std::max(largest, levels.at(file.level).back().bytes);
  }
  largest_table_bytes_ = largest;
  long_key_bytes_ = long_keys;
  std::ranges::reverse(levels[0]);
  return levels;
}

std::uint64_t Compactor::table_bytes() const {
  std::uint64_t bytes = 0;
  database_->rocks->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
  return bytes;
}

std::uint64_t Compactor::free_bytes() const {
  return database_->world.disk.free_bytes(Yield::never());
}

CompactionLimits Compactor::limits() const {
  const EngineOptions& options = database_->options;
  std::uint64_t free = free_bytes();
  free -= std::min(free, kManifestsOfStep * long_key_bytes_);
  return {.budget = std::min(free / 2, options.rewritten_bytes_max()),
          .first_level_bytes = options.rewritten_bytes_max() / 2};
}

}  // namespace plumbline::storage
