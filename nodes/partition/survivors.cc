// Raft cannot change the members of a group that has no majority, so a survivor does it without
// a vote. It acts only on replicas that are lost for good, never on silent ones.
//
// 1. A survivor finds from the registry that the remaining voters are no quorum.
// 2. It asks each replica that is not lost for the end of its log.
// 3. If its own log is the newest, it forces a configuration without the lost replicas, in a term
//    after all that were reported.

#include "nodes/partition/survivors.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>

#include "nodes/base/marks.h"
#include "nodes/partition/host/batch.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

const trace::Probe kContinued{"partition.continued_without_lost", trace::Probe::Need::kOptional};

constexpr Duration kLookForLeaderEvery = milliseconds(20);

raft::Voters without(const raft::Voters& voters, const raft::Voters& lost) {
  raft::Voters left;
  for (const ReplicaId id : voters) {
    if (!raft::contains(lost, id)) left.push_back(id);
  }
  return left;
}

// If at least half of the voters survive, each majority included one of them.
bool may_have_lost_writes(const raft::Configuration& members, const raft::Voters& lost) {
  const auto had_majority = [&](const raft::Voters& voters) {
    return 2 * without(voters, lost).size() < voters.size();
  };
  return had_majority(members.voters) || had_majority(members.outgoing);
}

// Learners leave too, because their logs were not compared. Their moves are given up.
raft::Configuration configuration_without(const raft::Configuration& members,
                                          const raft::Voters& lost, ReplicaId self) {
  raft::Configuration next = members;
  next.voters = without(members.voters, lost);
  next.outgoing = without(members.outgoing, lost);
  next.learners = {};
  if (next.voters.empty()) {
    next.voters = next.outgoing;
    next.outgoing = {};
  }
  if (next.voters.empty()) next.voters.push_back(self);
  next.seats = {};
  for (const raft::Seat& seat : members.seats) {
    if (raft::is_member(next, seat.id)) next.seats.push_back(seat);
  }
  return next;
}

// An operator chooses among equal logs. Otherwise all survivors choose the same one.
bool yields_to(const mkv::Standing& own, const mkv::Standing& other, bool accepts_loss) {
  const auto rank = [accepts_loss](const mkv::Standing& one) {
    return std::tuple(one.last_term(), one.last_index(), accepts_loss ? 0 : one.replica());
  };
  if (accepts_loss) return other.is_voter() && (rank(other) > rank(own) || !own.is_voter());
  if (other.is_learner()) return false;
  return rank(other) > rank(own) || other.is_in_doubt() || (other.is_voter() && other.has_leader());
}

mkv::Shape shape_after_log(const Part& part, const raft::Raft& core) {
  mkv::Shape shape = part.shape();
  for (LogIndex index(part.record->applied() + 1);
       index > core.base().index && index <= core.last_index(); index = index.next()) {
    if (core.entry(index).kind != raft::EntryKind::kCommand) continue;
    const auto command = decode_command(core.entry(index).payload.view());
    if (command && command->has_step()) placement::reshape(shape, command->kind(), command->step());
  }
  return shape;
}

}  // namespace

std::vector<mkv::Call> survey_of(const Context& context, GroupId group) {
  const mkv::Placement* const listed = context.registry().find(group);
  if (listed == nullptr) return {};
  placement::Replicas replicas = listed->replicas();
  const mkv::Job* const job = context.registry().find_job(listed->shape().start());
  if (job != nullptr && job->step().has_add() && job->step().shape().group() == group.value)
    *replicas.Add() = job->step().add();
  const placement::Members members = context.committed_members();
  std::vector<mkv::Call> calls;
  for (const mkv::Replica& replica : replicas) {
    if (members.is_lost(replica)) continue;
    mkv::Call& call = calls.emplace_back(ping_of(replica));
    call.set_kind(mkv::Call::STANDING);
    call.set_group(group.value);
  }
  return calls;
}

mkv::Standing Survivors::standing_in(GroupId group) const {
  mkv::Standing standing;
  const replica::Group* const own = context_.node.group(group);
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (own == nullptr) {
    // A new replica has its rows before its group runs.
    standing.set_has_range(part != nullptr && context_.parts->has_group(group));
    return standing;
  }
  const raft::Raft& core = *own->core();
  standing.set_replica(core.self().value);
  standing.set_term(core.term().value);
  standing.set_last_index(core.last_index().value);
  standing.set_last_term(core.term_at(core.last_index()).value);
  standing.set_is_voter(raft::is_voter(core.configuration(), core.self()));
  standing.set_is_learner(raft::find_learner(core.configuration(), core.self()) != nullptr);
  standing.set_has_leader(static_cast<bool>(core.leader()));
  standing.set_is_in_doubt(static_cast<bool>(core.hard_state().doubt));
  const mkv::Placement* const listed = context_.registry().find(group);
  if (part == nullptr) return standing;
  const mkv::Shape shape = shape_after_log(*part, core);
  // A new group may serve before this node's registry lists it.
  const std::uint64_t recorded = listed == nullptr ? 0 : listed->shape().version();
  standing.set_has_range(
      raft::is_member(core.configuration(), core.self()) &&
      (shape.version() > recorded || (shape.version() == recorded && shape.frozen_for() == 0)));
  return standing;
}

