#pragma once

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>

#include "nodes/base/unique_function.h"

namespace plumbline::storage {

class Compactor;

// Brings RocksDB through a lack of space. After a flush has failed, RocksDB stops: it refuses
// writes until Resume() has flushed them. Version 7.8 has two bugs here.
//
// A flush job that begins while RocksDB is stopped, and not within Resume(), ends without taking
// its request from the queue. Later requests count as duplicates, so no flush ever runs again.
// Therefore no flush job may be waiting when RocksDB stops or when a Resume() fails:
// - Only a flush stops RocksDB, and there is one flush job at a time.
// - Resume() runs alone, without other jobs and without other calls that request a flush.
//
// The second bug: once RocksDB has stopped, Flush() never waits again, although it reports success.
// And each later ingestion would get the file number 0.
class Recovery final : public rocksdb::EventListener {
 public:
  // With this many tables that no compaction has read yet, RocksDB lets writes and flushes wait.
  static constexpr int kNewTablesMax = 36;

  // For DB::Open(), which sets it before the first job.
  rocksdb::DB** place_of_rocks() { return &rocks_; }
  // On a tight disk, it does the compactions that a call waits for. It outlives all calls.
  void set_compactor(Compactor& compactor) { compactor_ = &compactor; }

  // Runs a call that may request a flush, after RocksDB was resumed if necessary. Blocks the
  // thread. Errors: NoSpace, without `call`, while RocksDB stays stopped, or if `call` might wait
  // for a compaction that lacks space. A `call` that returns NoSpace may be repeated.
  rocksdb::Status with_space(UniqueFunction<rocksdb::Status()> call);
  // The same without resuming or waiting. Errors: Busy or NoSpace, without `call`.
  rocksdb::Status without_waiting(UniqueFunction<rocksdb::Status()> call);
  // The same for a call that adds no table.
  rocksdb::Status unless_stopped(UniqueFunction<rocksdb::Status()> call);
  // Waits for the running jobs and for all requested flushes. No further compaction of RocksDB
  // begins meanwhile.
  rocksdb::Status wait_for_jobs();
  bool may_ingest() const { return !has_ever_stopped_; }
  // The tables that no compaction has read yet.
  int new_tables() const;
  // Makes all writes durable. REQUIRES: called within with_space().
  rocksdb::Status flush();

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                            bool* automatically) override {
    *automatically = false;
  }

 private:
  rocksdb::Status resume_and_call(UniqueFunction<rocksdb::Status()>& call);
  rocksdb::Status unless_resuming(UniqueFunction<rocksdb::Status()> call);
  rocksdb::Status resume();
  rocksdb::Status wait_for_compactions();

  rocksdb::DB* rocks_ = nullptr;
  Compactor* compactor_ = nullptr;
  std::atomic<bool> is_stopped_ = false;
  std::atomic<bool> has_ever_stopped_ = false;
  std::atomic<bool> has_failed_manifest_ = false;
  std::atomic<std::uint64_t> failed_compactions_ = 0;
  std::atomic<int> calls_ = 0;  // that may request a flush; negative during resume()
};

}  // namespace plumbline::storage
