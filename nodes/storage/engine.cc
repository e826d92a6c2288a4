#include "nodes/storage/engine.h"

#include <algorithm>

#include "nodes/storage/load.h"
#include "nodes/storage/reads.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/world/space.h"

namespace plumbline::storage {

// A longer commit runs on a worker. In the event loop it could outlast an election timeout.
constexpr std::size_t kCommitBytesInLoop = 4 << 20;
// A crash loses three write buffers at most, and the log may have one more.
constexpr std::uint64_t kFlushesRepeatedMax = 4;

// Calls RocksDB on a worker, or at once if `yield` may not suspend. If RocksDB has met a full disk
// and there is still no space, `call` does not run.
static rocksdb::Status with_space(Yield& yield, const Database& database,
                                  UniqueFunction<rocksdb::Status()> call) {
  rocksdb::Status done;
  database.world.workers.run(yield, [&] { done = database.recovery->with_space(std::move(call)); });
  return done;
}

// The same for a call with a result, which the engine need not outlive.
template <class T, class Call>
static Result<T> result_with_space(Yield& yield, std::shared_ptr<Database> database, Call call) {
  Result<T> result = Errc::kCrashed;
  const rocksdb::Status ran = with_space(yield, *database, [&] {
    result = call(database);
    return rocksdb::Status::OK();
  });
  if (!ran.ok()) return status_of(ran, database->path).error();
  return result;
}

struct Engine::Parts {
  std::string root;
  std::uint64_t state;
  EngineOptions options;
  std::shared_ptr<Reads> reads;
  // All writes since the last commit, with the newest of each key in front.
  rocksdb::WriteBatchWithIndex writes{rocksdb::BytewiseComparator(), 0, /*overwrite_key=*/true};
  std::uint64_t unflushed_bytes = 0;
  std::uint64_t checkpoints = 0;
  bool waits_to_take_over = false;
  // From a start until its first flush. Shared with calls that may outlive the engine.
  std::shared_ptr<bool> may_lack_space = std::make_shared<bool>(false);

  // After a flush has failed, RocksDB takes no commit. But a node that starts on a full disk must
  // apply its log again before it serves reads. So the first flush waits for space, unless more is
  // in memory than a start repeats. The engine may be destroyed during this call.
  Status check_space_for_flush(Yield& yield) const {
    const std::shared_ptr<bool> may_lack = may_lack_space;
    if (unflushed_bytes > kFlushesRepeatedMax * options.flush_bytes) *may_lack = false;
    if (!*may_lack || unflushed_bytes == 0) return {};
    const std::shared_ptr<Database> kept = database();
    Status found = check_space(yield, kept->world.disk, kept->path,
                               std::min(unflushed_bytes, options.flush_bytes));
    if (found) *may_lack = false;
    return found;
  }

  const std::shared_ptr<Database>& database() const { return reads->database; }
  rocksdb::DB& rocks() const { return *reads->database->rocks; }
  bool wrote() { return writes.GetWriteBatch()->Count() != 0; }

