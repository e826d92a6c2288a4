#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/validate.h"
#include "nodes/world/streams.h"

namespace plumbline::etcd {

// The member that receives a request checks them. Applying never does, because members may differ.
struct RequestLimits {
  std::size_t txn_operations = mvcc::kTxnOperationsMax;
  std::size_t bytes = 3 << 19;  // of a request that writes: 1.5 MiB, as in etcd
  // The memory for the values that a write keeps. Zero: it follows the budget of the node.
  std::size_t response_bytes = 0;
};

struct NamedMember {
  ReplicaId id;
  std::string name;
  std::vector<std::string> peer_urls;
};

struct MemberOptions {
  // What this member publishes. Empty: the address at which it listens.
  std::vector<std::string> client_urls;
  // They precede the addresses for which it has no URL.
  std::string client_scheme = "http://";
  std::string peer_scheme = "http://";
  // The members as etcd's flags name them, this one included. They count until the log has a
  // record of a member. Empty: each start publishes the address that this node has for its peers.
  std::vector<NamedMember> named;
  // etcd's --strict-reconfig-check: refuses changes that endanger the quorum.
  bool is_strict = true;
  // The node of a new member with this peer address. Absent: it has the number of its replica.
  std::function<NodeId(const Address&)> node_at;
  // Called when this member has changed the members as their leader, before it answers.
  std::function<void()> changed;
  std::size_t learners_max = 1;
};

}  // namespace plumbline::etcd
