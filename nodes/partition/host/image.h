#pragma once

#include <cstdint>
#include <memory>

#include "nodes/machine/machine.h"
#include "nodes/partition/host/storage.h"
#include "nodes/partition/pipeline/lineage.h"

namespace plumbline::partition {

// An image is loaded under this many consecutive numbers: rows, binlog, merged binlogs.
inline constexpr std::uint64_t kImageNumbers = 2 + pipeline::kMergedBinlogsMax;
inline Span image_span(std::uint64_t number) {
  return {span_of(number).from, span_of(number + kImageNumbers).from};
}

// The state, rows and binlog of a replica, for a follower (FORMAT.md). It is read from the view
// when it is sent, and takes no space on the disk.
Result<std::shared_ptr<machine::Capture>> capture_image(
    Yield& yield, const std::shared_ptr<state_store::View>& view, const mkv::Record& record);
// Writes the rows under `number`, and the binlogs under the next ones.
Result<mkv::Record> load_image(Yield& yield, Storage& storage, machine::Snapshot& from,
                               std::uint64_t number);

}  // namespace plumbline::partition
