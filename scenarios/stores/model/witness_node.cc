#include "scenarios/stores/model/witness_node.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "nodes/base/hash.h"

namespace plumbline::model {
namespace {

constexpr raft::GroupIdentity kStoreIdentity(1);

std::uint64_t hash_mark(const witness::Mark& mark) {
  return fold_numbers(1, mark.replica.value, mark.start.number, mark.start.token, mark.synced);
}

std::uint64_t hash_claim(const witness::Claim& claim) {
  return fold_numbers(1, claim.term.value, claim.commit.value, claim.commit_term.value,
                      claim.configuration);
}

raft::Raft::Recovered log_of_founder() {
  raft::Configuration first;
  for (std::uint32_t number = 1; number <= WitnessNode::kNodes; ++number) {
    first.voters.push_back(ReplicaId(number));
    first.seats.push_back({ReplicaId(number), NodeId(number)});
  }
  return raft::Raft::bootstrap(first);
}

}  // namespace

WitnessNode::WitnessNode(NodeId id, Disk disk, std::uint32_t protocol, std::uint32_t life)
    : id_(id), protocol_(protocol), life_(life) {
  const ReplicaId founder(id.value);
  if (disk.past.stage == Stage::kForgetful) {
    disk = {.past = {.replica = disk.past.replica, .stage = Stage::kReturning}};
  }
  witness::Past& past = disk.past;
  if (!past.replica) past = {.replica = founder, .is_inherited = disk.log.entries.size() > 2};
  const bool founds = past.stage == Stage::kMember && past.replica == founder;
  if (founds && disk.log.entries.empty()) disk.log = log_of_founder();
  identity_ = disk.identity;
  synced_ = disk.synced;
  // Without these two defences an election can begin at any time, and an old leader stays.
  const raft::Options options{.self = past.replica,
                              .pre_vote = false,
                              .check_quorum = false,
                              .new_identity = kStoreIdentity};
  core_.emplace(options, std::move(disk.log), Instant());
  past.add_start(life, synced_);
  witness_.emplace(witness::Witness::Options{protocol, life, founds, kSilence}, past);
}

// A leader's appends leave before its own sync, so their marks do not cover their entries.
void WitnessNode::drive(const raft::Event& event, Network& network) {
  trace::NullSink sink;
  const bool is_due = std::holds_alternative<raft::DeadlineReached>(event);
  const raft::Update update = core_->step(is_due ? core_->next_deadline() : Instant(), event, sink);
  is_contradicted_ = is_contradicted_ || update.contradicted;
  if (is_contradicted_) return;
  if (core_->commit() > LogIndex(1)) identity_ = kStoreIdentity;
  for (const raft::Outgoing& outgoing : update.messages) {
    if (!outgoing.after) send(outgoing.message, network);
  }
  if (!update.persist) return;
  synced_ += update.persist->entries.size() + (update.persist->hard_state ? 1 : 0);
  for (const raft::Outgoing& outgoing : update.messages) {
    if (outgoing.after) send(outgoing.message, network);
  }
  drive(raft::Synced{update.persist->ticket}, network);
  advance(network);
}

// Only the last node loses its disk, so all later replicas are there.
void WitnessNode::send(const raft::Message& message, Network& network) {
  const NodeId to(std::min(message.to.value, kNodes));
  Packet packet{id_, to, witness_->stamp_for(to, local(network.now)), message};
  if (packet.to != id_) network.packets.push_back(std::move(packet));
}

void WitnessNode::send_stamp(NodeId to, bool asks, Network& network) {
  witness::Stamp stamp = witness_->stamp_for(to, local(network.now));
  stamp.asks = asks;
  network.packets.push_back({id_, to, stamp, std::nullopt});
}

WitnessNode::Verdict WitnessNode::receive(const Packet& packet, Network& network) {
  const Verdict verdict = witness_->receive(packet.from, packet.stamp, local(network.now));
  if (packet.stamp.asks || verdict == Verdict::kForgotten) {
    send_stamp(packet.from, /*asks=*/false, network);
  }
  if (verdict == Verdict::kDeliver && packet.message) {
    if (packet.message->commit > LogIndex(1)) identity_ = kStoreIdentity;
    drive(raft::Receive{*packet.message}, network);
  }
  advance(network);
  return is_contradicted_ ? Verdict::kContradicted : verdict;
}

void WitnessNode::advance(Network& network) {
  if (const auto change = witness_->next_change(*core_)) drive(*change, network);
}

WitnessNode::Disk WitnessNode::disk() const {
  Disk disk{.log = {.hard_state = core_->hard_state()}, .identity = identity_, .synced = synced_};
  for (LogIndex index(1); index <= core_->last_index(); index = index.next()) {
    disk.log.entries.push_back(core_->entry(index));
  }
  disk.past = witness_->past();
  return disk;
}

std::uint64_t WitnessNode::hash() const {
  std::uint64_t hash = fold_numbers(hash_of(disk()), protocol_, life_, takes_part(), core_->role(),
                                    core_->commit().value);
  if (const raft::Leader* const leader = core_->leading()) {
    for (const raft::Progress& peer : leader->peers) {
      hash = fold_numbers(hash, peer.id.value, peer.pace, peer.probe_sent, peer.match.value,
                          peer.next.value, peer.caught_up, peer.stretch_end.value,
                          peer.acked_round > 0);
    }
  }
  hash = combine(hash, hash_claim(witness::Witness(*witness_).stamp_for(id_, local({})).claim));
  for (const auto& [node, peer] : witness_->peers()) {
    hash = fold_numbers(hash, node.value, peer.life, peer.protocol, hash_mark(peer.latest),
                        hash_mark(peer.earlier), peer.asking.token,
                        peer.asking ? peer.asked_for.value : 0,
                        peer.asking && peer.asked_in == core_->term(),
                        peer.asking && peer.asked_last - peer.asked_first >= kSilence);
    if (peer.compared_in != core_->term()) continue;
    hash = fold_numbers(hash, hash_claim(peer.compared), peer.is_contradicted);
  }
  return hash;
}

std::uint64_t hash_of(const WitnessNode::Disk& disk) {
  const raft::HardState& state = disk.log.hard_state;
  std::uint64_t hash = fold_numbers(1, state.term.value, state.voted_for.value, state.commit.value,
                                    disk.identity.value, disk.synced, disk.past.replica.value,
                                    disk.past.stage, disk.past.is_inherited);
  for (const raft::Entry& entry : disk.log.entries) {
    hash = fold_numbers(hash, entry.term.value, hash_bytes(entry.payload.view()));
  }
  for (const auto& start : disk.past.recent) hash = fold_numbers(hash, start.token, start.synced);
  return hash;
}

std::uint64_t hash_of(const witness::Stamp& stamp) {
  std::uint64_t hash =
      fold_numbers(hash_mark(stamp.own), hash_claim(stamp.claim), stamp.identity.value, stamp.life,
                   stamp.leads, stamp.returns, stamp.next_id.value, stamp.is_committed,
                   stamp.lacks_starts, stamp.heard_life, stamp.seat.value, stamp.contradicts);
  for (const witness::Mark& mark : stamp.marks) hash = combine(hash, hash_mark(mark));
  return hash;
}

}  // namespace plumbline::model
