#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "network/http2/server.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// The text with which a member that cannot follow the log refuses a method.
std::string word_lag(std::string_view method, const std::string& why);

// A member without a leader may lag for as long as it has none. A client that prefers to go to
// another member sends the metadata `hasleader: true`. This class refuses such calls of any method,
// and ends such streams.
//
// A watch would not show that its member gets no changes. So a member ends the watches of all
// clients if it stays without a leader, was removed, or cannot follow the log.
class LeaderCheck {
 public:
  // REQUIRES: group and server live as long as the node, as this does.
  LeaderCheck(World& world, const replica::Group& group, http2::Server& server);

 private:
  struct OpenStream {
    http2::ServerCall& call;  // which its task holds
    std::optional<http2::GrpcStatus> ended = {};
  };

  http2::GrpcStatus run(http2::ServerCall& call, const std::function<http2::GrpcStatus()>& next);
  void end_streams(Yield& yield);
  std::optional<http2::GrpcStatus> reason_to_end(const http2::ServerCall& call,
                                                 bool is_cut_off) const;

  World& world_;
  const replica::Group& group_;
  std::list<OpenStream> streams_;
};

}  // namespace plumbline::etcd
