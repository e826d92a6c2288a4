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
// Returns what Streams::connect() needs to call a node through its port for peers.
using Route = std::function<Address(NodeId, const Address& for_peers)>;

inline constexpr Duration kJoinPatience = seconds(30);
inline constexpr Duration kWithoutEnd = seconds(3'000'000'000);  // with --no-bootstrap

// Repeats `attempt` after kRefused, for up to `patience`. `inform` gets each new reason.
Status repeat_join(Yield& yield, World& world, Duration patience, const Attempt& attempt,
                   const std::function<void(const std::string&)>& inform);

// For a server that has just ended a call without an answer. Returns whether a node is there that
// fails the handshake. Otherwise nothing listens, or a proxy does whose node is down.
bool fails_handshake(Yield& yield, World& world, const Address& server);

struct JoinRequest {
  std::vector<Address> servers;  // where the store serves clients
  std::string store;             // its kind
  NodeId node;                   // zero: any number
  // The node has started before. It then only asks which store the servers have, because a member
  // must start also while the others are down.
  bool has_data = false;
  std::string token = {};
  std::uint64_t expected = 0;  // --expect-cluster
  bool waits = false;          // --no-bootstrap
  // Without `servers`, it calls these nodes at their ports for peers.
  Book peers = {};
  Route route = {};
  // Runs fails_handshake(), for a node that must know whether its peers are silent. With
  // `has_data`, the attempt then fails if any of them may have a cluster.
  std::function<bool(Yield&, const Address&)> fails_handshake = {};
};

// What a node has learned from the servers.
struct Joined {
  std::optional<replica::AddressBook::Announcement> contact = {};  // the one that has answered
  wire::Origin origin = {};
  std::set<NodeId> learned = {};  // their addresses in the book are not from the operator
  std::vector<replica::AddressBook::Announcement> others = {};  // that have answered too
};

// Returns the attempt that adds the node to the Raft group. A node whose address the group has
// already takes that place. It completes the last three arguments, which outlive it.
Attempt prepare_join(JoinRequest request, replica::ReplicaOptions& options, Book& book,
                     Joined& joined);

// Warns if the servers have another store than the directory. It never fails, because a node with
// data belongs to the store in its directory. REQUIRES: the group has recovered.
Status check_joined_store(const Joined& joined, const replica::Group& group,
                          const std::string& directory);

}  // namespace plumbline::startup
