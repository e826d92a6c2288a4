#include "scenarios/stores/model/witness_group.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/raft/invariant_names.h"
#include "nodes/raft/membership.h"

namespace plumbline::model {
namespace {

constexpr char kLossIsNoticed[] = "a loss that was seen is noticed";
constexpr char kNoFalseAccusation[] = "no healthy node is accused";
constexpr char kOneDiskPerReplica[] = "a replica runs on one disk";
constexpr char kProtocolIsCommon[] = "a protocol begins when all have it";
constexpr char kHealingCompletes[] = "healing completes";

constexpr std::uint32_t kHealingRoundsMax = 15;
constexpr std::uint32_t kLifeOfSecondProcess = 1000;
// The first request learns the receiver's life, and the next two span the time of silence.
constexpr int kRequestsForSeat = 3;

}  // namespace

WitnessGroup::WitnessGroup(Number leader, Number old) {
  for (const Number number : kNumbers) start(number, {}, /*upgraded=*/old == 0);
  for (const Number number : kNumbers) call_roll(number, kAll);
  campaign(leader, kAll);
  write(leader, kAll);
  replicate(leader, kAll);
  if (old == 0) return;
  // The directories come from a release that kept no past, and all nodes have stopped since.
  for (const Number number : kNumbers) {
    WitnessNode::Disk disk = node(number).disk();
    disk.past = {};
    start(number, std::move(disk), /*upgraded=*/number + old <= kVictim);
  }
  for (const Number number : kNumbers) call_roll(number, kAll);
  campaign(leader, kAll);
  replicate(leader, kAll);
}

WitnessNode& WitnessGroup::edit(Number number) {
  std::shared_ptr<WitnessNode>& shared = nodes_[number];
  if (shared.use_count() > 1) shared = std::make_shared<WitnessNode>(*shared);
  return *shared;
}

// ---- actions ----

void WitnessGroup::campaign(Number number, Nodes reached) {
  edit(number).drive(raft::DeadlineReached{}, network_);
  deliver_all(reached.set(number), /*only_votes=*/true);
}

// The second heartbeat carries the commit index that the first has led to.
void WitnessGroup::replicate(Number leader, Nodes reached) {
  for (int beat = 0; beat < 2 && node(leader).leads(); ++beat) {
    edit(leader).drive(raft::DeadlineReached{}, network_);
    deliver_all(reached.set(leader));
  }
}

void WitnessGroup::write(Number leader, Nodes reached) {
  const Blob value(std::to_string(node(leader).life()));
  edit(leader).drive(raft::Propose{{{Term(), raft::EntryKind::kCommand, value}}}, network_);
  deliver_all(reached.set(leader));
}

void WitnessGroup::start(Number number, WitnessNode::Disk disk, bool upgraded) {
  const std::uint32_t life = nodes_[number] ? node(number).life() + 1 : 1;
  const std::uint32_t protocol = upgraded ? WitnessNode::kNewProtocol : raft::kFirstProtocol;
  nodes_[number] = std::make_shared<WitnessNode>(NodeId(number), std::move(disk), protocol, life);
  has_seen_.reset(number);
}

void WitnessGroup::call_roll(Number number, Nodes reached) {
  for (const Number other : kNumbers) {
    if (other != number) edit(number).send_stamp(NodeId(other), /*asks=*/true, network_);
  }
  deliver_all(reached.set(number));
}

void WitnessGroup::restart(Number number, bool upgraded, Nodes reached) {
  start(number, node(number).disk(), upgraded);
  call_roll(number, reached);
}

void WitnessGroup::ask_for_seat(Nodes reached) {
  for (int i = 0; i < kRequestsForSeat && node(kVictim).returns(); ++i) {
    call_roll(kVictim, reached);
    network_.now = network_.now + WitnessNode::kSilence;
  }
}

void WitnessGroup::copy_disk() {
  copy_ = node(kVictim).disk();
  has_seen_.reset();
}

void WitnessGroup::drop_copy() {
  copy_ = {};
  has_seen_.reset();
}

void WitnessGroup::lose_disk(Nodes reached) {
  const bool was_seen = (witnesses() & reached).any();
  if (was_seen) ++disk_;
  has_forgotten_ = true;
  start(kVictim, copy_, /*upgraded=*/true);
  call_roll(kVictim, reached);
  if (was_seen && node(kVictim).takes_part()) {
    report(kLossIsNoticed, kVictim, "takes part after its roll call");
  }
}

void WitnessGroup::run_second_process(bool returns) {
  WitnessNode::Disk disk = copy_;
  if (returns) disk.past = {node(kVictim).core().self(), witness::Past::Stage::kForgetful};
  WitnessNode second(NodeId(kVictim), disk, WitnessNode::kNewProtocol, kLifeOfSecondProcess);
  for (int i = 0; i < kRequestsForSeat; ++i) {
    for (Number to = 1; to < kVictim; ++to) second.send_stamp(NodeId(to), /*asks=*/true, network_);
    deliver_all(Nodes(kAll).reset(kVictim));
    network_.now = network_.now + WitnessNode::kSilence;
  }
}

void WitnessGroup::delay_stamp(Number from, Number to) {
  edit(from).send_stamp(NodeId(to), /*asks=*/false, network_);
  delayed_ = std::exchange(network_.packets, {}).front();
}

void WitnessGroup::deliver_delayed() {
  deliver(*std::exchange(delayed_, std::nullopt));
  network_.packets.clear();
}

void WitnessGroup::heal() {
  for (std::uint32_t round = 0; round < kHealingRoundsMax && !finding_; ++round) {
    bool has_leader = false;
    for (const Number number : kNumbers) {
      if (!node(number).is_upgraded() || is_seated(number)) restart(number, true, kAll);
      replicate(number, kAll);
      has_leader = has_leader || node(number).leads();
    }
    if (has_leader && is_whole()) return;
    const Number next = kNumbers[round % kNumbers.size()];
    if (!has_leader && node(next).may_campaign()) campaign(next, kAll);
    ask_for_seat(kAll);
  }
  report(kHealingCompletes, kVictim, "and the others do not become three voters with equal logs");
}

// ---- messages ----

void WitnessGroup::deliver_all(Nodes reached, bool only_votes) {
  while (!network_.packets.empty()) {
    for (const Packet& packet : std::exchange(network_.packets, {})) {
      const bool appends = packet.message && packet.message->kind == raft::MessageKind::kAppend;
      if (reached[packet.to.value] && !(only_votes && appends)) deliver(packet);
    }
  }
}

void WitnessGroup::deliver(const Packet& packet) {
  using enum witness::Witness::Verdict;
  const Number to = packet.to.value;
  if (finding_ || is_seated(to)) return;
  if (packet.from.value == kVictim) observe_victim(packet);
  const WitnessNode::Verdict verdict = edit(to).receive(packet, network_);
  if (verdict == kContradicted || verdict == kSenderContradicted) {
    report(kNoFalseAccusation, verdict == kContradicted ? to : packet.from.value,
           "is contradicted");
  } else if (verdict == kForgotten && (to != kVictim || !has_forgotten_)) {
    report(kNoFalseAccusation, to, "sets its data aside, but has forgotten nothing");
  } else if (verdict == kForgotten) {
    start(to, node(to).disk(), /*upgraded=*/true);
  } else if (verdict == kSeated) {
    has_forgotten_ = false;
  }
  check(to);
}

// ---- properties ----

// A node has seen a state if a member in that state has answered it, or has written to it since.
void WitnessGroup::observe_victim(const Packet& packet) {
  if (packet.message && disk_of_.emplace(packet.message->from, disk_).first->second != disk_) {
    report(kOneDiskPerReplica, kVictim, "runs a replica that has run on a lost disk");
  }
  const WitnessNode& receiver = node(packet.to.value);
  const witness::Stamp& stamp = packet.stamp;
  if (!stamp.returns && stamp.heard_life == receiver.life() &&
      raft::is_member(receiver.core().configuration(), stamp.own.replica) &&
      copy_lacks(stamp.own.start, stamp.own.synced)) {
    has_seen_.set(packet.to.value);
  }
}

// Tokens grow here, unlike real ones, so this does not depend on the comparison under test.
bool WitnessGroup::copy_lacks(raft::Start start, std::uint64_t synced) const {
  return std::pair(start.token, synced) > std::pair(copy_.past.latest().token, copy_.synced);
}

// Each node knows that the victim was not empty, and knows the recorded starts of voters.
WitnessGroup::Nodes WitnessGroup::witnesses() const {
  Nodes all = has_seen_;
  for (Number number = 1; number < kVictim; ++number) {
    if (!copy_.identity && !copy_.past.replica) all.set(number);
    const raft::Configuration& configuration = node(number).core().configuration();
    for (const raft::Seat& seat : configuration.seats) {
      const bool votes = seat.node.value == kVictim && raft::is_voter(configuration, seat.id);
      if (votes && copy_lacks(seat.start, 0)) all.set(number);
    }
  }
  return all;
}

// A write is acknowledged when it is committed, so all committed entries are checked.
void WitnessGroup::check(Number number) {
  const raft::Raft& core = node(number).core();
  const bool leads = node(number).leads();
  if (leads && leaders_.emplace(core.term(), number).first->second != number) {
    report(raft::invariant::kElectionSafety, number, "is the second leader of its term");
  }
  while (committed_.size() < core.commit().value) {
    committed_.push_back({core.entry(LogIndex(committed_.size() + 1)), core.term()});
  }
  LogIndex index;
  for (const auto& [entry, in] : committed_) {
    index = index.next();
    if (index <= core.last_index() && core.entry(index) == entry) continue;
    if (index <= core.commit()) {
      report(raft::invariant::kStateMachineSafety, number, "has committed another entry");
    } else if (leads && in <= core.term()) {
      report(raft::invariant::kLeaderCompleteness, number, "leads, and lacks a committed entry");
    }
  }
  if (core.configuration().protocol == raft::kFirstProtocol) return;
  for (const Number other : kNumbers) {
    if (!node(other).is_upgraded()) report(kProtocolIsCommon, other, "has not been upgraded");
  }
}

bool WitnessGroup::is_whole() const {
  return std::all_of(kNumbers.begin(), kNumbers.end(), [this](Number number) {
    const raft::Raft& core = node(number).core();
    const raft::Configuration& members = core.configuration();
    return node(number).takes_part() && raft::is_voter(members, core.self()) &&
           members.seats.size() == kNumbers.size() && !members.joint() &&
           members.protocol == WitnessNode::kNewProtocol && core.commit() == core.last_index() &&
           core.commit().value == committed_.size();
  });
}

void WitnessGroup::report(const char* property, Number number, const std::string& what) {
  if (!finding_) finding_ = {property, "node " + std::to_string(number) + " " + what};
}

std::uint64_t WitnessGroup::hash() const {
  std::uint64_t hash = fold_numbers(hash_of(copy_), witnesses().to_ulong(), disk_, has_forgotten_);
  for (const Number number : kNumbers) hash = combine(hash, node(number).hash());
  for (const auto& [entry, in] : committed_) hash = fold_numbers(hash, entry.term.value, in.value);
  for (const auto& [term, leader] : leaders_) hash = fold_numbers(hash, term.value, leader);
  for (const auto& [replica, disk] : disk_of_) hash = fold_numbers(hash, replica.value, disk);
  return delayed_ ? fold_numbers(hash, delayed_->to.value, hash_of(delayed_->stamp)) : hash;
}

}  // namespace plumbline::model
