#pragma once

#include <cstdint>
#include <optional>

#include "network/partition/command.pb.h"

// How a partition goes on that may have lost changes, so that no etag or place in its binlog that
// a client holds names another change.
namespace plumbline::pipeline {

// Begins a new binlog, with another birth and with positions from restored_revision() on, so that
// readers of the former one get an error. `time` is in microseconds since 1970.
void skip_binlog(mkv::GroupState& state, std::uint64_t time);
// The command that does so. Later etags are above `timestamp`. A group that is frozen for a merge
// refuses it.
mkv::Command make_renewal(std::uint64_t time, std::uint64_t timestamp = 0);

// Etags are times, so a new store begins above all former ones if it begins at this timestamp. It
// is ahead of `time` by as much as the clock of a former leader may have been.
std::uint64_t first_timestamp(std::uint64_t time);
// The same if `time` is far behind the newest state that the store has. Otherwise nothing.
std::optional<std::uint64_t> timestamp_beyond(const mkv::GroupState& newest, std::uint64_t time);

}  // namespace plumbline::pipeline
