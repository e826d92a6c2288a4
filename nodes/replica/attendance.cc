#include "nodes/replica/attendance.h"

#include <algorithm>
#include <utility>

#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/stamp_codec.h"
#include "nodes/world/aside.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kHasForgotten{"replica.has_forgotten",
                                    "learns from n{a} that r{b} has forgotten something"};
constexpr trace::Kind kSeated{"replica.seated", "returns as r{a}"};
constexpr trace::Kind kGivesUp{"replica.gives_up", "gives up the state of r{a} for space"};
const trace::Probe kStateGivenUp{"replica.state_given_up", trace::Probe::Need::kOptional};
const trace::Probe kLossNoticed{"replica.loss_noticed", trace::Probe::Need::kOptional};
const trace::Probe kReturned{"replica.returned", trace::Probe::Need::kOptional};

constexpr Duration kCallEvery = milliseconds(40);
// A node with data waits for silent peers for an election timeout, but no longer than this. An
// empty node waits the whole time, because it could found a second store.
constexpr Duration kRollCallMax = seconds(1);
constexpr std::size_t kWaitingBytesMax = 4 << 20;
constexpr Duration kAdviseAfter = seconds(3);
constexpr int kAdviseAfterElections = 5;

bool is_by_command(const ReplicaOptions& options) {
  return options.origin && options.origin().cause() == wire::Origin::BY_COMMAND;
}

}  // namespace

Attendance::Attendance(HeldSpace& disk, NodeLog& log)
    : disk_(disk),
      world_(disk.world()),
      stamped_world_{
          world_.self,    world_.incarnation, world_.clock,      world_.tasks,
          *this,          world_.streams,     world_.disk,       world_.random,
          world_.workers, world_.trace,       memory_of(world_), world_.connection_threads},
      log_(log) {}

witness::Witness::Local Attendance::local() const {
  return {*group_->core(), group_->identity(), log_.records_synced(), world_.clock.now()};
}

void Attendance::send(NodeId to, MessageLabel label, Bytes payload) {
  if (!takes_part()) return;
  if (witness_) payload = put_stamp(witness_->stamp_for(to, local()), payload);
  world_.transport.send(to, label, std::move(payload));
}

void Attendance::send_stamp(NodeId to, bool asks) {
  witness::Stamp stamp = witness_->stamp_for(to, local());
  stamp.asks = asks;
  world_.transport.send(to, {"stamp", ++stamps_sent_, 0}, put_stamp(stamp, {}));
}

void Attendance::set_receiver(Receiver receiver) {
  receiver_ = std::move(receiver);
  prepare_founding();
  world_.transport.set_receiver([this](NodeId from, BytesView payload) {
    if (!witness_ || admit(from, payload)) receiver_(from, payload);
    advance();
  });
}

bool Attendance::admit(NodeId from, BytesView& payload) {
  const std::optional<witness::Stamp> stamp = take_stamp(payload);
  if (!stamp) return false;
  // The members of another store may call this address.
  const raft::GroupIdentity joined = options().joined_store;
  const raft::GroupIdentity senders = stamp->identity;
  if (joined && !group_->identity() && senders != joined && (senders || !payload.empty()))
    return false;
  if (founding_) founding_->receive(from, *stamp);
  // A store has no claim on a member that it has removed, whose address may now be a founder's.
  if (senders && !stamp->seat && !group_->identity() && !options().join && options().greeted)
    return false;
  // Only the first group can tell a stranger, and names it. Heartbeats of nodes have no identity.
  if (group_->is_other_store(senders.value)) {
    const std::optional<PeerMessage> message = decode_peer(payload);
    if (!message || message->group != options().group) payload = {};
  }
  const Verdict verdict = witness_->receive(from, *stamp, local());
  heard_.set();
  if (stamp->asks) send_stamp(from, /*asks=*/false);
  const std::uint32_t needed = group_->core()->configuration().protocol;
  if (stamp->protocol < needed && told_outdated_.insert(from).second) {
    notice("cannot work with node " + std::to_string(from.value) + ": it lacks protocol " +
           std::to_string(needed) + ", which the store uses; upgrade its program");
  }
  if (verdict != Verdict::kDeliver) {
    carry_out(verdict, from);
  } else if (!payload.empty()) {
    if (has_called_roll_) return true;
    waiting_bytes_ += payload.size();
    if (waiting_bytes_ <= kWaitingBytesMax) waiting_.emplace_back(from, payload);
  }
  return false;
}

