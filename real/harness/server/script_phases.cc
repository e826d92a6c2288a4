#include "real/harness/server/script_phases.h"

#include <algorithm>
#include <map>

#include "nodes/base/for_terminal.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::harness {

void begin_rehearsal(const Declarations& declared, scenarios::Stages& stages) {
  stages.is_rehearsal = true;
  stages.reads = declared.reads;
  stages.writes = declared.writes;
  // A node that takes no read takes no write either.
  if (declared.reads == scenarios::ServedBy::kAnyNode &&
      declared.writes == scenarios::ServedBy::kAsRehearsed)
    stages.writes = declared.reads;
  stages.serving = declared.serving;
  stages.rehearsal_patience = declared.start_within / 6;
}

std::optional<std::string> explain_failed_rehearsal(const scenarios::Stages& stages,
                                                    const checker::History& history,
                                                    const std::string& folder,
                                                    const Commands& commands) {
  if (stages.failed_rehearsals.empty()) return std::nullopt;
  const auto& [id, refusal] = *stages.failed_rehearsals.begin();
  const std::string client = "c" + std::to_string(id);
  const std::string log = folder + "/" + client + ".log";
  std::string advice =
      "correct the client, let ready() wait until the node serves, or raise START_WITHIN or "
      "ANSWER_WITHIN";
  if (std::ranges::count(history.operations, checker::Outcome::kOk, &checker::Operation::outcome) >
      0)
    advice +=
        "; if only some nodes serve, set READS_AT=any, WRITES_AT=any or SERVING_NODES in the "
        "script";
  return "before the first fault, " + for_terminal(refusal) + "; " + advice +
         "; the log of the client " + client + " is " + log + commands.last_output(log);
}

bool has_served(const checker::History& history, TrueTime since, TrueTime until) {
  const auto& all = history.operations;
  const auto writes = [](const auto& op) { return effect_of(op) != checker::Effect::kNone; };
  const bool needs_write = std::ranges::any_of(all, writes);
  const auto first = std::ranges::lower_bound(all, since.ns, {}, &checker::Operation::invoked_at);
  return std::any_of(first, all.end(), [&](const checker::Operation& op) {
    return op.outcome == checker::Outcome::kOk && op.returned_at <= until.ns &&
           (!needs_write || writes(op));
  });
}

TrueTime calm_since(const std::vector<scenarios::FaultPeriod>& periods) {
  TrueTime since;
  for (const scenarios::FaultPeriod& period : periods) {
    if (!period.fault.stays) since = std::max(since, period.ended);
  }
  return since;
}

// The clients get a moment to write what the fault may then lose.
bool serves_again(const ScriptObserver& script, const std::set<NodeId>& lost,
                  const checker::History& history, TrueTime since, TrueTime now) {
  constexpr Duration kServedFor = milliseconds(300);
  for (NodeId node(1); node.value <= script.node_count(); ++node.value) {
    if (!lost.contains(node) && !script.is_ready_since(node, since)) return false;
  }
  return !script.members().changing &&
         (!lost.empty() || has_served(history, since, now - kServedFor));
}

bool is_paced(const scenarios::Scenario& scenario) {
  return std::ranges::any_of(scenario.faults, [](const scenarios::Fault& fault) {
    return fault.await_recovery_ms || fault.await_failover_ms;
  });
}

void await_members(const ScriptObserver& script, bool is_curing, scenarios::Stages& stages) {
  stages.awaits_nodes = is_curing || script.members().changing;
  for (NodeId node(1); node.value <= script.node_count(); ++node.value) {
    if (!script.is_member(node)) stages.absent->insert(node);
    if (!stages.absent->contains(node) && !script.is_ready(node)) stages.awaits_nodes = true;
  }
}

std::optional<scenarios::Fault> further_try(const scenarios::Scenario& scenario,
                                            const std::vector<scenarios::FaultPeriod>& periods) {
  using scenarios::Fault;
  constexpr std::ptrdiff_t kFurtherTriesMax = 2;
  std::map<scenarios::FaultKind, std::vector<scenarios::FaultPeriod>> by_kind;
  Fault latest;
  for (const scenarios::FaultPeriod& period : periods) by_kind[period.fault.kind].push_back(period);
  for (const Fault& planned : scenario.faults) {
    latest.id = std::max(latest.id, planned.id);
    latest.await_recovery_ms = std::max(latest.await_recovery_ms, planned.await_recovery_ms);
  }
  for (const auto& [kind, tries] : by_kind) {
    const auto planned = std::ranges::count(scenario.faults, kind, &Fault::kind);
    if (std::ssize(tries) >= planned + kFurtherTriesMax ||
        shape_of(kind).evidence == scenarios::Evidence::kApplied ||
        std::ranges::any_of(tries, &scenarios::FaultPeriod::struck))
      continue;
    Fault again = tries.back().fault;
    again.id = latest.id + static_cast<std::uint32_t>(periods.size());
    again.duration = std::max(again.duration, tries.front().fault.duration);
    again.at_leader = false;
    again.await_recovery_ms = latest.await_recovery_ms;
    again.await_failover_ms.reset();
    // Damage stays, so it moves on only from a node that had no file for it.
    if (may_cost_the_node(kind) && std::ranges::any_of(periods, [](const auto& one) {
          return may_cost_the_node(one.fault.kind) && !one.met.empty();
        }))
      return again;
    for (std::uint32_t& node : again.nodes)
      node = 1 + node % static_cast<std::uint32_t>(scenario.cluster.nodes.low);
    return again;
  }
  return std::nullopt;
}

}  // namespace plumbline::harness
