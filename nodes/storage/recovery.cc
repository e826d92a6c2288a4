#include "nodes/storage/recovery.h"

#include <limits>
#include <string>
#include <utility>

#include "nodes/storage/compactor.h"
#include "nodes/storage/rocksdb_version.h"

namespace plumbline::storage {
namespace {

constexpr int kResuming = std::numeric_limits<int>::min();
// Tables that can be added during one call: all layers, and the flushes of other calls.
constexpr int kTablesToCome = 6;

rocksdb::Status still_stopped() { return rocksdb::Status::NoSpace("a flush has failed"); }

}  // namespace

rocksdb::Status Recovery::with_space(UniqueFunction<rocksdb::Status()> call) {
  const rocksdb::Status done = resume_and_call(call);
  // An atomic flush repeats the error of a compaction's manifest, even if there is space by now.
  const bool may_be_outdated =
      kFlushesAtomically && done.IsNoSpace() && has_failed_manifest_.exchange(false);
  return may_be_outdated ? resume_and_call(call) : done;
}

rocksdb::Status Recovery::resume_and_call(UniqueFunction<rocksdb::Status()>& call) {
  const rocksdb::Status resumed = is_stopped_ ? resume() : rocksdb::Status::OK();
  if (!resumed.ok()) return resumed;
  return unless_resuming([&] {
    const rocksdb::Status compacted = wait_for_compactions();
    return compacted.ok() ? call() : compacted;
  });
}

rocksdb::Status Recovery::without_waiting(UniqueFunction<rocksdb::Status()> call) {
  if (new_tables() >= kNewTablesMax - kTablesToCome) return rocksdb::Status::Busy();
  return unless_resuming(std::move(call));
}

rocksdb::Status Recovery::unless_stopped(UniqueFunction<rocksdb::Status()> call) {
  return is_stopped_ ? still_stopped() : unless_resuming(std::move(call));
}

int Recovery::new_tables() const {
  std::string tables;
  const std::string property = rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0";
  return rocks_->GetProperty(property, &tables) ? std::stoi(tables) : 0;
}

rocksdb::Status Recovery::flush() {
  rocksdb::Status done = rocks_->Flush({});
  while (done.ok() && has_ever_stopped_) {
    std::uint64_t unflushed = 0;
    if (rocks_->GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &unflushed) &&
        unflushed == 0) {
      break;
    }
    done = wait_for_jobs();
    // This returns the error of a flush that has failed meanwhile.
    if (done.ok() && is_stopped_) done = rocks_->Flush({});
  }
  return done;
}

void Recovery::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) {
  using Reason = rocksdb::BackgroundErrorReason;
  // A flush reports its manifest as kManifestWriteNoWAL.
  if (error->IsNoSpace() && (reason == Reason::kCompaction || reason == Reason::kManifestWrite)) {
    // RocksDB repeats the compaction after a pause.
    *error = rocksdb::Status::OK();
    ++failed_compactions_;
    if (reason == Reason::kManifestWrite) has_failed_manifest_ = true;
    // RocksDB has disabled deletions, because it cannot tell which manifest counts. After NoSpace
    // it is always the old one: see file_system.cc.
    if (kFailedManifestDisablesDeletions && reason == Reason::kManifestWrite)
      enable_file_deletions(*rocks_);
    return;
  }
  has_ever_stopped_ = true;
  is_stopped_ = true;
}

rocksdb::Status Recovery::unless_resuming(UniqueFunction<rocksdb::Status()> call) {
  const rocksdb::Status done = calls_++ < 0 ? still_stopped() : call();
  --calls_;
  return done;
}

rocksdb::Status Recovery::resume() {
  // Other calls end soon, because RocksDB is stopped.
  if (int none = 0; !calls_.compare_exchange_strong(none, kResuming)) return still_stopped();
  rocksdb::Status done;
  // Another thread may have resumed it.
  if (is_stopped_) {
    done = wait_for_jobs();
    // After a failed manifest, Resume() asserts that deletions are disabled. Its success enables
    // them.
    if (kFailedManifestDisablesDeletions && done.ok()) done = rocks_->DisableFileDeletions();
    if (done.ok()) {
      is_stopped_ = false;
      done = rocks_->Resume();
      if (!done.ok()) {
        is_stopped_ = true;
        if (kFailedManifestDisablesDeletions) enable_file_deletions(*rocks_);
      }
    }
  }
  calls_ -= kResuming;
  return done;
}

// RocksDB's own wait would last as long as the disk is full.
rocksdb::Status Recovery::wait_for_compactions() {
  const std::uint64_t failed_before = failed_compactions_;
  while (new_tables() >= kNewTablesMax - kTablesToCome) {
    if (is_stopped_) return still_stopped();
    if (compactor_ != nullptr) {
      rocksdb::Status done = compactor_->adapt();
      if (done.ok() && compactor_->is_tight()) done = compactor_->catch_up();
      if (!done.ok()) return done;
      if (compactor_->is_tight()) continue;
    }
    if (failed_compactions_ != failed_before)
      return rocksdb::Status::NoSpace("a compaction has failed");
    // RocksDB forgets a compaction that gave way to a manual one, if that one fails. Only the next
    // flush would remind it, and that flush waits here. The range has no table.
    const rocksdb::Slice none;
    rocksdb::Status done = rocks_->SuggestCompactRange(rocks_->DefaultColumnFamily(), &none, &none);
    if (done.ok()) done = wait_for_jobs();
    if (!done.ok()) return done;
  }
  return {};
}

rocksdb::Status Recovery::wait_for_jobs() {
  const rocksdb::Status paused = rocks_->PauseBackgroundWork();
  return paused.ok() ? rocks_->ContinueBackgroundWork() : paused;
}

}  // namespace plumbline::storage
