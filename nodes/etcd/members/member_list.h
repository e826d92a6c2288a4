#pragma once

#include <optional>
#include <vector>

#include "network/etcd/cluster.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/members/members.h"
#include "nodes/replica/group.h"

// The members of a group: those of a configuration, with the records that its machine has of them.
// REQUIRES of all: the group has an etcd::Machine, and has recovered.
namespace plumbline::etcd {

const Members& records_of(const replica::Group& group);

// The configuration that was in force at the last entry that the machine has applied. Nothing while
// the machine has applied no entry, or waits for a snapshot.
std::optional<raft::Configuration> applied_configuration(const replica::Group& group);

// A member that becomes a voter by itself is not listed as a learner.
std::vector<etcdserverpb::Member> list_members(const replica::Group& group,
                                               const raft::Configuration& configuration);
// The same with one entry for each node. A node that heals keeps its name and URLs, and gets its
// new id when the old replica has left.
std::vector<etcdserverpb::Member> list_for_clients(const replica::Group& group,
                                                   const raft::Configuration& configuration);

// Of the applied configuration. A seat has no URL until the log has a record of its member.
std::optional<membership::Roster> roster_of(const replica::Group& group);

}  // namespace plumbline::etcd
