#include "nodes/storage/engine.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"
#include "nodes/storage/large_commit.h"
#include "nodes/storage/layer_cursor.h"
#include "nodes/storage/load.h"
#include "nodes/storage/pacer.h"
#include "nodes/storage/reads.h"
#include "nodes/storage/rocksdb_version.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/storage/usage.h"

namespace plumbline::storage {

// A large commit costs two flushes. It would save no memory for an attempt with a few long values.
constexpr std::uint32_t kLargeWritesMin = 8;
// All attempts of an ordinary commit may write this many times as much as a single one.
constexpr std::uint64_t kAttemptsAtLimit = 8;
// The smallest step of a compaction rewrites about one table. That must still fit after deletes
// have taken three quarters of the reserve (nodes/log/space.h).
constexpr std::uint64_t kReservedTables = 4;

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

// No later commit reaches the tables while a checkpoint lists them.
static void wait_while_held(Yield& yield, Database& database) {
  if (database.layers.is_held()) const fiber::Lock lock(database.whole_state, yield);
}

struct Engine::Parts {
  std::string root;
  std::uint64_t state;
  EngineOptions options;
  std::shared_ptr<Reads> reads;
  std::uint64_t checkpoints = 0;
  bool waits_to_take_over = false;
  std::unique_ptr<LargeCommit> large = nullptr;
  bool lacks_space_for_large = false;  // until the next commit
  bool has_refused = false;            // the open commit, for lack of space
  std::uint64_t lent_bytes = 0;
  Pacer pacer = {};

  struct Size {
    std::uint64_t bytes = 0;
    std::uint64_t count = 0;
  };
  Size written = {};  // since the last commit, or the last part of a large one
  // At this size the running attempt stops, or writes a part of a large commit.
  struct Limit {
    Size size = {.bytes = UINT64_MAX};
    bool writes_part = false;
  };
  Limit limit = {};

  bool limits_writes() const { return options.large_commit_bytes != 0 && !lacks_space_for_large; }
  void write(BytesView key, std::optional<BytesView> value);
  bool try_within_limit(UniqueFunction<void()>& call, ReadFrom from);
  void slow_down(Yield& yield);

