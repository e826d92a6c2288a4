#pragma once

#include "reports/run/why.h"
#include "reports/story/moments.h"

namespace plumbline::reports {

// Whether a loss of power takes bytes, names or the size of a file from the node in this moment.
bool has_losses(const Trace& trace, const Moment& moment);

// Its main deed has one loss of each kind, and of the bytes the greatest. The details have others.
// REQUIRES: has_losses().
Why::Step describe_losses(const Trace& trace, const Moment& moment);

}  // namespace plumbline::reports
