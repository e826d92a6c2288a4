// What a leader writes into the configuration by itself: the protocol, starts, and new replicas for
// nodes that return.

#include <algorithm>

#include "nodes/raft/membership.h"
#include "nodes/raft/witness/witness.h"

namespace plumbline::witness {
namespace {

// In the term of this leader.
bool has_answered(const raft::Raft& leader, ReplicaId id) {
  const auto& peers = leader.leading()->peers;
  return std::any_of(peers.begin(), peers.end(), [id](const raft::Progress& peer) {
    return peer.id == id && peer.acked_round > 0;
  });
}

// The new replica begins as a learner. When it has caught up, the core exchanges it for the old
// voter by joint consensus.
std::optional<raft::ChangeMembers> seat_again(NodeId node, const Witness::Peer& peer,
                                              const raft::Raft& leader) {
  const raft::Configuration& configuration = leader.configuration();
  const raft::Seat* latest = nullptr;
  for (const raft::Seat& seat : configuration.seats) {
    if (seat.node == node) latest = &seat;
  }
  // An operator has removed the node, or it has its new replica.
  if (latest == nullptr || latest->start == peer.asking) return std::nullopt;
  // A request from before this replica was added may come from a process that has ended.
  if (latest->id != peer.asked_for) return std::nullopt;
  raft::ChangeMembers request;
  raft::MemberChange added{.id = configuration.next_id, .node = node, .replaces = latest->id};
  if (const raft::Learner* const learner = raft::find_learner(configuration, latest->id)) {
    // An operator has added a replica for this node, and it has not run yet.
    if (!latest->start && peer.latest.replica != latest->id && !has_answered(leader, latest->id)) {
      request.starts.push_back({latest->id, node, peer.asking});
      return request;
    }
    request.changes.push_back({.kind = raft::ChangeKind::kRemove, .id = latest->id});
    if (!learner->promote) added.kind = raft::ChangeKind::kAddLearner;
    added.replaces =
        raft::is_voter(configuration, learner->replaces) ? learner->replaces : ReplicaId();
  }
  request.changes.push_back(added);
  request.starts.push_back({added.id, node, peer.asking});
  if (!raft::change(configuration, request.changes)) return std::nullopt;
  return request;
}

}  // namespace

std::optional<raft::ChangeMembers> Witness::next_change(
    const raft::Raft& core, const std::function<bool(ReplicaId)>& is_needed) const {
  if (!takes_part_ || !core.may_change_members()) return std::nullopt;
  const raft::Configuration& configuration = core.configuration();
  raft::ChangeMembers request;
  if (configuration.protocol < options_.protocol) {
    const std::uint32_t common = common_protocol(configuration);
    if (common > configuration.protocol) request.protocol = common;
  }
  // The first protocol has no place for starts.
  if (request.protocol == 0 && configuration.protocol == raft::kFirstProtocol) return std::nullopt;
  for (const raft::Seat& seat : configuration.seats) {
    if (const auto start = start_to_record(seat, core)) {
      request.starts.push_back({seat.id, seat.node, *start});
    }
  }
  if (request.protocol != 0 || !request.starts.empty()) return request;
  for (const auto& [node, peer] : peers_) {
    if (!peer.asking || peer.asked_in != core.term()) continue;
    if (peer.asked_last - peer.asked_first < options_.silence) continue;
    if (is_needed && is_needed(peer.asked_for)) continue;
    if (auto seated = seat_again(node, peer, core)) return seated;
  }
  return std::nullopt;
}

// Learners count too, because they apply the same entries.
std::uint32_t Witness::common_protocol(const raft::Configuration& configuration) const {
  std::uint32_t common = options_.protocol;
  for (const ReplicaId member : raft::members_of(configuration)) {
    if (member == past_.replica) continue;
    const auto peer = peers_.find(raft::node_of(configuration, member));
    if (peer == peers_.end() && has_founded_) continue;
    common = std::min(common, peer == peers_.end() ? 0 : peer->second.protocol);
  }
  return common;
}

// A follower that has answered this leader has compared its disk with the start that is replaced.
// A sole member needs no record, because no other node would keep it.
std::optional<raft::Start> Witness::start_to_record(const raft::Seat& seat,
                                                    const raft::Raft& core) const {
  raft::Start start;
  if (seat.id == past_.replica) {
    if (core.configuration().seats.size() > 1) start = past_.latest();
  } else if (const auto peer = peers_.find(seat.node); peer != peers_.end()) {
    const Mark& mark = peer->second.latest;
    if (mark.replica == seat.id && has_answered(core, seat.id)) start = mark.start;
  }
  return start.number > seat.start.number ? std::optional(start) : std::nullopt;
}

}  // namespace plumbline::witness
