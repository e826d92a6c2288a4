#pragma once

#include "nodes/base/bytes.h"
#include "nodes/base/secret.h"
#include "nodes/replica/group.h"

// For stores with one secret that is a setting of each node.
namespace plumbline::replica {

// Members of release 1ec4098 neither send the secret nor check it, so it protects the members only
// once none of these is left. A member that lags may not know that yet: catch up before you rely
// on false.
inline bool needs_secret(const Group& group) {
  return group.core() == nullptr || group.core()->configuration().protocol > raft::kFirstProtocol;
}

// For Store::authorize().
inline bool admits_frame(const Group& group, BytesView secret, BytesView token, Subject subject) {
  return are_equal_secrets(token, secret) || (subject == Subject::kMembers && !needs_secret(group));
}

}  // namespace plumbline::replica
