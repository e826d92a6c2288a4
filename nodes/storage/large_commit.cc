#include "nodes/storage/large_commit.h"

#include <utility>

#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/world/space.h"

namespace plumbline::storage {

LargeCommit::LargeCommit(Yield& yield, std::shared_ptr<Database> database,
                         std::uint64_t flush_bytes)
    : database_(std::move(database)),
      lock_(database_->whole_state, yield),
      before_(moment_of(database_)),
      flush_bytes_(flush_bytes) {}

Result<std::unique_ptr<LargeCommit>> LargeCommit::begin(Yield& yield,
                                                        std::shared_ptr<Database> database,
                                                        std::uint64_t flush_bytes) {
  std::unique_ptr<LargeCommit> commit(new LargeCommit(yield, std::move(database), flush_bytes));
  Status made;
  commit->database_->world.workers.run(yield, [&] { made = commit->make_fallback(); });
  if (!made) return made.error();
  commit->database_->has_part = true;
  return commit;
}

Status LargeCommit::make_fallback() {
  const std::string_view root = parent_of(database_->path);
  const auto number = add_state(Yield::never(), database_->world.disk, root);
  if (!number) return number.error();
  fallback_ = state_path(root, *number);
  Status filled = fill_fallback();
  if (filled || filled.error().code != Errc::kNoSpace) return filled;
  // A fallback that stayed would hide all later commits.
  const Status removed = remove_fallback();
  return removed ? filled : Error{Errc::kIo, fallback_ + ": " + removed.error().message()};
}

Status LargeCommit::fill_fallback() {
  Disk& disk = database_->world.disk;
  // After a flush has failed, RocksDB would refuse an ordinary commit too.
  Status done = check_space(Yield::never(), disk, fallback_, 2 * flush_bytes_);
  if (done) done = mark_loaded(Yield::never(), disk, fallback_);
  if (!done) return done;
  const rocksdb::Status ran = database_->recovery->with_space([&] {
    done = link_state(*database_, fallback_);
    return rocksdb::Status::OK();
  });
  if (!ran.ok()) return status_of(ran, database_->path);
  return done ? unmark_loaded(Yield::never(), disk, fallback_) : done;
}

// The rename makes the folder invalid in one step, and needs no space.
Status LargeCommit::remove_fallback() {
  Disk& disk = database_->world.disk;
  Status marked =
      disk.rename(Yield::never(), fallback_ + "/" + kCurrent, fallback_ + "/" + kLoaded);
  if (!marked && marked.error().code != Errc::kNotFound) return marked;
  return remove_folder(Yield::never(), disk, fallback_);
}

rocksdb::Status LargeCommit::write_part(rocksdb::WriteBatchWithIndex& writes) {
  rocksdb::WriteOptions without_log;
  without_log.disableWAL = true;
  rocksdb::Status done = database_->recovery->with_space(
      [&] { return database_->rocks->Write(without_log, writes.GetWriteBatch()); });
  if (done.IsNoSpace()) return done;
  unflushed_bytes_ += writes.GetWriteBatch()->GetDataSize();
  writes.Clear();
  if (!done.ok() || unflushed_bytes_ < flush_bytes_) return done;
  unflushed_bytes_ = 0;
  return database_->recovery->begin_flush();
}

Status LargeCommit::end(Yield& yield, rocksdb::WriteBatchWithIndex& writes) {
  Status ended;
  database_->world.workers.run(yield, [&] {
    Recovery& recovery = *database_->recovery;
    rocksdb::Status done = write_part(writes);
    // The tables may have some of the parts. The fallback is needed until they have all.
    if (done.ok()) done = recovery.with_space([&] { return recovery.flush(); });
    ended = done.ok() ? remove_fallback() : status_of(done, database_->path);
  });
  if (ended) database_->has_part = false;
  return ended;
}

}  // namespace plumbline::storage
