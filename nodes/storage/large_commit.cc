#include "nodes/storage/large_commit.h"

#include <utility>

#include "nodes/storage/compaction_plan.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/world/files.h"
#include "nodes/world/space.h"

namespace plumbline::storage {
namespace {

// An error other than a lack of space stops RocksDB, so the next flush reports it.
void compact_new_tables(Database& database) {
  Compactor& compactor = *database.compactor;
  while (compactor.is_tight() && database.recovery->new_tables() >= kTablesPerCompaction) {
    if (!database.recovery->with_space([&] { return compactor.catch_up(); }).ok()) return;
  }
}

}  // namespace

LargeCommit::LargeCommit(Yield& yield, std::shared_ptr<Database> database)
    : database_(std::move(database)),
      lock_(database_->whole_state, yield),
      before_(moment_of(database_)) {}

Result<std::unique_ptr<LargeCommit>> LargeCommit::begin(Yield& yield,
                                                        std::shared_ptr<Database> database) {
  std::unique_ptr<LargeCommit> commit(new LargeCommit(yield, std::move(database)));
  // The fallback would keep the inputs of a compaction. So on a tight disk, those that are due run
  // first, and the flush for the fallback begins none.
  commit->database_->has_part = true;
  Status made;
  commit->database_->world.workers.run(yield, [&] {
    compact_new_tables(*commit->database_);
    made = commit->make_fallback();
  });
  if (made) return commit;
  commit->database_->has_part = false;
  return made.error();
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
  // After a flush has failed, the engine would refuse an ordinary commit too.
  Status done = check_space(Yield::never(), disk, 2 * database_->options.flush_bytes);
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

rocksdb::Status LargeCommit::write_part() {
  TableWriter& tables = *database_->tables;
  database_->layers.commit(database_->options.flush_bytes);
  tables.begin();
  if (!tables.needs_waiting()) return {};
  return database_->recovery->with_space([&] { return tables.catch_up(); });
}

Status LargeCommit::end(Yield& yield) {
  database_->layers.commit(database_->options.flush_bytes);
  Status ended;
  database_->world.workers.run(yield, [&] {
    // The tables may have some of the parts. The fallback is needed until they have all.
    const rocksdb::Status done =
        database_->recovery->with_space([this] { return database_->tables->flush(); });
    ended = done.ok() ? remove_fallback() : status_of(done, database_->path);
  });
  if (ended) database_->has_part = false;
  return ended;
}

}  // namespace plumbline::storage
