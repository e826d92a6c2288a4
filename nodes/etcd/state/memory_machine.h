#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {

// Keeps all records in memory.
class MemoryMachine final : public Machine {
 public:
  explicit MemoryMachine(std::shared_ptr<LiveState> live = nullptr) : Machine(std::move(live)) {
    store_.emplace(state_);
  }

  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override;
  Status show(Yield& /*yield*/, const View& view) const override {
    view(*store_, state_);
    return {};
  }
  std::uint64_t digest() const override { return state_.digest(); }
  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override;
  std::uint64_t capture_bytes() const override { return state_.encoded_bytes(); }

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
  Status change(Yield& /*yield*/, const Call& call) override {
    call(*store_);
    return {};
  }
  void read_store(BytesView request, Answered done) override {
    done(answer_read(*store_, request));
  }
  Status attempt(Yield& /*yield*/, const std::function<void()>& call) override {
    call();
    return {};
  }
  std::unique_ptr<FrozenRecords> freeze() const override;

  State state_;
  std::optional<mvcc::Store> store_;  // on state_
};

}  // namespace plumbline::etcd
