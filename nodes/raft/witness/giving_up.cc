#include "nodes/raft/witness/giving_up.h"

#include <algorithm>

#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"

namespace plumbline::witness {

void GivingUp::receive(NodeId from, const Stuck& stuck, const raft::Raft& core, Instant now) {
  if (stuck.number == 0 || core.leading() == nullptr) {
    if (requests_.erase(from) != 0 && raft::node_of(core.configuration(), permitted_) == from)
      permitted_ = {};
    return;
  }
  Request& request = requests_[from];
  if (request.stuck.number != stuck.number || request.term != core.term())
    request = {.term = core.term(), .began = now, .last = core.last_index()};
  request.stuck = stuck;
  request.heard = now;
}

std::uint32_t GivingUp::permit(NodeId node, const Local& local) {
  const auto found = requests_.find(node);
  if (found == requests_.end() || !local.core.may_change_members()) return 0;
  // A group with the first protocol gives a node no new replica.
  if (local.core.configuration().protocol == raft::kFirstProtocol) return 0;
  const Request& request = found->second;
  if (request.term != local.core.term() || request.heard - request.began < patience_ ||
      request.stuck.room == 0 || request.stuck.room < local.state_bytes ||
      !are_others_healthy(node, request, local) || is_other_node_rebuilt(node, local)) {
    return 0;
  }
  ReplicaId latest;
  for (const raft::Seat& seat : local.core.configuration().seats) {
    if (seat.node == node) latest = seat.id;
  }
  if (!latest) return 0;
  permitted_ = latest;
  return request.stuck.number;
}

bool GivingUp::are_others_healthy(NodeId node, const Request& request, const Local& local) const {
  const raft::Raft& core = local.core;
  const raft::Configuration& members = core.configuration();
  LogIndex needed = request.last;
  for (const raft::Progress& peer : core.leading()->peers) {
    if (raft::node_of(members, peer.id) == node) needed = std::max(needed, peer.match);
  }
  raft::Voters healthy;
  if (core.durable_index() >= needed) healthy.push_back(core.self());
  for (const raft::Progress& peer : core.leading()->peers) {
    const NodeId other = raft::node_of(members, peer.id);
    if (!other || other == node) continue;
    const bool has_data = !peer.silent && !peer.in_doubt && !local.returning.contains(other);
    if (!has_data && local.needs_all_members) return false;
    if (has_data && peer.match >= needed && !requests_.contains(other)) healthy.push_back(peer.id);
  }
  return raft::is_quorum(members, healthy);
}

bool GivingUp::is_other_node_rebuilt(NodeId node, const Local& local) const {
  const raft::Configuration& members = local.core.configuration();
  const auto is_other = [&](ReplicaId replica) {
    const NodeId there = raft::node_of(members, replica);
    return there && there != node;
  };
  return is_other(permitted_) || local.returning.size() > local.returning.count(node) ||
         std::ranges::any_of(members.learners, [&](const raft::Learner& learner) {
           return learner.replaces && is_other(learner.id);
         });
}

}  // namespace plumbline::witness
