#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "network/http2/server.h"
#include "nodes/partition/client/connections.h"
#include "nodes/partition/directory.h"

namespace plumbline::partition {

// Takes a call to the node that can execute it, which may be this one. Calls go over connections,
// because a Transport may deliver a message twice.
class Router {
 public:
  // Executes a call on this node's replica of the group, or answers ELSEWHERE.
  using Execute = std::function<mkv::Reply(Yield&, GroupId, const mkv::Call&, Instant deadline)>;

  // Serves other nodes by a method of `server`.
  Router(Context& context, Directory& directory, http2::Server& server, Execute execute);

  // With ELSEWHERE, the reply has what this node knows of the partition.
  mkv::Reply try_here(Yield& yield, const mkv::Call& call, Instant deadline);
  // Tries nodes as long as the call has had no effect and can succeed.
  mkv::Reply send(Yield& yield, const mkv::Call& call, Instant deadline);
  // At the same time, and with the patience of the options.
  std::vector<mkv::Reply> send_all(Yield& yield, const std::vector<mkv::Call>& calls);
  mkv::Reply send_to_registry(Yield& yield, mkv::Command command, Instant deadline);

  bool has_token(const http2::Metadata& metadata) const;

 private:
  // Of a node that has let calls run out.
  struct Silence {
    std::uint64_t calls = 0;
    Instant forgotten_at;
  };

  NodeId detour_to(NodeId node);
  mkv::Reply ask_leader(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline);
  mkv::Reply ask_other(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline);
  GroupId group_of(const mkv::Call& call) const;
  NodeId next_node(GroupId group);
  bool is_hopeless(const mkv::Call& call, const mkv::Reply& reply) const;
  std::function<bool()> while_leading(NodeId node, const mkv::Call& call) const;
  mkv::Reply ask(Yield& yield, NodeId node, const mkv::Call& call, Instant deadline);
  http2::GrpcStatus answer(Yield& yield, http2::ServerCall& call);
  std::string name_of(NodeId node) const;

  Context& context_;
  Directory& directory_;
  Execute execute_;
  Connections connections_;
  std::map<GroupId, NodeId> leaders_;  // of groups without a replica here
  std::map<NodeId, Silence> silences_;
  std::uint64_t turn_ = 0;
};

// For a request of the data service, and of another node.
inline constexpr Duration kDataTimeMax = seconds(5);

// DONE if the group has a leader with a majority.
mkv::Call ping_of(GroupId group);
// DONE if the node runs as this member, and has space. With EXHAUSTED, it has answered all the
// same.
mkv::Call ping_of(const mkv::Replica& member);

// A little earlier than the caller gives up, so that it learns the reason.
Instant limit_of(const Context& context, const http2::Call& call, Duration most);

}  // namespace plumbline::partition
