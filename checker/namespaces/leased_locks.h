#pragma once

#include <vector>

#include "checker/namespaces/checks.h"

// Locks that last as long as a lease, as etcd has them. A client grants a new lease, and then calls
// acquire, whose revision is the fencing token. A get of the lock after it returns the token of the
// store's owner at the revision of that grant, or nil. Writes are those of mvcc::check_fencing.
namespace plumbline::checker::namespaces {

// A lock is granted only to its owner, and to nobody else before that has begun to release it or
// its lease may have ended.
std::vector<Report> check_leased_locks(const History& history, const Bounds& bounds);

// A control: see mvcc::check_belief_of_exclusion.
std::vector<Report> check_believed_locks(const History& history, const Bounds& bounds);

}  // namespace plumbline::checker::namespaces