  const std::shared_ptr<Database>& database() const { return reads->database; }
  rocksdb::DB& rocks() const { return *reads->database->rocks; }
  // The view ends with the call, so that an idle engine keeps no layer that is stored.
  auto with_own_writes(const auto& read) const {
    reads->layers = database()->layers.with_writes();
    auto result = read();
    reads->layers = {};
    return result;
  }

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

void Engine::Parts::write(BytesView key, std::optional<BytesView> value) {
  if (reads->missed) return;  // it would be taken back
  reads->keeps_iterators = true;
  database()->layers.write(key, value);
  written.bytes += Layer::bytes_of(key, value);
  ++written.count;
  if (written.bytes < limit.size.bytes || written.count < limit.size.count) return;
  if (!limit.writes_part) return reads->note(rocksdb::Status::Incomplete("a large write"));
  written = {};
  // Without space, the writes wait in memory.
  if (const rocksdb::Status done = large->write_part(); !done.IsNoSpace()) reads->note(done);
}

// False: the call has missed something or written too much, and its writes were taken back.
bool Engine::Parts::try_within_limit(UniqueFunction<void()>& call, ReadFrom from) {
  const Size before = written;
  if (limits_writes()) {
    const std::uint64_t most = options.large_commit_bytes;
    limit.size = {std::min(before.bytes + most, kAttemptsAtLimit * most),
                  before.count + kLargeWritesMin};
  }
  reads->read_from(from);
  call();
  reads->read_from(ReadFrom::kDisk);
  limit = {};
  if (!reads->missed) return true;
  database()->layers.take_back(before.count);
  written = before;
  reads->missed = false;
  reads->failure = {};
  return false;
}

void Engine::Parts::slow_down(Yield& yield) {
  const Database& kept = *database();
  if (!pacer.add(written.bytes) || !yield.can_suspend()) return;
  const std::uint64_t waiting = kept.layers.frozen_bytes() == 0 ? 0 : kept.layers.bytes();
  const Duration pause = pacer.take_pause(
      {.new_tables = kept.run([&] { return kept.recovery->new_tables(); }),
       .percent_in_memory = 100 * waiting / std::max<std::uint64_t>(options.flush_bytes, 1)});
  if (pause > Duration()) kept.world.tasks.sleep_until(yield, kept.world.clock.now() + pause);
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
  return load_from(yield, world, std::move(root), &from, options);
}

Result<std::unique_ptr<Engine>> Engine::load_empty(Yield& yield, World& world, std::string root,
                                                   const EngineOptions& options) {
  return load_from(yield, world, std::move(root), nullptr, options);
}

Result<std::unique_ptr<Engine>> Engine::load_from(Yield& yield, World& world, std::string root,
                                                  machine::Snapshot* from,
                                                  const EngineOptions& options) {
  const auto state = add_state(yield, world.disk, root);
  if (!state) return state.error();
  const std::string path = state_path(root, *state);
  Status loaded = mark_loaded(yield, world.disk, path);
  if (loaded && from != nullptr) loaded = load_files(yield, world.disk, path, *from);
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

Status Engine::keep_loaded(Yield& yield, LogIndex index) {
  return name_loaded(yield, parts_->database()->world.disk, parts_->database()->path, index);
}

std::optional<Bytes> Engine::get(BytesView key) const {
  return parts_->with_own_writes([&] { return parts_->reads->value_of(key); });
}

std::unique_ptr<Cursor> Engine::cursor() const { return cursor_before({}); }

std::unique_ptr<Cursor> Engine::cursor_in_group() const {
  return parts_->with_own_writes([&] { return make_cursor(parts_->reads, Within::kGroup); });
}

std::unique_ptr<Cursor> Engine::cursor_before(BytesView end) const {
  return parts_->with_own_writes(
      [&] { return make_cursor(parts_->reads, Within::kAll, nullptr, end); });
}

std::unique_ptr<Cursor> Engine::cursor_in_writes() const {
  if (parts_->large) return cursor();
  return parts_->with_own_writes([&] { return first_layer_of(parts_->reads); });
}

Status Engine::status() const { return parts_->reads->failure; }

bool Engine::may_go_on() const { return parts_->reads->failure && parts_->reads->may_move(); }

std::unique_ptr<Snapshot> Engine::snapshot(ReadFrom from) const {
  if (parts_->large) return make_snapshot(parts_->database(), from, parts_->large->before());
  return make_snapshot(parts_->database(), from);
}

std::unique_ptr<Snapshot> Engine::snapshot_with_writes() const {
  return make_snapshot_with_writes(parts_->database());
}

std::uint64_t Engine::bytes() const {
  std::uint64_t tables = 0;
  parts_->database()->run([&] {
    return parts_->rocks().GetIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &tables);
  });
  return tables + parts_->database()->layers.bytes();
}

std::uint64_t Engine::kept_buffers() const {
  return parts_->database()->layers.kept_bytes() /
         std::max<std::uint64_t>(parts_->options.flush_bytes, 1);
}

std::uint64_t Engine::unwritten_bytes() const { return parts_->database()->layers.bytes(); }

std::uint64_t Engine::compaction_bytes() const {
  const std::uint64_t usual = kReservedTables * parts_->options.table_bytes;
  const Compactor& compactor = *parts_->database()->compactor;
  // A table exceeds its usual size by its last record, and a new one by its last commit. Each new
  // table also costs two manifests, and a checkpoint a third.
  return std::min(bytes(), std::max(usual, 2 * compactor.largest_table_bytes())) +
         3 * kReservedTables * compactor.long_key_bytes();
}

std::vector<Engine::Table> Engine::tables() const {
  return parts_->database()->run([&] {
    std::vector<rocksdb::LiveFileMetaData> files;
    parts_->rocks().GetLiveFilesMetaData(&files);
    std::vector<Table> all;
    all.reserve(files.size());
    for (const auto& file : files) all.push_back({file.smallestkey, file.largestkey, file.size});
    return all;
  });
}

void Engine::lend_cache(std::uint64_t bytes) {
  if (std::exchange(parts_->lent_bytes, bytes) == bytes) return;
  const Database& database = *parts_->database();
  const std::uint64_t all = parts_->options.cache_bytes;
  database.world.workers.run(Yield::never(),
                             [&] { database.cache->SetCapacity(all - std::min(all, bytes)); });
}

void Engine::put(BytesView key, BytesView value) { parts_->write(key, value); }

void Engine::erase(BytesView key) { parts_->write(key, std::nullopt); }

// The call runs up to three times: on the event loop, on a worker, and as a large commit.
Status Engine::attempt(Yield& yield, UniqueFunction<void()> call) {
  Parts& parts = *parts_;
  const Status& failure = parts.reads->failure;
  if (!failure) return failure;
  if (yield.can_suspend() && !marks::unusual("engine.read_on_worker") &&
      parts.try_within_limit(call, ReadFrom::kMemory)) {
    return failure;
  }
  Workers& workers = parts.database()->world.workers;
  if (parts.limits_writes() && !parts.large) {
    bool fits = false;
    workers.run(yield, [&] { fits = parts.try_within_limit(call, ReadFrom::kDisk); });
    if (fits) return failure;
    const Status current = take_over(yield);
    auto large = current ? LargeCommit::begin(yield, parts.database()) : current.error();
    if (!large && large.error().code != Errc::kNoSpace) return large.error();
    parts.lacks_space_for_large = !large;
    if (large) parts.large = std::move(*large);
  }
  if (parts.large) parts.limit = {.size = {parts.options.large_commit_bytes}, .writes_part = true};
  workers.run(yield, std::move(call));
  parts.limit = {};
  return failure;
}

bool Engine::is_in_large_commit() const { return parts_->large != nullptr; }

Status Engine::commit(Yield& yield) {
  parts_->lacks_space_for_large = false;
  // An idle engine must not keep tables that a compaction has replaced.
  parts_->reads->keeps_iterators = false;
  parts_->reads->spares = {};
  if (parts_->large) {
    marks::may_stall(yield, "engine.large_commit_ends");
    parts_->written = {};
    if (Status ended = parts_->large->end(yield); !ended) return ended;
    parts_->large.reset();
  }
  if (parts_->written.count == 0) return {};
  parts_->slow_down(yield);
  Database& database = *parts_->database();
  TableWriter& tables = *database.tables;
  if (tables.needs_waiting() || marks::unusual("engine.commit_on_worker")) {
    wait_while_held(yield, database);
    const rocksdb::Status done = with_space(yield, database, [&] { return tables.catch_up(); });
    // A refusal makes the node free space. If that does not help, the commit stays in memory,
    // because all later reads wait for it.
    const bool has_refused = std::exchange(parts_->has_refused, done.IsNoSpace());
    const bool stays = has_refused && done.IsNoSpace() && !tables.is_memory_full();
    if (!done.ok() && tables.needs_waiting() && !stays) return status_of(done, database.path);
  }
  parts_->has_refused = false;
  database.layers.commit(marks::unusual("engine.early_flush") ? 0 : parts_->options.flush_bytes);
  parts_->written = {};
  tables.begin();
  return {};
}

Status Engine::flush(Yield& yield) {
  const std::shared_ptr<Database> kept = parts_->database();
  wait_while_held(yield, *kept);
  return status_of(with_space(yield, *kept, [&] { return kept->tables->flush(); }), kept->path);
}

Result<std::shared_ptr<machine::Capture>> Engine::checkpoint(Yield& yield,
                                                             UniqueFunction<void()> is_fixed) {
  const std::string links =
      state_path(parts_->root, parts_->state) + "." + std::to_string(++parts_->checkpoints);
  const std::shared_ptr<Database> kept = parts_->database();
  const fiber::Lock lock(kept->whole_state, yield);
  if (kept->has_part) return Error{Errc::kCrashed, kept->path + " was closed during a commit"};
  std::optional<Layers::Hold> hold;
  if (is_fixed && hold.emplace(kept->layers)) is_fixed();
  marks::may_stall(yield, "engine.checkpoint_fixed");
  return result_with_space<std::shared_ptr<machine::Capture>>(
      yield, kept, [&](const auto& database) { return make_checkpoint(database, links); });
}

Result<std::optional<Bytes>> Engine::rewrite_tables(Yield& yield, const Bytes& from) {
  const std::shared_ptr<Database> kept = parts_->database();
  wait_while_held(yield, *kept);
  return result_with_space<std::optional<Bytes>>(
      yield, kept, [&](const auto& database) { return rewrite_next_table(*database, from); });
}

Result<Engine::Usage> Engine::measure_usage(Yield& yield) const {
  return measure(yield, parts_->database(), bytes());
}

}  // namespace plumbline::storage
