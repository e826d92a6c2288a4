#pragma once

#include <memory>

#include "real/ctl/keys.h"
#include "real/ctl/members.h"

// Commands for a hash ring (`plumbd ring`), whose nodes speak HTTP. Each node serves each key. The
// variable PLUMBCTL_API_KEY has the key that the nodes ask for.
namespace plumbline::ctl::ring {

std::unique_ptr<Keys> keys(const Store& store);
// One row for each server of the list.
Report status(const Store& store);
// As the first server that answers knows them.
Report list_members(const Store& store);
Report remove_member(const Store& store, const MemberName& asked);
// Throws Failure, because a ring is no Raft group.
Cluster refuse_group(const Store& store);

}  // namespace plumbline::ctl::ring
