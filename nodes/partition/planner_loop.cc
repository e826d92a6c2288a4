#include "nodes/partition/planner_loop.h"

#include <vector>

#include "nodes/base/why.h"

namespace plumbline::partition {
namespace {

constexpr auto kOptionalProbe = trace::Probe::Need::kOptional;
// In the order of planner::Reason.
const trace::Probe kPlanned[] = {trace::Probe{"planner.rebuilds", kOptionalProbe},
                                 trace::Probe{"planner.grows", kOptionalProbe},
                                 trace::Probe{"planner.drains", kOptionalProbe},
                                 trace::Probe{"planner.separates", kOptionalProbe},
                                 trace::Probe{"planner.splits", kOptionalProbe},
                                 trace::Probe{"planner.merges", kOptionalProbe},
                                 trace::Probe{"planner.gathers", kOptionalProbe},
                                 trace::Probe{"planner.balances", kOptionalProbe},
                                 trace::Probe{"planner.transfers", kOptionalProbe}};

// Each further number of groups lengthens the pauses, so that a large store's leader has time left.
constexpr std::int64_t kGroupsOfARound = 10'000;
constexpr int kPlansOfARound = 5;
constexpr Duration kWatchTime = seconds(600);

}  // namespace

// Each member must know how to refuse an outdated job.
bool PlannerLoop::may_plan() const {
  return context_.parts->leads(kRegistryGroup) && context_.has_protocol_2() &&
         !context_.registry().placements().empty();
}

void PlannerLoop::run(Yield& yield) {
  for (;;) {
    const auto groups = static_cast<std::int64_t>(context_.registry().placements().size());
    const Duration round = context_.options.planner.round * (1 + groups / kGroupsOfARound);
    if (!may_plan() || (!is_on() && context_.world.clock.now() >= watched_until_)) {
      observer_.reset();
      loads_.clear();
      context_.pause(yield, context_.options.planner.round);
      continue;
    }
    observe(yield);
    const Instant next = context_.after(round);
    while (may_plan() && is_on() && context_.world.clock.now() < next && begin_steps(yield))
      context_.pause(yield, round / kPlansOfARound);
    context_.world.tasks.sleep_until(yield, next);
  }
}

void PlannerLoop::observe(Yield& yield) {
  const LogIndex members_index = context_.node.core()->configuration_index();
  std::vector<mkv::Replica> members;
  std::vector<mkv::Call> calls;
  for (const auto& [node, member] : context_.members()) {
    members.push_back(member);
    mkv::Call& call = calls.emplace_back();
    call.set_kind(mkv::Call::REPORT);
    call.set_group(kRegistryGroup.value);
    call.set_node(node.value);
    call.set_split_bytes(context_.options.planner.split_bytes());
  }
  const std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
  if (!observer_) observer_.emplace(context_.options.planner, context_.options.replicas);
  observer_->take(context_.world.clock.now(), context_.registry(), members, replies);
  surveyed_members_ = members_index;
  observed_.notify();
}

bool PlannerLoop::begin_steps(Yield& yield) {
  // A member that the survey lacks would count as dead.
  if (surveyed_members_ != context_.node.core()->configuration_index()) return false;
  const Instant now = context_.world.clock.now();
  const planner::Plan plan = planner::make_plan(context_.registry(), observer_->survey(now));
  loads_ = plan.loads;
  std::vector<mkv::Call> calls;
  for (const planner::Step& step : plan.steps) {
    observer_->note_begun(now, step);
    context_.world.trace.reached(kPlanned[static_cast<std::size_t>(step.reason)]);
    mkv::Call& call = calls.emplace_back();
    if (step.job) {
      const mkv::PlanResponse::Step text = planner::explain(step);
      context_.inform("plans for " + placement::name_of(step.shape) + ": " + text.action() +
                      ", because " + text.reason());
      call.set_node(context_.world.self.value);
      call.set_group(kRegistryGroup.value);
      call.mutable_command()->set_kind(mkv::Command::BEGIN_JOB);
      *call.mutable_command()->mutable_job() = *step.job;
    } else {
      call.set_kind(mkv::Call::TRANSFER);
      call.set_node(step.leader);
      call.set_group(step.shape.group());
      call.set_successor(step.to);
    }
  }
  // The answers do not matter: a step that is still needed is in a later plan.
  router_.send_all(yield, calls);
  return plan.is_held_back || !plan.steps.empty();
}

std::optional<std::uint64_t> PlannerLoop::bytes_on(NodeId node) const {
  for (const mkv::PlanResponse::Load& load : loads_) {
    if (load.node() == node.value && is_on()) return load.bytes();
  }
  return std::nullopt;
}

mkv::Reply PlannerLoop::answer(Yield& yield, Instant deadline) {
  if (!may_plan() || !context_.catch_up(yield, kRegistryGroup, deadline))
    return make_reply(mkv::Reply::ELSEWHERE);
  watched_until_ = context_.after(kWatchTime);
  if (!observed_.wait(yield, context_.world, deadline, [this] { return observer_.has_value(); }))
    return make_reply(mkv::Reply::EXHAUSTED,
                      because(why::kHindered, "the nodes have not reported yet; try again"));
  // A step that only waits for the rate is among the next ones.
  planner::Survey survey = observer_->survey(context_.world.clock.now());
  for (planner::NodeReport& node : survey.nodes) node.credit_bytes = INT64_MAX;
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  const placement::Registry& registry = context_.registry();
  *reply.mutable_plan() = planner::explain(planner::make_plan(registry, survey), registry);
  return reply;
}

}  // namespace plumbline::partition
