// What a Raft group must reach once the faults are over (R-raft-24, R-raft-19, R-raft-20): every
// replica that need not stay down has applied the same log. Names what has not.

#include <algorithm>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "scenarios/run/stuck.h"
#include "scenarios/stores/invariants/majority.h"
#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {
namespace {

// By what a person would know it (nodes/log/FORMAT.md): written here once more, for a judge that
// asked the store for its words would take any.
constexpr std::string_view kRefusal = "replace this node as a new member";

}  // namespace

bool is_refusal(std::string_view reason) { return reason.find(kRefusal) != std::string_view::npos; }

// Failed calls and a wipe excuse a halt; damage does only when that is beyond repair.
bool RaftCluster::may_halt(NodeId node, const std::string& reason) const {
  const bool beyond_repair = disk_was_damaged(node) && is_refusal(reason);
  return beyond_repair || disk_was_wiped(node) || may_halt_for_disk(node, reason);
}

// Damage is no excuse for being down: what the format calls harmless or repairable must be
// repaired. A node stays down for good only when it has said that it cannot go on as who it is.
bool RaftCluster::may_stay_down(NodeId node) const {
  return disk_was_wiped(node) || has_refused_its_log(node);
}

bool RaftCluster::has_refused_its_log(NodeId node) const {
  return disk_was_damaged(node) && is_refusal(simulation().halted(node));
}

const replica::Group* RaftCluster::member_on(NodeId node, GroupId group) const {
  const replica::Replica* const replica = replica_on(node);
  const replica::Group* const member = replica == nullptr ? nullptr : replica->group(group);
  return member != nullptr && member->core() != nullptr ? member : nullptr;
}

std::vector<GroupId> RaftCluster::groups() const {
  std::vector<GroupId> all = invariants_.groups();
  std::erase_if(all, [this](GroupId group) {
    return group.value > fixed_groups_ && hosted_members(group) == nullptr;
  });
  return all;
}

// As the replica with the highest commit index knows them. Null unless a quorum of them runs: the
// group may have ended, which only its store can judge.
const raft::Configuration* RaftCluster::hosted_members(GroupId group) const {
  const raft::Raft* best = nullptr;
  raft::Voters running;
  for (const NodeId node : nodes()) {
    const replica::Group* const member = member_on(node, group);
    if (member == nullptr) continue;
    running.push_back(member->core()->self());
    if (best == nullptr || member->core()->commit() > best->commit()) best = member->core();
  }
  return best != nullptr && may_decide(best->configuration(), running) ? &best->configuration()
                                                                       : nullptr;
}

// REQUIRES: the group is one of groups().
bool RaftCluster::is_member(NodeId node, GroupId group) const {
  if (group.value <= fixed_groups_) return is_member(node);
  const auto& seats = hosted_members(group)->seats;
  return std::any_of(seats.begin(), seats.end(),
                     [node](const raft::Seat& seat) { return seat.node == node; });
}

bool RaftCluster::is_in_doubt(NodeId node) const {
  const std::vector<GroupId> all = invariants_.groups();
  return std::any_of(all.begin(), all.end(), [&](GroupId group) {
    const replica::Group* const member = member_on(node, group);
    return member != nullptr && member->core()->hard_state().doubt;
  });
}

bool RaftCluster::has_recovered(const std::set<NodeId>& outside) const {
  if (find_unhealed(outside)) return false;
  const std::vector<GroupId> all = groups();
  return std::all_of(all.begin(), all.end(),
                     [&](GroupId group) { return has_recovered(group, outside); });
}

bool RaftCluster::has_recovered(GroupId group, const std::set<NodeId>& outside) const {
  // One that leads from outside may reach the others over a link that stays bad, and nobody can say
  // how soon that lets all of them catch up. But who leads must be able to commit.
  const std::optional<NodeId> leading = leader_of(group);
  if (!leading && group.value > fixed_groups_) return false;
  const bool may_lag = leading && outside.count(*leading) != 0;
  if (may_lag) {
    const raft::Raft& core = *member_on(*leading, group)->core();
    if (core.commit() != core.last_index()) return false;
  }
  std::optional<LogIndex> reached;
  for (const NodeId node : nodes()) {
    if (outside.count(node) != 0 || !is_member(node, group)) continue;
    const replica::Group* const member = member_on(node, group);
    if (member == nullptr) {
      if (may_stay_down(node)) continue;
      return false;
    }
    if (may_lag) continue;
    if (member->applied() != member->core()->last_index() || is_in_doubt(node)) return false;
    if (member->applied() != reached.value_or(member->applied())) return false;
    reached = member->applied();
  }
  return true;
}

