#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "nodes/base/budget.h"
#include "nodes/client/channel.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {

// Passes requests in frames on to the leader, for clients that cannot reach it. Each is sent at
// most once, and over one hop; only the client repeats it.
class Relay {
 public:
  using TakeReply = UniqueFunction<void(wire::ClientReply)>;

  explicit Relay(World& world) : world_(world) {}

  // The leader, if the request asks for it and this member knows how to reach it.
  std::optional<client::Server> find_leader(const Group& group,
                                            const wire::ClientRequest& request) const;
  // Does not suspend. REQUIRES: the group is a fixed one.
  void forward(const Group& group, client::Server leader, wire::ClientRequest request,
               TakeReply take);

 private:
  wire::ClientReply call(Yield& yield, const client::Server& leader,
                         const wire::ClientRequest& request);

  World& world_;
  std::vector<std::unique_ptr<client::Channel>> idle_;
  Budget running_;
};

}  // namespace plumbline::replica
