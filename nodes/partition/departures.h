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

// Why one of the groups cannot leave its node.
std::optional<std::string> problem_of_unlogged(std::vector<const mkv::Placement*> groups);
// Why the planner could not empty the node. REQUIRES: it is a member.
std::optional<std::string> problem_of_drain(const Context& context, NodeId node);

}  // namespace plumbline::partition
