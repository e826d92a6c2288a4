#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "nodes/fiber/sync.h"
#include "nodes/fiber/turns.h"
#include "nodes/machine/machine.h"
#include "nodes/storage/sqlite.h"
#include "nodes/world/world.h"

namespace plumbline::storage {

// The SQLite database of a state machine: `<root>/<number>/state.db`. One that was received from a
// leader lies beside it, and replaces it later. Nothing else may be in `root`.
//
// Functions without a Yield block the thread for the disk. The others use SQLite on workers: one
// connection writes while others read, and a checkpoint runs alone.
class SqliteStore : public std::enable_shared_from_this<SqliteStore> {
 public:
  // Opens the database in `root`, or makes an empty one. Errors: kCorrupt when it is damaged or
  // missing.
  static Result<std::shared_ptr<SqliteStore>> open(World& world, const std::string& root);
  // Replaces the database in `root` by an empty one.
  static Result<std::shared_ptr<SqliteStore>> create(World& world, const std::string& root);
  // Writes what capture() has returned elsewhere, durably, beside the database in `root`. Errors:
  // those of `from`; kCorrupt when it is no database, or a page is damaged.
  static Result<std::shared_ptr<SqliteStore>> load(Yield& yield, World& world,
                                                   const std::string& root,
                                                   machine::Snapshot& from);
  // Makes a loaded database the one that open() finds, durably. Otherwise nothing is left of it
  // when this is destroyed.
  Status take_over();
  // Lets a loaded database survive a crash before that, for resume_take_over() of states.h.
  Status keep_loaded(Yield& yield, LogIndex index);
  ~SqliteStore();
  SqliteStore(const SqliteStore&) = delete;
  SqliteStore& operator=(const SqliteStore&) = delete;

  // The connection that writes. Use it inside write().
  Sqlite& database() { return *database_; }
  // REQUIRES: `call` leaves no transaction open.
  Status write(Yield& yield, const std::function<Status()>& call);
  // Shows the last commit to `view`, in one transaction. After an error, what `view` has found does
  // not count. The error is abandoned() if the task's request is cancelled.
  Status read(Yield& yield, const std::function<void(Sqlite&)>& view);
  Status checkpoint(Yield& yield);
  // The database file after take_over() and a checkpoint. Later commits do not change the capture.
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield);

  struct Sizes {
    std::uint64_t pages = 0;
    std::uint64_t log_pages = 0;  // of commits since the last checkpoint
  };
  // After the last write() or checkpoint. For the event loop.
  const Sizes& sizes() const { return sizes_; }
  // Those of the pages that hold no data.
  std::uint64_t free_pages() const { return free_pages_; }
  // The file of the log keeps its size at a checkpoint.
  std::uint64_t log_file_pages() const { return log_file_pages_; }

 private:
  class Captured;
  static constexpr std::size_t kReaders = 3;
  using Reader = std::unique_ptr<Sqlite>;  // opened at its first use

  SqliteStore(World& world, std::string root, std::uint64_t state);
  void run_as_reader(Yield& yield, const Cancellation& cancellation,
                     const std::function<void(Reader&)>& call);
  void run_alone(Yield& yield, UniqueFunction<void()> call);
  Status open_database();

  World& world_;
  const std::string root_;
  const std::uint64_t state_;  // the number of its folder
  std::unique_ptr<Sqlite> database_;
  Sizes sizes_;
  std::uint64_t free_pages_ = 0;
  std::uint64_t log_file_pages_ = 0;
  fiber::Mutex writing_;
  std::array<Reader, kReaders> readers_;
  fiber::Channel<Reader*> idle_readers_;
  fiber::Turns reading_{kReaders};
  bool waits_to_take_over_ = false;
};

}  // namespace plumbline::storage
