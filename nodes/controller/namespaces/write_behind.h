#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/controller/namespaces/writer.h"
#include "nodes/fiber/sync.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/world/world.h"

namespace plumbline::namespaces {

inline constexpr const char* kUnknownCommand =
    "unknown command; start the version of the program that wrote it";

// Consecutive entries of the log.
struct Batch {
  struct Executed {
    Command command;  // the keys and values of its items may be gone
    machine::Answer answer;
    Position position;         // after the entry
    std::uint64_t weight = 0;  // zero after a Forecast
  };

  std::vector<Blob> commands;      // one for each entry; empty if that is no command
  std::vector<Executed> executed;  // of the first ones
  Changes changes;
};

// Adds the command of entry `position.applied`, after which the store has `revision`.
void add_to_position(Position& position, BytesView command, const machine::Answer& answer,
                     Revision revision);

// The tables, and a queue of the commands after them that were answered by a Forecast. A fiber
// writes the queue in large transactions, because those change each page only once.
//
// Invariants
//  1. Each transaction has the index of its last entry. The Raft log has all later ones.
//  2. A reader sees the whole queue.
//  3. The Writer gives the same answers as the Forecast has.
//
// After kNoSpace a call can be repeated. Other errors of writing are kept.
// REQUIRES: made by std::make_shared, and the caller holds the pointer during each call.
class WriteBehind : public std::enable_shared_from_this<WriteBehind> {
 public:
  using View = std::function<void(const Tables&)>;

  WriteBehind(World& world, std::shared_ptr<storage::SqliteStore> store)
      : world_(world), store_(std::move(store)), writer_(store_->database()) {}

  Result<Position> open(Yield& yield);
  // Executes and commits the commands after the queue. It has their answers also after kNoSpace.
  // If their changes take much memory, it executes only the first ones.
  Status execute(Yield& yield, Batch& batch);
  // Suspends while the queue is long. REQUIRES: all commands are executed, by a Forecast.
  Status enqueue(Yield& yield, const Batch& batch);

  // These two include all that was executed or enqueued before the call.
  Status show(Yield& yield, const View& view);
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield);

  // REQUIRES: the queue is empty, and no call is suspended in open() or execute().
  const Writer& writer() const { return writer_; }
  storage::SqliteStore& store() { return *store_; }
  LogIndex durable() const { return durable_; }
  // Without the queue.
  std::int64_t history_bytes() const { return history_bytes_; }
  // The disk space for the queue and a checkpoint.
  std::uint64_t capture_bytes() const;

 private:
  struct Queued {
    Blob command;
    std::uint64_t digest = 0;  // after it
    std::uint64_t weight = 0;
  };
  using Queue = std::vector<Queued>;

  bool lacks_space() const { return !status_ && status_.error().code == Errc::kNoSpace; }
  bool has_failed() const { return !status_ && !lacks_space(); }
  void write_queue(Yield& yield);
  Status flush(Yield& yield);
  Status commit(Yield& yield, Batch* batch);
  Status shorten_log(Yield& yield);

  // These run on a worker.
  Result<Position> begin(const Queue& queue, bool must_have_all);
  Status execute_batch(Position& position, Batch& batch);
  Result<Batch::Executed> execute_next(Position& position, BytesView bytes);
  Status end(Status executed);

  World& world_;
  const std::shared_ptr<storage::SqliteStore> store_;
  fiber::Mutex transaction_;  // guards the next two
  Writer writer_;
  bool writer_is_ahead_ = false;  // of the tables, by a transaction without a commit

  Status status_;  // of the last commit
  Position written_;
  LogIndex durable_;
  std::int64_t history_bytes_ = 0;
  Queue queue_;
  std::uint64_t weight_ = 0;  // of the queue
  fiber::Event is_due_;
  bool has_fiber_ = false;
  bool has_refused_ = false;  // the open batch
};

}  // namespace plumbline::namespaces