// The leader, who is down, and who lags behind whom.
std::vector<Stall> RaftCluster::stalls(const std::set<NodeId>& outside) const {
  std::vector<Stall> found;
  if (const auto node = find_unhealed(outside))
    found.push_back({"not-healed", *node, name_of(*node) + " is not rebuilt"});
  const std::vector<GroupId> all = groups();
  for (const GroupId group : all) {
    for (Stall& stall : stalls_of(group, outside)) {
      if (all.size() > 1 && !stall.is_outage)
        stall.text += " in group " + std::to_string(group.value);
      if (std::ranges::count(found, stall.text, &Stall::text) == 0)
        found.push_back(std::move(stall));
    }
  }
  return found;
}

std::vector<Stall> RaftCluster::stalls_of(GroupId group, const std::set<NodeId>& outside) const {
  std::vector<Stall> found;
  if (!leader_of(group)) found.push_back({"no-leader", {}, "there is no leader"});
  LogIndex reached;
  for (const NodeId node : nodes()) {
    const replica::Group* const member = member_on(node, group);
    if (member != nullptr) reached = std::max(reached, member->core()->commit());
  }
  for (const NodeId node : nodes()) {
    if (outside.count(node) != 0 || !is_member(node, group)) continue;
    const std::string& name = simulation().name(node);
    const replica::Group* const member = member_on(node, group);
    if (member != nullptr && member->applied() < reached) {
      found.push_back({"node-lags", node,
                       name + " has applied entries up to " +
                           std::to_string(member->applied().value) + ", committed are " +
                           std::to_string(reached.value)});
    }
    if (is_in_doubt(node)) found.push_back({"in-doubt", node, name + " is still in doubt"});
    if (!simulation().is_up(node) && !may_stay_down(node))
      found.push_back(outage_of(node, name, simulation().halted(node)));
  }
  for (const NodeId node : nodes()) {
    const replica::Group* const member = member_on(node, group);
    if (outside.count(node) != 0 || member == nullptr || !is_member(node, group)) continue;
    if (const LogIndex last = member->core()->last_index(); found.empty() && last > reached) {
      found.push_back({"not-committed", node,
                       name_of(node) + " has entries up to " + std::to_string(last.value) +
                           ", committed are " + std::to_string(reached.value)});
    }
  }
  return found;
}

// Thesis 4.2.3, 6.2 and 9.6: whom a leader does not reach deposes nobody who reaches a majority.
// Asked of the first leader of the core: one who lies outside may lose his majority at any time.
std::optional<std::string> RaftCluster::new_election(const std::set<NodeId>& outside) {
  if (!steady_leader_) {
    const std::optional<NodeId> leading = leader();
    if (!leading || outside.count(*leading) != 0) return std::nullopt;
    steady_leader_ = leading;
    steady_term_ = replica_on(*leading)->core()->term();
  }
  for (const NodeId node : nodes()) {
    const replica::Replica* const replica = replica_on(node);
    if (outside.count(node) != 0 || replica == nullptr) continue;
    if (replica->core()->term() <= steady_term_) continue;
    return simulation().name(node) + " is in term " +
           std::to_string(replica->core()->term().value) + ", although " +
           simulation().name(*steady_leader_) + " led term " + std::to_string(steady_term_.value);
  }
  return std::nullopt;
}

// When so many disks are damaged that the others make no majority, the store may stop, and nothing
// else: each that does not serve for that reason has refused its log, or says that it is in doubt.
bool RaftCluster::has_stopped_for_damage() const {
  const Members known = members();
  std::size_t voters = known.voters.size() + known.ghosts.size();
  if (voters == 0) voters = static_cast<std::size_t>(scenario().cluster.nodes.low);
  const raft::Raft* const best = best_informed();
  std::size_t reporting = 0;
  for (const NodeId node : nodes()) {
    const bool was_wiped = disk_was_wiped(node) && !simulation().halted(node).empty();
    const bool damaged = disk_was_damaged(node) && (is_in_doubt(node) || is_forgetful(node));
    // It has returned as a learner, but the replica that it has lost still counts for the quorum.
    const bool lacks_vote = best != nullptr && identities_.contains(node) &&
                            raft::is_voter(best->configuration(), identities_.at(node).forgetful);
    reporting += was_wiped || damaged || lacks_vote || has_refused_its_log(node) ? 1 : 0;
  }
  return 2 * reporting >= voters;
}

