#include "nodes/etcd/state/disk_machine.h"

#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/requests.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/states.h"
#include "nodes/world/aside.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::etcd {
namespace {

// Records beside those of nodes/etcd/mvcc, as FORMAT.md describes them.
constexpr BytesView kPositionKey = "p";
constexpr char kSessions = 'i';
constexpr BytesView kAfterSessions = "j";
constexpr std::uint32_t kPositionVersion = 1;
constexpr std::size_t kPositionBytes = 20;

constexpr std::uint32_t kReadsAhead = 100;
// Of the cache. A head or a hot value spares a whole block, so it makes better use of the memory.
constexpr std::uint64_t kEighthsForIndex = 6;

std::uint64_t usual_key_index_bytes(World& world) {
  constexpr std::uint64_t kWithoutBudget = 1 << 30;
  const std::uint64_t budget = memory_of(world)->limit();
  return budget == 0 ? kWithoutBudget : budget / 16;
}

Bytes session_key(SessionId id) { return kSessions + hex16(id.value); }

bool is_known_position(BytesView position) {
  return position.size() == kPositionBytes &&
         number_at<std::uint32_t>(position, 0) == kPositionVersion;
}

class FrozenEngine final : public FrozenRecords {
 public:
  FrozenEngine(std::unique_ptr<storage::Snapshot> snapshot, Remembered remembered)
      : snapshot_(std::move(snapshot)),
        remembered_(std::move(remembered)),
        backend_(*snapshot_, remembered_) {}
  const mvcc::Backend& backend() const override { return backend_; }
  Status status() const override { return snapshot_->status(); }

 private:
  std::unique_ptr<storage::Snapshot> snapshot_;
  Remembered remembered_;
  IndexedSnapshot backend_;
};

}  // namespace

std::optional<LogIndex> DiskMachine::applied_in(const mvcc::Backend& records) {
  const Bytes position = records.get(kPositionKey).value_or(Bytes());
  const bool is_known = is_known_position(position) && mvcc::Store::is_saved_in(records);
  return is_known ? std::optional(LogIndex(number_at<std::uint64_t>(position, 4))) : std::nullopt;
}

void DiskMachine::put_position(storage::Engine& engine, LogIndex applied, std::uint64_t digest) {
  Bytes position;
  append_number(position, kPositionVersion);
  append_number(position, applied.value);
  append_number(position, digest);
  engine.put(kPositionKey, position);
}

std::unique_ptr<FrozenRecords> DiskMachine::freeze() const {
  return std::make_unique<FrozenEngine>(engine_->snapshot_with_writes(), Remembered());
}

std::unique_ptr<FrozenRecords> DiskMachine::freeze_shown(const Cancellation& cancellation) const {
  auto snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
  snapshot->stop_on(cancellation);
  return std::make_unique<FrozenEngine>(std::move(snapshot), backend_->remembered());
}

Status DiskMachine::open(Yield& yield) {
  auto engine = storage::Engine::open(yield, world_, root_, options_);
  return engine ? use(yield, std::move(*engine)) : Status(engine.error());
}

Status DiskMachine::discard(Yield& yield) {
  Status done;
  world_.workers.run(yield, [&] { done = set_aside(Yield::never(), world_.disk, root_); });
  return done;
}

Status DiskMachine::load(Yield& yield, LogIndex index, machine::Snapshot& from) {
  auto engine = storage::Engine::load(yield, world_, root_, from, options_);
  if (!engine) return engine.error();
  if (Status done = use(yield, std::move(*engine)); !done) return done;
  if (applied_ == index) return {};
  return Error{Errc::kInvalid, "the snapshot has the state after entry " +
                                   std::to_string(applied_.value) + ", not after entry " +
                                   std::to_string(index.value)};
}

Status DiskMachine::keep_loaded(Yield& yield, LogIndex index) {
  return engine_->keep_loaded(yield, index);
}

Status DiskMachine::resume_loaded(Yield& yield, LogIndex index) {
  return storage::resume_take_over(yield, world_.disk, root_, index);
}

