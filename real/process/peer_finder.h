#pragma once

#include <set>

#include "nodes/replica/address_book.h"
#include "real/process/driver.h"

namespace plumbline::process {

// Gives the transport the addresses of a replica::AddressBook. Those of --peer and --peers-file
// stay as they are.
//
// Only programs written against a release use this class. `plumbd` has startup::PeerFinder.
class PeerFinder {
 public:
  using Announcement = replica::AddressBook::Announcement;

  // All of them outlive this.
  PeerFinder(const Host& host, Driver& driver, replica::Group& group);

  // The operator has given the address of this node.
  void pin(NodeId node) { pinned_.insert(node); }
  Announcement own() const;
  void receive(const Announcement& announced);
  // Cheap unless the members have changed.
  void follow_log();
  // At intervals, outside of a step of the group.
  void tick();

 private:
  const raft::Configuration& members() const;
  void move_peers();
  void warn_of_missing_addresses();

  const Host host_;
  Driver& driver_;
  replica::Group& group_;
  const raft::Configuration no_members_ = {};
  replica::AddressBook addresses_;
  std::set<NodeId> pinned_;
  std::set<NodeId> found_;  // this has put them into the book
  std::set<NodeId> missed_;
  LogIndex followed_;
};

}  // namespace plumbline::process
