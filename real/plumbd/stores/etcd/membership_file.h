#pragma once

#include <string>

#include "network/etcd/cluster.pb.h"
#include "nodes/base/result.h"

// The file MEMBERS of a data directory: who this member is by etcd's flags, and where the other
// members were last known to be. A node needs both before it can read its log.
namespace plumbline::process {

// Errors: kNotFound, also for an empty file; the others are a line for the operator.
Result<membership::Membership> read_membership(const std::string& directory);
// Either the old file or the new one is there after a crash. REQUIRES: the directory is locked.
Status write_membership(const std::string& directory, membership::Membership membership);

}  // namespace plumbline::process
