#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/machine/machine.h"
#include "nodes/namespaces/follower.h"
#include "nodes/namespaces/tables.h"
#include "nodes/namespaces/writer.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/world/world.h"

namespace plumbline::namespaces {

// If `done` reports damage, adds how to restore the store.
Status with_advice(const Status& done);

// The state machine of the controller: executes encoded Commands on tables in SQLite.
//
// Invariants
//  1. SQLite's commits are the ends of batches. Each has the keys and the index of the last applied
//     entry.
//  2. The event loop never waits for SQLite, which runs on workers.
//  3. Readers see only whole batches, and do not wait for one.
class Machine final : public machine::Machine {
 public:
  // REQUIRES: `root` is a directory for this machine alone, or not there. `follower` may be
  // nullptr, and outlives this.
  Machine(World& world, std::string root, Follower* follower)
      : world_(world), root_(std::move(root)), follower_(follower) {}

  Status open(Yield& yield) override;
  Status discard(Yield& yield) override;
  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  void begin() override;
  std::optional<LogIndex> durable() const override { return durable_; }
  std::optional<std::string> refusal(BytesView command) const override;
  // Executes and commits the whole batch in one call on a worker. apply() returns the answers.
  void expect(Yield& yield, const std::vector<Blob>& commands) override;
  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  Status end_batch(Yield& yield, LogIndex applied) override;
  // Answers with the revision. What clients read comes from show().
  void read(BytesView request, Answered done) override;
  Revision revision() const override { return position_.revision; }
  std::uint64_t digest() const override { return position_.digest; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override;
  std::uint64_t bytes() const override;

  // Shows the tables to `view`, on a worker, after all commands that were answered. An error: they
  // cannot be read.
  using View = std::function<void(const Tables&)>;
  Status show(Yield& yield, const View& view) const;
  // The database file, after all commands that were answered. It may outlive this machine.
  Result<std::shared_ptr<machine::Capture>> back_up(Yield& yield) const;

 private:
  struct Executed {
    machine::Answer answer;
    Position position;  // after the command
  };
  struct Batch {
    Position before;
    std::vector<Blob> commands;  // one for each entry; empty if that is no command
    std::map<LogIndex, Executed> executed;
    Changes changes;
    Status done;

    bool lacks_space() const { return !done && done.error().code == Errc::kNoSpace; }
  };

  Status use(Yield& yield, Result<std::shared_ptr<storage::SqliteStore>> opened);
  Status shorten_log(Yield& yield);
  Status write_batch();  // on a worker

  World& world_;
  const std::string root_;
  Follower* const follower_;
  // Shared with readers, because this machine may be replaced while they wait.
  std::shared_ptr<storage::SqliteStore> store_;
  std::optional<Writer> writer_;
  Position position_;
  LogIndex durable_;
  Batch batch_;
};

}  // namespace plumbline::namespaces
