#pragma once

#include <string>
#include <vector>

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// The flags of `plumbd discovery`, as they were typed.
struct DiscoveryFlags {
  ReplicaFlags replica;
  std::string api_key;
  std::vector<std::string> origins = {};
};

void add_flags(CLI::App& command, DiscoveryFlags& flags);

// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> understand(const DiscoveryFlags& flags);

}  // namespace plumbline::process
