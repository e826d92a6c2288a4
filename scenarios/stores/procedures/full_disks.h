#pragma once

#include "scenarios/stores/procedures/console.h"
#include "scenarios/system/system.h"

namespace plumbline::procedures {

// The operator of a scenario with `disk.capacity_kib`. It fills disks of unequal sizes, and applies
// one of the cures of docs/operating/disks.md. Afterwards each node must accept writes again.
// With tiny values the cure is to delete all keys, which are then long, or very many.
void operate_full_disks(Yield& yield, const scenarios::ClientContext& context, Console& console);

}  // namespace plumbline::procedures
