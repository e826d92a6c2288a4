#include "nodes/partition/steps.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/why.h"
#include "nodes/partition/host/batch.h"
#include "nodes/partition/pipeline/lineage.h"
#include "nodes/raft/membership.h"

namespace plumbline::partition {
namespace {

const trace::Probe kMoveChanges{"partition.move_changes_members", trace::Probe::Need::kOptional};
const trace::Probe kPromoted{"partition.promoted", trace::Probe::Need::kOptional};
const trace::Probe kMoved{"partition.moved", trace::Probe::Need::kOptional};

// The call has come to the right node, and the caller asks again.
mkv::Reply in_progress() { return make_reply(mkv::Reply::EXHAUSTED); }

mkv::Reply given_up(const std::string& reason) {
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  reply.mutable_ending()->set_kind(mkv::Ending::GIVEN_UP);
  reply.mutable_ending()->set_detail(because(why::kNoMajority, "the move was given up, because ") +
                                     reason);
  return reply;
}

// The group had the new replica, and has it no more. If the old one has left too, the new one may
// have replaced it before it was lost. The registry must then list the lost one, to rebuild it.
mkv::Reply end_move_without_new(Yield& yield, const Context& context, const mkv::Step& step,
                                bool old_has_left, Instant deadline) {
  if (old_has_left) {
    if (!context.catch_up(yield, kRegistryGroup, deadline)) return in_progress();
    if (context.committed_members().is_lost(step.add())) return make_reply(mkv::Reply::DONE);
  }
  return given_up("node " + std::to_string(step.add().node()) + " did not catch up in time");
}

// The id of a replica is added at most once, so both endings are final. That is why a cancelled
// move also adds it before it removes it.
mkv::Reply advance_move(Yield& yield, Context& context, Writer& writer, const mkv::Call& call,
                        Instant deadline) {
  const GroupId id(call.group());
  if (!context.parts->leads(id) || !context.catch_up(yield, id, deadline) ||
      !context.parts->leads(id))
    return make_reply(mkv::Reply::ELSEWHERE);
  replica::Group& group = *context.node.group(id);
  const raft::Raft& core = *group.core();
  const raft::Configuration& members = core.configuration();
  // A configuration that is not committed may still be replaced, so it proves no ending.
  if (members.joint() || core.configuration_index() > core.commit()) return in_progress();

  const mkv::Step& step = call.command().step();
  const ReplicaId added(step.add().id());
  const ReplicaId removed(step.remove().id());
  mkv::Reply done = make_reply(mkv::Reply::DONE);
  // The move is done when the new replica votes, not when it is listed. The registry then ends the
  // old replica, which the group needs for its quorum until that moment.
  if (added ? raft::is_voter(members, added) : !raft::is_member(members, removed)) {
    context.world.trace.reached(kMoved);
    return done;
  }
  const bool is_learning = raft::is_member(members, added);
  // A group that has gone on without its lost replicas has fewer members than the registry lists.
  const ReplicaId replaced = raft::is_member(members, removed) ? removed : ReplicaId();
  if (added && !is_learning && added < members.next_id) {
    mkv::Reply ended = end_move_without_new(yield, context, step, removed && !replaced, deadline);
    // Only this leader's link to the new node may be cut, so another one makes the next attempt.
    if (ended.has_ending() && context.parts->leads(id) &&
        context.node.group(id)->core()->others_can_lead(/*with_own_vote=*/true))
      writer.hand_over(yield, id, deadline);
    return ended;
  }
  if (!added && members.voters.size() == 1) return given_up("all other replicas are lost");
  mkv::Reply waits = in_progress();
  for (const raft::Progress& peer : core.leading()->peers) {
    if (peer.id == added) waits.set_is_stalled(peer.silent);
  }
  const bool cancels = call.kind() == mkv::Call::CANCEL_MOVE;
  raft::ChangeMembers change;
  if (!cancels && removed == core.self() && core.others_can_lead(/*with_own_vote=*/true)) {
    writer.hand_over(yield, id, deadline);
  } else if (added && !is_learning) {
    change.changes.push_back(
        {.id = added, .node = NodeId(step.add().node()), .replaces = replaced});
  } else if (!added || cancels) {
    change.changes.push_back({.kind = raft::ChangeKind::kRemove, .id = added ? added : removed});
  }
  if (!change.changes.empty()) context.world.trace.reached(kMoveChanges);
  if (!change.changes.empty()) group.change_members(change, [](const replica::Reply&) {});
  return waits;
}

// Writes wait until the successor has the whole log, so one that lags is passed over.
mkv::Reply transfer(Yield& yield, const Context& context, Writer& writer, const mkv::Call& call,
                    Instant deadline) {
  const GroupId id(call.group());
  if (!context.parts->leads(id)) return make_reply(mkv::Reply::ELSEWHERE);
  const LogIndex committed = context.node.group(id)->core()->commit();
  // This wakes a sleeping group, and shows which followers answer.
  if (!context.catch_up(yield, id, deadline) ||
      !context.pause(yield, context.node.options().raft.heartbeat_interval, deadline) ||
      !context.parts->leads(id))
    return make_reply(mkv::Reply::ELSEWHERE);
  const raft::Raft& core = *context.node.group(id)->core();
  for (const raft::Progress& peer : core.leading()->peers) {
    if (raft::node_of(core.configuration(), peer.id).value != call.successor() || peer.silent ||
        peer.match < committed)
      continue;
    writer.hand_over(yield, id, deadline, peer.id);
    return make_reply(mkv::Reply::DONE);
  }
  return in_progress();
}

// After the merge no leader of the source is left to commit its log again, so the state must be
// durable. Saving before the freeze as well makes the second save short.
mkv::Reply check_merge(Yield& yield, Context& context, const mkv::Call& call, Instant deadline) {
  const auto shape_of = [&](const mkv::Shape& wanted) -> const mkv::Shape* {
    const std::shared_ptr<Part> part = context.parts->find(GroupId(wanted.group()));
    return part == nullptr ? nullptr : &part->shape();
  };
  const mkv::Step& step = call.command().step();
  if (step.others().empty()) return make_reply(mkv::Reply::INVALID, "the merge has no source");
  const mkv::Reply reply =
      placement::answer_merge(call, shape_of(step.shape()), shape_of(step.others(0)));
  if (reply.fate() != mkv::Reply::DONE ||
      context.save_once(yield, call.command(), call.kind(), deadline))
    return reply;
  return context.node.is_full() ? make_reply(mkv::Reply::ELSEWHERE) : in_progress();
}

mkv::Reply check_promotion(Yield& yield, Context& context, const mkv::Shape& shape,
                           Instant deadline) {
  const GroupId id(shape.group());
  const std::string name = "partition " + std::to_string(shape.id());
  // A promotion may lose acknowledged writes, so it is only for a group that cannot go on.
  if (context.catch_up(yield, id, context.after(context.options.patience)))
    return make_reply(mkv::Reply::INVALID, name + " has a leader; move it instead");
  const std::shared_ptr<Part> part = context.parts->find(id);
  if (part == nullptr || part->shape().version() != shape.version() ||
      !placement::is_serving(part->shape())) {
    return make_reply(mkv::Reply::INVALID,
                      "the node has no replica of " + name +
                          " with its present range; choose another node, or export what it has "
                          "with `plumbctl partition snapshot --node`");
  }
  return context.save(yield, deadline) ? make_reply(mkv::Reply::DONE) : in_progress();
}

// The replica may not know that its last entries were acknowledged, so it takes all of them.
Status apply_rest_of_log(Yield& yield, const raft::Raft& core, Batch& batch) {
  std::vector<std::pair<LogIndex, mkv::Command>> writes;
  for (LogIndex index(batch.record().applied() + 1);
       index > core.base().index && index <= core.last_index(); index = index.next()) {
    if (core.entry(index).kind != raft::EntryKind::kCommand) continue;
    auto command = decode_command(core.entry(index).payload.view());
    if (command && !command->has_step()) writes.emplace_back(index, std::move(*command));
  }
  for (const auto& [index, write] : writes) {
    if (const auto applied = batch.apply(yield, index, write); !applied) return applied.error();
  }
  return {};
}

// For a reset. A repeated call finds that the group has begun or ended, and does nothing.
void begin_empty(Context& context, const mkv::Step& step) {
  mkv::Record record;
  placement::reshape(*record.mutable_state()->mutable_shape(), mkv::Command::OPEN, step);
  record.mutable_state()->set_identity(context.node.group(kRegistryGroup)->identity().value);
  pipeline::renew_binlog(*record.mutable_state(), step.number());
  *record.add_founders() = step.add();
  set_extent(record, context.parts->storage().make_number());
  context.parts->begin(std::move(record), /*campaigns=*/true);
}

mkv::Reply promote(Yield& yield, Context& context, const mkv::Call& call, Instant deadline) {
  const mkv::Step& step = call.command().step();
  if (step.others().empty())
    return make_reply(mkv::Reply::INVALID, "the promotion has no new group");
  const GroupId former(step.shape().group());
  if (step.purge()) {
    begin_empty(context, step);
  } else if (const std::shared_ptr<Part> part = context.parts->find(former)) {
    Batch batch(yield, *context.parts, part);
    const replica::Group* const group = context.node.group(former);
    // A crash repeats the promotion, which must then find the same entries.
    if (group != nullptr && group->core()->durable_index() >= group->core()->last_index()) {
      if (const Status applied = apply_rest_of_log(yield, *group->core(), batch); !applied)
        context.parts->storage().halt(applied.error());
      batch.promote(step);
      context.world.trace.reached(kPromoted);
    }
    batch.commit_or_halt(yield);
  }
  const std::shared_ptr<Part> promoted = context.parts->find(GroupId(step.others(0).group()));
  if (promoted == nullptr) return in_progress();
  const mkv::Reply reply = context.reply_with_position(promoted->state());
  return context.save_once(yield, call.command(), call.kind(), deadline) ? reply : in_progress();
}

}  // namespace

mkv::Reply answer_step(Yield& yield, Context& context, Writer& writer, const mkv::Call& call,
                       Instant deadline) {
  const mkv::Step& step = call.command().step();
  switch (call.kind()) {
    case mkv::Call::MOVE:
    case mkv::Call::CANCEL_MOVE: return advance_move(yield, context, writer, call, deadline);
    case mkv::Call::PING: {
      if (call.node() == 0) {
        const bool has_majority = context.catch_up(yield, GroupId(call.group()), deadline);
        return make_reply(has_majority ? mkv::Reply::DONE : mkv::Reply::ELSEWHERE);
      }
      const bool can_receive = step.add().member() == context.node.options().self.value &&
                               !context.node.is_full() && !context.node.has_forgotten();
      mkv::Reply reply = can_receive ? make_reply(mkv::Reply::DONE) : in_progress();
      reply.set_time(context.own_time());
      reply.set_zone(context.options.zone);
      return reply;
    }
    case mkv::Call::TRANSFER: return transfer(yield, context, writer, call, deadline);
    case mkv::Call::IS_READY:
    case mkv::Call::IS_FROZEN: return check_merge(yield, context, call, deadline);
    case mkv::Call::MAY_PROMOTE: return check_promotion(yield, context, step.shape(), deadline);
    case mkv::Call::PROMOTE: return promote(yield, context, call, deadline);
    default: return make_reply(mkv::Reply::INVALID, "unknown call; update this node");
  }
}

}  // namespace plumbline::partition
