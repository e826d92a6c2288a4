#pragma once

#include <string>

#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/maelstrom/protocol.h"

namespace plumbline::programs {

// The likely reason why a node does not answer, and what to do. `last` ended its latest step.
std::string explain_silence(const Done& last);

}  // namespace plumbline::programs
