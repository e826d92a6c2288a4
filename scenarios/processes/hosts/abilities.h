#pragma once

#include "nodes/base/result.h"
#include "scenarios/system/system.h"

namespace plumbline::harness {

// Whether this machine and user can have hosts. Errors: kInvalid, with what is lacking.
Status check_hosts();

// Whether only nodes on hosts can have this kind.
bool needs_hosts(scenarios::FaultKind kind);
bool is_delay(scenarios::FaultKind kind);
// may_make() for nodes on hosts.
bool may_make_on_hosts(const scenarios::System& system, scenarios::FaultKind kind);

}  // namespace plumbline::harness
