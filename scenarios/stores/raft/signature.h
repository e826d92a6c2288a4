#pragma once

#include <cstdint>
#include <vector>

#include "nodes/raft/raft.h"

namespace plumbline::scenarios {

// How the cores of one group relate to each other: roles, terms and votes; which logs agree, lag or
// differ; what is committed; the phase of a change of members. Ids, the order of the cores and the
// absolute numbers of terms and entries do not change it.
std::uint64_t signature_of(const std::vector<const raft::Raft*>& cores);

}  // namespace plumbline::scenarios
