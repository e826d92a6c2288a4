#pragma once

#include <optional>

#include "nodes/partition/router.h"
#include "nodes/partition/writer.h"

namespace plumbline::partition {

// No change of members silently costs a partition a copy. The registry's leader decides both
// halves of that rule.

// Makes the change, unless a member with replicas would leave.
void change_members(Yield& yield, Context& context, Router& router, const Writer& writer,
                    const raft::ChangeMembers& change, replica::Done done);
// The refusal of a job that would add a replica on a member that leaves.
std::optional<mkv::Reply> refuse_job(const Context& context, const mkv::Job& job);

}  // namespace plumbline::partition
