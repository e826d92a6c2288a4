// Mistakes of an operator in a Raft store: which ones the store promises to survive, what a node
// may do afterwards, and the upgrade that makes these promises begin.

#include <algorithm>

#include "nodes/fiber/fiber.h"
#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/member_file.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/stores/raft/other_store.h"
#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kUpgraded{"node.upgraded", "node {a} gets the latest release"};

// For a node to start, and to hear from the peer that remembers its last state.
constexpr Duration kCalmFor = seconds(1);
// More than a leader sends before it has synced any of them.
constexpr std::uint64_t kEntriesSinceCopy = 12;

raft::Start recorded_start(const raft::Configuration& configuration, ReplicaId id) {
  for (const raft::Seat& seat : configuration.seats) {
    if (seat.id == id) return seat.start;
  }
  return {};
}

}  // namespace

void RaftCluster::plan_upgrade() {
  const auto span = static_cast<std::uint64_t>(scenario().duration_ms - scenario().quiet_ms) / 3;
  for (const auto& [id, identity] : identities_) {
    const NodeId node = id;
    outdated_.insert(node);
    const std::uint64_t at_ms = random().below(Key("upgrade.at").with(node), span + 1);
    simulation().schedule(TrueTime{} + milliseconds(static_cast<std::int64_t>(at_ms)),
                          [this, node] {
                            outdated_.erase(node);
                            simulation().tell(kUpgraded, node.value);
                            if (!is_up(node)) return;
                            kill(node);
                            start(node);
                          });
  }
}

bool RaftCluster::copy_disk(const Fault& fault, NodeId node) {
  if (!SimCluster::copy_disk(fault, node)) return false;
  const auto past = replica::read_member_file(Yield::never(), *simulation().current_image(node));
  Copy& copy = copies_[{fault.id, node}];
  if (past && *past) copy = {.replica = (*past)->replica, .starts = (*past)->starts};
  copy.taken = now();
  if (const replica::Replica* const running = replica_on(node)) {
    copy.last_index = running->core()->last_index();
  }
  return true;
}

// A running voter with all its data, which knows that the leader's configuration is committed.
bool RaftCluster::is_sound(NodeId node, const raft::Raft& leader) const {
  const replica::Group* const member = member_on(node, GroupId(1));
  if (member == nullptr || !is_up(node) || has_open_mistake(node) || is_in_doubt(node))
    return false;
  const raft::Raft& core = *member->core();
  return raft::is_voter(leader.configuration(), core.self()) &&
         std::min(member->applied(), core.durable_index()) >= leader.configuration_index();
}

// The group has had time to record the last start of each member. Its records can only bring a
// mistake forward, so a store that records too little gets no milder faults.
bool RaftCluster::must_know_starts() const {
  const TrueTime since{now().ns - settling_time(scenario()).ns};
  const auto has_settled = [&](const auto& one) {
    return is_up(one.first) && !has_open_mistake(one.first) &&
           excuses().last_start_of(one.first) < since;
  };
  const auto is_recent = [&](const FaultPeriod& period) {
    return family_of(period.fault.kind) != FaultFamily::kOperator && period.ended >= since;
  };
  return outdated_.empty() && std::ranges::all_of(identities_, has_settled) &&
         std::ranges::none_of(fault_periods(), is_recent);
}

// A majority must keep its data, and must have recorded a start of the node.
bool RaftCluster::can_afford(FaultKind kind, NodeId node) const {
  const std::optional<NodeId> leading = leader();
  if (!leading) return false;
  const raft::Raft& core = *replica_on(*leading)->core();
  const raft::Configuration& members = core.configuration();
  if (members.seats.size() == 1) return kind == FaultKind::kMissingFile && is_sound(node, core);
  if (members.joint()) return false;
  if (!recorded_start(members, identities_.at(node).replica) && !must_know_starts()) return false;
  if (kind != FaultKind::kEmptied && !is_sound(node, core)) return false;
  std::size_t sound = 0;
  for (const auto& [other, identity] : identities_) {
    if (other == node) continue;
    if (is_sound(other, core)) {
      ++sound;
    } else if (raft::find_learner(members, identity.replica) == nullptr) {
      return false;
    }
  }
  return 2 * sound > members.voters.size();
}

// An old copy is noticed only if a running peer has seen a later state.
bool RaftCluster::may_make_mistake(const Fault& fault, NodeId node) const {
  if (!SimCluster::may_make_mistake(fault, node)) return false;
  if (fault.kind != FaultKind::kOldCopy) return true;
  const Copy& copy = copies_.at({fault.id, node});
  const ReplicaId self = identities_.at(node).replica;
  const raft::Raft& core = *replica_on(*leader())->core();
  if (copy.replica < self || copy.starts < recorded_start(core.configuration(), self).number) {
    return true;
  }
  if (copy.taken < excuses().last_start_of(node) && must_know_starts()) return true;
  // The copy has the present start. What the node has done since is only in the memory of peers.
  if (!copy.last_index || !is_calm()) return false;
  const auto& peers = core.leading()->peers;
  return std::all_of(peers.begin(), peers.end(), [&](const raft::Progress& peer) {
    return peer.departing || peer.match > copy.last_index.plus(kEntriesSinceCopy);
  });
}

