#pragma once

#include <string>

#include "scenarios/programs/failures/failure.h"
#include "scenarios/programs/protocol.h"

namespace plumbline::programs {

// The likely reason why a node does not answer, and what to do. `last` ended its latest step.
std::string explain_silence(const Done& last);

}  // namespace plumbline::programs
