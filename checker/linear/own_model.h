#pragma once

#include <cstddef>
#include <cstdint>

#include "checker/history/own_rules.h"
#include "checker/linear/model.h"

namespace plumbline::checker {

// A user's step function as a model of the search. Its ModelOptions must have `own`.
const ModelInfo& model_info_of(const OwnModel& model);

// Lower than default_step_budget(), because each step copies a state of any size.
constexpr std::uint64_t own_step_budget(std::size_t requests) { return 1'000'000 + 200 * requests; }

}  // namespace plumbline::checker
