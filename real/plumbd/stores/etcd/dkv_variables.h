#pragma once

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// The configuration of the program `dkv`: a member of an MVCC store whose nodes and ports are
// given by the environment variables DKV_*.
//
// Errors: kInvalid, with one line that names the variable.
Result<ReplicaSettings> read_dkv_variables();

}  // namespace plumbline::process
