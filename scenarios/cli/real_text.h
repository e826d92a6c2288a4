#pragma once

#include <optional>
#include <string>

#include "scenarios/run/run_result.h"

// What `real` prints about a run.
namespace plumbline::cli {

// Tables of operations, faults and waits, and a line about the pace.
std::string real_tables(const scenarios::RunResult& result,
                        std::optional<std::uint64_t> leader_changes);
std::string real_verdict(const scenarios::RunResult& result);

}  // namespace plumbline::cli