  static Result<std::unique_ptr<Parts>> open(Yield& yield, World& world, std::string root,
                                             std::uint64_t state, const EngineOptions& options);
};

Result<std::unique_ptr<Engine::Parts>> Engine::Parts::open(Yield& yield, World& world,
                                                           std::string root, std::uint64_t state,
                                                           const EngineOptions& options) {
  Result<std::shared_ptr<Database>> database = Errc::kCrashed;
  world.workers.run(yield,
                    [&] { database = open_database(world, state_path(root, state), options); });
  if (!database) return database.error();
  // The files stay until the last reader has ended, because it may have to open tables.
  (*database)->clean_up = [&disk = world.disk, root, state] {
    if (!is_obsolete(disk, root, state)) return;
    // What stays because of an error is removed at the next start.
    static_cast<void>(remove_folder(Yield::never(), disk, state_path(root, state)));
  };
  auto parts = std::unique_ptr<Parts>(new Parts{std::move(root), state, options});
  parts->reads = std::make_shared<Reads>(Reads{std::move(*database)});
  return parts;
}

// What stays because of an error is removed at the next start.
static void remove_earlier(World& world, const std::string& root, std::uint64_t state) {
  world.workers.post(nullptr, [&disk = world.disk, root, state] {
    static_cast<void>(remove_others(Yield::never(), disk, root, state, Others::kEarlier));
  });
}

Engine::Engine(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Engine::~Engine() = default;

Result<std::unique_ptr<Engine>> Engine::open(Yield& yield, World& world, std::string root,
                                             const EngineOptions& options) {
  const auto state = find_state(yield, world.disk, root);
  if (!state) return state.error();
  if (*state == 0) return create(yield, world, std::move(root), options);
  auto parts = Parts::open(yield, world, root, *state, options);
  if (!parts) return parts.error();
  const Status cleaned = remove_others(yield, world.disk, root, *state, Others::kAll);
  if (!cleaned) return cleaned.error();
  *(*parts)->may_lack_space = true;
  return std::unique_ptr<Engine>(new Engine(std::move(*parts)));
}

Result<std::unique_ptr<Engine>> Engine::create(Yield& yield, World& world, std::string root,
                                               const EngineOptions& options) {
  const auto state = add_state(yield, world.disk, root);
  if (!state) return state.error();
  auto parts = Parts::open(yield, world, root, *state, options);
  if (!parts) return parts.error();
  remove_earlier(world, root, *state);
  return std::unique_ptr<Engine>(new Engine(std::move(*parts)));
}

Result<std::unique_ptr<Engine>> Engine::load(Yield& yield, World& world, std::string root,
                                             machine::Snapshot& from,
                                             const EngineOptions& options) {
  const auto state = add_state(yield, world.disk, root);
  if (!state) return state.error();
  const std::string path = state_path(root, *state);
  Status loaded = mark_loaded(yield, world.disk, path);
  if (loaded) loaded = load_files(yield, world.disk, path, from);
  if (!loaded) {
    static_cast<void>(remove_folder(yield, world.disk, path));
    return loaded.error();
  }
  auto parts = Parts::open(yield, world, std::move(root), *state, options);
  if (!parts) return parts.error();
  (*parts)->waits_to_take_over = true;
  return std::unique_ptr<Engine>(new Engine(std::move(*parts)));
}

Status Engine::take_over(Yield& yield) {
  if (!parts_->waits_to_take_over) return {};
  Disk& disk = parts_->database()->world.disk;
  const Status done = unmark_loaded(yield, disk, parts_->database()->path);
  if (!done) return done;
  parts_->waits_to_take_over = false;
  return {};
}

std::optional<Bytes> Engine::get(BytesView key) const {
  return parts_->reads->get([&](Bytes& value) {
    return parts_->writes.GetFromBatchAndDB(&parts_->rocks(), parts_->reads->options,
                                            {key.data(), key.size()}, &value);
  });
}

std::unique_ptr<Cursor> Engine::cursor() const {
  return make_cursor(parts_->reads, Within::kAll, parts_->wrote() ? &parts_->writes : nullptr);
}

std::unique_ptr<Cursor> Engine::cursor_in_group() const {
  return make_cursor(parts_->reads, Within::kGroup, parts_->wrote() ? &parts_->writes : nullptr);
}

std::unique_ptr<Cursor> Engine::cursor_before(BytesView end) const {
  return make_cursor(parts_->reads, Within::kAll, parts_->wrote() ? &parts_->writes : nullptr, end);
}

Status Engine::status() const { return parts_->reads->failure; }

std::unique_ptr<Snapshot> Engine::snapshot(ReadFrom from) const {
  return make_snapshot(parts_->database(), from);
}

std::unique_ptr<Snapshot> Engine::snapshot_with_writes() const {
  return make_snapshot(parts_->database(), parts_->writes);
}

std::uint64_t Engine::bytes() const {
  std::uint64_t tables = 0;
  parts_->database()->run([&] {
    return parts_->rocks().GetIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &tables);
  });
  return tables + parts_->unflushed_bytes;
}

void Engine::put(BytesView key, BytesView value) {
  if (parts_->reads->missed) return;  // see attempt()
  const rocksdb::Status done = parts_->database()->run([&] {
    return parts_->writes.Put({key.data(), key.size()}, {value.data(), value.size()});
  });
  PLUMB_ASSERT(done.ok(), done.ToString());
}

void Engine::erase(BytesView key) {
  if (parts_->reads->missed) return;
  const rocksdb::Status done = parts_->database()->run([&] {
    return parts_->writes.Delete({key.data(), key.size()});
  });
  PLUMB_ASSERT(done.ok(), done.ToString());
}

Status Engine::attempt(Yield& yield, UniqueFunction<void()> call) {
  Reads& reads = *parts_->reads;
  if (!reads.failure) return reads.failure;
  if (yield.can_suspend()) {
    const std::size_t bytes_before = parts_->writes.GetWriteBatch()->GetDataSize();
    parts_->writes.SetSavePoint();
    reads.read_from(ReadFrom::kMemory);
    call();
    reads.read_from(ReadFrom::kDisk);
    // Taking writes back costs time for all that were not committed yet. So nothing is written
    // after a read has missed something, and most calls read before they write.
    const bool writes = parts_->writes.GetWriteBatch()->GetDataSize() != bytes_before;
    const rocksdb::Status ended = reads.database->run([&] {
      return reads.missed && writes ? parts_->writes.RollbackToSavePoint()
                                    : parts_->writes.PopSavePoint();
    });
    PLUMB_ASSERT(ended.ok(), ended.ToString());
    if (!reads.missed) return reads.failure;
    reads.missed = false;
    reads.failure = {};
  }
  parts_->database()->world.workers.run(yield, std::move(call));
  return reads.failure;
}

Status Engine::commit(Yield& yield) {
  if (!parts_->wrote()) return {};
  rocksdb::WriteOptions without_log;
  without_log.disableWAL = true;
  without_log.no_slowdown = yield.can_suspend();
  rocksdb::WriteBatch* const writes = parts_->writes.GetWriteBatch();
  rocksdb::Status done = rocksdb::Status::Incomplete();
  if (writes->GetDataSize() <= kCommitBytesInLoop)
    done = parts_->database()->run([&] { return parts_->rocks().Write(without_log, writes); });
  // The commit is too long, or would have waited for flushes or compactions, or the disk was full.
  if (done.IsIncomplete() || done.IsNoSpace()) {
    without_log.no_slowdown = false;
    done = with_space(yield, *parts_->database(),
                      [&] { return parts_->rocks().Write(without_log, writes); });
  }
  if (done.IsNoSpace()) return status_of(done, parts_->database()->path);
  parts_->unflushed_bytes += writes->GetDataSize();
  parts_->writes.Clear();
  if (done.ok() && parts_->unflushed_bytes >= parts_->options.flush_bytes &&
      parts_->check_space_for_flush(yield)) {
    parts_->unflushed_bytes = 0;
    done = parts_->database()->run([&] { return parts_->database()->recovery->begin_flush(); });
  }
  return status_of(done, parts_->database()->path);
}

Status Engine::flush(Yield& yield) {
  if (Status found = parts_->check_space_for_flush(yield); !found) return found;
  const Database& database = *parts_->database();
  const rocksdb::Status done =
      with_space(yield, database, [&] { return database.recovery->flush(); });
  if (done.ok()) parts_->unflushed_bytes = 0;
  return status_of(done, parts_->database()->path);
}

Result<std::shared_ptr<machine::Capture>> Engine::checkpoint(Yield& yield) {
  const std::string links =
      state_path(parts_->root, parts_->state) + "." + std::to_string(++parts_->checkpoints);
  std::shared_ptr<Database> kept = parts_->database();
  if (const Status found = parts_->check_space_for_flush(yield); !found) return found.error();
  return result_with_space<std::shared_ptr<machine::Capture>>(
      yield, std::move(kept),
      [&](const auto& database) { return make_checkpoint(database, links); });
}

Result<std::optional<Bytes>> Engine::rewrite_tables(Yield& yield, const Bytes& from) {
  if (from.empty()) parts_->unflushed_bytes = 0;
  return result_with_space<std::optional<Bytes>>(
      yield, parts_->database(),
      [&](const auto& database) { return rewrite_next_table(*database, from); });
}

}  // namespace plumbline::storage
