#pragma once

#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::hosts {

// Whether this machine can run hosts. The first call boots one, and runs a command that writes and
// syncs a file there. The remedy says what has failed, and names each setting that is missing.
const supervisor::MachineNeed& probe_hosts();

}  // namespace plumbline::hosts
