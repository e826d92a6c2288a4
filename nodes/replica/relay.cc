#include "nodes/replica/relay.h"

#include <algorithm>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/replica/connection.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"

namespace plumbline::replica {
namespace {

const trace::Probe kRelayed{"replica.request_forwarded", trace::Probe::Need::kOptional};

// Each has a fiber and a connection.
constexpr int kRelayedAtOnce = 64;
constexpr Duration kRelayWaitMax = seconds(60);
constexpr Duration kRelayConnectMax = seconds(1);

}  // namespace

std::optional<client::Server> Relay::find_leader(const Group& group,
                                                 const wire::ClientRequest& request) const {
  const NodeId leader(request.forward_to());
  if (!leader || leader == world_.self || request.is_forwarded() || leader != group.leader_node())
    return std::nullopt;
  if (const auto route = route_to(world_.streams, leader)) return client::Server{leader, *route};
  const auto& nodes = group.options().nodes;
  const auto address = parse_address(nodes ? nodes()[leader].for_clients : "");
  if (!address) return std::nullopt;
  return client::Server{leader, *address};
}

void Relay::forward(const Group& group, client::Server leader, wire::ClientRequest request,
                    TakeReply take) {
  if (running_.used() == kRelayedAtOnce)
    return take(reply_to(request.id(), wire::ClientReply::OVERLOADED));
  request.set_is_forwarded(true);
  // Another store may be at the leader's address by now.
  if (group.identity()) request.set_store(group.identity().value);
  world_.tasks.spawn("relay",
                     [this, &group, leader = std::move(leader), request = std::move(request),
                      take = std::move(take), place = running_.take()](Yield& yield) mutable {
                       wire::ClientReply reply = call(yield, leader, request);
                       reply.set_store(group.identity().value);
                       place.reset();
                       take(std::move(reply));
                     });
}

wire::ClientReply Relay::call(Yield& yield, const client::Server& leader,
                              const wire::ClientRequest& request) {
  std::erase_if(idle_, [&](const auto& one) { return one->server().address != leader.address; });
  if (idle_.empty()) idle_.push_back(std::make_unique<client::Channel>(world_, leader));
  std::unique_ptr<client::Channel> channel = std::move(idle_.back());
  idle_.pop_back();
  // If the leader is dead, the client must learn in time that its request was not sent.
  const Duration wait = std::min(milliseconds(request.forward_ms()), kRelayWaitMax);
  const Instant now = world_.clock.now();
  client::Attempt attempt =
      channel->call(yield, request, now + wait, now + std::min(wait / 2, kRelayConnectMax));
  if (attempt.result == client::Attempt::Result::kSilent)
    return reply_to(request.id(), wire::ClientReply::UNKNOWN);
  if (attempt.result == client::Attempt::Result::kNotSent) {
    wire::ClientReply reply = reply_to(request.id(), wire::ClientReply::NOT_LEADER);
    reply.set_detail(because(why::kHindered, "this member cannot connect to the leader"));
    return reply;
  }
  world_.trace.reached(kRelayed);
  // Each takes the place of a client at the leader, so only one outlasts a burst.
  if (running_.used() == 1) idle_.clear();
  idle_.push_back(std::move(channel));
  return std::move(attempt.reply);
}

}  // namespace plumbline::replica
