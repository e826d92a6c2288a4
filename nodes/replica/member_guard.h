#pragma once

#include "nodes/raft/types.h"
#include "nodes/replica/reply.h"

namespace plumbline::replica {

// A state machine implements this too if its state depends on the members of its group. It then
// receives each change that an operator asks for, and refuses it or calls Group::change_members().
class MemberGuard {
 public:
  virtual ~MemberGuard() = default;

  // Does not suspend.
  virtual void change_members(const raft::ChangeMembers& change, Done done) const = 0;
};

}  // namespace plumbline::replica
