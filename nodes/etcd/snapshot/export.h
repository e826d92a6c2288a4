#pragma once

#include <functional>
#include <memory>
#include <string>

#include "nodes/machine/machine.h"
#include "nodes/storage/engine.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Returns the records of a DiskMachine as a file of etcd, without its hash. Read it once, from its
// beginning to its end, on workers. `scratch_path` is for a Sorter.
//
// Errors: those of the records and the disk; kReset when `is_wanted` returns false.
Result<std::unique_ptr<machine::Snapshot>> export_records(
    Yield& yield, World& world, std::unique_ptr<storage::Snapshot> records,
    const std::string& scratch_path, const std::function<bool()>& is_wanted);

}  // namespace plumbline::etcd
