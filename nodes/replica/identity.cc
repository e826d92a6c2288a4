// Which group this is: how its members learn its identity, and what becomes of messages and data of
// other groups.

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/base/hex.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/group.h"
#include "nodes/replica/kinship.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kLearned{"replica.identity_learned",
                               "learns that the identity of its group is {a:x}"};
constexpr trace::Kind kOtherGroup{"replica.other_group",
                                  "ignores a message of n{a}, whose group has the identity {b:x}"};
constexpr trace::Kind kUnprovenLeader{
    "replica.unproven_leader",
    "ignores a message of leader r{a}, which does not know the identity of the group yet"};
const trace::Probe kRefusedOther{"replica.other_group_refused", trace::Probe::Need::kOptional};

// How often a node that does not start tells the others why, and how long it waits in between:
// their connections may not be open yet.
constexpr int kFarewells = 20;
constexpr Duration kFarewellEvery = milliseconds(100);

std::string list_of(const std::vector<NodeId>& nodes) {
  std::string text = nodes.size() == 1 ? "node " : "nodes ";
  for (const NodeId node : nodes) {
    if (node != nodes.front()) text += ", ";
    text += std::to_string(node.value);
  }
  return text;
}

std::uint32_t checksum_of(const raft::Entry& first) { return crc32c(first.payload.view()); }

}  // namespace

void Group::refuse(NodeId from, ReplicaId sender, const PeerMessage& message, Kinship kinship) {
  if (kinship == Kinship::kOther) {
    refuse_other_group(from, message.identity);
  } else {
    world_.trace.emit(kUnprovenLeader, sender.value);
  }
  if (is_request(message)) send_identity(from, sender);
}

// One line for each node, not for each message.
void Group::refuse_other_group(NodeId node, raft::GroupIdentity identity) {
  world_.trace.reached(kRefusedOther);
  world_.trace.emit(kOtherGroup, node.value, identity.value);
  if (std::exchange(identity_.others[node], identity) == identity) return;
  notice("ignores node " + std::to_string(node.value) +
         ": its data belongs to another store (identity " + hex16(identity.value) + ", not " +
         hex16(identity_.origin.identity.value) +
         "); correct the data directory or the addresses of the node that is in the wrong place");
}

// An answer that grants nothing. Only the identity that comes with it matters.
void Group::send_identity(NodeId node, ReplicaId replica) {
  raft::Message answer;
  answer.kind = raft::MessageKind::kPreVoteReply;
  answer.from = options_.self;
  answer.to = replica;
  answer.term = Term(1);
  answer.reject = true;
  world_.transport.send(node, {name_of(answer.kind), answer.term.value, 0},
                        encode(options_.group, answer, identity_.origin.identity));
}

void Group::set_origin(const GroupOrigin& origin) {
  identity_.origin = origin;
  if (origin.identity) identity_.stage = Identity::Stage::kDurable;
}

void Group::learn_identity(raft::GroupIdentity identity) {
  world_.trace.emit(kLearned, identity.value);
  identity_.origin.identity = identity;
  identity_.stage = Identity::Stage::kKnown;
  write_identity();
}

// With the base of the log, which each new segment repeats. A replica that joins has no members to
// write there until it receives its first entries.
void Group::write_identity() {
  if (identity_.stage != Identity::Stage::kKnown) return;
  raft::SnapshotMeta base = core_->base();
  if (!base.index) base.configuration = core_->configuration();
  if (base.configuration.voters.empty()) return;
  identity_.stage = Identity::Stage::kWritten;
  append(record_of(options_.group, base, /*keep_tail=*/true, identity_.origin));
  log_.sync();
}

// For a restored group, before its first command. Also for a group that release 0.1.0 has made,
// and whose first entries are gone. They may have had an identity, which an earlier leader of this
// release proposed. So all members of such a group must have answered in this term that they know
// none.
void Group::propose_identity() {
  if (!core_->base().index || identity_.proposed_in == leading_) return;
  const raft::GroupIdentity provisional = identity_.origin.identity;
  for (const ReplicaId member : raft::members_of(core_->configuration())) {
    const auto found = identity_.unaware.find(member);
    const bool knows_none = found != identity_.unaware.end() && found->second == leading_;
    if (member != options_.self && !knows_none && !provisional) return;
  }
  if (!core_->identity_in_log()) {
    raft::Propose propose;
    const raft::GroupIdentity drawn = core_->options().new_identity;
    propose.entries.push_back(
        raft::make_identity_entry(provisional ? final_identity(provisional, drawn.value) : drawn));
    raft::Update update = step(propose);
    if (!update.accepted) return;
    carry_out(update);
  }
  identity_.proposed_in = leading_;
}

// What the options name as first members is the store that this node has to serve. Data of another
// one would answer its clients wrongly. But options that name only members of today do no harm.
// False: the node halts.
bool Group::has_its_own_data(Yield& yield) {
  std::uint32_t& first_members = identity_.origin.first_members;
  if (!first_members && !core_->base().index && core_->last_index())
    first_members = checksum_of(core_->entry(LogIndex(1)));
  if (options_.join || !first_members) return true;
  const raft::Configuration wanted = first_configuration();
  if (first_members == checksum_of(raft::Raft::bootstrap(wanted).entries.front())) return true;
  const raft::Configuration& members = core_->configuration();
  // The number of a member that has joined is not in the options.
  const auto is_seat = [&](const raft::Seat& seat) {
    return std::ranges::count(members.seats, seat.node, &raft::Seat::node) != 0;
  };
  if (std::all_of(wanted.seats.begin(), wanted.seats.end(), is_seat)) return true;
  for (int i = 0; identity_.origin.identity && i < kFarewells; ++i) {
    for (const raft::Seat& seat : wanted.seats) {
      if (seat.id != options_.self) send_identity(seat.node, seat.id);
    }
    world_.tasks.sleep_until(yield, world_.clock.now() + kFarewellEvery);
  }
  const auto nodes_of = [](const raft::Configuration& configuration) {
    std::vector<NodeId> nodes;
    for (const raft::Seat& seat : configuration.seats) nodes.push_back(seat.node);
    return list_of(nodes);
  };
  world_.tasks.halt("its data belongs to another store, of " + nodes_of(members) +
                    ", but its options name " + nodes_of(wanted) +
                    " as first members; start it with its former options to use this data, or "
                    "replace this node as a new member");
  return false;
}

}  // namespace plumbline::replica
