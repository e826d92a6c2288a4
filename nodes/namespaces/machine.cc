#include "nodes/namespaces/machine.h"

#include "nodes/base/hash.h"
#include "nodes/fiber/sync.h"
#include "nodes/namespaces/command.h"
#include "nodes/storage/sqlite_store.h"

namespace plumbline::namespaces {
namespace {

constexpr std::uint64_t kPageBytes = 4096;
// Of SQLite's own log. It is then copied into the database, which takes two syncs.
constexpr std::uint64_t kLogPagesMax = 1000;

}  // namespace

struct Machine::Written {
  Status done;
  bool is_durable = false;
  std::uint64_t bytes = 0;  // of the database
};

struct Machine::Store {
  explicit Store(std::shared_ptr<storage::SqliteStore> opened)
      : files(std::move(opened)), tables(files->database()) {}

  // Calls SQLite on a worker, when no other call does.
  void run(Yield& yield, World& world, UniqueFunction<void()> call) {
    const fiber::Lock lock(free, yield);
    world.workers.run(yield, std::move(call));
  }
  // The rest is called on a worker.
  void begin() {
    if (!std::exchange(writes, true)) files->database().run("BEGIN");
  }

  // Ends the transaction, after these commands.
  Written write(const Position& position, const std::vector<Executed>& batch);

  std::shared_ptr<storage::SqliteStore> files;
  Tables tables;
  bool writes = false;  // a transaction is open
  fiber::Mutex free;
};

Status Machine::open(Yield& yield) {
  Result<std::shared_ptr<storage::SqliteStore>> opened = Errc::kCrashed;
  world_.workers.run(yield, [&] { opened = storage::SqliteStore::open(world_, root_); });
  return use(yield, std::move(opened));
}

Status Machine::discard(Yield& yield) {
  Status done;
  world_.workers.run(yield, [&] {
    const auto empty = storage::SqliteStore::create(world_, root_);
    if (!empty) done = empty.error();
  });
  return done;
}

Status Machine::load(Yield& yield, LogIndex index, machine::Snapshot& from) {
  const Status done = use(yield, storage::SqliteStore::load(yield, world_, root_, from));
  if (!done || position_.applied == index) return done;
  return Error{Errc::kInvalid, "the snapshot has the state after entry " +
                                   std::to_string(position_.applied.value) + ", not after entry " +
                                   std::to_string(index.value)};
}

Status Machine::use(Yield& yield, Result<std::shared_ptr<storage::SqliteStore>> opened) {
  if (!opened) return opened.error();
  store_ = std::make_shared<Store>(std::move(*opened));
  Result<Position> position = Errc::kCrashed;
  store_->run(yield, world_, [&] { position = store_->tables.open(); });
  if (!position) return position.error();
  position_ = *position;
  durable_ = position_.applied;
  return {};
}

void Machine::begin() {
  if (follower_ != nullptr) follower_->begin(revision());
}

std::optional<std::string> Machine::refusal(BytesView bytes) const {
  const std::optional<Command> command = decode_command(bytes);
  if (!command) return "this store takes keys by HTTP, as in GET /v1/kv";
  std::optional<Problem> problem = problem_of(*command);
  if (!problem) return std::nullopt;
  return std::move(problem->text);
}

Result<machine::Answer> Machine::apply(Yield& yield, LogIndex index, BytesView bytes) {
  std::optional<Command> command = decode_command(bytes);
  if (!command) {
    return Error{Errc::kInvalid, "unknown command; start the version of the program that wrote it"};
  }
  const Revision next = revision().next();
  Commit commit;
  Status done;
  store_->run(yield, world_, [&] {
    store_->begin();
    commit = store_->tables.execute(*command, next);
    done = store_->files->database().status();
  });
  if (!done) return done.error();
  if (!commit.writes.empty()) {
    position_.revision = next;
    commits_.push_back(std::move(commit));
  }
  position_.digest =
      combine(combine(combine(digest(), index.value), hash_bytes(bytes)), revision().value);
  batch_.push_back({std::move(*command), next});
  return machine::Answer{.revision = revision()};
}

Status Machine::end_batch(Yield& yield, LogIndex applied) {
  position_.applied = applied;
  Written written;
  store_->run(yield, world_, [&] { written = store_->write(position_, batch_); });
  if (!written.done) return written.done;
  bytes_ = written.bytes;
  if (written.is_durable) durable_ = applied;
  batch_.clear();
  for (const Commit& commit : std::exchange(commits_, {})) {
    if (follower_ != nullptr) follower_->follow(commit);
  }
  return {};
}

Machine::Written Machine::Store::write(const Position& position,
                                       const std::vector<Executed>& batch) {
  storage::Sqlite& database = files->database();
  Written written{.done = files->take_over()};
  if (!written.done) return written;
  begin();
  tables.save(position);
  written.done = database.commit();
  writes = false;
  if (!written.done && written.done.error().code == Errc::kNoSpace) {
    // Readers have seen the effects of this batch, so they must stay.
    begin();
    for (const Executed& one : batch) tables.execute(one.command, one.next);
  }
  if (!written.done) return written;
  database.run("PRAGMA page_count", {}, [&](const storage::SqlRow& row) {
    written.bytes = static_cast<std::uint64_t>(row.number(0)) * kPageBytes;
  });
  if (database.log_pages() >= kLogPagesMax) {
    const Status copied = database.checkpoint();
    written.is_durable = copied.ok();
    // The log stays, and grows if the disk has space for that.
    if (!copied && copied.error().code != Errc::kNoSpace) written.done = copied;
  }
  return written;
}

void Machine::read(BytesView request, Answered done) {
  // A key of the map, which this store does not have.
  const auto outcome = request.empty() ? machine::Outcome::kOk : machine::Outcome::kInvalid;
  done(machine::Answer{.outcome = outcome, .revision = revision()});
}

Result<std::shared_ptr<machine::Capture>> Machine::capture(Yield& yield) {
  const fiber::Lock lock(store_->free, yield);
  auto captured = store_->files->capture(yield);
  if (captured) durable_ = position_.applied;
  return captured;
}

Status Machine::show(Yield& yield, const View& view) const {
  const std::shared_ptr<Store> store = store_;
  Status done;
  store->run(yield, world_, [&] {
    view(store->tables);
    done = store->files->database().status();
  });
  return done;
}

}  // namespace plumbline::namespaces
