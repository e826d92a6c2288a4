#include "nodes/controller/namespaces/write_behind.h"

#include <algorithm>
#include <bit>
#include <cstddef>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/trace/trace.h"

namespace plumbline::namespaces {
namespace {

const trace::Probe kCheckpointBegins{"controller.checkpoint_begins", trace::Probe::Need::kOptional};
const trace::Probe kReadOnFullDisk{"controller.read_on_full_disk", trace::Probe::Need::kOptional};
const trace::Probe kCaptureFlushes{"controller.capture_flushes", trace::Probe::Need::kOptional};

// The weight of a command is its size and this for each key. It stands for the time of writing it,
// which a reader may have to wait for.
constexpr std::uint64_t kKeyWeight = 256;
// The queue is written when it has reached one of these.
constexpr std::uint64_t kDueWeight = 2 << 20;
constexpr Duration kDueAfter = milliseconds(200);
constexpr std::uint64_t kWeightMax = 2 * kDueWeight;
// With long keys, SQLite's log and its checkpoint take up to this many times the weight.
constexpr std::uint64_t kSpacePerWeight = 64;
constexpr std::uint64_t kWeightThatFits = 2 << 10;
// The changed pages stay in memory until the commit.
constexpr std::uint64_t kCachedBytesMax = 12 << 20;
// Of SQLite's own log. A checkpoint then copies it into the database.
constexpr std::uint64_t kLogPagesMax = 4000;
constexpr std::uint64_t kNameBytesInMemory = 2 << 20;

std::uint64_t weight_of(BytesView bytes, const Command& command) {
  return bytes.size() + kKeyWeight * command.writes.size() + repeated_name_bytes(command);
}

// The pages of a batch take up to twenty times the bytes of its repeated names. Version 0.2.0 has
// logged batches without a limit for these.
bool must_spill(const Blob& bytes) {
  if (marks::unusual("controller.spill")) return true;
  if (bytes.size() * kNameBytesMax <= kNameBytesInMemory) return false;
  const std::optional<Command> command = decode_command(bytes.view());
  return command && repeated_name_bytes(*command) > kNameBytesInMemory;
}

bool is_transaction_full(storage::Sqlite& database) {
  return database.cached_bytes() > kCachedBytesMax ||
         marks::unusual("controller.short_transaction");
}

}  // namespace

void add_to_position(Position& position, BytesView command, const machine::Answer& answer,
                     Revision revision) {
  std::uint64_t digest = combine(position.digest, position.applied.value);
  digest = combine(combine(digest, hash_bytes(command)), answer.revision.value);
  digest = combine(digest, static_cast<std::uint64_t>(answer.outcome));
  position.digest = answer.value ? combine(digest, hash_bytes(*answer.value)) : digest;
  position.revision = revision;
}

Result<Position> WriteBehind::open(Yield& yield) {
  Result<Position> position = Errc::kCrashed;
  const Status done = store_->write(yield, [&] {
    position = writer_.open();
    return position ? Status() : position.error();
  });
  if (!done) return done.error();
  written_ = *position;
  durable_ = written_.applied;
  history_bytes_ = writer_.history_bytes();
  return position;
}

Status WriteBehind::execute(Yield& yield, Batch& batch) {
  // On a full disk, the queue becomes a part of the batch's transaction.
  if (Status flushed = flush(yield); !flushed && !lacks_space()) return flushed;
  if (Status copied = shorten_log(yield); !copied) return copied;
  const fiber::Lock lock(transaction_, yield);
  return commit(yield, &batch);
}

Status WriteBehind::enqueue(Yield& yield, const Batch& batch) {
  if (has_failed()) return status_;
  if (lacks_space() || weight_ >= kWeightMax || marks::unusual("controller.full_queue")) {
    // A refusal makes the node free space. If that does not help, the batch joins the queue,
    // because all later reads wait for it.
    Status flushed = flush(yield);
    const bool joins = std::exchange(has_refused_, true) && lacks_space() && weight_ < kWeightMax;
    if (!flushed && !joins) return flushed;
  }
  has_refused_ = false;
  // The queue is answered, so it must fit. The disk is asked whenever its weight doubles.
  std::uint64_t next = weight_;
  for (std::size_t i = 0; i < batch.commands.size(); ++i)
    next += weight_of(batch.commands[i].view(), batch.executed[i].command);
  if (weight_ != 0 && next >= kWeightThatFits && std::bit_width(next) != std::bit_width(weight_) &&
      world_.disk.free_bytes(yield) / kSpacePerWeight < next) {
    Status done = flush(yield);
    if (done) done = shorten_log(yield);
    // If another program has taken the space, reads must not wait for this batch.
    if (!done && !lacks_space()) return done;
  }
  for (std::size_t i = 0; i < batch.commands.size(); ++i) {
    const Batch::Executed& executed = batch.executed[i];
    const std::uint64_t weight = weight_of(batch.commands[i].view(), executed.command);
    queue_.push_back({batch.commands[i], executed.position.digest, weight});
    weight_ += weight;
  }
  if (weight_ >= marks::limit("controller.due_early", kDueWeight, 0)) is_due_.set();
  if (!std::exchange(has_fiber_, true)) {
    world_.tasks.spawn("write_behind",
                       [self = shared_from_this()](Yield& own) { self->write_queue(own); });
  }
  return {};
}

// The next batch or reader reports an error.
void WriteBehind::write_queue(Yield& yield) {
  do {
    // Readers that wait for the last transaction take their turn.
    world_.tasks.sleep_until(yield, world_.clock.now());
    if (weight_ < kDueWeight || lacks_space()) {
      is_due_.clear();
      is_due_.wait_until(yield, world_.tasks, world_.clock.now() + kDueAfter);
    }
    marks::may_stall(yield, "controller.queue_due");
    if (!flush(yield)) continue;
    if (Status copied = shorten_log(yield); !copied) status_ = std::move(copied);
  } while (!queue_.empty() && !has_failed());
  has_fiber_ = false;
}

Status WriteBehind::flush(Yield& yield) {
  if (queue_.empty()) return status_.ok() || lacks_space() ? Status() : status_;
  const LogIndex last = written_.applied.plus(queue_.size());
  const fiber::Lock lock(transaction_, yield);
  Status done;
  while (done && written_.applied < last) done = commit(yield, nullptr);
  return done;
}

// Without a batch, it commits at least the first command of the queue.
// REQUIRES: the caller holds `transaction_`.
Status WriteBehind::commit(Yield& yield, Batch* batch) {
  if (has_failed()) return status_;
  const Queue queue = queue_;  // the event loop adds to it meanwhile
  Result<Position> reached = Errc::kCrashed;
  const auto transact = [&] {
    reached = begin(queue, /*must_have_all=*/batch != nullptr);
    if (!reached) return end(reached.error());
    return end(batch == nullptr ? Status() : execute_batch(*reached, *batch));
  };
  status_ = store_->write(yield, [&] {
    if (batch != nullptr && std::ranges::any_of(batch->commands, must_spill)) {
      Status done = store_->database().spill_during(transact);
      // On a full disk, only a transaction in memory finds the answers.
      if (done || done.error().code != Errc::kNoSpace) return done;
    }
    return transact();
  });
  if (!status_) return status_;
  const std::uint64_t entries = reached->applied.value - written_.applied.value;
  const auto rest = queue_.begin() + std::min(signed_of(entries), std::ssize(queue));
  for (auto one = queue_.begin(); one != rest; ++one) weight_ -= one->weight;
  queue_.erase(queue_.begin(), rest);
  writer_is_ahead_ = false;
  written_ = *reached;
  history_bytes_ = writer_.history_bytes();
  return {};
}

Result<Position> WriteBehind::begin(const Queue& queue, bool must_have_all) {
  storage::Sqlite& database = store_->database();
  Result<Position> position = written_;
  if (std::exchange(writer_is_ahead_, true)) position = writer_.open();
  database.run("BEGIN");
  if (!position || queue.empty()) return position;
  for (const Queued& queued : queue) {
    const auto executed = execute_next(*position, queued.command.view());
    if (!database.status()) return database.status().error();
    PLUMB_ASSERT(executed && position->digest == queued.digest, "a forecast answer was wrong");
    if (!must_have_all && is_transaction_full(database)) break;
  }
  writer_.save(*position);
  return position;
}

Status WriteBehind::execute_batch(Position& position, Batch& batch) {
  // The forecast, or an earlier attempt, has answered these already.
  const std::size_t known = std::exchange(batch.executed, {}).size();
  std::uint64_t weight = 0;
  for (const Blob& bytes : batch.commands) {
    Result<Batch::Executed> executed = execute_next(position, bytes.view());
    if (!executed) return executed.error();
    weight += executed->weight;
    batch.executed.push_back(std::move(*executed));
    const bool is_full = weight > kWeightMax || is_transaction_full(store_->database());
    // The batch can end only after a command, because the machine sees no other entry.
    if (is_full && !bytes.empty() && batch.executed.size() > known) break;
  }
  batch.changes = writer_.save(position);
  return {};
}

Result<Batch::Executed> WriteBehind::execute_next(Position& position, BytesView bytes) {
  position.applied = position.applied.next();
  if (bytes.empty()) return Batch::Executed{.position = position};
  std::optional<Command> command = decode_command(bytes);
  if (!command) return Error{Errc::kInvalid, kUnknownCommand};
  machine::Answer answer = writer_.execute(position.applied, *command);
  add_to_position(position, bytes, answer, writer_.summary().revision);
  const std::uint64_t weight = weight_of(bytes, *command);
  command->writes.clear();
  return Batch::Executed{std::move(*command), std::move(answer), position, weight};
}

Status WriteBehind::end(Status executed) {
  if (executed) executed = store_->take_over();
  if (executed) return store_->database().commit();
  store_->database().run("ROLLBACK");
  return executed;
}

Status WriteBehind::shorten_log(Yield& yield) {
  // A checkpoint may need as much space as the log has. Deletes must not take that on a full disk.
  const std::uint64_t pages = store_->sizes().log_pages;
  const bool is_due = pages >= kLogPagesMax ||
                      world_.disk.free_bytes(yield) < 2 * pages * storage::kSqlitePageBytes;
  if (!is_due && !marks::unusual("controller.checkpoint")) return {};
  world_.trace.reached(kCheckpointBegins);
  const LogIndex written = written_.applied;
  const Status copied = store_->checkpoint(yield);
  if (copied) durable_ = std::max(durable_, written);
  // On a full disk the log stays, and grows if it can.
  return copied || copied.error().code == Errc::kNoSpace ? Status() : copied;
}

Status WriteBehind::show(Yield& yield, const View& view) {
  if (!lacks_space()) {
    if (Status flushed = flush(yield); !flushed && !lacks_space()) return flushed;
  }
  if (!lacks_space() || queue_.empty()) {
    return store_->read(yield, [&](storage::Sqlite& reader) { view(Tables(reader)); });
  }
  world_.trace.reached(kReadOnFullDisk);
  // A transaction needs no space before its commit.
  const fiber::Lock lock(transaction_, yield);
  const Queue queue = queue_;
  return store_->write(yield, [&] {
    storage::Sqlite& database = store_->database();
    const Result<Position> reached = begin(queue, /*must_have_all=*/true);
    if (reached) view(Tables(database));
    database.run("ROLLBACK");
    return reached ? database.status() : Status(reached.error());
  });
}

Result<std::shared_ptr<machine::Capture>> WriteBehind::capture(Yield& yield) {
  if (!queue_.empty()) world_.trace.reached(kCaptureFlushes);
  if (const Status flushed = flush(yield); !flushed) return flushed.error();
  const LogIndex written = written_.applied;
  auto captured = store_->capture(yield);
  if (captured) durable_ = std::max(durable_, written);
  return captured;
}

// A checkpoint adds each page of the log to the database, or keeps its old bytes for the capture
// before. The log itself needs as much. Both files keep that space, so the space that the log has
// counts as free, like the free pages of the database. Otherwise no delete would end a lack of
// space.
std::uint64_t WriteBehind::capture_bytes() const {
  const auto [pages, log_pages] = store_->sizes();
  const std::uint64_t changed = std::min(pages, std::max(log_pages, kLogPagesMax));
  const std::uint64_t free = store_->free_pages() + std::min(store_->log_file_pages(), changed);
  const std::uint64_t needed = 2 * changed - std::min(free, 7 * changed / 4);
  return needed * storage::kSqlitePageBytes + 2 * weight_;
}

}  // namespace plumbline::namespaces
