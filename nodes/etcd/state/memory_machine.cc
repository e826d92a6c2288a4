#include "nodes/etcd/state/memory_machine.h"

#include <utility>

#include "nodes/etcd/mvcc/layout.h"
#include "nodes/fiber/fiber.h"
#include "nodes/machine/memory_capture.h"

namespace plumbline::etcd {
namespace {

// A longer record counts as several.
constexpr std::size_t kRecordBytes = 1024;

class CopiedRecords final : public FrozenRecords {
 public:
  CopiedRecords(const mvcc::Backend& records, const mvcc::Store& store) {
    const auto cursor = records.cursor();
    for (cursor->seek(""); cursor->valid(); cursor->next())
      copy_.put(cursor->key(), cursor->value());
    mvcc::Store saved(copy_);
    saved.continue_from(store);
    saved.save();
  }
  const mvcc::Backend& backend() const override { return copy_; }

 private:
  mvcc::MemoryBackend copy_;
};

}  // namespace

std::unique_ptr<FrozenRecords> MemoryMachine::freeze() const {
  return std::make_unique<CopiedRecords>(state_, *store_);
}

std::unique_ptr<FrozenRecords> MemoryMachine::freeze_shown(
    const Cancellation& /*cancellation*/) const {
  return std::make_unique<CopiedRecords>(command_.before(), *store_);
}

Status MemoryMachine::load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) {
  Result<machine::MemoryState> state = machine::load_state(yield, from);
  if (!state) return state.error();
  if (state->values().count(mvcc::kStateKey) == 0) {
    return Error{Errc::kInvalid, "the snapshot is that of another store"};
  }
  state_ = std::move(*state);
  store_.emplace(command_.before());
  restore_caches();
  return {};
}

Status MemoryMachine::change(Yield& yield, const Call& call) {
  writer_.continue_from(*store_);
  command_.begin(revision(), [&](std::size_t bytes) { count_record(yield, bytes); });
  call(writer_);
  command_.finish();
  store_->continue_from(writer_);
  pauses_ = 0;
  return {};
}

// No capture begins during a pause, because the group holds its lock for applying.
void MemoryMachine::count_record(Yield& yield, std::size_t bytes) {
  records_ += 1 + bytes / kRecordBytes;
  if (records_ < slicing_.records || world_ == nullptr || !yield.can_suspend()) return;
  records_ = 0;
  ++pauses_;
  // Earlier commands of the batch were answered, so a client may renew a lease that they granted.
  announce_changes();
  world_->tasks.sleep_until(yield, world_->clock.now() + slicing_.pause);
}

Status MemoryMachine::save_batch(Yield& /*yield*/, LogIndex /*applied*/) {
  records_ = 0;
  return {};
}

Result<std::shared_ptr<machine::Capture>> MemoryMachine::capture(Yield& /*yield*/) {
  store_->save();
  return machine::capture_of(state_);
}

}  // namespace plumbline::etcd
