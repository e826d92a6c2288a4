#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/base/ids.h"
#include "nodes/base/result.h"

namespace plumbline {
class Yield;
}

namespace plumbline::pipeline {

// Changes or refuses a write at the leader, before the write is logged. It may suspend. An error
// refuses the whole request.
using Stage = std::function<Status(Yield&, mkv::Operation& write)>;
// A partition names a stage as NAME or NAME:ARGUMENT.
using MakeStage = std::function<Result<Stage>(std::string_view argument)>;
using StageKinds = std::map<std::string, MakeStage, std::less<>>;

// filter:PREFIX, enricher:FIELD=TEXT and sanitizer:FIELD.
StageKinds standard_stages();

// Checks all stages of a partition, and returns those before the timestamp. The others have a fixed
// order, and except for the binlog they follow from the policy.
Result<std::vector<Stage>> make_stages(const mkv::Shape& shape, const StageKinds& kinds);
// How many changes the partition's binlog keeps; zero: it has none.
std::uint64_t binlog_length(const mkv::Shape& shape);

struct Effects;  // apply.h

// Called for each command that a replica applies, with its state after it. The index is zero for a
// command that is not logged.
using OnApply =
    std::function<void(LogIndex, const mkv::GroupState&, const mkv::Command&, const Effects&)>;

}  // namespace plumbline::pipeline
