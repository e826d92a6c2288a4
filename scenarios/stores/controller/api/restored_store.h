#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "scenarios/stores/controller/api/audit.h"

namespace plumbline::scenarios::api {

// Restores the backup of `old` in a new simulation, and runs the workload there with the secrets
// and sessions of the old store. Returns what is wrong. REQUIRES: there is a backup.
std::optional<std::string> check_restored_store(const Audit& old, std::uint64_t seed);

}  // namespace plumbline::scenarios::api
