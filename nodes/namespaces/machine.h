#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/machine/machine.h"
#include "nodes/namespaces/follower.h"
#include "nodes/namespaces/tables.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/world/world.h"

namespace plumbline::namespaces {

// The state machine of the controller: executes encoded Commands on tables in SQLite.
//
// Invariants
//  1. SQLite's commits are the ends of batches. Each has the keys and the index of the last applied
//     entry.
//  2. The event loop never waits for SQLite, which runs on workers, one call at a time.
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
  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  Status end_batch(Yield& yield, LogIndex applied) override;
  // Answers with the revision. What clients read comes from show().
  void read(BytesView request, Answered done) override;
  Revision revision() const override { return position_.revision; }
  std::uint64_t digest() const override { return position_.digest; }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override { return 2 * bytes_; }
  std::uint64_t bytes() const override { return bytes_; }

  // Shows the tables to `view`, on a worker, after all commands that were answered. An error: they
  // cannot be read.
  using View = std::function<void(const Tables&)>;
  Status show(Yield& yield, const View& view) const;

 private:
  struct Store;
  struct Written;
  struct Executed {
    Command command;
    Revision next;  // if it has changed something
  };

  Status use(Yield& yield, Result<std::shared_ptr<storage::SqliteStore>> opened);

  World& world_;
  const std::string root_;
  Follower* const follower_;
  std::shared_ptr<Store> store_;  // shared with readers, because this may be replaced meanwhile
  Position position_;
  LogIndex durable_;
  std::uint64_t bytes_ = 0;  // of the database
  std::vector<Executed> batch_;
  std::vector<Commit> commits_;  // by this batch
};

}  // namespace plumbline::namespaces
