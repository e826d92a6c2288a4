#include "nodes/replica/own_copy.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/replica/replica.h"
#include "nodes/world/aside.h"
#include "nodes/world/space.h"

namespace plumbline::replica {
namespace {

// Time in which the node may free the space by itself.
constexpr Duration kGiveUpAfter = seconds(10);
constexpr Duration kMeasureRoomEvery = seconds(1);
constexpr Duration kAskAgainEvery = milliseconds(200);
constexpr Duration kRoundTime = seconds(2);

// Beside a machine that names no folders, a file may be the machine's or an operator's. It can be
// neither kept nor deleted for space, so the node keeps its state while one exists.
bool may_delete(const std::vector<std::string>& names, const ReplicaOptions& options) {
  return !options.state_folders.empty() || std::ranges::all_of(names, [](const std::string& name) {
    return name == Replica::kLogDirectory || name.starts_with(Replica::kSnapshotDirectory);
  });
}

Bytes encode_question(std::uint64_t round, const std::vector<witness::Holding>& holdings) {
  wire::PeerMessage message;
  message.mutable_copy_question()->set_round(round);
  for (const witness::Holding& holding : holdings) {
    wire::CopyQuestion::Holding& out = *message.mutable_copy_question()->add_holdings();
    out.set_group(holding.group.value);
    out.set_last(holding.last.value);
    out.set_term(holding.term.value);
    out.set_committed(holding.committed.value);
  }
  return message.SerializeAsString();
}

witness::GivingUp::Answer answer_in(const wire::CopyAnswer& in) {
  witness::GivingUp::Answer answer;
  if (in.has_state_bytes()) answer.state_bytes = in.state_bytes();
  for (const wire::CopyAnswer::Copy& copy : in.copies()) {
    if (const auto members = raft::decode_configuration(copy.configuration())) {
      answer.copies.push_back({GroupId(copy.group()), ReplicaId(copy.replica()),
                               LogIndex(copy.configuration_index()), *members});
    }
  }
  return answer;
}

}  // namespace

OwnCopy::OwnCopy(Attendance& attendance, NodeLog& log, Ports ports)
    : world_(attendance.world()), attendance_(attendance), log_(log), ports_(std::move(ports)) {}

bool OwnCopy::needs_space_for_snapshot() const {
  return log_.space().wanted_bytes(world_.clock.now()) != 0;
}

void OwnCopy::disk_stays_full() {
  if (considers_ || !needs_space_for_snapshot() || !attendance_.may_give_up()) return;
  considers_ = true;
  world_.tasks.spawn("measure space", [this](Yield& yield) { consider(yield); });
}

void OwnCopy::consider(Yield& yield) {
  for (Instant since = world_.clock.now(); needs_space_for_snapshot();) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kMeasureRoomEvery);
    const std::optional<witness::Volume> volume = measure(yield);
    if (!volume) since = world_.clock.now();
    if (world_.clock.now() < since + kGiveUpAfter) continue;
    // Only another leader can give this node a new replica.
    if (Group& first = *ports_.groups().front(); first.core()->others_can_lead(true)) {
      first.hand_over();
      since = world_.clock.now();
    }
    // The other groups go on meanwhile. They must stand still for the round that counts, and so
    // that one begins only if it is likely to succeed.
    const std::uint64_t room = log_.space().room_without(volume->own, volume->free);
    if (!ask_others(yield, room)) continue;
    is_frozen_ = true;
    if (ask_others(yield, room) && has_not_grown() && needs_space_for_snapshot() &&
        attendance_.may_give_up()) {
      const std::uint64_t needed = giving_up_->state_bytes() + volume->reserve;
      return attendance_.give_up(yield, needed - std::min(needed, volume->own));
    }
    is_frozen_ = false;
    since = world_.clock.now();
  }
  giving_up_.reset();
  considers_ = false;
}