// A node with a new disk must not answer for its former member, which may have had more.
mkv::Reply Survivors::answer_survey(const mkv::Call& call) const {
  if (call.command().step().add().member() != context_.node.options().self.value ||
      context_.node.has_forgotten())
    return make_reply(mkv::Reply::ELSEWHERE);
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  *reply.mutable_standing() = standing_in(GroupId(call.group()));
  return reply;
}

// Empty unless the other voters of this node's replica are too few to elect a leader.
raft::Voters Survivors::lost_voters(GroupId group) const {
  const replica::Group* const own = context_.node.group(group);
  const placement::Registry& registry = context_.registry();
  if (own == nullptr || registry.find_replica(group, own->options().self) == nullptr) return {};
  const raft::Configuration& configuration = own->core()->configuration();
  const placement::Members members = context_.committed_members();
  raft::Voters lost;
  raft::Voters left;
  for (const ReplicaId id : raft::voters_of(configuration)) {
    const mkv::Replica* const listed = registry.find_replica(group, id);
    const bool is_lost =
        listed == nullptr ? registry.has_ended(group, id) : members.is_lost(*listed);
    (is_lost ? lost : left).push_back(id);
  }
  const bool may_drop =
      !raft::is_quorum(configuration, left) && !raft::contains(lost, own->options().self);
  return may_drop ? lost : raft::Voters();
}

// ELSEWHERE: it cannot be decided now. INVALID: another survivor must do it.
mkv::Reply Survivors::drop_lost(Yield& yield, GroupId group, bool accepts_loss) {
  // A registry that lags could lack a survivor.
  if (!context_.catch_up(yield, kRegistryGroup, context_.after(context_.options.patience)))
    return make_reply(mkv::Reply::ELSEWHERE);
  const mkv::Standing own = standing_in(group);
  const raft::Voters lost = lost_voters(group);
  if (lost.empty() || own.is_in_doubt() || !own.has_range())
    return make_reply(mkv::Reply::ELSEWHERE);
  const raft::Configuration members = context_.node.group(group)->core()->configuration();
  if (!accepts_loss && may_have_lost_writes(members, lost))
    return make_reply(mkv::Reply::ELSEWHERE);

  const std::vector<mkv::Call> calls = survey_of(context_, group);
  const std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
  marks::may_stall(yield, "partition.survey_taken");
  std::uint64_t term = own.term();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    // A silent survivor may have the only copy of an acknowledged write.
    if (replies[i].fate() != mkv::Reply::DONE) return make_reply(mkv::Reply::ELSEWHERE);
    // A replica that a move has just removed cannot lead. Since that change began, nothing was
    // committed without a majority of the remaining voters, so its log is not needed.
    const mkv::Standing& other = replies[i].standing();
    const bool has_left =
        !other.is_voter() && !raft::contains(members.voters, ReplicaId(other.replica()));
    if (!has_left && yields_to(own, other, accepts_loss)) {
      const std::string node = std::to_string(calls[i].node());
      return make_reply(mkv::Reply::INVALID,
                        "another replica has more writes; promote that one, with --node " + node);
    }
    term = std::max(term, other.term());
  }
  const raft::Configuration next = configuration_without(members, lost, ReplicaId(own.replica()));
  // The survey has suspended. If this replica has changed meanwhile, the comparison is void.
  if (standing_in(group).SerializeAsString() != own.SerializeAsString() ||
      !raft::is_voter(next, ReplicaId(own.replica())))
    return make_reply(mkv::Reply::ELSEWHERE);
  context_.world.trace.reached(kContinued);
  context_.node.hosted()->force_members(group, next, lost.front(), Term(term + 1));
  return make_reply(mkv::Reply::DONE);
}

void Survivors::continue_without_loss(Yield& yield, GroupId group) {
  const raft::Voters lost = lost_voters(group);
  if (lost.empty()) return;
  const raft::Raft& core = *context_.node.group(group)->core();
  if (!core.leader() && !may_have_lost_writes(core.configuration(), lost))
    drop_lost(yield, group, /*accepts_loss=*/false);
}

mkv::Reply Survivors::continue_with_loss(Yield& yield, GroupId group, Instant deadline) {
  mkv::Reply dropped = drop_lost(yield, group, /*accepts_loss=*/true);
  if (dropped.fate() == mkv::Reply::INVALID) return dropped;
  if (dropped.fate() != mkv::Reply::DONE) return make_reply(mkv::Reply::DONE);
  const std::shared_ptr<Part> part = context_.parts->find(group);
  context_.warn("continues " + placement::name_of(part->shape()) +
                " without its lost majority; writes that only those replicas had are lost");
  while (!context_.catch_up(yield, group, deadline)) {
    if (!context_.pause(yield, kLookForLeaderEvery, deadline))
      return make_reply(mkv::Reply::UNKNOWN);
  }
  return context_.reply_with_position(part->state());
}

}  // namespace plumbline::partition
