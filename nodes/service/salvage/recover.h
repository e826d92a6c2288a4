#pragma once

#include <string>
#include <vector>

#include "nodes/service/salvage/survey.h"

namespace plumbline::salvage {

// What a store of this disk alone would lack, or might; each is a line for the operator. Errors:
// kCorrupt if too little is readable to make a store.
Result<std::vector<std::string>> losses_of(const Survey& survey);

// Makes the node the only member of each of its groups, under a new identity. The old log and a
// damaged engine are set aside. After a crash, the node is either what it was, or recovered, or it
// does not start until the survey and this call are repeated.
// REQUIRES: the survey is of this disk, and losses_of() has succeeded.
Status recover(Yield& yield, World& world, Survey survey);

// The members that the recovery of `node` gives the group.
raft::Configuration members_after(const GroupSurvey& group, NodeId node);

// Puts a new log in its place, if a crash has left one that is complete.
Status finish_recovery(Yield& yield, Disk& disk);

}  // namespace plumbline::salvage