void Attendance::carry_out(Verdict verdict, NodeId from) {
  const std::string node = "node " + std::to_string(from.value);
  const ReplicaId self = witness_->past().replica;
  const std::string replica = "replica " + std::to_string(self.value);
  std::string reason;
  switch (verdict) {
    case Verdict::kDeliver:
    case Verdict::kDrop: return;
    case Verdict::kSenderReturns:
      return notice("no longer counts " + node +
                    ": it has forgotten votes or entries, and can return only as a new replica");
    case Verdict::kSenderContradicted:
      return notice("ignores " + node +
                    ": it has committed entries that this leader lacks, so acknowledged writes "
                    "may be missing here; keep the data directory of that node");
    case Verdict::kContradicted: return group_->halt_contradicted();
    case Verdict::kForgotten:
      world_.trace.reached(kLossNoticed);
      world_.trace.emit(kHasForgotten, from.value, self.value);
      send_stamp(from, /*asks=*/false);
      reason = replica + " has forgotten votes or entries: " + node +
               " knows a later state of this data directory, which was emptied or is an old copy";
      break;
    case Verdict::kSeated:
      world_.trace.reached(kReturned);
      world_.trace.emit(kSeated, self.value);
      reason = "it returns as " + replica + ", and receives the data from the leader";
      break;
  }
  past_ = witness_->past();
  world_.tasks.spawn("return", [this, reason](Yield& yield) { store_and_restart(yield, reason); });
}

bool Attendance::would_replace(NodeId node) const {
  const raft::Raft& core = *group_->core();
  // A group with the first protocol gives a node no new replica.
  if (!core.may_change_members() || group_->protocol() == raft::kFirstProtocol) return false;
  ReplicaId latest;
  for (const raft::Seat& seat : core.configuration().seats) {
    if (seat.node == node) latest = seat.id;
  }
  return latest && !(is_needed_ && is_needed_(latest));
}

void Attendance::give_up(Yield& yield, std::uint64_t further_bytes) {
  witness_->give_up();
  past_ = witness_->past();
  world_.trace.reached(kStateGivenUp);
  world_.trace.emit(kGivesUp, past_.replica.value);
  // On a file system that copies on write, even this record needs space.
  for (Status written = write_member_file(yield, world_.disk, past_);
       !written && written.error().code == Errc::kNoSpace;
       written = write_member_file(yield, world_.disk, past_)) {
    log_.wait_to_begin(yield);
  }
  disk_.take_free(yield, further_bytes);
  store_and_restart(yield,
                    "the leader's snapshot does not fit beside its state, and a majority has all "
                    "of that; it deletes its state, and is rebuilt as a new replica");
}

void Attendance::advance() {
  const raft::Raft& core = *group_->core();
  const std::uint32_t protocol = core.configuration().protocol;
  if (protocol > options().protocol) {
    halt("the store uses protocol " + std::to_string(protocol) + ", but this program knows only " +
         std::to_string(options().protocol) + "; upgrade the program");
    return;
  }
  if (!witness_) return;
  if (const auto change = witness_->next_change(core, is_needed_)) group_->record(*change);
}

std::set<NodeId> Attendance::other_nodes() const {
  std::set<NodeId> nodes;
  for (const raft::Seat& seat : group_->core()->configuration().seats) nodes.insert(seat.node);
  if (nodes.empty()) {
    for (const Member& member : options().members) nodes.insert(member.node);
  }
  // The store may have grown since the configuration that this disk knows.
  if (options().nodes) {
    for (const auto& [node, addresses] : options().nodes()) nodes.insert(node);
  }
  nodes.erase(world_.self);
  return nodes;
}

