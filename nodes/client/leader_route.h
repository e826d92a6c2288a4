#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "nodes/client/channel.h"

namespace plumbline::client {

// Decides whether requests go to the leader, or through a follower. A value without I/O.
//
// A client behind a port forward reaches only node 2, which names node 1 as the leader. Node 1 is
// not among the client's servers, or accepts no connection. So the client asks node 2 again, now
// to forward to node 1. It keeps that route until a server names a leader again.
class LeaderRoute {
 public:
  // `wait` is how long the client will wait for the reply.
  void prepare(wire::ClientRequest& request, Duration wait) const;
  // For an attempt at `servers[asked]` that has certainly had no effect. Returns the position of
  // the server to ask next, if there is a better choice than the next in the list.
  std::optional<std::size_t> follow_failure(const Attempt& attempt,
                                            const std::vector<Server>& servers, std::size_t asked);

 private:
  NodeId forwards_to_;
  std::set<NodeId> unreached_;
};

}  // namespace plumbline::client
