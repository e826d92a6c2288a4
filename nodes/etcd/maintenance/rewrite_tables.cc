#include "nodes/etcd/maintenance/rewrite_tables.h"

#include <optional>
#include <utility>

#include "nodes/etcd/state/machine.h"
#include "nodes/storage/engine.h"

namespace plumbline::etcd {
namespace {

constexpr int kAttemptsWithReserve = 10;
constexpr Duration kReserveIsFreeAfter = milliseconds(100);

}  // namespace

Status rewrite_all_tables(Yield& yield, World& world, replica::Group& group) {
  for (std::optional<Bytes> from(std::in_place); from;) {
    Result<std::optional<Bytes>> next = machine_of(group).engine()->rewrite_tables(yield, *from);
    log::SpaceClaim reserve;
    for (int i = 0; i < kAttemptsWithReserve && !next && next.error().code == Errc::kNoSpace; ++i) {
      reserve = group.borrow_reserve();
      world.tasks.sleep_until(yield, world.clock.now() + kReserveIsFreeAfter);
      next = machine_of(group).engine()->rewrite_tables(yield, *from);
    }
    // After a failed sync, the engine stays stopped until the next start.
    if (!next && next.error().code == Errc::kIo) group.report_damage(next.error());
    if (!next) return next.error();
    from = std::move(*next);
    group.renew_snapshot();  // the last one keeps the old tables
  }
  return {};
}

}  // namespace plumbline::etcd