Status DiskMachine::use(Yield& yield, std::unique_ptr<storage::Engine> engine) {
  engine_ = std::move(engine);
  backend_.emplace(*engine_, options_.cache_bytes / 8 * kEighthsForIndex);
  Status restored;
  const Status read = engine_->attempt(yield, [&] { restored = restore(); });
  durable_ = applied_;
  backend_->note_commit(committed_);
  if (!read || !restored) return read ? restored : read;
  backend_->start_index(yield, world_, key_index_bytes_.value_or(usual_key_index_bytes(world_)));
  return {};
}

// Repeatable, because the engine may at first miss something.
Status DiskMachine::restore() {
  sessions_ = {};
  applied_ = {};
  digest_ = 0;
  if (const std::optional<Bytes> position = engine_->get(kPositionKey)) {
    if (!is_known_position(*position)) {
      return Error{Errc::kInvalid, root_ + " was written by a later version of this program"};
    }
    applied_ = LogIndex(number_at<std::uint64_t>(*position, 4));
    digest_ = number_at<std::uint64_t>(*position, 12);
  }
  store_.emplace(*backend_);
  committed_ = revision();
  restore_caches();
  const auto session = engine_->cursor();
  for (session->seek(Bytes(1, kSessions)); session->valid() && session->key() < kAfterSessions;
       session->next()) {
    const auto taken = sessions_.take(session->value());
    if (!taken) return taken.error();
  }
  sessions_.take_changed();
  return {};
}

// What fails here fails again when the command is applied.
void DiskMachine::expect(Yield& yield, const std::vector<Blob>& commands) {
  if (reads_ahead_ == 0 || commands.size() < 2) return;
  --reads_ahead_;
  std::vector<Bytes> keys;
  for (const Blob& command : commands) {
    const std::optional<Request> request = decode(command.view());
    auto key = request ? key_put_by(*request) : std::nullopt;
    if (key && !backend_->knows_head_of(*key)) keys.push_back(std::move(*key));
  }
  if (keys.size() < 2) return;
  const auto snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
  NewestVersions newest;
  world_.workers.run(yield, [&] {
    const EngineBackend backend(*snapshot);
    for (const Bytes& key : keys) read_newest(backend, key, newest);
  });
  if (snapshot->status()) backend_->begin_batch(std::move(newest));
}

void DiskMachine::enter_batch() {
  is_in_batch_ = true;
  backend_->live_index().enter_batch();
  next_visit_.reset();  // its snapshot will be too old for later gets
}

Status DiskMachine::change(Yield& yield, const Call& call) {
  enter_batch();
  std::optional<mvcc::Store> next;
  int attempts = 0;
  store_->set_gaps(gaps_);
  const Status done = engine_->attempt(yield, [&] {
    if (++attempts > 1) reads_ahead_ = kReadsAhead;
    next.emplace(*store_);
    backend_->drop_attempt();
    backend_->take_writes();
    call(*next);
  });
  if (!done) return done;
  if (next->compacted() != compacted()) backend_->live_index().note_compaction();
  backend_->keep_attempt();
  // A batch of many commands that each fit the event loop must not occupy it either.
  records_ += backend_->take_writes();
  if (records_ >= slicing_.records && yield.can_suspend()) {
    const auto slices = static_cast<std::int64_t>(std::exchange(records_, 0) / slicing_.records);
    world_.tasks.sleep_until(yield, world_.clock.now() + slicing_.pause * slices);
  }
  pages_.remember(next->take_pages());
  if (next->gaps() != store_->gaps()) gaps_ = next->gaps();
  store_.emplace(std::move(*next));
  return {};
}

Status DiskMachine::save_batch(Yield& yield, LogIndex applied) {
  if (Status done = engine_->take_over(yield); !done) return done;
  backend_->begin_batch({});
  records_ = 0;
  applied_ = applied;
  put_position(*engine_, applied, digest_);
  store_->save();
  for (const SessionId id : sessions_.take_changed()) {
    const auto session = sessions_.all().find(id);
    if (session == sessions_.all().end()) {
      engine_->erase(session_key(id));
      continue;
    }
    Bytes record;
    machine::Sessions::append(record, id, session->second);
    engine_->put(session_key(id), record);
  }
  if (Status saved = engine_->commit(yield); !saved) return saved;
  committed_ = revision();
  backend_->note_commit(committed_);
  backend_->forget_changes_before(store_->dropped());
  is_in_batch_ = false;
  return {};
}

