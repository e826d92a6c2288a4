#include "nodes/raft/witness/witness.h"

#include <algorithm>
#include <utility>

#include "nodes/raft/membership.h"

namespace plumbline::witness {
namespace {

using Verdict = Witness::Verdict;

void remember(Witness::Peer& peer, const Mark& mark) {
  for (Mark* const known : {&peer.latest, &peer.earlier}) {
    if (known->replica != mark.replica || known->start != mark.start) continue;
    known->synced = std::max(known->synced, mark.synced);
    return;
  }
  const auto order = [](const Mark& one) { return std::pair(one.replica, one.start.number); };
  if (order(mark) >= order(peer.latest)) peer.earlier = std::exchange(peer.latest, mark);
}

Verdict note_request(Witness::Peer& peer, NodeId from, raft::Start start,
                     const Witness::Local& local) {
  ReplicaId latest;
  for (const raft::Seat& seat : local.core.configuration().seats) {
    if (seat.node == from) latest = seat.id;
  }
  if (std::exchange(peer.asked_for, latest) != latest) peer.asked_first = local.now;
  const Term led = local.core.leading() == nullptr ? Term() : local.core.term();
  const raft::Start before = std::exchange(peer.asking, start);
  if (std::exchange(peer.asked_in, led) != led || before != start) peer.asked_first = local.now;
  peer.asked_last = local.now;
  return before ? Verdict::kDrop : Verdict::kSenderReturns;
}

Verdict compare_claim(Witness::Peer& peer, const Claim& claim, const raft::Raft& leader) {
  if (peer.compared_in == leader.term()) {
    if (peer.is_contradicted) return Verdict::kDrop;
    if (peer.compared == claim) return Verdict::kDeliver;
  }
  peer.compared = claim;
  peer.compared_in = leader.term();
  peer.is_contradicted = contradicts(leader, claim);
  return peer.is_contradicted ? Verdict::kSenderContradicted : Verdict::kDeliver;
}

}  // namespace

Witness::Witness(const Options& options, Past past)
    : options_(options), past_(std::move(past)), takes_part_(past_.stage == Past::Stage::kMember) {}

Stamp Witness::stamp_for(NodeId to, const Local& local) {
  const raft::Raft& core = local.core;
  const raft::Configuration& configuration = core.configuration();
  if (claim_.term != core.term()) claim_ = claim_of(core);
  Stamp stamp{.protocol = options_.protocol,
              .identity = local.identity,
              .life = options_.life,
              .own = {past_.replica, past_.latest(), local.synced},
              .claim = claim_,
              .leads = core.leading() != nullptr,
              .returns = past_.stage != Past::Stage::kMember,
              .next_id = configuration.next_id,
              .is_committed = core.configuration_index() <= core.commit()};
  const auto found = peers_.find(to);
  const Peer peer = found == peers_.end() ? Peer() : found->second;
  stamp.heard_life = peer.life;
  stamp.contradicts = peer.is_contradicted && stamp.leads && peer.compared_in == core.term();
  for (const raft::Seat& seat : configuration.seats) {
    if (seat.node != to) continue;
    stamp.seat = seat.id;
    stamp.lacks_starts =
        past_.is_inherited && !seat.start && raft::is_voter(configuration, seat.id);
    // Until its addition is committed, the number of a learner may still go to another start.
    const bool is_certain = stamp.is_committed || raft::is_voter(configuration, seat.id);
    if (seat.start && is_certain && seat.start != peer.latest.start) {
      stamp.marks.push_back({seat.id, seat.start});
    }
    if (peer.latest.replica == seat.id) stamp.marks.push_back(peer.latest);
    if (peer.earlier.replica == seat.id) stamp.marks.push_back(peer.earlier);
  }
  return stamp;
}

Verdict Witness::receive(NodeId from, const Stamp& stamp, const Local& local) {
  Peer& peer = peers_[from];
  // A stranger knows nothing of this store. The group refuses its message, and names it.
  if (local.identity && stamp.identity && local.identity != stamp.identity) {
    return takes_part_ ? Verdict::kDeliver : Verdict::kDrop;
  }
  if (std::exchange(peer.life, stamp.life) != stamp.life) peer.compared_in = {};
  if (!takes_part_) return await_seat(stamp);
  // The leader may have judged the claim of an earlier start, which had another disk.
  if (stamp.contradicts && stamp.heard_life == options_.life) {
    takes_part_ = false;
    return Verdict::kContradicted;
  }
  if (has_forgotten(stamp, local)) {
    takes_part_ = false;
    past_.stage = Past::Stage::kForgetful;
    return Verdict::kForgotten;
  }
  // The node now waits to be added under a new number. That number must not go to an earlier start
  // that has asked for a seat, or the new member would seem to have forgotten that start.
  if (!stamp.returns && stamp.own.replica >= local.core.configuration().next_id) peer.asking = {};
  // A node that repeats this life has received a stamp of this node. So it listens at the address
  // that is recorded for its number, and it has compared its disk with the marks in that stamp.
  if (stamp.heard_life != options_.life) return stamp.returns ? Verdict::kDrop : Verdict::kDeliver;
  peer.protocol = stamp.protocol;
  if (stamp.returns) return note_request(peer, from, stamp.own.start, local);
  peer.asking = {};
  const bool has_seat = raft::node_of(local.core.configuration(), stamp.own.replica) == from;
  if (local.identity && has_seat && stamp.own.start) remember(peer, stamp.own);
  const bool compares = local.core.leading() != nullptr && local.identity && stamp.identity;
  return compares ? compare_claim(peer, stamp.claim, local.core) : Verdict::kDeliver;
}

void Witness::give_up() {
  takes_part_ = false;
  past_.stage = Past::Stage::kForgetful;
  past_.gives_up = true;
}

bool Witness::has_forgotten(const Stamp& stamp, const Local& local) const {
  // Data without an identity, such as a restored backup, may be meant for another store.
  if (!stamp.identity || (!local.identity && local.core.base().index)) return false;
  // An empty founder may only be late. It is not if the store has replaced its replica already, or
  // is too old to have marks.
  const bool is_empty = !local.identity && local.core.last_index() <= LogIndex(1);
  const bool is_replaced = options_.founds && stamp.seat != past_.replica;
  if (is_empty && past_.replica < stamp.next_id && (is_replaced || stamp.lacks_starts)) return true;
  return std::any_of(stamp.marks.begin(), stamp.marks.end(), [&](const Mark& mark) {
    // A higher number shows that the node has had a later replica than the one on this disk.
    if (mark.replica != past_.replica) return mark.replica > past_.replica;
    return !past_.includes(mark, local.synced) && !is_overruled(mark, stamp, local);
  });
}

// If no running node noticed a loss, a majority has committed a later start of this replica and
// has gone on with it. The mark then comes from a history that the group has left. To obey it would
// restore nothing, and could cost the group its majority.
bool Witness::is_overruled(const Mark& mark, const Stamp& stamp, const Local& local) const {
  const raft::Configuration committed = local.core.configuration_at(local.core.commit());
  for (const raft::Seat& seat : committed.seats) {
    if (seat.id != past_.replica || !seat.start || seat.start == mark.start) continue;
    return mark.start.number <= seat.start.number || (seat.start == past_.latest() && !stamp.leads);
  }
  return false;
}

// A new replica is recorded together with the start that has asked for it, so no other start, and
// no copy of this disk, takes the same number.
Verdict Witness::await_seat(const Stamp& stamp) {
  const Mark granted{stamp.seat, past_.latest()};
  if (past_.stage != Past::Stage::kReturning || !stamp.is_committed ||
      std::find(stamp.marks.begin(), stamp.marks.end(), granted) == stamp.marks.end()) {
    return Verdict::kDrop;
  }
  past_.replica = stamp.seat;
  past_.stage = Past::Stage::kMember;
  return Verdict::kSeated;
}

}  // namespace plumbline::witness
