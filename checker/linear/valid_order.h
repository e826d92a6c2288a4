#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "checker/history/requests.h"
#include "checker/linear/model.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// How far the operations on the key of `finding` can be linearized. An order is valid if the model
// accepts it, and if each operation in it comes after all answers that returned before its call.
// Its length is its number of answered operations.
//
// The steps are subtracted from `budget`. If they do not suffice to exclude every longer order, the
// result is not marked as the longest. If they suffice for no order at all, there is no result.
// REQUIRES: `finding` is an invalid report of check_linearizability() for the same arguments.
std::optional<ValidOrder> find_valid_order(std::span<const Request> requests, const Report& finding,
                                           const ModelInfo& model, const ModelOptions& options,
                                           std::uint64_t& budget);

}  // namespace plumbline::checker
