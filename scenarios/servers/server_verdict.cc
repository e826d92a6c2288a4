// The part of ServerCluster that says what a run has found, and what it has tested.

#include <algorithm>
#include <sstream>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hex.h"
#include "real/harness/server/own_check.h"
#include "real/harness/server/script_verdict.h"
#include "real/inputs/inputs.h"
#include "scenarios/explore/temporary_folder.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/servers/server_cluster.h"
#include "scenarios/spec/fault_kinds.h"
#include "sim/simulated_code.h"

namespace plumbline::servers {

using scenarios::RunResult;
using scenarios::RunVerdict;

void ServerCluster::after_event(NodeId node) {
  if (!nodes_state_.contains(node)) return;
  if (std::ranges::none_of(nodes(), [this](NodeId one) { return simulation().is_up(one); }))
    script_clients_.all_dead_since = now();
  if (have_nodes_talked_ || nodes().size() == 1) return;
  have_nodes_talked_ = std::ranges::any_of(simulation().connections_of(node), [&](NodeId peer) {
    return peer != node && nodes_state_.contains(peer);
  });
}

void ServerCluster::message_sent(NodeId from, std::string_view /*kind*/, BytesView /*payload*/) {
  have_nodes_talked_ |= nodes_state_.contains(from);
}

std::string ServerCluster::describe(NodeId node) const {
  if (has_halted(node)) return "halted";
  return leader() == node ? "leader" : script_->role_of(node);
}

std::vector<scenarios::Stall> ServerCluster::stalls(const std::set<NodeId>& /*outside*/) const {
  std::vector<scenarios::Stall> found;
  if (!stages_.absent) return found;
  for (const auto& [node, state] : nodes_state_) {
    const std::string name = scenarios::name_of(node);
    if (stages_.absent->contains(node)) continue;
    if (state.has_own_fault()) {
      found.push_back({"no-cure", node, "the cure of an own fault does not succeed on " + name});
    } else if (has_halted(node)) {
      found.push_back({"not-ready", node, *state.halt});
    } else if (!script_->is_ready(node)) {
      found.push_back({"not-ready", node, name + " is not ready"});
    }
  }
  if (script_->members().changing) found.push_back({"members", {}, script_->explain_wait()});
  for (const auto& [client, refusal] : stages_.refusals)
    found.push_back({"unavailable", {}, for_terminal(refusal)});
  if (!found.empty() || store_observer_ == nullptr || has_recovered({})) return found;
  std::istringstream lines(store_observer_->describe());
  for (std::string line; std::getline(lines, line);) found.push_back({"not-recovered", {}, line});
  return found;
}

// It judges a history that is complete, so it runs on the machine.
std::vector<checker::Report> ServerCluster::run_own_check() const {
  const scenarios::WorkloadSpec& workload = scenario().workloads.front();
  if (!file().checks(workload.kind) || !all_clients_done()) return {};
  const checker::History& history = recorder().history();
  const scenarios::TemporaryFolder folder;
  const Result<std::string> call =
      folder.path() ? harness::prepare_own_check(history, *folder.path()) : folder.path();
  const auto check = call ? harness::ChildProcess::start(script_->check_command(
                                workload, simulation().random().seed(), *call, *folder.path()))
                          : call.error();
  if (check) return harness::read_own_check(history, *folder.path(), (*check)->wait());
  return {{.verdict = checker::Verdict::kUnknown,
           .property = harness::kOwnCheckProperty,
           .sentence = check.error().detail}};
}

checker::CheckResult ServerCluster::check_history(const checker::CheckOptions& given) const {
  if (failure_) return {};
  if (!has_script_clients()) return SimCluster::check_history(given);
  const scenarios::ProgramSpec& program = *scenario().program;
  checker::CheckOptions options = given;
  if (!program.levels.empty()) options.level = program.levels.front();
  options.params.durable = !program.server->may_lose_writes && !file().declared().may_lose_writes;
  return harness::check_script_history(scenario(), recorder().history(), options, run_own_check());
}

// A fault of the network needs nodes that talk to each other, and one of a disk a node that writes.
void ServerCluster::weigh_evidence(RunResult& result) const {
  const bool have_written =
      std::ranges::any_of(nodes(), [this](NodeId node) { return has_written(node); });
  for (auto& [kind, tally] : result.faults) {
    using enum scenarios::Evidence;
    const scenarios::Evidence needed = shape_of(kind).evidence;
    const bool needs_peers = needed == kDroppedPacket || needed == kDelayedPacket;
    const bool needs_disk =
        needed == kWrittenData || family_of(kind) == scenarios::FaultFamily::kDisk;
    if ((needs_peers && !have_nodes_talked_) || (needs_disk && !have_written)) tally.struck = 0;
  }
}

void ServerCluster::revise_verdict(RunResult& result) const {
  if (is_interrupted_) return programs::judge_interrupted(result);
  if (failure_) return judge_failure(*failure_, result);
  if (phase_ != Phase::kEnding && result.verdict != RunVerdict::kViolation) {
    return programs::replace_verdict(result, RunVerdict::kIndeterminate, "vacuous",
                                     "the run reached the limit of events; shorten it");
  }
  if (!has_script_clients()) return;
  if (result.verdict == RunVerdict::kLiveness && result.checked.finding() == nullptr &&
      harness::waits_only_for_loss(stages_, result.history))
    programs::replace_verdict(result, RunVerdict::kPass, "", "");
  if (result.verdict != RunVerdict::kPass) return;
  weigh_evidence(result);
  if (const auto why = untested_by_script(scenario(), result, *script_))
    return programs::replace_verdict(result, RunVerdict::kIndeterminate, "vacuous", *why);
  result.sentence = "tested: " + describe_tested(result, *script_, stages_);
}

std::map<std::string, std::uint64_t> ServerCluster::inputs() const {
  const sim::OutsideScope outside;
  real::Inputs all = commands_ ? commands_->hosts().inputs() : real::Inputs();
  all.insert(server_->inputs.begin(), server_->inputs.end());
  return real::named_from(scenario().program->folder, all);
}

void ServerCluster::add_to(scenarios::RunResult& result) const {
  result.inputs = inputs();
  // The function check runs on the machine.
  result.has_all_inputs =
      !has_script_clients() || !file().checks(scenario().workloads.front().kind);
  if (commands_) result.logs = commands_->hosts().outputs();
}

std::map<std::string, std::string> ServerCluster::further_files() const {
  return commands_ ? commands_->logs() : std::map<std::string, std::string>();
}

}  // namespace plumbline::servers
