#include "nodes/etcd/frozen_readers.h"

#include <cstdint>

#include "nodes/etcd/maintenance/rewrite_tables.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/storage/engine.h"

namespace plumbline::etcd {
namespace {

bool refuses_data(const replica::Group& group) {
  return group.disk_is_full() || machine_of(group).alarms().has(etcdserverpb::NOSPACE);
}

// Tables that were rewritten beside a reader still have its records, and nothing else would rewrite
// them again. After an error, they stay until the next defragmentation.
void free_kept_records(Yield& yield, World& world, replica::Group& group) {
  const auto engine = [&group] { return machine_of(group).engine(); };
  if (engine() == nullptr) return;
  const std::uint64_t free = world.disk.free_bytes(yield);
  if (!refuses_data(group) && free > 2 * engine()->bytes()) return;
  const Result<storage::Engine::Usage> usage = engine()->measure_usage(yield);
  if (!usage || usage->bytes - usage->bytes_in_use <= usage->bytes / 8) return;
  static_cast<void>(rewrite_all_tables(yield, world, group));
}

}  // namespace

backup::SlowReaders::Store store_of_readers(World& world, replica::Group& group) {
  // A delete drops nothing before the next compaction.
  const auto drops = [&group] { return static_cast<std::uint64_t>(machine_of(group).compacted()); };
  return {.is_full = [&group] { return refuses_data(group); },
          .drops = drops,
          .notice = group.options().notice,
          .free_again = [&world, &group](Yield& yield) { free_kept_records(yield, world, group); }};
}

}  // namespace plumbline::etcd
