#pragma once

#include <optional>

#include "checker/check.h"

namespace plumbline::checker {

// If the leading finding blames a read for a value that the store may have begun with: that value.
// The history has been judged again with it as Params::initial, and no longer has that finding.
std::optional<Value> find_likely_initial_value(const History& history, const CheckOptions& options,
                                               const CheckResult& result);

}  // namespace plumbline::checker
