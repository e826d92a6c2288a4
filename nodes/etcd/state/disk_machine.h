#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/state/disk_scale.h"
#include "nodes/etcd/state/indexed_backend.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/etcd/state/slicing.h"
#include "nodes/storage/engine.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Keeps all records in a storage engine on the node's disk. Only client sessions are in memory too.
//
// Invariants
//  1. The engine's commits are the ends of batches. Each has the records, the sessions, the digest
//     and the index of the last applied entry (FORMAT.md).
//  2. The event loop never waits for the disk: what is not in memory is read on a worker. After a
//     command that needed this, the following batches are read together, in one visit.
//  3. A large command runs on a worker, and only a part of its writes is in memory at a time.
class DiskMachine final : public Machine {
 public:
  // REQUIRES: `root` is a directory for this machine alone, or not there.
  DiskMachine(World& world, std::string root, const storage::EngineOptions& options,
              std::shared_ptr<LiveState> live = nullptr, const Slicing& slicing = {})
      : Machine(std::move(live)),
        world_(world),
        root_(std::move(root)),
        options_(options),
        slicing_(slicing) {
    options_.large_commit_bytes = slicing.large_commit_bytes;
    options_.group_of = mvcc::group_in;
  }

  // Before open() or load(). See Options::key_index_bytes.
  void limit_key_index(std::optional<std::uint64_t> bytes) { key_index_bytes_ = bytes; }

  Status open(Yield& yield) override;
  Status supersede_former(Yield& yield) override { return engine_->take_over(yield); }
  Status discard(Yield& yield) override;
  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  bool unpacks() const override { return true; }
  Status keep_loaded(Yield& yield, LogIndex index) override;
  Status resume_loaded(Yield& yield, LogIndex index) override;
  std::optional<LogIndex> durable() const override { return durable_; }
  Status show(Yield& yield, const View& view) const override;
  Status scan(Yield& yield, const View& view) const override;
  std::unique_ptr<FrozenRecords> freeze_shown(const Cancellation& cancellation) const override;
  std::uint64_t digest() const override { return digest_; }
  void expect(Yield& yield, const std::vector<Blob>& commands) override;
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override {
    return capture_beside(yield, {});
  }
  Result<std::shared_ptr<machine::Capture>> capture_beside(Yield& yield,
                                                           UniqueFunction<void()> go_on) override;
  // A capture writes only what is not in tables yet.
  std::uint64_t capture_bytes() const override { return 2 * options_.flush_bytes; }
  std::uint64_t bytes() const override { return engine_->bytes(); }
  std::uint64_t compaction_bytes() const override { return engine_->compaction_bytes(); }
  const machine::Scale* scale() const override { return &scale_; }
  storage::Engine* engine() const override { return engine_.get(); }
  Revision revision_beside_large_command() const override {
    const bool is_large = backend_->writes() >= slicing_.records || engine_->is_in_large_commit();
    return is_large ? committed_ : Revision();
  }
  // The last entry whose effects the records have. Nothing: they are not of a store that this
  // version can continue with.
  static std::optional<LogIndex> applied_in(const mvcc::Backend& records);
  static void put_position(storage::Engine& engine, LogIndex applied, std::uint64_t digest);

 private:
  mvcc::Backend& backend() override { return *backend_; }
  const mvcc::Store& store() const override { return *store_; }
  machine::Sessions& sessions() override { return sessions_; }
  void set_digest(std::uint64_t digest) override { digest_ = digest; }
  Status change(Yield& yield, const Call& call) override;
  Status attempt(Yield& yield, const std::function<void()>& call) override {
    enter_batch();
    return engine_->attempt(yield, call);
  }
  void read_store(BytesView request, Answered done) override {
    read_store_for_client(request, {}, std::move(done));
  }
  void read_store_for_client(BytesView request, const Cancellation& cancellation,
                             Answered done) override;
  std::unique_ptr<FrozenRecords> freeze() const override;
  Status save_batch(Yield& yield, LogIndex applied) override;
  ErasedVersions take_erased() override { return backend_->take_erased(); }

  struct Pages;
  struct Get;
  struct Visit;

  Status use(Yield& yield, std::unique_ptr<storage::Engine> engine);
  Status restore();
  static Result<machine::Answer> read_from(const storage::Snapshot& snapshot, BytesView request,
                                           Pages& pages);
  void read_on_worker(Bytes request, const Cancellation& cancellation, Answered done);
  Status show_as(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                 const View& view) const;
  void enter_batch();
  // These are in gets.cc.
  void read_key(Bytes key, BytesView request, Answered done);
  std::shared_ptr<Visit> begin_visit();
  void finish(Get& get, Revision read_at);

  World& world_;
  const std::string root_;
  storage::EngineOptions options_;
  const Slicing slicing_;
  const DiskScale scale_{world_, *this, options_};
  std::optional<std::uint64_t> key_index_bytes_;
  std::uint64_t records_ = 0;  // written in this slice
  std::unique_ptr<storage::Engine> engine_;
  std::optional<IndexedBackend> backend_;  // on engine_
  std::optional<mvcc::Store> store_;       // on backend_
  mvcc::PageCounts pages_;                 // of reads
  mvcc::Gaps gaps_;
  std::uint32_t reads_ahead_ = 0;  // for so many batches
  bool is_in_batch_ = false;
  std::weak_ptr<Visit> next_visit_;  // which further gets can join
  machine::Sessions sessions_;
  std::uint64_t digest_ = 0;
  Revision committed_;  // after the last batch
  LogIndex applied_;
  LogIndex durable_;
};

}  // namespace plumbline::etcd
