#pragma once

#include "nodes/base/result.h"
#include "scenarios/run/checkout.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// Whether the kernel can execute the command. Errors: kInvalid, with what to change.
Status check_command(const scenarios::ProgramSpec& program);

}  // namespace plumbline::programs
