#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/base/unique_function.h"
#include "nodes/machine/machine.h"
#include "nodes/world/world.h"

namespace plumbline::storage {

// A place in the order of keys. Its views are good until it moves.
class Cursor {
 public:
  virtual ~Cursor() = default;

  virtual void seek(BytesView key) = 0;         // to the first key that is not less than `key`
  virtual void seek_before(BytesView key) = 0;  // to the last key that is less than `key`
  virtual void next() = 0;                      // REQUIRES: valid(), as for all below.
  virtual void previous() = 0;
  virtual bool valid() const = 0;  // false: there is no such key, or the read has failed
  virtual BytesView key() const = 0;
  virtual BytesView value() const = 0;
};

// Reads of one engine. A read that fails finds nothing, and status() has the reason from then on.
// So check status() before using what a group of reads has found. A damaged table is kCorrupt, and
// the reason names its file.
class Reader {
 public:
  virtual ~Reader() = default;
  virtual std::optional<Bytes> get(BytesView key) const = 0;
  virtual std::unique_ptr<Cursor> cursor() const = 0;
  // After seek(), it may find only keys of the same group as the target (EngineOptions::group_of).
  // This needs fewer reads from the disk.
  virtual std::unique_ptr<Cursor> cursor_in_group() const = 0;
  // It may find only keys that are less than `end`, and so need not pass erased keys after that.
  virtual std::unique_ptr<Cursor> cursor_before(BytesView end) const = 0;
  virtual Status status() const = 0;
  // Counts work of the caller as one move of a cursor. False: status() is an error, so stop.
  virtual bool may_go_on() const { return static_cast<bool>(status()); }
};

// The committed state at one moment. Also usable on a worker while tasks use the engine, and after
// the engine was destroyed.
class Snapshot : public Reader {
 public:
  // This snapshot must not block the event loop, and a read needed bytes that are not in memory, or
  // takes long. Then status() is an error as well; read again on a worker.
  virtual bool missed() const = 0;
  // About the space that the keys from `from` on and before `to` take. It reads no records from the
  // disk, and counts replaced ones too.
  virtual std::uint64_t estimate_bytes(BytesView /*from*/, BytesView /*to*/) const { return 0; }
  // As get(), but for the event loop: it takes blocks only from memory, which includes the page
  // cache. It leaves status() as it is. Nothing: call get().
  virtual std::optional<Bytes> get_cached(BytesView /*key*/) const { return std::nullopt; }
  // Soon after the cancellation, reads find nothing more, and status() is abandoned().
  virtual void stop_on(const Cancellation& /*cancellation*/) {}
};

enum class ReadFrom {
  kMemory,  // for the event loop
  kDisk,    // for calls on World::workers
  // As kMemory, but it misses once it has cost the event loop more than a change of threads would.
  kMemoryIfShort,
};

struct EngineOptions {
  // Committed bytes in memory that begin a flush. After a crash, the caller repeats what was
  // committed since the last flush.
  std::uint64_t flush_bytes = 16 << 20;
  std::uint64_t cache_bytes = 64 << 20;  // of blocks that were read from tables
  std::uint64_t table_bytes = 32 << 20;  // of one file, about
  // The indexes and filters of tables count as blocks of the cache. Otherwise all of them stay in
  // memory, which takes about a hundredth of the data.
  bool caches_indexes = false;
  // The first part of a key, if others that begin with it are read together with this one.
  // Otherwise empty. Tables store which groups they have, so this never changes for a directory.
  BytesView (*group_of)(BytesView key) = [](BytesView) { return BytesView(); };
  // Tables that keep a file descriptor. Each further one is opened for each read from the disk.
  std::uint64_t open_tables_max = 256;
  // An attempt() that writes more begins a large commit, which keeps only this much in memory.
  // Zero: all writes stay in memory until their commit.
  std::uint64_t large_commit_bytes = 0;

