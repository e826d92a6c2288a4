#pragma once

#include "network/partition/messages.pb.h"
#include "nodes/base/result.h"

namespace plumbline::placement {

// Changes the state of a replica (R-mkv-26). Errors: kInvalid, without effect, if no replica may go
// from the one to the other.
Status change_state(mkv::State& state, mkv::State next);

}  // namespace plumbline::placement
