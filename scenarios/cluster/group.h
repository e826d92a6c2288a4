#pragma once

#include <optional>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/unique_function.h"

namespace plumbline::scenarios {

// One change of the group's members that an operator asks for, by the nodes that it is about. What
// is added is the node as it was last renewed.
struct MemberWish {
  enum class Kind { kAddVoter, kAddLearner, kPromote, kRemove };
  Kind kind = Kind::kAddVoter;
  NodeId node;
  // kAddVoter: whose seat it takes; of a node that was wiped its own, under the identity it had.
  std::optional<NodeId> replaces = std::nullopt;
  bool at_once = false;  // kAddVoter: before it has caught up
};
enum class WishFate {
  kMade,
  kRefused,  // nothing of it has happened
  kUnknown,  // it may have, or may yet
};
using WishDone = UniqueFunction<void(WishFate)>;

// Who belongs to the group, as the one sees it that leads, or was last known to.
struct Members {
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  // Nodes that vote under an identity which they have lost: their votes are gone for good.
  std::vector<NodeId> ghosts;
  // Committed for certain, and no change under way.
  bool settled = true;
  bool changing = false;  // someone has asked for a change that may still be made
  // No voter has the disk of another store, and all that are up can distinguish this group from
  // others. Those of a new group cannot yet.
  bool know_their_group = true;
  std::vector<NodeId> asked_about = {};  // the nodes of the changes that may still be made
};

// What a cluster can do besides, whose nodes are the members of a group.
class Group {
 public:
  virtual ~Group() = default;

  // Nodes that are no members at the start are spares, which nothing starts until renewed.
  virtual Members members() const = 0;
  // Once; whoever wants more asks again.
  virtual void ask(const MemberWish& wish, WishDone done) = 0;
  virtual void ask_to_lead(NodeId node, WishDone done) = 0;
  // From its next start on the node is somebody new with an empty disk, who waits to be added.
  // REQUIRES: it is down.
  virtual void renew(NodeId node) = 0;
  // Takes the node out of service: it is killed, its disk emptied, and it is a spare. False, and
  // nothing is done, while it is or may yet become a member.
  virtual bool retire(NodeId node) = 0;
  // Puts a disk into a node that is down: that of the same node of another store, or its own again.
  // In between the node is no member of the group, and nothing that it does is judged.
  virtual void insert_other_disk(NodeId node) = 0;
  virtual void insert_own_disk(NodeId node) = 0;
};

}  // namespace plumbline::scenarios
