#include "nodes/partition/steps.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition_host/batch.h"
#include "nodes/raft/membership.h"

namespace plumbline::partition {
namespace {

const trace::Probe kMoved{"partition.moved", trace::Probe::Need::kOptional};

// The call has come to the right node, and the caller asks again.
mkv::Reply in_progress() { return make_reply(mkv::Reply::EXHAUSTED); }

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
  if (members.joint() || core.configuration_index() > core.commit()) return in_progress();

  const mkv::Step& step = call.command().step();
  const ReplicaId added(step.add().id());
  const ReplicaId removed(step.remove().id());
  mkv::Reply done = make_reply(mkv::Reply::DONE);
  if (added ? raft::is_voter(members, added) : !raft::is_member(members, removed)) {
    context.world.trace.reached(kMoved);
    return done;
  }
  const bool is_learning = raft::is_member(members, added);
  if (added && !is_learning && added < members.next_id) {
    done.mutable_ending()->set_kind(mkv::Ending::GIVEN_UP);
    done.mutable_ending()->set_detail("the move was given up, because node " +
                                      std::to_string(step.add().node()) +
                                      " did not catch up in time");
    return done;
  }
  const bool cancels = call.kind() == mkv::Call::CANCEL_MOVE;
  raft::ChangeMembers change;
  if (!cancels && removed == core.self() && core.others_can_lead(/*with_own_vote=*/true)) {
    writer.hand_over(yield, id, deadline);
  } else if (added && !is_learning) {
    change.changes.push_back({.id = added, .node = NodeId(step.add().node()), .replaces = removed});
  } else if (!added || cancels) {
    change.changes.push_back({.kind = raft::ChangeKind::kRemove, .id = added ? added : removed});
  }
  if (!change.changes.empty()) group.change_members(change, [](const replica::Reply&) {});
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
  if (shape.policy() != mkv::TWO_PHASE)
    return make_reply(mkv::Reply::INVALID, name + " does not have the policy two-phase");
  if (context.catch_up(yield, id, context.after(context.options.patience)))
    return make_reply(mkv::Reply::INVALID, name + " has a leader; move it instead");
  const std::shared_ptr<Part> part = context.parts->find(id);
  if (part == nullptr || part->shape().version() != shape.version() ||
      !placement::is_serving(part->shape())) {
    return make_reply(mkv::Reply::INVALID, "the node has no replica of " + name +
                                               " with its present range; choose another node");
  }
  return context.save(yield, deadline) ? make_reply(mkv::Reply::DONE) : in_progress();
}

// The replica may not know that its last entries were acknowledged, so it takes all of them.
Status apply_rest_of_log(Yield& yield, const raft::Raft& core, Batch& batch) {
  std::vector<mkv::Command> writes;
  for (LogIndex index(batch.record().applied() + 1);
       index > core.base().index && index <= core.last_index(); index = index.next()) {
    if (core.entry(index).kind != raft::EntryKind::kCommand) continue;
    auto command = decode_command(core.entry(index).payload.view());
    if (command && !command->has_step()) writes.push_back(std::move(*command));
  }
  for (const mkv::Command& write : writes) {
    if (const auto applied = batch.apply(yield, LogIndex(), write); !applied)
      return applied.error();
  }
  return {};
}

mkv::Reply promote(Yield& yield, Context& context, const mkv::Call& call, Instant deadline) {
  const mkv::Step& step = call.command().step();
  if (step.others().empty())
    return make_reply(mkv::Reply::INVALID, "the promotion has no new group");
  const GroupId former(step.shape().group());
  if (const std::shared_ptr<Part> part = context.parts->find(former)) {
    Batch batch(yield, *context.parts, part);
    if (const replica::Group* const group = context.node.group(former)) {
      if (const Status applied = apply_rest_of_log(yield, *group->core(), batch); !applied)
        context.parts->storage().halt(applied.error());
      batch.promote(step);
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
      const bool can_receive =
          step.add().member() == context.node.options().self.value && !context.node.is_full();
      return can_receive ? make_reply(mkv::Reply::DONE) : in_progress();
    }
    case mkv::Call::IS_READY:
    case mkv::Call::IS_FROZEN: return check_merge(yield, context, call, deadline);
    case mkv::Call::MAY_PROMOTE: return check_promotion(yield, context, step.shape(), deadline);
    case mkv::Call::PROMOTE: return promote(yield, context, call, deadline);
    default: return make_reply(mkv::Reply::INVALID, "unknown call; update this node");
  }
}

}  // namespace plumbline::partition
