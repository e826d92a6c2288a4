#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/controller/namespaces/follower.h"
#include "nodes/controller/namespaces/forecast.h"
#include "nodes/controller/namespaces/tables.h"
#include "nodes/controller/namespaces/write_behind.h"
#include "nodes/machine/machine.h"
#include "nodes/machine/scale.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/world/world.h"

namespace plumbline::namespaces {

// If `done` reports damage, adds how to restore the store.
Status with_advice(const Status& done);

// The state machine of the controller: executes encoded Commands on tables in SQLite.
//
// Invariants
//  1. A batch that the Forecast can answer reaches SQLite later. Any other batch ends with a
//  commit.
//  2. The event loop never waits for SQLite, which runs on workers.
//  3. Readers see all batches that have ended, and only whole commands.
class Machine final : public machine::Machine, private machine::Scale {
 public:
  // REQUIRES: `root` is a directory for this machine alone, or not there. `follower` may be
  // nullptr, and outlives this.
  Machine(World& world, std::string root, Follower* follower)
      : world_(world), root_(std::move(root)), follower_(follower) {}

  Status open(Yield& yield) override;
  Status discard(Yield& yield) override;
  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  bool unpacks() const override { return true; }
  Status keep_loaded(Yield& yield, LogIndex index) override;
  Status resume_loaded(Yield& yield, LogIndex index) override;
  void begin() override;
  std::optional<LogIndex> durable() const override {
    return tables_ ? tables_->durable() : LogIndex();
  }
  std::optional<std::string> refusal(BytesView command) const override;
  // Executes the batch until it is full. apply() returns the answers.
  void expect(Yield& yield, const std::vector<Blob>& commands) override;
  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  bool is_batch_full() const override { return last_of_cut_ && position_.applied == last_of_cut_; }
  Status end_batch(Yield& yield, LogIndex applied) override;
  // Answers with the revision. What clients read comes from show().
  void read(BytesView request, Answered done) override;
  Revision revision() const override { return position_.revision; }
  std::uint64_t digest() const override { return position_.digest; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override;
  std::uint64_t bytes() const override;
  const machine::Scale* scale() const override { return this; }

  // Shows the tables to `view`, on a worker, after all commands that were answered. An error: they
  // cannot be read.
  using View = WriteBehind::View;
  Status show(Yield& yield, const View& view) const;
  // The database file, after all commands that were answered. It may outlive this machine.
  Result<std::shared_ptr<machine::Capture>> back_up(Yield& yield) const;
  // Without compression, and without the commands that have not reached SQLite.
  std::int64_t history_bytes() const { return tables_->history_bytes(); }

 private:
  // These two are in batch_scale.cc.
  machine::Demand demand_of(BytesView command, bool is_tight) const override;
  Result<machine::Weight> weigh(Yield& yield, BytesView bytes, std::uint64_t room) const override;

  Status use(Yield& yield, Result<std::shared_ptr<storage::SqliteStore>> opened);
  void forecast_batch();
  bool lacks_space() const { return !done_ && done_.error().code == Errc::kNoSpace; }

  World& world_;
  const std::string root_;
  Follower* const follower_;
  // Shared with readers, because this machine may be replaced while they wait.
  std::shared_ptr<WriteBehind> tables_;
  // From the second batch on. The commit of the first one replaces the database of an older
  // machine.
  std::optional<Forecast> forecast_;
  Position position_;
  // Of this batch.
  Batch batch_;
  LogIndex first_;
  LogIndex last_of_cut_;  // zero: it has all entries that were expected
  bool is_forecast_ = false;
  Status done_;
};

}  // namespace plumbline::namespaces
