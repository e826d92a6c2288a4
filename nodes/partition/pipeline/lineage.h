#pragma once

#include <cstdint>
#include <vector>

#include "network/partition/command.pb.h"

// Links between the binlogs of partitions, by which a reader follows keys through splits and
// merges. A split leaves the earlier changes with the parent. A merge keeps the source's binlog.
namespace plumbline::pipeline {

// Of one group. Its state lists them, and is written with each batch.
inline constexpr int kMergedBinlogsMax = 64;

mkv::BinlogInfo describe_binlog(const mkv::GroupState& state);

// Makes the group's binlog a new one, which continues no other. `step` is the number of the cause.
void renew_binlog(mkv::GroupState& state, std::uint64_t step);

// In both, `state` is the one after the step, whose change is the last.
mkv::Turn link_split(mkv::GroupState& state, std::vector<mkv::GroupState>& children);
mkv::Turn link_merge(mkv::GroupState& state, const mkv::GroupState& source);

// Call it for each change. A merged binlog is kept as long as the record of its merge would be.
void age_merged_binlogs(mkv::GroupState& state);

}  // namespace plumbline::pipeline
