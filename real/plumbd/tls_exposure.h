#pragma once

#include "nodes/base/result.h"
#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// Decides whether a node with TLS may listen where other machines reach it, and adds the protection
// that this needs. It is called when all addresses are known. Without TLS, parse_listen() has
// decided. Errors: kInvalid, with one line for the operator.
Status guard_public_addresses(ReplicaSettings& settings);

}  // namespace plumbline::process
