#include "nodes/etcd/maintenance/compactor.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/base/marks.h"

namespace plumbline::etcd {
namespace {

// As in etcd.
constexpr Duration kNoteRevisionEveryMax = seconds(360);
constexpr Duration kNoteRevisionEveryMin = milliseconds(100);

}  // namespace

Compactor::Compactor(World& world, const replica::Group& group, Executor& executor,
                     const MaintenanceOptions& options)
    : world_(world), group_(group), executor_(executor) {
  if (const Duration age = options.history_age; age > Duration()) {
    world.tasks.spawn("compact", [this, age](Yield& yield) { keep_age(yield, age); });
  }
  if (const std::int64_t count = options.history_revisions; count > 0) {
    world.tasks.spawn("compact", [this, count, every = options.compact_revisions_every](
                                     Yield& yield) { keep_revisions(yield, count, every); });
  }
}

// All members note their revisions, so a new leader continues at once. One that lags notes an older
// revision, and keeps more than it must.
void Compactor::keep_age(Yield& yield, Duration age) {
  const Duration step = std::clamp(age / 10, kNoteRevisionEveryMin, kNoteRevisionEveryMax);
  std::deque<std::pair<Instant, Revision>> noted;
  for (Revision old;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + step);
    if (group_.core() == nullptr) continue;
    const Instant now = world_.clock.now();
    noted.emplace_back(now, group_.state().revision());
    for (; now - noted.front().first >= age; noted.pop_front()) old = noted.front().second;
    compact(yield, mvcc::number_of(old));
  }
}

void Compactor::keep_revisions(Yield& yield, std::int64_t revisions, Duration every) {
  for (;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + every);
    if (executor_.leads()) compact(yield, mvcc::number_of(group_.state().revision()) - revisions);
  }
}

// After a failure, the next compaction includes this one.
void Compactor::compact(Yield& yield, std::int64_t revision) {
  if (revision <= 1 || !executor_.leads()) return;
  const auto& machine = machine_of(group_);
  if (revision <= machine.compacted() || machine.alarms().has(etcdserverpb::CORRUPT)) return;
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  const Blob command(encode({Method::kCompact, request.SerializeAsString()}));
  marks::may_stall(yield, "etcd.compaction_due");
  executor_.execute(yield, command, Instant::never());
}

}  // namespace plumbline::etcd
