#pragma once

#include <vector>

#include "checker/history/operation.h"

namespace plumbline::checker {

// The keys that the arguments name: those of a transaction's steps, and those of a request to an
// MVCC store, except for ranges. A key may occur twice. REQUIRES: the call has no fault.
std::vector<const Value*> keys_in_arguments(const Operation& operation);

}  // namespace plumbline::checker
