// The size of the data differs between members, so the state machine must not refuse a write by it.
// A member that reaches its quota commits the alarm NOSPACE instead. From that entry on, all
// members refuse the same writes.

#include "nodes/etcd/maintenance/quota.h"

#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/maintenance/alarms.h"

namespace plumbline::etcd {
namespace {

constexpr Duration kLookAtSizeEvery = milliseconds(500);

}  // namespace

Quota::Quota(World& world, const replica::Group& group, Executor& executor, std::uint64_t bytes,
             Sweeper& sweeper)
    : world_(world), group_(group), executor_(executor), bytes_(bytes), sweeper_(sweeper) {
  if (bytes_ != 0) world.tasks.spawn("quota", [this](Yield& yield) { follow_size(yield); });
}

void Quota::check(Yield& yield, const Request& request, Instant deadline) {
  const bool may_grow = bytes_ != 0 && request.method != Method::kRange;
  if (may_grow && needs_alarm(request.message.size()) && may_add_data(request) &&
      stays_full(yield, request.message.size(), deadline)) {
    raise(yield, deadline);
  }
}

// For the writes that other members receive. As in etcd, an alarm that was cleared too early
// returns with the next write, not before.
void Quota::follow_size(Yield& yield) {
  for (Revision seen = group_.core() == nullptr ? Revision() : group_.state().revision();;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtSizeEvery);
    if (group_.core() == nullptr) continue;
    const Revision before = std::exchange(seen, group_.state().revision());
    if (before != seen && needs_alarm(0) && stays_full(yield, 0, Instant::never()))
      raise(yield, Instant::never());
  }
}

bool Quota::needs_alarm(std::uint64_t more_bytes) const {
  const auto& machine = machine_of(group_);
  return !machine.alarms().has(etcdserverpb::NOSPACE) && machine.bytes() + more_bytes > bytes_;
}

// What a compaction has removed is no reason for an alarm. While it is being freed, writes wait for
// a part of their time and then pass.
bool Quota::stays_full(Yield& yield, std::uint64_t more_bytes, Instant deadline) {
  return sweeper_.free_garbage(yield, deadline) && needs_alarm(more_bytes);
}

// After a failure, the next write tries again.
void Quota::raise(Yield& yield, Instant deadline) {
  const bool is_first = !std::exchange(is_raising_, true);
  const Blob command(raise_command({etcdserverpb::NOSPACE, group_.options().self.value}));
  marks::may_stall(yield, "etcd.quota_reached");
  const bool raised = executor_.execute(yield, command, deadline).how == replica::Ended::kDone;
  if (!is_first) return;
  is_raising_ = false;
  if (!raised) return;
  group_.notice("has raised the alarm NOSPACE: its data has reached the quota of " +
                std::to_string(bytes_) +
                " bytes; delete keys, compact, defragment, and run `etcdctl alarm disarm`");
}

}  // namespace plumbline::etcd
