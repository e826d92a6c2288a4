#pragma once

#include "sim/linux/protocol/process_notes.h"

namespace plumbline::hosts {

// Returns the keeper of this command's start, for Launch::parked. Unless this process or a related
// one has done so before, it starts the command on a host of its own, at the time 0, and parks it
// before its first use of the world. The result has no process if that is not possible, or if the
// command prints before that.
//
// The start follows from the arguments alone. `launch.salt` decides its ids and random numbers.
supervisor::KeeperAddress find_parked_runtime(const supervisor::Note& open, std::int64_t wall_ns,
                                              supervisor::process_note::Launch launch);

}  // namespace plumbline::hosts