bool RaftCluster::is_in_service(NodeId node) {
  if (!is_member(node) || disk_was_wiped(node)) return false;
  const raft::Learner* const learner =
      raft::find_learner(best_informed()->configuration(), identities_.at(node).replica);
  return learner == nullptr || !learner->promote;
}

// A snapshot may have any size. A member's word that it is full counts only if that can be true.
bool RaftCluster::is_healthy(NodeId node) const {
  if (!SimCluster::is_healthy(node) || !is_member(node) || is_forgetful(node)) return false;
  if (replica_on(node) == nullptr) return true;
  replica::Replica& running = *replica::replica_in(simulation().node(node));
  return std::ranges::none_of(invariants_.groups(), [&](GroupId group) {
    replica::Group* const member = running.group(group);
    if (member == nullptr || member->core() == nullptr) return false;
    const replica::SnapshotInbox* const inbox = member->snapshots().inbox();
    return (inbox != nullptr && inbox->index() > member->applied()) ||
           (member->disk_is_full() && excuses().may_lack_space(node, now(), now()));
  });
}

bool RaftCluster::has_quorum(GroupId group, const std::set<NodeId>& healthy) const {
  std::vector<const raft::Raft*> cores;
  raft::Voters voters;
  for (const NodeId node : healthy) {
    if (const replica::Group* const member = member_on(node, group)) {
      cores.push_back(member->core());
      voters.push_back(member->core()->self());
    } else if (group.value <= fixed_groups_) {
      voters.push_back(identities_.at(node).replica);  // it must end its start
    }
  }
  return !cores.empty() && std::ranges::all_of(cores, [&](const raft::Raft* core) {
    return may_decide(core->configuration(), voters);
  });
}

// An operator repeats a transfer until it succeeds, and each attempt stops the writes.
bool RaftCluster::must_serve(const std::set<NodeId>& healthy) const {
  const std::optional<NodeId> leading = leader();
  if (leading && replica_on(*leading)->core()->leading()->transfer.to &&
      std::ranges::contains(scenario().faults, FaultKind::kTransferLeadership, &Fault::kind))
    return false;
  return std::ranges::all_of(invariants_.groups(), [&](GroupId group) {
    return group.value > fixed_groups_ || has_quorum(group, healthy);
  });
}

// Without pre-votes, any member can depose the leader.
bool RaftCluster::may_hold_up_others(NodeId node) const {
  return scenario().cluster.pre_vote.low == 0 ||
         std::ranges::any_of(invariants_.groups(), [&](GroupId group) {
           const replica::Group* const member = member_on(node, group);
           return member != nullptr && member->core()->role() == raft::Role::kLeader;
         });
}

std::vector<MemoryPart> RaftCluster::memory_of(NodeId node) const {
  const replica::Replica* const replica = replica_on(node);
  // Within a batch, a machine is ahead of the applied index.
  const auto is_idle = [](const replica::Group* member) {
    return member != nullptr && member->applied() >= member->last_to_apply();
  };
  if (!is_idle(member_on(node, GroupId(1)))) return {};
  std::vector<MemoryPart> parts = SimCluster::memory_of(node);
  for (MemoryPart& part : parts) {
    if (part.version == 0) part.version = replica->applied().value;
  }
  for (const GroupId group : invariants_.groups()) {
    const replica::Group* const member = member_on(node, group);
    if (!is_idle(member)) continue;
    const std::string of = " of group " + std::to_string(group.value);
    parts.push_back({"state" + of,
                     "revision " + std::to_string(member->state().revision().value) + "\ndigest " +
                         std::to_string(member->state().digest()),
                     member->applied().value});
    const raft::Raft& core = *member->core();
    if (core.configuration_index() > core.commit()) continue;
    parts.push_back(
        {"members" + of, raft::describe(core.configuration()), core.configuration_index().value});
  }
  return parts;
}

// Without a snapshot, the start would apply the same commands again, and repeat their mistakes.
bool RaftCluster::save_memory(NodeId node) {
  const replica::Replica* const running = replica_on(node);
  if (running == nullptr || running->core()->snapshot().index >= running->applied()) return true;
  World& world = *worlds_.at(node);
  world.tasks.call_at(world.clock.now(), [replica = replica::replica_in(simulation().node(node))] {
    replica->group(GroupId(1))->renew_snapshot();
  });
  return false;
}

}  // namespace plumbline::scenarios