// None: the node's files must stay.
std::optional<witness::Volume> OwnCopy::measure(Yield& yield) {
  const auto names = attendance_.names_of_replica(yield);
  const ReplicaOptions& options = ports_.groups().front()->options();
  if (!names || !may_delete(*names, options)) return std::nullopt;
  witness::Volume volume{.own = bytes_of_tree(yield, world_.disk, kAsideDirectory),
                         .reserve = log_.space().mark(),
                         .segment = options.log.segment_bytes};
  for (const std::string& name : *names) volume.own += bytes_of_tree(yield, world_.disk, name);
  volume.free = world_.disk.free_bytes(yield);
  volume.used = world_.disk.used_bytes(yield);
  return volume.is_taken_by_others() ? std::nullopt : std::optional(volume);
}

std::vector<witness::Holding> OwnCopy::holdings() const {
  std::vector<witness::Holding> all;
  for (const Group* const group : ports_.groups()) {
    const raft::Raft& core = *group->core();
    all.push_back({.group = group->options().group,
                   .last = core.last_index(),
                   .term = core.term_at(core.last_index()),
                   .committed = std::max({core.commit(), group->applied(), group->lag().goal()})});
  }
  return all;
}

bool OwnCopy::ask_others(Yield& yield, std::uint64_t room) {
  round_ = world_.random.bits(Key("replica.copy_round").with(++rounds_));
  giving_up_.emplace(world_.self, holdings());
  const Bytes question = encode_question(round_, giving_up_->holdings());
  const Instant end = world_.clock.now() + kRoundTime;
  for (Instant again_at = world_.clock.now(); !giving_up_->permits(room);) {
    if (world_.clock.now() >= end) return false;
    if (world_.clock.now() >= again_at) {
      for (const NodeId node : attendance_.other_nodes())
        world_.transport.send(node, {"copy-question", rounds_, 0}, question);
      again_at = world_.clock.now() + kAskAgainEvery;
    }
    answered_.clear();
    answered_.wait_until(yield, world_.tasks, again_at);
  }
  return true;
}

bool OwnCopy::has_not_grown() const {
  return std::ranges::equal(holdings(), giving_up_->holdings(), [](const auto& a, const auto& b) {
    return a.group == b.group && a.last == b.last && a.term == b.term;
  });
}

bool OwnCopy::receive(NodeId from, BytesView payload) {
  wire::PeerMessage message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return false;
  if (message.has_copy_question()) answer(from, message.copy_question());
  if (message.has_copy_answer() && giving_up_ && message.copy_answer().round() == round_) {
    giving_up_->receive(from, answer_in(message.copy_answer()));
    answered_.set();
  }
  return message.has_copy_question() || message.has_copy_answer();
}

// A node whose log waits for space could not commit the new replica.
void OwnCopy::answer(NodeId from, const wire::CopyQuestion& question) {
  if (considers_ || needs_space_for_snapshot() || log_.waits_for_space()) return;
  wire::PeerMessage message;
  wire::CopyAnswer& out = *message.mutable_copy_answer();
  out.set_round(question.round());
  if (attendance_.would_replace(from)) out.set_state_bytes(ports_.state_bytes(from));
  for (const wire::CopyQuestion::Holding& in : question.holdings()) {
    const witness::Holding holding{GroupId(in.group()), LogIndex(in.last()), Term(in.term()),
                                   LogIndex(in.committed())};
    const Group* const group = ports_.find(holding.group);
    if (group == nullptr || !witness::has_stored(*group->core(), holding)) continue;
    wire::CopyAnswer::Copy& copy = *out.add_copies();
    copy.set_group(in.group());
    copy.set_replica(group->options().self.value);
    copy.set_configuration_index(group->core()->configuration_index().value);
    copy.set_configuration(Bytes(raft::encode(group->core()->configuration()).view()));
  }
  world_.transport.send(from, {"copy-answer", question.round(), 0}, message.SerializeAsString());
}

}  // namespace plumbline::replica
