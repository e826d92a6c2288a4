#pragma once

#include <map>
#include <optional>
#include <string>

#include "nodes/raft/witness/stamp.h"
#include "nodes/replica/group.h"
#include "nodes/service/directory/rival.h"

namespace plumbline::startup {

// Whether the sender's store has recorded that the receiver has run as one of its members.
inline bool counts_receiver(const witness::Stamp& stamp) {
  return stamp.identity && stamp.seat && !stamp.marks.empty();
}

// What two members of one store know together. It does not depend on the order of the messages.
wire::Origin join_origins(const wire::Origin& own, const wire::Origin& other);

// Whether the store of node `from` is a rival of this one (nodes/service/directory/rival.h).
// `stamp` comes from any node of that store.
bool must_give_way(const wire::Origin& own, const raft::Configuration& members, NodeId from,
                   const wire::Origin& other, const witness::Stamp& stamp);

// Keeps the file `origin` up to date, and knows which other stores call this node.
class OriginKeeper {
 public:
  OriginKeeper(World& world, wire::OriginFile file);

  // The group outlives its use here.
  void follow(const replica::Group& group) { group_ = &group; }
  const wire::Origin& origin() const { return file_.origin(); }
  bool is_stranger(NodeId node) const { return strangers_.contains(node); }
  // The store that claims this node; zero if none does.
  std::uint64_t own_rival() const { return rival_.identity(); }
  // See ReplicaOptions.
  std::optional<std::string> refusal() const;
  std::optional<std::string> hold() const;
  void describe(wire::Status& status) const;

  // For each introduction. `rival` claims its sender.
  void receive(NodeId from, raft::GroupIdentity store, const wire::Origin& origin,
               std::uint64_t rival = 0);
  // For each other message. Returns whether the node is to receive it.
  bool admit(NodeId from, BytesView payload);
  void tick();

 private:
  struct Stranger {
    raft::GroupIdentity store;
    wire::Origin origin;
    Instant heard_at;
  };

  // Of any member.
  std::uint64_t rival() const;
  std::optional<std::string> find_awaited() const;
  bool waits_to_found() const;
  void note_store(NodeId node, raft::GroupIdentity store);
  bool is_misplaced() const;
  void look_for_confirmation();
  void watch_rivals();
  void watch_listed();
  void save();
  void report_removal();

  World& world_;
  wire::OriginFile file_;
  const replica::Group* group_ = nullptr;
  std::map<NodeId, Stranger> strangers_;    // a member may have the same number
  std::map<NodeId, bool> has_other_store_;  // by the last message of each node that has a store
  directory::Rival rival_;
  std::map<NodeId, directory::Rival> rivals_of_members_;
  bool has_served_ = false;  // since this start
  bool has_refused_ = false;
  bool has_waited_ = false;
  bool is_saved_ = true;
  bool is_saving_ = false;
  bool is_removed_ = false;
};

}  // namespace plumbline::startup
