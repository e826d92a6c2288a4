#pragma once

#include <rocksdb/options.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/storage/compaction_plan.h"
#include "nodes/world/workers.h"

namespace plumbline::storage {

struct Database;

// Keeps each compaction of a database within the free space of its disk.
//
// RocksDB chooses compactions only while all tables would fit into the free space once more,
// because nothing else limits them. With less, the disk is *tight*: RocksDB's own compactions are
// off, and this class runs the steps of compaction_plan.h, each in half of the free space.
//
// All functions but begin() block the thread.
class Compactor : public std::enable_shared_from_this<Compactor> {
 public:
  explicit Compactor(Database& database);

  // Before the database is opened with these options.
  void prepare(rocksdb::Options& options);
  // Before a table is added: finds out whether the disk is tight. Errors: not NoSpace.
  rocksdb::Status adapt();
  bool is_tight() const { return is_tight_; }
  // The smallest step needs at most twice this.
  std::uint64_t largest_table_bytes() const { return largest_table_bytes_; }
  // What very long keys add to each manifest, which has the first and the last key of each table.
  std::uint64_t long_key_bytes() const { return long_key_bytes_; }
  // Runs the steps that are due and fit, in background jobs.
  void begin();
  // For a writer that waits: runs the next step even if its inputs exceed the free space, because
  // the outputs may be smaller. REQUIRES: called within Recovery::with_space(), as for the next.
  rocksdb::Status catch_up();
  // See Engine::rewrite_tables(). Replaces `from` by the place to continue, or by nothing.
  rocksdb::Status rewrite(std::optional<Bytes>& from);
  // Ends the running step early. Jobs do nothing afterwards.
  void close();

 private:
  class Cuts;

  template <class Plan>
  rocksdb::Status run_for_caller(const Plan& plan);
  bool run_in_background();
  rocksdb::Status run(const CompactionStep& step);
  rocksdb::Status rewrite_range(std::optional<Bytes>& from);
  Levels levels();
  std::uint64_t table_bytes() const;
  std::uint64_t free_bytes() const;
  CompactionLimits limits() const;

  Database* database_;  // null after close()
  Workers& workers_;
  const std::shared_ptr<Cuts> cuts_;
  // Held while a step is planned and run, so that at most one runs. close() holds it to clear
  // `database_`, which a background job therefore reads only with this lock.
  std::mutex running_;
  // Held while adapt() changes `is_tight_` together with the option of RocksDB. A thread that finds
  // it locked returns at once, because the holder does the same work.
  std::mutex adapting_;
  std::atomic<int> waiting_calls_ = 0;
  std::atomic<bool> has_job_ = false;
  std::atomic<bool> is_tight_ = false;
  std::atomic<std::uint64_t> largest_table_bytes_ = 0;  // at the last new table or step
  std::atomic<std::uint64_t> long_key_bytes_ = 0;
  // The last record and the last table that existed when the present rewrite began.
  std::atomic<std::uint64_t> old_sequence_ = 0;
  std::atomic<std::uint64_t> old_file_ = 0;
};

}  // namespace plumbline::storage
