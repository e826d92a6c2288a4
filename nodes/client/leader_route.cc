#include "nodes/client/leader_route.h"

#include <algorithm>
#include <cstdint>

namespace plumbline::client {

void LeaderRoute::prepare(wire::ClientRequest& request, Duration wait) const {
  const auto ms = std::clamp<std::int64_t>(wait.ns / milliseconds(1).ns, 1, UINT32_MAX);
  request.set_forward_to(forwards_to_.value);
  request.set_forward_ms(forwards_to_ ? static_cast<std::uint32_t>(ms) : 0);
}

std::optional<std::size_t> LeaderRoute::follow_failure(const Attempt& attempt,
                                                       const std::vector<Server>& servers,
                                                       std::size_t asked) {
  if (attempt.result == Attempt::Result::kNotSent) {
    unreached_.insert(servers[asked].node);
    return std::nullopt;
  }
  const NodeId leader(attempt.reply.leader());
  const std::optional<std::size_t> listed = leader_in(attempt.reply, servers);
  if (attempt.reply.result() != wire::ClientReply::NOT_LEADER || !leader) return listed;
  const bool is_unreached = unreached_.erase(leader) != 0;
  forwards_to_ = !listed || is_unreached ? leader : NodeId();
  return is_unreached ? asked : listed;
}

}  // namespace plumbline::client
