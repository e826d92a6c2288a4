#pragma once

#include <optional>
#include <string>

#include "scenarios/run/run_result.h"

// What `real` prints about a run.
namespace plumbline::cli {

// Tables of operations, faults and waits, and a line about the pace within `measured`, which
// it compares with `asked_rate` unless that is 0.
std::string real_tables(const scenarios::RunResult& result,
                        std::optional<std::uint64_t> leader_changes,
                        std::pair<TrueTime, TrueTime> measured = {{}, TrueTime::never()},
                        std::int64_t asked_rate = 0);
std::string real_verdict(const scenarios::RunResult& result);

}  // namespace plumbline::cli
