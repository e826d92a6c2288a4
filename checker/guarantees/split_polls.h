#pragma once

#include <vector>

#include "checker/history/operation.h"

namespace plumbline::checker {

// A poll of several keys is the user's operation "poll". Each of its arguments is [key, offset],
// and each of its results is [key, records].
//
// Returns a Function::kPoll for each result. That of a key which the call lacks begins at its first
// record. A part of another form gives an operation with a fault_of(). Any other operation is
// returned as it is.
std::vector<Operation> split_poll(const Operation& op);

}  // namespace plumbline::checker
