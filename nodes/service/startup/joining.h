#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/replica/address_book.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

// --join-to. Errors are a line for the operator.
namespace plumbline::startup {

using Book = std::map<NodeId, Address>;
using Attempt = std::function<Status(Yield&, World&)>;

inline constexpr Duration kJoinPatience = seconds(30);

// Repeats `attempt` after kRefused, for up to `patience`. `inform` gets each new reason.
Status repeat_join(Yield& yield, World& world, Duration patience, const Attempt& attempt,
                   const std::function<void(const std::string&)>& inform);

struct JoinRequest {
  std::vector<Address> servers;  // where the store serves clients
  std::string store;             // its kind
  NodeId node;                   // zero: any number
  // The node has started before. It then only asks which store the servers have, because a member
  // must start also while the others are down.
  bool has_data = false;
  std::string token = {};
};

// What a node has learned from the servers.
struct Joined {
  std::optional<replica::AddressBook::Announcement> contact = {};  // the one that has answered
  wire::Origin origin = {};
  bool has_leader = false;
  std::set<NodeId> learned = {};  // their addresses in the book are not from the operator
};

// Returns the attempt that adds the node to the Raft group. A node whose address the group has
// already takes that place. It completes the last three arguments, which outlive it.
Attempt prepare_join(JoinRequest request, replica::ReplicaOptions& options, Book& book,
                     Joined& joined);

// Refuses a directory with another store than that of the servers, if the operator has evidently
// meant theirs. REQUIRES: the group has recovered.
Status check_joined_store(const Joined& joined, const replica::Group& group,
                          const std::string& directory);

}  // namespace plumbline::startup
