#pragma once

#include <string>

#include "scenarios/subjects/script/server_file.h"
#include "scenarios/workload/generators.h"

namespace plumbline::harness {

// Null for an unknown workload.
const scenarios::GeneratorInfo* generator_for(const std::string& workload);

// Finds what would otherwise show only after the run, and completes an empty `level`.
// Errors: kInvalid.
Status fit_to_script(const scenarios::Scenario& scenario, const ServerFile& file,
                     std::string& level);

}  // namespace plumbline::harness
