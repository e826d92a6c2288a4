#include "scenarios/stores/raft/replica_observer.h"

#include <algorithm>

#include "nodes/client/channel.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kPollEvery = milliseconds(50);
constexpr Duration kPatience = milliseconds(400);

}  // namespace

ReplicaObserver::ReplicaObserver(World& world, const std::vector<Server>& servers,
                                 std::uint32_t groups)
    : world_(world) {
  for (std::uint32_t group = 1; group <= groups; ++group) {
    for (const Server& server : servers) seen_.push_back({server, GroupId(group), std::nullopt});
  }
  for (Seen& seen : seen_) {
    world.tasks.spawn("observe", [this, &seen](Yield& yield) { observe(yield, seen); });
  }
}

void ReplicaObserver::observe(Yield& yield, Seen& seen) {
  client::Channel channel(world_, seen.server);
  for (std::uint64_t id = 1;; ++id) {
    wire::ClientRequest request;
    request.set_version(1);
    request.set_group(seen.group.value);
    request.set_id(id);
    request.mutable_status();
    const client::Attempt attempt = channel.call(yield, request, world_.clock.now() + kPatience);
    seen.status.reset();
    if (attempt.result == client::Attempt::Result::kReplied) seen.status = attempt.reply.status();
    world_.tasks.sleep_until(yield, world_.clock.now() + kPollEvery);
  }
}

bool ReplicaObserver::has_recovered() const {
  const Seen* first = nullptr;  // of the group
  return std::all_of(seen_.begin(), seen_.end(), [&](const Seen& one) {
    if (first == nullptr || first->group != one.group) first = &one;
    return one.status && one.status->applied() == one.status->last_index() && first->status &&
           one.status->applied() == first->status->applied();
  });
}

std::string ReplicaObserver::describe() const {
  std::string text;
  for (const Seen& one : seen_) {
    text += name_of(one.server.node) + " ";
    if (one.group != GroupId(1)) text += "in group " + std::to_string(one.group.value) + " ";
    if (!one.status) {
      text += "does not answer\n";
      continue;
    }
    text += one.status->role() + " of term " + std::to_string(one.status->term()) + ", log to " +
            std::to_string(one.status->last_index()) + ", committed " +
            std::to_string(one.status->commit()) + ", applied " +
            std::to_string(one.status->applied()) + "\n";
  }
  return text;
}

std::optional<NodeId> ReplicaObserver::leader() const {
  const Seen* best = nullptr;
  for (const Seen& one : seen_) {
    if (one.group != GroupId(1) || !one.status || one.status->role() != "leader") continue;
    if (best == nullptr || one.status->term() > best->status->term()) best = &one;
  }
  return best == nullptr ? std::nullopt : std::optional(best->server.node);
}

}  // namespace plumbline::scenarios