  // A compaction usually writes this much at most before it removes the old tables.
  std::uint64_t rewritten_bytes_max() const { return 8 * table_bytes; }
};

// An ordered map of bytes on the node's disk, which may be larger than memory: recent writes in
// layers, over the tables of RocksDB. Keys are ordered by their bytes.
//
// Writes are seen by this engine's own reads at once, and by others after commit(). A loss of power
// takes back whole commits, the last ones first, but none from before the last successful flush().
// So the caller stores its position in its own log with each commit, and continues from there.
//
// Directory: `root` has a folder for the state, and others while a loaded one replaces it or a
// checkpoint is read. Nothing else may be in it.
//
// Reads outside of attempt() may block their thread for the disk. On the event loop, use attempt()
// or a Snapshot from memory. Except for snapshots, only one call runs at a time. After an error of
// commit() or flush() other than kNoSpace, only reads are allowed.
class Engine final : public Reader {
 public:
  // Opens the state in `root`, or makes an empty one. Errors: kCorrupt when a file is damaged or
  // missing; then nothing was changed.
  static Result<std::unique_ptr<Engine>> open(Yield& yield, World& world, std::string root,
                                              const EngineOptions& options = {});
  // Replaces the state in `root` by an empty one.
  static Result<std::unique_ptr<Engine>> create(Yield& yield, World& world, std::string root,
                                                const EngineOptions& options = {});
  // Loads the image of an engine, durably, beside the state in `root`. Errors: those of the image;
  // kCorrupt when its bytes are not those of an engine.
  static Result<std::unique_ptr<Engine>> load(Yield& yield, World& world, std::string root,
                                              machine::Snapshot& from,
                                              const EngineOptions& options = {});
  // The same for a state that the caller fills.
  static Result<std::unique_ptr<Engine>> load_empty(Yield& yield, World& world, std::string root,
                                                    const EngineOptions& options = {});
  // Makes a loaded state the one that open() finds, durably. An engine that is open on the state
  // before can then only be read. A loaded engine that ends without this call leaves nothing.
  Status take_over(Yield& yield);
  // Lets a loaded state survive a crash before take_over(), for resume_take_over() of states.h.
  Status keep_loaded(Yield& yield, LogIndex index);
  ~Engine() override;
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  std::optional<Bytes> get(BytesView key) const override;
  // Must not be used after a later write.
  std::unique_ptr<Cursor> cursor() const override;
  std::unique_ptr<Cursor> cursor_in_group() const override;
  std::unique_ptr<Cursor> cursor_before(BytesView end) const override;
  // It may find only what was written since the last commit, and so need not search the tables.
  std::unique_ptr<Cursor> cursor_in_writes() const;
  Status status() const override;
  bool may_go_on() const override;
  std::unique_ptr<Snapshot> snapshot(ReadFrom from) const;
  // Also shows the writes since the last commit. For one long read on a worker, which does not
  // displace other blocks from the cache.
  std::unique_ptr<Snapshot> snapshot_with_writes() const;
  // The size of its tables and of what waits to be written to them.
  std::uint64_t bytes() const;
  // The memory that only snapshots keep, in units of EngineOptions::flush_bytes.
  std::uint64_t kept_buffers() const;
  // The part of bytes() that waits in memory, without compression.
  std::uint64_t unwritten_bytes() const;
  // With this much free space, compactions can always go on. They take smaller steps when space is
  // short (compactor.h), so it does not grow with the data beyond a few tables.
  std::uint64_t compaction_bytes() const;
  struct Table {
    Bytes first;
    Bytes last;
    std::uint64_t bytes = 0;
  };
  // Their ranges of keys may overlap.
  std::vector<Table> tables() const;
  // The caller now uses this much of EngineOptions::cache_bytes itself.
  void lend_cache(std::uint64_t bytes);

  void put(BytesView key, BytesView value);
  void erase(BytesView key);
  // Runs `call`, which reads and writes this engine, without blocking the event loop. At first,
  // reads find only what is in memory. When they miss something or take long, the writes of `call`
  // are taken back, and it runs again on a worker. So it must be repeatable. Returns status(); when
  // that is an error, what `call` has read and written is of no use.
  Status attempt(Yield& yield, UniqueFunction<void()> call);
  // Applies all writes since the last commit, or none. After kNoSpace they are still there, for the
  // next call. It pauses while the tables lag behind.
  Status commit(Yield& yield);
  // From the attempt() that has exceeded EngineOptions::large_commit_bytes until commit() succeeds.
  // Meanwhile snapshots and a restart find the commit before, and checkpoints wait.
  bool is_in_large_commit() const;

  // While one of the next calls is suspended, others may run, and the engine may be destroyed.
  //
  // Makes all commits so far durable.
  Status flush(Yield& yield);
  // A durable image of the committed state. It shares its tables with the engine by hard links.
  // Calls `is_fixed` as soon as later commits cannot enter the image. It does not call it if there
  // are uncommitted writes.
  Result<std::shared_ptr<machine::Capture>> checkpoint(Yield& yield,
                                                       UniqueFunction<void()> is_fixed = {});
  // Writes some tables again without what is erased or replaced. An empty `from` begins a pass over
  // all of them. Returns where to continue, or nothing after the last table.
  Result<std::optional<Bytes>> rewrite_tables(Yield& yield, const Bytes& from);
  struct Usage {
    std::uint64_t bytes = 0;
    std::uint64_t bytes_in_use = 0;
  };
  // Reads all records to find the share of bytes() that is neither erased nor replaced. It assumes
  // that all records compress equally well.
  Result<Usage> measure_usage(Yield& yield) const;

 private:
  struct Parts;
  static Result<std::unique_ptr<Engine>> load_from(Yield& yield, World& world, std::string root,
                                                   machine::Snapshot* from,
                                                   const EngineOptions& options);
  explicit Engine(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

}  // namespace plumbline::storage
