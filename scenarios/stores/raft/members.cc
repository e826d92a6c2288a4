// Who belongs to the simulated group, and how that changes. A replica bears an id of its own, which
// no other ever had; a node is where it lives.

#include <algorithm>

#include "nodes/raft/membership.h"
#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kProvideSparesEvery = milliseconds(500);
constexpr Duration kFollowMembersEvery = milliseconds(200);

constexpr trace::Kind kRenewed{"node.renewed", "node {a} starts as a new member, replica {b}"};
constexpr trace::Kind kRetired{"node.retired", "node {a} is retired and becomes a spare"};

client::MemberChange::Kind kind_of(MemberWish::Kind kind) {
  switch (kind) {
    case MemberWish::Kind::kAddVoter: return client::MemberChange::Kind::kAddVoter;
    case MemberWish::Kind::kAddLearner: return client::MemberChange::Kind::kAddLearner;
    case MemberWish::Kind::kPromote: return client::MemberChange::Kind::kPromote;
    case MemberWish::Kind::kRemove: return client::MemberChange::Kind::kRemove;
  }
  return client::MemberChange::Kind::kAddLearner;
}

bool has(const raft::Voters& voters, ReplicaId id) {
  return std::find(voters.begin(), voters.end(), id) != voters.end();
}

bool has(const raft::Configuration& configuration, ReplicaId id) {
  return has(configuration.voters, id) || has(configuration.outgoing, id) ||
         std::any_of(configuration.learners.begin(), configuration.learners.end(),
                     [id](const raft::Learner& learner) { return learner.id == id; });
}

}  // namespace

const raft::Raft* RaftCluster::best_informed() const {
  const raft::Raft* best = nullptr;
  for (const NodeId node : nodes()) {
    const replica::Replica* const replica = replica_on(node);
    if (replica == nullptr) continue;
    if (best == nullptr || replica->core()->commit() > best->commit()) best = replica->core();
  }
  return best;
}

// Then no other configuration can have been committed behind the back of those that are up: any
// that was is in the log of one of them.
bool RaftCluster::has_quorum_up(const raft::Configuration& configuration) const {
  std::size_t up = 0;
  for (const ReplicaId id : configuration.voters) {
    const replica::Replica* const replica = replica_on(raft::node_of(configuration, id));
    up += replica != nullptr && replica->core()->self() == id ? 1 : 0;
  }
  return 2 * up > configuration.voters.size();
}

Members RaftCluster::members() const {
  Members members;
  const raft::Raft* const best = best_informed();
  members.settled = false;
  if (best == nullptr) return members;
  members.settled = best->configuration_index() <= best->commit() &&
                    !best->configuration().joint() && has_quorum_up(best->configuration());
  for (const NodeId node : nodes()) {
    const replica::Replica* const replica = replica_on(node);
    // One that is held where another entry was committed is given up, though its holder, which may
    // be no member, never learns of that.
    const bool open = replica != nullptr && replica->core()->configuration_index() > best->commit();
    members.settled &= !open;
    if (may_yet_add(node)) members.asked_about.push_back(node);
  }
  // A member that has forgotten something has no vote, and its leader is about to replace it.
  members.settled &= !find_unhealed({});
  for (const raft::Seat& seat : best->configuration().seats) {
    members.settled &= !is_forgetful(seat.node) || may_stay_down(seat.node);
  }
  for (const ReplicaId id : best->configuration().voters) {
    const NodeId node = raft::node_of(best->configuration(), id);
    const auto identity = identities_.find(node);
    const bool alive =
        identity != identities_.end() && identity->second.replica == id && !disk_was_wiped(node);
    (alive ? members.voters : members.ghosts).push_back(node);
    // A voter that takes its disk for an emptied one will give up its vote.
    members.settled &= !alive || !identity->second.looks_emptied || may_stay_down(node);
    const replica::Replica* const replica = replica_on(node);
    const bool knows = replica == nullptr || replica->group(replica->options().group)->identity();
    members.know_their_group &= simulation().has_own_disk(node) && knows;
  }
  members.changing = may_yet_change(*best);
  for (const raft::Learner& learner : best->configuration().learners) {
    members.learners.push_back(raft::node_of(best->configuration(), learner.id));
  }
  return members;
}

bool RaftCluster::is_member(NodeId node) const {
  const raft::Raft* const best = best_informed();
  const auto identity = identities_.find(node);
  return best != nullptr && identity != identities_.end() &&
         has(best->configuration(), identity->second.replica);
}

ReplicaId RaftCluster::identity_in(const raft::Configuration& configuration, NodeId node) const {
  for (const auto& [id, seat] : seats_) {
    if (seat == node && has(configuration, id)) return id;
  }
  return {};
}

void RaftCluster::renew(NodeId node) {
  insert_own_disk(node);
  empty_disk(node);
  // A node that heals takes the next free id, and cannot know of a spare that waits to be added.
  constexpr std::uint32_t kIdsForHealing = 8;
  const bool heals = std::ranges::any_of(scenario().faults, [](const Fault& fault) {
    return family_of(fault.kind) == FaultFamily::kOperator || fault.kind == FaultKind::kOtherDisk;
  });
  const ReplicaId id(seats_.rbegin()->first.value + 1 + (heals ? kIdsForHealing : 0));
  identities_[node] = {.replica = id, .joins = true, .since = now()};
  seats_[id] = node;
  simulation().tell(kRenewed, node.value, id.value);
}

