#pragma once

#include <map>

#include "nodes/raft/witness/stamp.h"
#include "nodes/replica/group.h"

namespace plumbline::startup {

// Whether the sender's store has recorded that the receiver has run as one of its members.
inline bool counts_receiver(const witness::Stamp& stamp) {
  return stamp.identity && stamp.seat && !stamp.marks.empty();
}

// What two members of one store know together. It does not depend on the order of the messages.
wire::Origin join_origins(const wire::Origin& own, const wire::Origin& other);

// Whether a store is a second one, which must give way to that of node `from`. That is so if it was
// founded by default, and the other store is older, has a quorum, and counts this node as a member.
bool must_give_way(const wire::Origin& own, const raft::Configuration& members, NodeId from,
                   const wire::Origin& other, const witness::Stamp& stamp);

// Keeps the file `origin` up to date, and halts a node whose store must give way.
class OriginKeeper {
 public:
  OriginKeeper(World& world, wire::OriginFile file) : world_(world), file_(std::move(file)) {}

  // The group outlives its use here.
  void follow(const replica::Group& group) { group_ = &group; }
  const wire::Origin& origin() const { return file_.origin(); }
  bool is_stranger(NodeId node) const { return strangers_.contains(node); }

  // For each introduction.
  void receive(NodeId from, raft::GroupIdentity store, const wire::Origin& origin);
  // For each other message. Returns whether the node is to receive it.
  bool admit(NodeId from, BytesView payload);
  void tick();

 private:
  void save();
  void report_removal();

  World& world_;
  wire::OriginFile file_;
  const replica::Group* group_ = nullptr;
  std::map<NodeId, wire::Origin> strangers_;
  bool has_served_ = false;  // since this start
  bool is_saved_ = true;
  bool is_saving_ = false;
  bool is_removed_ = false;
};

// The line with which a node halts that has given way, and with which it refuses to start again.
std::string describe_second_store(const wire::OriginFile& file, NodeId node,
                                  const TakeAdvice& advised);

}  // namespace plumbline::startup
