#pragma once

#include <string>
#include <vector>

#include "real/plumbd/stores/etcd/maintenance_flags.h"

namespace plumbline::process {

// Sets the flags for which the gates in `flags.feature_gates` stand. Returns the gates that have no
// effect. Errors: kInvalid, with one line for the operator.
Result<std::vector<std::string>> apply_feature_gates(MaintenanceFlags& flags);

}  // namespace plumbline::process
