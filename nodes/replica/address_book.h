#pragma once

#include <map>
#include <optional>
#include <string>

#include "nodes/raft/types.h"

namespace plumbline::replica {

// Decides at which addresses a node calls the other members. A value without I/O.
//
// The log has the addresses. But a member that lags needs the leader's address to get that log, and
// a member that has moved must be reached before the log can say so. So each node also announces
// its own address, which counts for some seconds. The leader writes announced addresses to the log.
class AddressBook {
 public:
  static constexpr Duration kAnnouncementLasts = seconds(3);
  // A running node announces itself more often than this, also after a new connection.
  static constexpr Duration kSilentAfter = milliseconds(1600);

  struct Announcement {
    NodeId node;
    ReplicaId replica;
    raft::GroupIdentity identity;  // zero: the sender does not know it yet
    std::string address;
  };

  // `first` are addresses from before the node had a log.
  explicit AddressBook(raft::Addresses first = {}) : known_(std::move(first)) {}

  // `identity` and `members` are this node's; both are empty while it has no log.
  void receive(const Announcement& announced, raft::GroupIdentity identity,
               const raft::Configuration& members, Instant now);
  // The addresses in the roster of an MVCC store. They override all others for a member with
  // etcd's flags, and otherwise only add to them.
  void set_roster(raft::Addresses roster, bool overrides) {
    roster_ = std::move(roster);
    roster_overrides_ = overrides;
  }
  // Returns the addresses to use from now on.
  const raft::Addresses& follow(const raft::Configuration& members, ReplicaId self, Instant now);
  // What a leader must add to the log. Nothing until a member was added with its address, because
  // until then the flags of each node have all addresses.
  raft::Addresses to_record(const raft::Configuration& members) const;

 private:
  bool is_in_use(NodeId node, Instant now) const;

  raft::Addresses known_;
  std::map<NodeId, Instant> announced_at_;
  std::optional<Instant> listens_since_;
  raft::Addresses roster_;
  bool roster_overrides_ = false;
  raft::Addresses used_;
};

}  // namespace plumbline::replica
