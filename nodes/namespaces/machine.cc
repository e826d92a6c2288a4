#include "nodes/namespaces/machine.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/namespaces/command.h"
#include "nodes/storage/sqlite_pages.h"

namespace plumbline::namespaces {
namespace {

// Of SQLite's own log. A checkpoint then copies it into the database.
constexpr std::uint64_t kLogPagesMax = 2000;
constexpr const char* kUnknownCommand =
    "unknown command; start the version of the program that wrote it";

std::uint64_t add_to_digest(std::uint64_t digest, BytesView command,
                            const machine::Answer& answer) {
  digest = combine(combine(digest, hash_bytes(command)), answer.revision.value);
  digest = combine(digest, static_cast<std::uint64_t>(answer.outcome));
  return answer.value ? combine(digest, hash_bytes(*answer.value)) : digest;
}

}  // namespace

Status with_advice(const Status& done) {
  if (done || done.error().code != Errc::kCorrupt) return done;
  return Error{Errc::kCorrupt,
               done.error().message() +
                   " (a store without other members needs its backup: plumbd controller --restore"
                   " FILE --data NEW_DIRECTORY)",
               true};
}

Status Machine::open(Yield& yield) {
  // After kNoSpace, the database may be open already.
  writer_.reset();
  store_.reset();
  Result<std::shared_ptr<storage::SqliteStore>> opened = Errc::kCrashed;
  world_.workers.run(yield, [&] { opened = storage::SqliteStore::open(world_, root_); });
  return with_advice(use(yield, std::move(opened)));
}

Status Machine::discard(Yield& yield) {
  const auto replace = [&world = world_, root = root_] {
    const auto empty = storage::SqliteStore::create(world, root);
    return empty ? Status() : empty.error();
  };
  // A batch must not find its files removed.
  if (const auto store = store_) return store->write(yield, replace);
  Status done;
  world_.workers.run(yield, [&] { done = replace(); });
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
  store_ = std::move(*opened);
  writer_.emplace(store_->database());
  Result<Position> position = Errc::kCrashed;
  Status done = store_->write(yield, [&] {
    position = writer_->open();
    return position ? Status() : position.error();
  });
  if (!done) return done;
  position_ = *position;
  durable_ = position_.applied;
  return {};
}

void Machine::begin() {
  if (follower_ != nullptr) follower_->begin(writer_->summary());
}

std::optional<std::string> Machine::refusal(BytesView bytes) const {
  const std::optional<Command> command = decode_command(bytes);
  if (!command) return "this store takes keys by HTTP, as in GET /v1/kv";
  std::optional<Problem> problem = problem_of(*command);
  if (!problem) return std::nullopt;
  return std::move(problem->text);
}

void Machine::expect(Yield& yield, const std::vector<Blob>& commands) {
  batch_ = {.before = position_, .commands = commands};
  batch_.done = shorten_log(yield);
  if (batch_.done) batch_.done = store_->write(yield, [this] { return write_batch(); });
}

Status Machine::shorten_log(Yield& yield) {
  if (store_->sizes().log_pages < kLogPagesMax) return {};
  const Status copied = store_->checkpoint(yield);
  if (copied) durable_ = position_.applied;
  // On a full disk the log stays, and grows if it can.
  return copied || copied.error().code == Errc::kNoSpace ? Status() : copied;
}

Status Machine::write_batch() {
  storage::Sqlite& database = store_->database();
  Position position = batch_.before;
  database.run("BEGIN");
  for (const Blob& bytes : batch_.commands) {
    position.applied = position.applied.next();
    if (bytes.view().empty()) continue;
    const std::optional<Command> command = decode_command(bytes.view());
    if (!command) {
      database.run("ROLLBACK");
      return Error{Errc::kInvalid, kUnknownCommand};
    }
    machine::Answer answer = writer_->execute(position.applied, *command);
    position.revision = writer_->summary().revision;
    position.digest =
        add_to_digest(combine(position.digest, position.applied.value), bytes.view(), answer);
    batch_.executed[position.applied] = {std::move(answer), position};
  }
  batch_.changes = writer_->save(position);
  Status current = store_->take_over();
  if (current) return database.commit();
  database.run("ROLLBACK");
  return current;
}

// A full disk does not change the answers, which the group sends only after end_batch().
Result<machine::Answer> Machine::apply(Yield& /*yield*/, LogIndex index, BytesView /*command*/) {
  if (!batch_.done && !batch_.lacks_space()) return with_advice(batch_.done).error();
  const auto executed = batch_.executed.find(index);
  if (executed == batch_.executed.end()) return Error{Errc::kInvalid, kUnknownCommand};
  position_ = executed->second.position;
  return std::move(executed->second.answer);
}

Status Machine::end_batch(Yield& yield, LogIndex applied) {
  if (batch_.lacks_space()) {
    batch_.done = store_->write(yield, [this] {
      const Result<Position> before = writer_->open();
      return before ? write_batch() : before.error();
    });
  }
  if (!batch_.done) return with_advice(batch_.done);
  position_.applied = applied;
  if (follower_ != nullptr) follower_->follow(batch_.changes);
  batch_ = {};
  return {};
}

void Machine::read(BytesView request, Answered done) {
  // A key of the map, which this store does not have.
  const auto outcome = request.empty() ? machine::Outcome::kOk : machine::Outcome::kInvalid;
  done(machine::Answer{.outcome = outcome, .revision = revision()});
}

Result<std::shared_ptr<machine::Capture>> Machine::capture(Yield& yield) {
  auto captured = back_up(yield);
  if (captured) durable_ = position_.applied;
  return captured;
}

// A checkpoint adds each page of the log to the database, or keeps its old bytes for the capture
// before. The log itself needs as much.
std::uint64_t Machine::capture_bytes() const {
  const std::uint64_t pages = std::max(store_ ? store_->sizes().log_pages : 0, kLogPagesMax);
  return 2 * std::min(bytes(), pages * storage::kSqlitePageBytes);
}

std::uint64_t Machine::bytes() const {
  return store_ ? store_->sizes().pages * storage::kSqlitePageBytes : 0;
}

Status Machine::show(Yield& yield, const View& view) const {
  const std::shared_ptr<storage::SqliteStore> store = store_;
  return with_advice(store->read(yield, [&](storage::Sqlite& reader) { view(Tables(reader)); }));
}

Result<std::shared_ptr<machine::Capture>> Machine::back_up(Yield& yield) const {
  const std::shared_ptr<storage::SqliteStore> store = store_;
  const auto captured = store->capture(yield);
  return captured ? captured : with_advice(captured.error()).error();
}

}  // namespace plumbline::namespaces
