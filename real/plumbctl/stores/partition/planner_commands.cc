#include "real/plumbctl/stores/partition/planner_commands.h"

#include <set>
#include <string>
#include <vector>

#include "nodes/base/lower_case.h"
#include "real/plumbctl/progress.h"
#include "real/plumbctl/table.h"

namespace plumbline::ctl {
namespace {

constexpr Duration kDrainPoll = milliseconds(500);

bool is_at_rest(const mkv::PlanResponse& plan) {
  return plan.steps().empty() && plan.changes() == 0 && plan.unmeasured() == 0;
}

void add_loads(const mkv::PlanResponse& plan, Report& report) {
  std::vector<std::vector<std::string>> rows{
      {"node", "zone", "state", "data", "replicas", "leaders"}};
  for (const mkv::PlanResponse::Load& one : plan.nodes()) {
    rows.push_back({std::to_string(one.node()), one.zone().empty() ? "-" : as_column(one.zone()),
                    as_column(one.state()) + (one.is_draining() ? ",draining" : ""),
                    size_text(one.bytes()), std::to_string(one.replicas()),
                    std::to_string(one.leaders())});
    report.fields["nodes"].push_back({{"node", one.node()},
                                      {"zone", one.zone()},
                                      {"state", one.state()},
                                      {"draining", one.is_draining()},
                                      {"bytes", one.bytes()},
                                      {"replicas", one.replicas()},
                                      {"leaders", one.leaders()}});
  }
  report.text += table(rows) + "\n";
}

void add_steps(const mkv::PlanResponse& plan, Report& report) {
  std::vector<std::vector<std::string>> rows{{"partition", "next step", "reason"}};
  report.fields["steps"] = nlohmann::ordered_json::array();
  for (const mkv::PlanResponse::Step& one : plan.steps()) {
    rows.push_back({one.id() == 0 ? "vacant" : std::to_string(one.id()), printable(one.action()),
                    printable(one.reason())});
    report.fields["steps"].push_back(
        {{"id", one.id()}, {"action", one.action()}, {"reason", one.reason()}});
  }
  if (!plan.steps().empty()) report.text += table(rows) + "\n";
}

Report describe_plan(const mkv::PlanResponse& plan) {
  const std::string mode = lower_case(mkv::PlannerMode_Name(plan.mode()));
  Report report;
  report.fields = {{"planner", mode},
                   {"at_rest", is_at_rest(plan)},
                   {"changes", plan.changes()},
                   {"unmeasured", plan.unmeasured()},
                   {"obstacles", std::vector(plan.obstacles().begin(), plan.obstacles().end())}};
  add_loads(plan, report);
  add_steps(plan, report);
  report.text += "the planner is " + mode +
                 (plan.mode() != mkv::ON ? "; `plumbctl partition resume` turns it on\n"
                  : is_at_rest(plan)     ? ", and at rest\n"
                                         : "\n");
  if (plan.changes() != 0)
    report.text += "changes in progress: " + std::to_string(plan.changes()) + "\n";
  if (plan.unmeasured() != 0)
    report.text +=
        "partitions that are being measured: " + std::to_string(plan.unmeasured()) + "\n";
  for (const std::string& obstacle : plan.obstacles()) report.text += printable(obstacle) + "\n";
  return report;
}

// A move to the node may have begun before the drain, so its open changes count too.
bool has_replicas(Yield& yield, Session& session, partition::Client& store, std::uint32_t node) {
  for (const mkv::Partition& range : store.list_ranges(yield, session.deadline())) {
    for (const mkv::Node& one : range.nodes()) {
      if (one.number() == node) return true;
    }
  }
  return false;
}

Report await_drain(Yield& yield, Session& session, partition::Client& store, std::uint32_t node) {
  const std::string number = std::to_string(node);
  std::string state = "node " + number + " is not empty yet";
  World& world = session.world();
  std::set<std::string> obstacles;
  for (Progress progress; world.clock.now() < session.deadline();
       world.tasks.sleep_until(yield, world.clock.now() + kDrainPoll)) {
    mkv::PlanResponse plan;
    if (!plan.ParseFromString(store.control(yield, "Plan", {}, session.deadline()).message))
      continue;
    for (const mkv::PlanResponse::Load& one : plan.nodes()) {
      if (one.node() != node) continue;
      if (one.replicas() == 0 && !has_replicas(yield, session, store, node)) {
        return {Outcome::kDone, "node " + number + " is empty; `plumbctl members remove " + number +
                                    "` removes it\n"};
      }
      state = "replicas left on node " + number + ": " + std::to_string(one.replicas());
      if (!one.is_draining() || plan.mode() != mkv::ON)
        return {Outcome::kRefused, "the drain was cancelled, or the planner paused; " + state};
      if (is_at_rest(plan) && !plan.obstacles().empty()) {
        state += "; " + printable(plan.obstacles(0));
        if (obstacles.insert(plan.obstacles(0)).second) progress.keep(state);
      }
      progress.show(state);
    }
  }
  return {Outcome::kUnknown, state + "; the drain goes on, see `plumbctl partition plan`"};
}

std::string describe_steering(const mkv::SteerRequest& request) {
  const std::string name = "partition " + std::to_string(request.id());
  switch (request.action()) {
    case mkv::SteerRequest::PAUSE: return "the planner is paused; steps that have begun go on";
    case mkv::SteerRequest::RESUME: return "the planner is on";
    case mkv::SteerRequest::PIN: return name + " stays on its nodes";
    case mkv::SteerRequest::UNPIN: return "the planner may move and merge " + name;
    case mkv::SteerRequest::UNPIN_ALL: return "the planner may move and merge all partitions";
    default: return "node " + std::to_string(request.node()) + " takes replicas again";
  }
}

}  // namespace

Report show_plan(Session& session) {
  return with_partitions(session, [&](Yield& yield, partition::Client& store) {
    const http2::Reply reply = store.control(yield, "Plan", {}, session.deadline());
    mkv::PlanResponse plan;
    return reply.status.ok() && plan.ParseFromString(reply.message) ? describe_plan(plan)
                                                                    : control_failure(reply);
  });
}

Report steer_planner(Session& session, const mkv::SteerRequest& request) {
  return with_partitions(session, [&](Yield& yield, partition::Client& store) -> Report {
    const http2::Reply reply =
        store.control(yield, "Steer", request.SerializeAsString(), session.deadline());
    if (!reply.status.ok()) return control_failure(reply);
    if (request.action() == mkv::SteerRequest::DRAIN)
      return await_drain(yield, session, store, request.node());
    return {Outcome::kDone, describe_steering(request) + "\n"};
  });
}

}  // namespace plumbline::ctl
