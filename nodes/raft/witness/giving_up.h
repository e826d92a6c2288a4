#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "nodes/raft/raft.h"

// Decides whether a node may delete its state, in order to receive a snapshot that does not fit
// beside it. The node then returns as a new replica, like one with a lost disk.
namespace plumbline::witness {

// What the node has measured of its volume.
struct Volume {
  std::uint64_t free = 0;
  std::uint64_t used = 0;  // by all programs
  std::uint64_t own = 0;   // by this node
  std::uint64_t reserve = 0;
  std::uint64_t segment = 0;

  // A full node has released its reserve. If that space is gone, and other programs hold as much,
  // they may have taken it. They would also keep a rebuilt node full, so the old copy is better.
  bool is_taken_by_others() const;
};

// What the node has of one group.
struct Holding {
  GroupId group;
  LogIndex last;  // Its log ends with this entry,
  Term term;      // which has this term.
  // It knows that this entry is committed. Its state, or data that it has set aside, may have
  // entries that its log lacks.
  LogIndex committed;

  friend bool operator==(const Holding&, const Holding&) = default;
};

// Whether the disk of this replica has each entry of the holding that is or can be committed.
bool has_stored(const raft::Raft& core, const Holding& holding);

// One round in which the node asks the others about its holdings.
//
// Invariant: permits() is true only if, for each holding, a quorum of that group's voters on other
// nodes has answered that it has stored it. A node that needs space for a snapshot does not answer,
// so two nodes never count on each other.
class GivingUp {
 public:
  // A replica has stored a holding.
  struct Copy {
    GroupId group;
    ReplicaId replica;
    // Its latest configuration, which the node that asks may lack.
    LogIndex configuration_index;
    raft::Configuration configuration;
  };
  struct Answer {
    std::vector<Copy> copies;
    // Only from the leader of the first group, if it would give the node a new replica: about the
    // size of the state that the node would receive.
    std::optional<std::uint64_t> state_bytes;
  };

  GivingUp(NodeId self, std::vector<Holding> holdings);

  const std::vector<Holding>& holdings() const { return holdings_; }
  std::uint64_t state_bytes() const { return state_bytes_.value_or(0); }
  void receive(NodeId from, const Answer& answer);
  // `room`: without its files, the node would have space for a state of this size.
  bool permits(std::uint64_t room) const;

 private:
  struct Copies {
    LogIndex configuration_index;
    raft::Configuration configuration;
    raft::Voters replicas;
  };

  NodeId self_;
  std::vector<Holding> holdings_;
  std::map<GroupId, Copies> copies_;
  std::optional<std::uint64_t> state_bytes_;
};

}  // namespace plumbline::witness
