// What a machine does for the responses that are read from its history (outline.h).

#include <utility>
#include <variant>

#include "nodes/etcd/outline.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {

void Machine::freeze_pinned(LogIndex index) {
  if (!std::exchange(has_outlined_, false) || pin_.use_count() == 1) return;
  pin_->state = {index, revision(), compacted(), freeze()};
  pin_->next = std::make_shared<HistoryPin>();
  pin_ = pin_->next;
}

// Members with protocol 1 keep whole responses in their sessions, and the sizes of these decide
// which retries they execute. All sizes above the limit of the sessions have the same effect.
Status Machine::fill_for_first_protocol(Yield& yield, machine::Answer& answer) {
  constexpr std::uint64_t kKept = machine::Sessions::kBytesMax;
  mvcc::Answer<Bytes> whole;
  Status read = attempt(yield, [&] {
    whole = fill_outline(backend(), compacted(), *answer.value, {kKept, 8 * kKept});
  });
  auto* const response = std::get_if<Bytes>(&whole);
  answer.value = response != nullptr ? std::move(*response) : Bytes(kKept, '\0');
  return read;
}

Status show_on_worker(Yield& yield, World& world, const Machine& machine,
                      const Machine::View& view) {
  if (machine.engine() == nullptr) return machine.show(yield, view);
  const auto snapshot = machine.engine()->snapshot(storage::ReadFrom::kDisk);
  world.workers.run_for_client(yield, ClientWork::kShort, {}, [&] {
    EngineBackend backend(*snapshot);
    view(mvcc::Store(backend), backend);
  });
  return snapshot->status();
}

}  // namespace plumbline::etcd
