#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/mvcc/unfinished.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/etcd/state/slicing.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Keeps all records in memory. Commands run on the event loop, in slices. Between two slices,
// readers see the state before the command.
class MemoryMachine final : public Machine {
 public:
  // Applies each command in one piece.
  explicit MemoryMachine(std::shared_ptr<LiveState> live = nullptr) : Machine(std::move(live)) {
    store_.emplace(command_.before());
  }
  MemoryMachine(World& world, std::shared_ptr<LiveState> live, const Slicing& slicing)
      : MemoryMachine(std::move(live)) {
    world_ = &world;
    slicing_ = slicing;
  }

  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  Status show(Yield& /*yield*/, const View& view) const override {
    view(*store_, command_.before());
    return {};
  }
  std::unique_ptr<FrozenRecords> freeze_shown(const Cancellation& cancellation) const override;
  std::uint64_t digest() const override { return state_.digest(); }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override { return state_.encoded_bytes(); }
  Revision revision_beside_large_command() const override {
    return pauses_ > 1 ? revision() : Revision();
  }

 private:
  class State final : public mvcc::MemoryBackend {
   public:
    using MemoryState::digest_;
    using MemoryState::sessions_;
    State& operator=(machine::MemoryState&& loaded) {
      MemoryState::operator=(std::move(loaded));
      return *this;
    }
  };

  mvcc::Backend& backend() override { return state_; }
  const mvcc::Store& store() const override { return *store_; }
  machine::Sessions& sessions() override { return state_.sessions_; }
  void set_digest(std::uint64_t digest) override { state_.digest_ = digest; }
  Status change(Yield& yield, const Call& call) override;
  void read_store(BytesView request, Answered done) override {
    done(answer_read(*store_, request));
  }
  Status attempt(Yield& /*yield*/, const std::function<void()>& call) override {
    call();
    return {};
  }
  std::unique_ptr<FrozenRecords> freeze() const override;
  Status save_batch(Yield& yield, LogIndex applied) override;
  void count_record(Yield& yield, std::size_t bytes);

  World* world_ = nullptr;
  Slicing slicing_;
  State state_;
  mvcc::Unfinished command_{state_};
  mvcc::Store writer_{command_};
  std::optional<mvcc::Store> store_;  // after the last whole command
  std::uint64_t records_ = 0;         // of this slice
  std::uint64_t pauses_ = 0;          // of this command
};

}  // namespace plumbline::etcd
