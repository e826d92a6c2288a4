#include "nodes/partition/placement/members.h"
#include "nodes/partition/planner/planner.h"

namespace plumbline::planner {
namespace {

std::string action_of(const Step& step, const std::string& from, const std::string& to) {
  switch (step.reason) {
    case Reason::kGrow: return "add a replica on " + to;
    case Reason::kSplit: return "split at " + placement::quote(step.job->keys(0));
    case Reason::kMerge: return "merge with the next partition";
    case Reason::kLead: return "let " + to + " lead";
    default: return "move from " + from + " to " + to;
  }
}

std::string reason_of(const Step& step, const std::string& from, const std::string& to) {
  switch (step.reason) {
    case Reason::kRebuild: return from + " has been silent for too long";
    case Reason::kGrow: return "it has too few replicas";
    case Reason::kDrain: return from + " is being drained";
    case Reason::kZone: return "another replica is in the zone of " + from;
    case Reason::kSplit: return "it is too large";
    case Reason::kMerge: return "both are small and idle";
    case Reason::kGather: return "it is small and idle, and will join the partition before it";
    case Reason::kBalance: return from + " has more data than " + to;
    case Reason::kLead: break;
  }
  return from + " leads more partitions";
}

std::string advice_for(Obstacle obstacle, const std::string& names) {
  switch (obstacle) {
    case Obstacle::kNoMajority:
      return "most replicas of " + names + " do not answer; see `plumbctl status`";
    case Obstacle::kNoNode:
      return "no node can take a replica of " + names + "; add or start one, or free its disk";
    case Obstacle::kNoLog:
      return names + " cannot move without a log; use `plumbctl partition remove` and `add`";
    case Obstacle::kUnlistedGroup:
      return "cannot split " + names +
             ", because a recovery has lost a split; copy the keys into a new store";
    case Obstacle::kIndivisible: break;
  }
  return "cannot split " + names + ": that needs the policy raft, and more than one key";
}

}  // namespace

mkv::PlanResponse::Step explain(const Step& step) {
  const std::string from = "node " + std::to_string(step.from);
  const std::string to = "node " + std::to_string(step.to);
  mkv::PlanResponse::Step text;
  text.set_id(step.shape.id());
  text.set_action(action_of(step, from, to));
  text.set_reason(reason_of(step, from, to));
  return text;
}

mkv::PlanResponse explain(const Plan& plan, const placement::Registry& registry) {
  mkv::PlanResponse response;
  response.set_mode(registry.state().planner());
  for (const Step& step : plan.steps) *response.add_steps() = explain(step);
  for (const auto& [obstacle, groups] : plan.obstacles)
    response.add_obstacles(advice_for(obstacle, placement::names_of(groups)));
  for (const mkv::PlanResponse::Load& load : plan.loads) *response.add_nodes() = load;
  response.set_changes(registry.state().jobs_size());
  response.set_unmeasured(static_cast<std::uint32_t>(plan.unmeasured));
  return response;
}

}  // namespace plumbline::planner
