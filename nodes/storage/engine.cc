#include "nodes/storage/engine.h"

#include <algorithm>

#include "nodes/base/marks.h"
#include "nodes/storage/large_commit.h"
#include "nodes/storage/load.h"
#include "nodes/storage/reads.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/world/space.h"

namespace plumbline::storage {

// A longer commit runs on a worker. In the event loop it could outlast an election timeout.
constexpr std::size_t kCommitBytesInLoop = 4 << 20;
constexpr std::uint32_t kWritesInLoop = 20'000;
// A crash loses three write buffers at most, and the log may have one more.
constexpr std::uint64_t kFlushesRepeatedMax = 4;
// A large commit costs two flushes. It would save no memory for an attempt with a few long values.
constexpr std::uint32_t kLargeWritesMin = 8;
// All attempts of an ordinary commit may write this many times as much as a single one.
constexpr std::uint64_t kAttemptsAtLimit = 8;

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
  std::unique_ptr<LargeCommit> large = nullptr;
  bool lacks_space_for_large = false;  // until the next commit

  // The size of `writes` at which the running attempt stops, or writes a part of a large commit.
  struct Limit {
    std::uint64_t bytes = UINT64_MAX;
    std::uint32_t count = 0;
    bool writes_part = false;
  };
  Limit limit = {};

