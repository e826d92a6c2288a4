#pragma once

#include "checker/history/own_rules.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// Runs a user's check. Indices of its witness that the history does not have are left out.
Report run_own_check(const OwnCheck& check, const History& history);

}  // namespace plumbline::checker