// For the workload "operator", which can only add replicas that run: starts each spare as a new
// replica, and so each node whose replica can never be a member again.
void RaftCluster::provide_spares() {
  const raft::Raft* const best = best_informed();
  const raft::Configuration committed =
      best == nullptr ? raft::Configuration() : best->meta_at(best->commit()).configuration;
  for (const NodeId node : nodes()) {
    if (const auto identity = identities_.find(node); identity != identities_.end()) {
      const ReplicaId id = identity->second.replica;
      if (!is_up(node) || id >= committed.next_id || has(committed, id)) continue;
    }
    simulation().kill(node);
    renew(node);
    start(node);
  }
  at(now() + kProvideSparesEvery, [this] { provide_spares(); });
}

// For the workload "members": does what an operator does after a change is committed, and starts
// the node of a new member. A removed member ends, but its node runs on with an empty disk where no
// client finds it, so that the faults that were drawn for this node can strike.
void RaftCluster::follow_members() {
  at(now() + kFollowMembersEvery, [this] { follow_members(); });
  const raft::Raft* const best = best_informed();
  if (best == nullptr) return;
  const raft::Configuration committed = best->meta_at(best->commit()).configuration;
  const auto start_as = [this](NodeId node, ReplicaId id) {
    simulation().kill(node);
    empty_disk(node);
    identities_[node] = {.replica = id, .joins = true, .since = now()};
    simulation().tell(kRenewed, node.value, id.value);
    start(node);
  };
  for (const NodeId node : nodes()) {
    const auto identity = identities_.find(node);
    if (identity == identities_.end()) continue;
    const ReplicaId id = identity->second.replica;
    if (id >= committed.next_id || has(committed, id)) continue;
    // A node that heals has a new replica before it runs as that.
    if (is_forgetful(node) && std::ranges::count(committed.seats, node, &raft::Seat::node) != 0)
      continue;
    start_as(node, ReplicaId(kNeverAdded + id.value));
  }
  for (const raft::Seat& seat : committed.seats) {
    if (is_forgetful(seat.node)) continue;  // it takes its seat by itself
    if (seats_.try_emplace(seat.id, seat.node).second) start_as(seat.node, seat.id);
  }
}

// A change that somebody holds and nobody has committed yet could still make it a member.
bool RaftCluster::retire(NodeId node) {
  if (identities_.count(node) == 0) return true;
  if (!members().settled || is_member(node) || may_yet_add(node)) return false;
  for (const auto& [other, identity] : identities_) {
    const bool may_hold_more = other != node && replica_on(other) == nullptr;
    if (may_hold_more && is_member(other) && !disk_was_wiped(other)) return false;
  }
  simulation().kill(node);
  insert_own_disk(node);
  empty_disk(node);
  identities_.erase(node);
  simulation().tell(kRetired, node.value);
  return true;
}

// Whether others that were renewed later have been added before it: its number counts as used. One
// that is down is left to whoever holds it down.
bool RaftCluster::was_overtaken(const MemberWish& wish,
                                const raft::Configuration& configuration) const {
  const bool adds =
      wish.kind == MemberWish::Kind::kAddVoter || wish.kind == MemberWish::Kind::kAddLearner;
  const ReplicaId id = identities_.at(wish.node).replica;
  return adds && is_up(wish.node) && id < configuration.next_id && !has(configuration, id) &&
         !may_yet_add(wish.node);
}

void RaftCluster::ask(const MemberWish& wish, WishDone done) {
  const raft::Raft* const best = best_informed();
  const auto identity = identities_.find(wish.node);
  if (best == nullptr || identity == identities_.end()) return done(WishFate::kRefused);
  const raft::Configuration& configuration = best->configuration();
  if (was_overtaken(wish, configuration)) {
    simulation().kill(wish.node);
    renew(wish.node);
    start(wish.node);
    return done(WishFate::kRefused);
  }
  const bool removes = wish.kind == MemberWish::Kind::kRemove;
  client::MemberChange change{
      .kind = kind_of(wish.kind),
      .replica = removes ? identity_in(configuration, wish.node) : identity->second.replica,
      .node = wish.node,
      .at_once = wish.at_once};
  if (wish.replaces) change.replaces = identity_in(configuration, *wish.replaces);
  if (!change.replica || (wish.replaces && !change.replaces)) return done(WishFate::kRefused);
  const LogIndex meant = best->members_index();
  const std::uint64_t number = next_wish_++;
  pending_wishes_[number] = {.about = wish.node, .meant = meant};
  wishes_.push_back({.members = {{change}, meant},
                     .done = [this, number, done = std::move(done)](WishFate fate) mutable {
                       // One of unknown fate may be granted as long as the members are those.
                       if (fate != WishFate::kUnknown) pending_wishes_.erase(number);
                       done(fate);
                     }});
  wishes_.back().token = operator_token();
}

void RaftCluster::ask_to_lead(NodeId node, WishDone done) {
  const auto identity = identities_.find(node);
  if (identity == identities_.end()) return done(WishFate::kRefused);
  wishes_.push_back({.leader = identity->second.replica, .done = std::move(done)});
  wishes_.back().token = operator_token();
}

bool RaftCluster::may_yet_change(const raft::Raft& best) const {
  return std::any_of(pending_wishes_.begin(), pending_wishes_.end(),
                     [&](const auto& wish) { return wish.second.meant >= best.members_index(); });
}

bool RaftCluster::may_yet_add(NodeId node) const {
  const raft::Raft* const best = best_informed();
  return std::any_of(pending_wishes_.begin(), pending_wishes_.end(), [&](const auto& wish) {
    return wish.second.about == node && wish.second.meant >= best->members_index();
  });
}

}  // namespace plumbline::scenarios