bool RaftCluster::is_calm() const {
  return std::none_of(scenario().faults.begin(), scenario().faults.end(), [&](const Fault& fault) {
    return family_of(fault.kind) != FaultFamily::kOperator &&
           TrueTime{} + fault.at < now() + kCalmFor &&
           now() < TrueTime{} + fault.at + fault.duration + kCalmFor;
  });
}

void RaftCluster::disk_changed(NodeId node, FaultKind kind, bool undone) {
  if (kind == FaultKind::kEmptied || kind == FaultKind::kOldCopy) {
    identities_.at(node).forgetful = identities_.at(node).replica;
  } else if (kind == FaultKind::kMissingFile && !undone) {
    ++identities_.at(node).missed_files;
  }
}

sim::DiskState RaftCluster::sibling_disk(NodeId node, std::uint64_t seed) {
  return disk_of_other_store(make_replica_, options_of(node), seed);
}

bool RaftCluster::is_forgetful(NodeId node) const {
  const auto found = identities_.find(node);
  return found != identities_.end() && found->second.forgetful == found->second.replica;
}

void RaftCluster::follow_healing(NodeId node) {
  const auto found = identities_.find(node);
  if (found == identities_.end() || !simulation().has_own_disk(node)) return;
  Identity& identity = found->second;
  const auto* const running = replica::replica_in(simulation().node(node));
  if (running == nullptr) return;
  if (running->core() != nullptr && running->core()->durable_index() > LogIndex(1)) {
    identity.looks_emptied = false;
    identity.has_had_entries = true;
  }
  if (running->has_forgotten()) {
    // Healing also repairs what a bug has lost, and would hide that bug. So it needs a cause.
    // A founder that was removed before its first entry cannot tell that from an emptied disk.
    // Any log may show the removal, because a restarted node does not know its commit index.
    const auto has_removed_it = [&](NodeId other) {
      if (replica_on(other) == nullptr) return false;
      const raft::Configuration& latest = replica_on(other)->core()->configuration();
      return identity.replica < latest.next_id && !raft::is_member(latest, identity.replica);
    };
    const bool is_too_late =
        !identity.has_had_entries && std::ranges::any_of(nodes(), has_removed_it);
    // Nor can a founder without an identity tell the marks of another store from those of its own.
    const bool is_misled = !running->group(GroupId(1))->identity() &&
                           std::ranges::any_of(nodes(), [this](NodeId other) {
                             return !simulation().has_own_disk(other);
                           });
    identity.looks_emptied = identity.looks_emptied || is_misled;
    const bool is_expected = is_forgetful(node) || identity.looks_emptied || is_too_late;
    if (!is_expected && disk_was_wiped(node)) {
      // It must refuse to start, because the peers that remember it may be out of reach.
      fail("wiped-member-stays-down",
           name_of(node) + " runs as " + raft::describe(identity.replica) +
               " until a peer stops it, although it knows that its disk was wiped");
    } else if (!is_expected && !disk_was_damaged(node)) {
      // A member that lacks space may give up its data, but only one at a time.
      const bool lacks_space = excuses().may_lack_space(node, now(), now());
      const bool is_second = std::ranges::any_of(nodes(), [&](NodeId other) {
        return other != node && is_forgetful(other) && identities_.at(other).has_lacked_space;
      });
      identity.has_lacked_space = lacks_space;
      excuses().note_handling(node);  // it restarts by itself
      if (!lacks_space || is_second) {
        fail("healthy-member-stays",
             name_of(node) + " gives up the data of " + raft::describe(identity.replica) +
                 (lacks_space ? ", although another member has just done so"
                              : ", although nothing has happened to its disk"));
      }
    }
    identity.forgetful = identity.replica;
  } else if (running->core() != nullptr && running->core()->self() > identity.replica) {
    if (!identity.in_options) identity.in_options = identity.replica;
    identity.replica = running->core()->self();
    identity.has_lacked_space = false;
    seats_[identity.replica] = node;
  }
}

// Only a receiver that has forgotten something too cannot know better.
void RaftCluster::check_forgetful(NodeId from, std::string_view kind, BytesView payload) {
  const std::optional<replica::GroupMessage> sent = RaftInvariants::decode(kind, payload);
  if (!sent || sent->group != GroupId(1) || sent->message.reject) return;
  const raft::Message& message = sent->message;
  const bool votes = message.kind == raft::MessageKind::kVoteReply;
  if (!votes && message.kind != raft::MessageKind::kAppendReply) return;
  const auto to = seats_.find(message.to);
  if (to == seats_.end() || is_forgetful(to->second) || disk_was_damaged(from)) return;
  fail("forgetful-member-is-silent",
       name_of(from) + (votes ? " votes for " : " acknowledges entries of ") + name_of(to->second) +
           " as " + raft::describe(message.from) + ", although its disk has gone back in time");
}

// Of nodes that need to recover: one whose old replica is still a member.
std::optional<NodeId> RaftCluster::find_unhealed(const std::set<NodeId>& outside) const {
  const raft::Raft* const best = best_informed();
  for (const auto& [node, identity] : identities_) {
    if (best == nullptr || outside.contains(node) || may_stay_down(node)) continue;
    if (raft::is_member(best->configuration(), identity.forgetful)) return node;
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
