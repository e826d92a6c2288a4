#pragma once

#include <cstdint>
#include <memory>

#include "nodes/machine/machine.h"
#include "nodes/partition/host/storage.h"

namespace plumbline::partition {

// The state, rows and binlog of a replica, for a follower (FORMAT.md). It is read from the view
// when it is sent, and takes no space on the disk.
Result<std::shared_ptr<machine::Capture>> capture_image(
    Yield& yield, const std::shared_ptr<state_store::View>& view, const mkv::Record& record);
// Writes the rows under `number`, and the binlog under the next one.
Result<mkv::Record> load_image(Yield& yield, Storage& storage, machine::Snapshot& from,
                               std::uint64_t number);

}  // namespace plumbline::partition
