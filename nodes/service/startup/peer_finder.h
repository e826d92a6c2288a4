#pragma once

#include <set>
#include <vector>

#include "nodes/replica/address_book.h"
#include "nodes/replica/group.h"
#include "nodes/service/startup/joining.h"
#include "nodes/service/startup/peer_links.h"

namespace plumbline::startup {

// Gives the links the addresses that a replica::AddressBook has decided on. Those that the operator
// has given stay as they are.
class PeerFinder {
 public:
  using Announcement = replica::AddressBook::Announcement;

  // The references outlive this. `book` has the addresses that the links have, and this node's.
  PeerFinder(World& world, PeerLinks& links, Book& book, const Joined& joined);

  // Before the node receives a message. The group outlives its use here.
  void follow(replica::Group& group) { group_ = &group; }
  // The operator has given the address of this node.
  void pin(NodeId node, const Address& address);
  // See AddressBook. A roster that overrides also replaces the operator's addresses.
  void set_roster(const Book& roster, bool overrides);
  // For each hello of a peer.
  void note_hello(NodeId peer, bool has_store);
  // See ReplicaOptions::greeted.
  std::set<NodeId> greeted() const;

  Announcement own() const;
  void receive(const Announcement& announced);
  // The new addresses that a follower knows. The leader may have moved too, out of their reach.
  raft::Addresses moved() const;
  void receive_moved(NodeId node, const std::string& address, raft::GroupIdentity store);
  // Halts the node if it runs on a copy of a member's directory, beside that member. The copy would
  // soon be an old one, and could take the member's place when that stops.
  void halt_if_clone(Yield& yield);
  // Cheap unless the members have changed.
  const Book& book();
  // At intervals, outside of a step of the group.
  void tick();

 private:
  const raft::Configuration& members() const;
  raft::GroupIdentity store() const;
  void move_peers();
  void warn_of_missing_addresses();

  World& world_;
  PeerLinks& links_;
  Book& book_;
  replica::Group* group_ = nullptr;
  const raft::Configuration no_members_ = {};
  replica::AddressBook addresses_;
  std::vector<Announcement> contacts_;  // of --join-to, until each announces itself
  bool has_roster_ = false;
  std::set<NodeId> pinned_;
  std::set<NodeId> missed_;
  std::set<NodeId> have_store_;
  LogIndex followed_;
};

}  // namespace plumbline::startup