  bool limits_writes() const { return options.large_commit_bytes != 0 && !lacks_space_for_large; }
  void keep_to_limit();
  bool try_within_limit(UniqueFunction<void()>& call, ReadFrom from);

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

void Engine::Parts::keep_to_limit() {
  const rocksdb::WriteBatch& batch = *writes.GetWriteBatch();
  if (batch.GetDataSize() < limit.bytes || batch.Count() < limit.count) return;
  if (!limit.writes_part) return reads->note(rocksdb::Status::Incomplete("a large write"));
  const rocksdb::Status written = large->write_part(writes);
  // Without space, the writes wait in memory.
  if (!written.IsNoSpace()) reads->note(written);
  limit.bytes = batch.GetDataSize() + options.large_commit_bytes;
}

// False: the call has missed something or written too much, and its writes were taken back.
bool Engine::Parts::try_within_limit(UniqueFunction<void()>& call, ReadFrom from) {
  const rocksdb::WriteBatch& batch = *writes.GetWriteBatch();
  const std::uint64_t bytes_before = batch.GetDataSize();
  if (limits_writes()) {
    const std::uint64_t most = options.large_commit_bytes;
    limit = {std::min(bytes_before + most, kAttemptsAtLimit * most),
             batch.Count() + kLargeWritesMin};
  }
  writes.SetSavePoint();
  reads->read_from(from);
  call();
  reads->read_from(ReadFrom::kDisk);
  limit = {};
  // Taking writes back costs time for all that were not committed yet. So nothing is written
  // after a read has missed something, and most calls read before they write.
  const bool takes_back = reads->missed && batch.GetDataSize() != bytes_before;
  const rocksdb::Status ended = database()->run(
      [&] { return takes_back ? writes.RollbackToSavePoint() : writes.PopSavePoint(); });
  PLUMB_ASSERT(ended.ok(), ended.ToString());
  if (!reads->missed) return true;
  reads->missed = false;
  reads->failure = {};
  return false;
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
  marks::may_stall(yield, "engine.files_loaded");
  auto parts = Parts::open(yield, world, std::move(root), *state, options);
  if (!parts) return parts.error();
  (*parts)->waits_to_take_over = true;
  return std::unique_ptr<Engine>(new Engine(std::move(*parts)));
}

Status Engine::take_over(Yield& yield) {
  if (!parts_->waits_to_take_over) return {};
  Disk& disk = parts_->database()->world.disk;
  marks::may_stall(yield, "engine.before_take_over");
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
  if (parts_->large) return make_snapshot(parts_->database(), from, parts_->large->before());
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
  parts_->keep_to_limit();
}

void Engine::erase(BytesView key) {
  if (parts_->reads->missed) return;
  const rocksdb::Status done = parts_->database()->run([&] {
    return parts_->writes.Delete({key.data(), key.size()});
  });
  PLUMB_ASSERT(done.ok(), done.ToString());
  parts_->keep_to_limit();
}

// The call runs up to three times: on the event loop, on a worker, and as a large commit.
Status Engine::attempt(Yield& yield, UniqueFunction<void()> call) {
  Parts& parts = *parts_;
  const Status& failure = parts.reads->failure;
  if (!failure) return failure;
  // Taking back a miss would rebuild the index of a long batch on the event loop.
  const bool is_long =
      parts.limits_writes() && parts.writes.GetWriteBatch()->Count() > kWritesInLoop;
  if (yield.can_suspend() && !is_long && !marks::unusual("engine.read_on_worker") &&
      parts.try_within_limit(call, ReadFrom::kMemory)) {
    return failure;
  }
  Workers& workers = parts.database()->world.workers;
  if (parts.limits_writes() && !parts.large) {
    bool fits = false;
    workers.run(yield, [&] { fits = parts.try_within_limit(call, ReadFrom::kDisk); });
    if (fits) return failure;
    const Status current = take_over(yield);
    auto large = current ? LargeCommit::begin(yield, parts.database(), parts.options.flush_bytes)
                         : current.error();
    if (!large && large.error().code != Errc::kNoSpace) return large.error();
    parts.lacks_space_for_large = !large;
    if (large) parts.large = std::move(*large);
  }
  if (parts.large) parts.limit = {.bytes = parts.options.large_commit_bytes, .writes_part = true};
  workers.run(yield, std::move(call));
  parts.limit = {};
  return failure;
}

bool Engine::is_in_large_commit() const { return parts_->large != nullptr; }

Status Engine::commit(Yield& yield) {
  parts_->lacks_space_for_large = false;
  if (parts_->large) {
    marks::may_stall(yield, "engine.large_commit_ends");
    if (Status ended = parts_->large->end(yield, parts_->writes); !ended) return ended;
    parts_->large.reset();
    parts_->unflushed_bytes = 0;
  }
  if (!parts_->wrote()) return {};
  rocksdb::WriteOptions without_log;
  without_log.disableWAL = true;
  without_log.no_slowdown = yield.can_suspend();
  rocksdb::WriteBatch* const writes = parts_->writes.GetWriteBatch();
  rocksdb::Status done = rocksdb::Status::Incomplete();
  if (writes->GetDataSize() <= kCommitBytesInLoop && writes->Count() <= kWritesInLoop &&
      !marks::unusual("engine.commit_on_worker"))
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
  const bool is_due = parts_->unflushed_bytes >= parts_->options.flush_bytes ||
                      marks::unusual("engine.early_flush");
  if (done.ok() && is_due && parts_->check_space_for_flush(yield)) {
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
  const std::shared_ptr<Database> kept = parts_->database();
  const bool has_large_commits = parts_->options.large_commit_bytes != 0;
  if (const Status found = parts_->check_space_for_flush(yield); !found) return found.error();
  std::optional<fiber::Lock> lock;
  if (has_large_commits) lock.emplace(kept->whole_state, yield);
  if (kept->has_part) return Error{Errc::kCrashed, kept->path + " was closed during a commit"};
  return result_with_space<std::shared_ptr<machine::Capture>>(
      yield, kept, [&](const auto& database) { return make_checkpoint(database, links); });
}

Result<std::optional<Bytes>> Engine::rewrite_tables(Yield& yield, const Bytes& from) {
  if (from.empty()) parts_->unflushed_bytes = 0;
  return result_with_space<std::optional<Bytes>>(
      yield, parts_->database(),
      [&](const auto& database) { return rewrite_next_table(*database, from); });
}

}  // namespace plumbline::storage
