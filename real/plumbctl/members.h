#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/client/admin.h"
#include "real/plumbctl/report.h"
#include "real/plumbctl/store.h"

// What the commands for operators need of a store whose members are a Raft group.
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
  std::string store;            // the name of its kind
  bool logs_addresses = false;  // otherwise the members need a peers file
  LogIndex configuration;
  ReplicaId next_replica;                   // the number for the next member
  std::map<NodeId, std::string> addresses;  // where nodes reach each other
  std::vector<ServerStatus> silent;         // servers of the list that gave no status
};

// A member as the command line names it.
struct MemberName {
  std::uint32_t node = 0;
  std::uint32_t replica = 0;  // zero: the only one of the node
  bool force = false;         // also if the members that answer would be no quorum afterwards
};

// "-" when the servers do not know it.
std::string address_of(const Cluster& cluster, NodeId node);

// As find_store(), with more patience. The server that knows most determines the kind.
Store look(Session& session, Need need);
Cluster group_of(const Store& store);
// Throws Failure if no server leads or forwards to a leader.
Cluster group_with_leader(const Store& store);

// The reports of `status`, `members` and `members remove`.
Report group_status(const Store& store);
Report list_group(const Store& store);
Report remove_from_group(const Store& store, const MemberName& asked);

// Made only while the members are those of `seen`.
Report change_members(Session& session, const Cluster& seen, const client::MemberChange& change,
                      bool force = false);
// Zero: to the voter that lags least.
Report transfer_leadership(Session& session, const Cluster& seen, ReplicaId to);

}  // namespace plumbline::ctl
