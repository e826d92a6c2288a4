#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/admin.h"
#include "real/ctl/outcome.h"
#include "real/ctl/session.h"

// What the commands for operators need of a store.
namespace plumbline::ctl {

struct Member {
  NodeId node;
  ReplicaId replica;
  const char* kind = "voter";        // or learner, or leaving: a voter until the change is complete
  std::optional<std::uint64_t> lag;  // entries that the leader has and this member lacks
  std::optional<wire::Status> status;  // nothing when its server is not in the list or silent
  std::string server;                  // its client address
};

// The members as the leader sees them, or the newest of the servers that answered.
struct Cluster {
  std::vector<Member> members;  // by node and replica
  NodeId leader;                // zero when none of the servers leads
  std::uint64_t identity = 0;   // of the group; zero: not known yet
  std::string store;            // its kind; empty from servers that have only the map
  LogIndex configuration;
  ReplicaId next_replica;                   // the number for the next member
  std::map<NodeId, std::string> addresses;  // where nodes reach each other
  std::vector<ServerStatus> silent;         // servers of the list that gave no status

  // The members are then those of the first partition.
  bool is_partitioned() const { return store == "partition"; }
};

struct Seen {
  Outcome outcome = Outcome::kDone;
  std::string message;  // unless done
  Cluster cluster;
};

// "-" when the servers do not know it.
std::string address_of(const Cluster& cluster, NodeId node);

Seen look(Session& session);
// Waits until one of the servers leads.
Seen look_for_leader(Session& session);

struct Changed {
  Outcome outcome = Outcome::kDone;
  std::string message;  // unless done
};

// Made only while the members are those of `seen`.
Changed change_members(Session& session, const Cluster& seen, const client::MemberChange& change);
// Zero: to the voter that lags least.
Changed transfer_leadership(Session& session, const Cluster& seen, ReplicaId to);

}  // namespace plumbline::ctl
