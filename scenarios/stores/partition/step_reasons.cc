#include "scenarios/stores/partition/step_reasons.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "scenarios/run/sim_run.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {
namespace {

const mkv::Replica* replica_at(const mkv::Placement& group, std::uint32_t node) {
  const auto found = std::ranges::find(group.replicas(), node, &mkv::Replica::node);
  return found == group.replicas().end() ? nullptr : &*found;
}

// The planner must wait for `rebuild_ms`, by a clock that may be fast. A member that has left
// counts as dead at once.
bool may_have_died(SimCluster& cluster, NodeId node) {
  const Scenario& drawn = cluster.scenario();
  const TrueTime then{cluster.now().ns - milliseconds(drawn.option("rebuild_ms")).ns / 2};
  const bool loses_messages = drawn.network.loss_ppm.low + drawn.network.slow_ppm.low != 0 &&
                              then < TrueTime{} + final_phase_of(drawn) + settling_time(drawn);
  return loses_messages || cluster.excuses().is_among_faults(then, then) ||
         !cluster.is_in_service(node) || may_have_replaced_member(cluster);
}

bool leaves_crowded_zone(const ClusterSpec& drawn, const mkv::Placement& group,
                         const planner::Step& step) {
  const auto others_near = [&](std::uint32_t node) {
    return std::ranges::count_if(group.replicas(), [&](const mkv::Replica& one) {
      return one.node() != step.from && drawn.zone_of(one.node()) == drawn.zone_of(node);
    });
  };
  return drawn.zones.low != 0 && others_near(step.from) > others_near(step.to);
}

bool is_true(SimCluster& cluster, const placement::Registry& registry, const planner::Plan& plan,
             const planner::Step& step) {
  const mkv::Placement& group = registry.placements().at(step.shape.start());
  const auto has_other = [&](const auto& fits) {
    return std::ranges::any_of(registry.placements(), [&](const auto& one) {
      return &one.second != &group && fits(one.second);
    });
  };
  // Loads count the moves that have not ended yet.
  const bool is_only_move = &step == plan.steps.data() && registry.state().jobs().empty();
  using enum planner::Reason;
  switch (step.reason) {
    case kRebuild: return may_have_died(cluster, NodeId(step.from));
    case kGrow: return group.replicas_size() < cluster.scenario().option("replicas");
    case kDrain:
      return replica_at(group, step.from) != nullptr &&
             registry.is_draining(replica_at(group, step.from)->member());
    case kZone: return leaves_crowded_zone(cluster.scenario().cluster, group, step);
    case kGather:
      return has_other([&](const mkv::Placement& one) {
        return (one.shape().end() == step.shape.start() ||
                one.shape().start() == step.shape.end()) &&
               replica_at(one, step.to) != nullptr && replica_at(one, step.from) == nullptr;
      });
    // Otherwise the step would leave the two nodes at least as uneven as before.
    case kBalance:
      return !is_only_move || has_other([&](const mkv::Placement& one) {
        return replica_at(one, step.from) != nullptr && replica_at(one, step.to) == nullptr;
      });
    case kLead:
      return has_other([&](const auto& one) { return replica_at(one, step.from) != nullptr; });
    case kSplit:
    case kMerge: break;
  }
  return true;
}

}  // namespace

bool may_have_replaced_member(const SimCluster& cluster) {
  return std::ranges::any_of(cluster.fault_periods(), [](const FaultPeriod& period) {
    const FaultKind kind = period.fault.kind;
    return may_cost_the_node(kind) || family_of(kind) == FaultFamily::kMembership ||
           family_of(kind) == FaultFamily::kOperator;
  });
}

void judge_reasons(SimCluster& cluster, const placement::Registry& registry,
                   const planner::Plan& plan) {
  for (const planner::Step& step : plan.steps) {
    if (!cluster.scenario().strict || is_true(cluster, registry, plan, step)) continue;
    const mkv::PlanResponse::Step text = planner::explain(step);
    cluster.recorder().object("work-has-cause", "the planner wants to " + text.action() +
                                                    ", but it is not true that " + text.reason());
  }
}

}  // namespace plumbline::scenarios