void Attendance::call_roll(Yield& yield) {
  if (!witness_) return;
  if (past_.stage == witness::Past::Stage::kReturning) return ask_for_seat(yield);
  const bool has_data = group_->core()->last_index() > LogIndex(1);
  Instant again_at = world_.clock.now();
  const Instant end =
      again_at + std::min(kRollCallMax, has_data ? options().raft.election_timeout : kRollCallMax);
  std::set<NodeId> silent = other_nodes();
  while (!silent.empty() && world_.clock.now() < end) {
    if (world_.clock.now() >= again_at) {
      for (const NodeId node : silent) send_stamp(node, /*asks=*/true);
      again_at = world_.clock.now() + kCallEvery;
    }
    heard_.clear();
    heard_.wait_until(yield, world_.tasks, std::min(again_at, end));
    std::erase_if(silent, [this](NodeId node) { return witness_->peers().contains(node); });
  }
  if (founding_) listen_before_founding(yield);
  const bool is_restored = group_->is_on_purpose() && !group_->identity() && !options().join;
  // `plumbd init` has written the first two entries, and no member has led since.
  const bool is_created =
      is_by_command(options()) && !options().join && group_->core()->last_index() == LogIndex(2);
  if (founding_ ? !founding_->is_late() : is_restored || is_created) witness_->begin_new_store();
  has_called_roll_ = true;
  for (auto& message : std::exchange(waiting_, {})) {
    world_.tasks.call_at(world_.clock.now(), [this, message = std::move(message)] {
      if (takes_part()) receiver_(message.first, message.second);
    });
  }
  // All timers have run out meanwhile, but the first member is still to stand first (R-raft-10).
  if (founding_ && !group_->core()->options().preferred)
    world_.tasks.sleep_until(yield, world_.clock.now() + options().raft.election_timeout);
  // After `plumbd init`, a majority is late. It must not elect one of its empty nodes.
  while (founding_ && founding_->is_late() && group_->core()->last_index() <= LogIndex(1))
    world_.tasks.sleep_until(yield, world_.clock.now() + kCallEvery);
  founding_.reset();
}

void Attendance::listen_before_founding(Yield& yield) {
  Instant explain_at = world_.clock.now() + kAdviseAfter;
  while (!founding_->may_vote(world_.clock.now(), options().greeted())) {
    for (const NodeId node : other_nodes()) send_stamp(node, /*asks=*/true);
    world_.tasks.sleep_until(yield, world_.clock.now() + kCallEvery);
    if (is_by_command(options())) founding_->confirm();
    const std::set<NodeId> awaited = founding_->awaited(options().greeted());
    if (world_.clock.now() < explain_at || (awaited.empty() && !founding_->lacks_confirmation()))
      continue;
    explain_at = Instant::never();
    if (awaited.contains(NodeId())) {
      notice(
          "has an empty directory, and bootstraps no store while the handshake with a peer fails, "
          "because that peer may have one; correct the certificates");
      continue;
    }
    std::string nodes;
    for (const NodeId node : awaited)
      nodes += (nodes.empty() ? "node " : " and node ") + std::to_string(node.value);
    notice("has an empty directory, and bootstraps no store " +
           (nodes.empty() ? "by itself, because it cannot ask all members"
                          : "before it has met " + nodes + " without one") +
           "; " + sentence_of({Advice::Action::kMeetOrConfirm}));
  }
}

std::set<NodeId> Attendance::returning_nodes() const {
  std::set<NodeId> nodes;
  if (!witness_) return nodes;
  for (const auto& [node, peer] : witness_->peers()) {
    if (peer.asking && world_.clock.now() < peer.asked_last + kRollCallMax) nodes.insert(node);
  }
  return nodes;
}

void Attendance::ask_for_seat(Yield& yield) {
  has_data_aside_ = options().origin && read_origin_file(yield, world_.disk).had_data();
  if (has_data_aside_) {
    const auto names = world_.disk.list(yield, kAsideDirectory);
    has_data_aside_ = !names || !names->empty();
  }
  Instant advise_at =
      world_.clock.now() + kAdviseAfter + options().raft.election_timeout * kAdviseAfterElections;
  while (has_forgotten()) {
    std::set<NodeId> nodes = other_nodes();
    for (const auto& [node, peer] : witness_->peers()) nodes.insert(node);
    for (const NodeId node : nodes) send_stamp(node, /*asks=*/true);
    world_.tasks.sleep_until(yield, world_.clock.now() + kCallEvery);
    if (world_.clock.now() < advise_at) continue;
    advise_at = Instant::never();
    notice(advise(options().advised,
                  "still waits to return as a new replica. For that, a majority of the members "
                  "must run with their data, all must be upgraded, and no partition may depend on "
                  "its former data",
                  {Advice::Action::kPutBack, world_.self}) +
           ". If the majority is permanently lost, " + sentence_of({Advice::Action::kRecover}) +
           ". If this node is no member any more, add it with `plumbctl members add`");
  }
}

void Attendance::notice(const std::string& text) const {
  if (options().notice) options().notice({Notice::Level::kWarning, text});
}

}  // namespace plumbline::replica
