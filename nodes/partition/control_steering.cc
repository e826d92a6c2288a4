#include "nodes/partition/control_steering.h"

#include <set>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/partition/departures.h"

namespace plumbline::partition {
namespace {

bool is_draining(const Context& context, std::uint32_t node) {
  const auto members = context.members();
  return members.contains(NodeId(node)) &&
         context.registry().is_draining(members.at(NodeId(node)).member());
}

// A replica that is lost already is no copy.
std::optional<std::string> problem_of_copies(std::vector<const mkv::Placement*> groups,
                                             std::uint32_t node, const placement::Members& members,
                                             const placement::Load& load) {
  const auto copies = [&](const placement::Replicas& all) {
    return all.size() - members.count_lost(all);
  };
  std::erase_if(groups, [&](const mkv::Placement* one) {
    const int left = copies(placement::plan_drain(*one, node, members, load).replicas());
    return left == 0 || left >= copies(one->replicas());
  });
  if (groups.empty()) return std::nullopt;
  return "no other node can take a copy of " + placement::names_of(groups) +
         "; add a node, or give up these copies with `plumbctl partition drain " +
         std::to_string(node) + " --accept-loss`";
}

}  // namespace

using http2::GrpcCode;

// The node may be no member any more: then its missing replicas leave the lists.
Service::Answer ControlSteering::drain(Yield& yield, mkv::DrainRequest& request, Instant deadline) {
  if (!jobs_.catch_up(yield, deadline))
    return Service::failure_of(make_reply(mkv::Reply::ELSEWHERE));
  if (!context_.members().contains(NodeId(request.node())) && groups_of(request.node()).empty())
    return no_member(request.node());
  const std::set<std::uint32_t> silent = jobs_.find_silent(yield);
  const bool was_draining = is_draining(context_, request.node());
  for (auto groups = groups_of(request.node()); !groups.empty();
       groups = groups_of(request.node())) {
    if (auto problem = problem_of_unlogged(groups)) return Service::invalid(*problem);
    const mkv::Placement& next = *groups.front();
    if (next.shape().id() == 0 && !context_.has_protocol_2()) return needs_upgrade();
    const placement::Members members = context_.committed_members();
    const placement::Load load = jobs_.load_without(silent);
    if (!request.accept_loss()) {
      if (auto problem = problem_of_copies(groups, request.node(), members, load))
        return Service::invalid(*problem);
    }
    mkv::Job job = placement::plan_drain(next, request.node(), members, load);
    if (members.count_lost(job.replicas()) == job.replicas_size())
      return Service::invalid("no other node can take " + placement::name_of(next.shape()) +
                              "; add one with `plumbctl members add`, and wait until it votes");
    if (auto failure = keep_planner_away(yield, request.node(), deadline)) return *failure;
    Answer moved = jobs_.run(yield, std::move(job), deadline, {}, request.force());
    if (moved.status.ok()) continue;
    // The planner must not carry out later what the operator was told is refused.
    if (moved.status.code == GrpcCode::kAborted && !was_draining &&
        is_draining(context_, request.node())) {
      mkv::Job cancel = make_job(mkv::Job::STEER, 0);
      cancel.set_action(mkv::SteerRequest::CANCEL_DRAIN);
      jobs_.run(yield, std::move(cancel), deadline, {request.node()});
    }
    return moved;
  }
  if (auto failure = keep_planner_away(yield, request.node(), deadline)) return *failure;
  return jobs_.describe(yield, {});
}

Service::Answer ControlSteering::plan(Yield& yield, mkv::PlanRequest& /*request*/,
                                      Instant deadline) {
  if (auto refusal = refuse_without_planner(yield, deadline)) return *refusal;
  mkv::Call call;
  call.set_kind(mkv::Call::PLAN);
  call.set_group(kRegistryGroup.value);
  const mkv::Reply reply = router_.send(yield, call, jobs_.soon(deadline));
  return reply.fate() == mkv::Reply::DONE ? Answer(reply.plan()) : Service::failure_of(reply);
}

Service::Answer ControlSteering::steer(Yield& yield, mkv::SteerRequest& request, Instant deadline) {
  using Steer = mkv::SteerRequest;
  const Steer::Action action = request.action();
  const bool has_id = action == Steer::PIN || action == Steer::UNPIN;
  const bool has_node = action == Steer::DRAIN || action == Steer::CANCEL_DRAIN;
  if (action == Steer::NOTHING || !Steer::Action_IsValid(action))
    return Service::invalid("unknown action " + std::to_string(action));
  if (has_id != (request.id() != 0) || has_node != (request.node() != 0))
    return Service::invalid(
        "give an id only to pin or unpin, and a node only for a drain; both need it");
  if (auto refusal = refuse_without_planner(yield, deadline)) return *refusal;
  if (action == Steer::DRAIN && context_.members().contains(NodeId(request.node()))) {
    if (auto problem = problem_of_drain(context_, NodeId(request.node())))
      return Service::invalid(*problem);
  }
  mkv::Job job =
      make_job(mkv::Job::STEER, request.id(), action == Steer::PIN ? mkv::PLACED : mkv::FREE);
  job.set_action(action);
  return jobs_.run(yield, std::move(job), deadline,
                   std::vector<std::uint32_t>(has_node ? 1 : 0, request.node()));
}

std::optional<Service::Answer> ControlSteering::keep_planner_away(Yield& yield, std::uint32_t node,
                                                                  Instant deadline) {
  if (context_.registry().state().planner() == mkv::OFF || !context_.has_protocol_2() ||
      !context_.members().contains(NodeId(node)) || is_draining(context_, node))
    return std::nullopt;
  mkv::Job job = make_job(mkv::Job::STEER, 0);
  job.set_action(mkv::SteerRequest::DRAIN);
  Answer marked = jobs_.run(yield, std::move(job), deadline, {node});
  return marked.status.ok() ? std::nullopt : std::optional(std::move(marked));
}

std::optional<Service::Answer> ControlSteering::refuse_without_planner(Yield& yield,
                                                                       Instant deadline) const {
  if (!jobs_.catch_up(yield, deadline))
    return Service::failure_of(make_reply(mkv::Reply::ELSEWHERE));
  if (context_.has_protocol_2()) return std::nullopt;
  return Answer(GrpcCode::kFailedPrecondition,
                because(why::kOldProtocol,
                        "the planner begins when all members support it; start or upgrade them"));
}

std::vector<const mkv::Placement*> ControlSteering::groups_of(std::uint32_t node) const {
  std::vector<const mkv::Placement*> groups;
  for (const auto& [start, one] : context_.registry().placements()) {
    for (const mkv::Replica& replica : one.replicas()) {
      if (replica.node() == node) groups.push_back(&one);
    }
  }
  return groups;
}

}  // namespace plumbline::partition