Result<std::shared_ptr<machine::Capture>> DiskMachine::capture_beside(
    Yield& yield, UniqueFunction<void()> go_on) {
  if (const Status done = engine_->take_over(yield); !done) return done.error();
  const LogIndex captured = applied_;
  auto checkpoint = engine_->checkpoint(yield, std::move(go_on));
  if (checkpoint) durable_ = captured;
  return checkpoint;
}

Status DiskMachine::show(Yield& yield, const View& view) const {
  return show_as(yield, ClientWork::kShort, {}, view);
}

Status DiskMachine::scan(Yield& yield, const View& view) const {
  return show_as(yield, ClientWork::kScan, yield.cancellation(), view);
}

Status DiskMachine::show_as(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                            const View& view) const {
  const Remembered remembered = backend_->remembered();
  const auto show = [&, gaps = gaps_](const storage::Snapshot& snapshot) {
    IndexedSnapshot backend(snapshot, remembered);
    mvcc::Store store(backend);
    store.set_gaps(gaps);
    view(store, backend);
    return snapshot.status();
  };
  const auto memory = engine_->snapshot(storage::ReadFrom::kMemory);
  Status shown = show(*memory);
  if (!memory->missed()) return shown;
  // This machine may be replaced meanwhile, but the snapshot stays.
  const auto disk = engine_->snapshot(storage::ReadFrom::kDisk);
  disk->stop_on(cancellation);
  shown = abandoned();
  world_.workers.run_for_client(yield, kind, cancellation, [&] { shown = show(*disk); });
  return shown;
}

// Page counts and gaps that were known before, and those that this read has found.
struct DiskMachine::Pages {
  void give_to(DiskMachine& machine) {
    machine.pages_.remember(std::move(found));
    if (found_gaps && found_gaps != known_gaps) machine.gaps_ = found_gaps;
  }

  const mvcc::PageCounts& known;
  mvcc::Gaps known_gaps;
  Remembered remembered;
  mvcc::PageCounts found = {};
  mvcc::Gaps found_gaps = {};
};

Result<machine::Answer> DiskMachine::read_from(const storage::Snapshot& snapshot, BytesView request,
                                               Pages& pages) {
  IndexedSnapshot backend(snapshot, pages.remembered);
  mvcc::Store store(backend, &pages.known);
  store.set_gaps(pages.known_gaps);
  machine::Answer answer = answer_read(store, request);
  if (const Status read = snapshot.status(); !read) return read.error();
  pages.found = store.take_pages();
  pages.found_gaps = store.gaps();
  return answer;
}

void DiskMachine::read_store_for_client(BytesView request, const Cancellation& cancellation,
                                        Answered done) {
  if (auto key = is_in_batch_ ? std::nullopt : present_key_read_by(request))
    return read_key(std::move(*key), request, std::move(done));
  Pages pages{pages_, gaps_, backend_->remembered()};
  const auto snapshot = engine_->snapshot(storage::ReadFrom::kMemoryIfShort);
  auto answer = read_from(*snapshot, request, pages);
  if (snapshot->missed()) return read_on_worker(Bytes(request), cancellation, std::move(done));
  pages.give_to(*this);
  done(std::move(answer));
}

void DiskMachine::read_on_worker(Bytes request, const Cancellation& cancellation, Answered done) {
  const bool is_get = decode(request)->method == Method::kMapRead || present_key_read_by(request);
  const ClientWork kind = is_get ? ClientWork::kShort : ClientWork::kScan;
  auto read = [this, kind, cancellation, request = std::move(request),
               done = std::move(done)](Yield& yield) mutable {
    const mvcc::PageCounts known = pages_;  // which change meanwhile
    Pages pages{known, gaps_, backend_->remembered()};
    Result<machine::Answer> answer = abandoned();
    const auto snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
    snapshot->stop_on(cancellation);
    world_.workers.run_for_client(yield, kind, cancellation,
                                  [&] { answer = read_from(*snapshot, request, pages); });
    pages.give_to(*this);
    done(std::move(answer));
  };
  world_.tasks.spawn(is_get ? "read" : "scan", std::move(read));
}

}  // namespace plumbline::etcd
