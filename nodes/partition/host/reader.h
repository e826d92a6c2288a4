#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "nodes/partition/host/layout.h"
#include "nodes/partition/pipeline/operations.h"
#include "nodes/partition/state_store/state_store.h"

namespace plumbline::partition {

// Reads of one replica at one instant. Rows that have expired may be among the results.

// Those of keys_to_read() that exist. `recent` is newer than the view. With `functions`, it
// drops needless values while it reads.
Result<pipeline::Rows> read_rows(Yield& yield, state_store::View& view, const mkv::Record& record,
                                 const mkv::Command& command,
                                 const state_store::Writes& recent = {},
                                 const pipeline::Functions* functions = nullptr);
// The first rows that the record has in the range, at most `count`. Empty: there are none.
Result<std::vector<mkv::Row>> scan_rows(Yield& yield, state_store::View& view,
                                        const mkv::Record& record, placement::Range range,
                                        std::size_t count);
// Adds a page of the binlog, from the position on.
Status read_changes(Yield& yield, state_store::View& view, const mkv::Record& record,
                    std::uint64_t position, mkv::Response& into);

}  // namespace plumbline::partition
