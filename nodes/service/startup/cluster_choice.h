#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/result.h"

// Which cluster an empty node may enter. Addresses are reused, so an answer alone proves nothing.
namespace plumbline::startup {

// What the node has found at the address of another node in its command.
struct Contact {
  std::string address;
  bool answers = false;
  std::uint64_t cluster = 0;  // zero: that node has none either
  bool has_leader = false;
  bool has_seat = false;             // its cluster has a member at the address of the empty node
  std::set<std::string> knows = {};  // the addresses of its members, and those in its own command
  std::size_t members = 0;           // of its cluster
  bool is_waiting = false;           // it is empty, and waits to join a cluster
};

// Returns `expected` if that is given and has answered. Otherwise the node's own cluster is the
// only one that answers, or the only one with a seat for it. Zero: no cluster has answered.
//
// Its own cluster may be down, or lack its volumes. So if the node `is_cautious`, it becomes a new
// member only of a cluster that knows most of the contacts, or that grows to them: all its members
// are contacts, and all other contacts wait to join it too. Errors: kRefused.
Result<std::uint64_t> choose_cluster(const std::vector<Contact>& contacts, std::uint64_t expected,
                                     bool is_cautious);

// For a `plumbd init` that has `found` a peer that is not silent.
Error refuse_init(const std::string& found);

}  // namespace plumbline::startup
