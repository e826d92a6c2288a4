#include "nodes/etcd/state/memory_machine.h"

#include <utility>

#include "nodes/etcd/mvcc/layout.h"
#include "nodes/machine/memory_capture.h"

namespace plumbline::etcd {
namespace {

class CopiedRecords final : public FrozenRecords {
 public:
  explicit CopiedRecords(const machine::MemoryState& state) {
    for (const auto& [key, value] : state.values()) copy_.put(key, value);
  }
  const mvcc::Backend& backend() const override { return copy_; }

 private:
  mvcc::MemoryBackend copy_;
};

}  // namespace

std::unique_ptr<FrozenRecords> MemoryMachine::freeze() const {
  return std::make_unique<CopiedRecords>(state_);
}

Status MemoryMachine::load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) {
  Result<machine::MemoryState> state = machine::load_state(yield, from);
  if (!state) return state.error();
  if (state->values().count(mvcc::kStateKey) == 0) {
    return Error{Errc::kInvalid, "the snapshot is that of another store"};
  }
  state_ = std::move(*state);
  store_.emplace(state_);
  restore_caches();
  return {};
}

Result<std::shared_ptr<machine::Capture>> MemoryMachine::capture(Yield& /*yield*/) {
  store_->save();
  return machine::capture_of(state_);
}

}  // namespace plumbline::etcd
