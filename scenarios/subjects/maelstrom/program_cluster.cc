#include "scenarios/subjects/maelstrom/program_cluster.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/maelstrom/checks.h"
#include "scenarios/subjects/maelstrom/fingerprint.h"
#include "scenarios/subjects/maelstrom/latencies.h"
#include "scenarios/subjects/maelstrom/program_node.h"
#include "sim/vitals.h"

namespace plumbline::programs {
namespace {

constexpr trace::Kind kProgramFailed{"program.failed", "fails the run: {a:name}"};

constexpr std::size_t kOutputBytesMax = 4 << 20;

// Maelstrom demands only that each function succeeds at some time.
void excuse_last_refusals(scenarios::RunResult& result) {
  if (result.cause != "no-success" || vacuous(result)) return;
  replace_verdict(result, scenarios::RunVerdict::kIndeterminate, "no-success",
                  result.sentence + "; Maelstrom allows that, but the final state is unknown");
}

// These two checks count a request without an answer as a violation.
bool lacks_answers(const scenarios::RunResult& result) {
  return (result.property == "echo" || result.property == "availability") &&
         std::ranges::any_of(result.functions,
                             [](const auto& one) { return one.second.unknown > 0; });
}

}  // namespace

ProgramCluster::ProgramCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                               sim::Options options)
    : SimCluster(system, scenario, std::move(options)) {
  recorder().reference() = this;
  recorder().history().meta.semantics = workload_named(scenario.workloads.front().kind).model;
  if (sim::vitals != nullptr) sim::vitals->waits_for_children = true;
}

std::unique_ptr<Node> ProgramCluster::make_node(World& world) {
  return std::make_unique<ProgramNode>(world, *this);
}

const ProgramNode* ProgramCluster::program_at(NodeId node) const {
  return static_cast<const ProgramNode*>(simulation().node(node));
}

void ProgramCluster::write_cores(NodeId node) {
  static_cast<ProgramNode*>(simulation().node(node))->write_cores();
}

std::string ProgramCluster::note_step(NodeId node, const Step& step) {
  input_paths_.insert(step.inputs().begin(), step.inputs().end());
  // How far a program gets in an endless step depends on the machine.
  if (!step.stopped || step.stopped->kind != "hang") {
    for (const std::string& record : step.records) tally_.take(node, record);
  }
  std::uint64_t& hash = log_hashes_[node];
  if (step.log.empty()) return {};
  hash = hash_bytes(step.log, hash);
  std::string own = remarks_.take_from(simulation().name(node), step.log);
  std::string& output = outputs_[node];
  if (output.size() > 2 * kOutputBytesMax) output.erase(0, output.size() - kOutputBytesMax);
  output += own;
  return own;
}

bool ProgramCluster::is_starting() const {
  return now() < TrueTime{} + seconds(10) && std::ranges::any_of(
                                                 nodes(),
                                                 [&](NodeId node) {
                                                   return program_at(node) != nullptr &&
                                                          !program_at(node)->is_set_up() &&
                                                          simulation().incarnation(node).value == 1;
                                                 });
}

void ProgramCluster::fail(World& witness, const Failure& failure) {
  if (failure_) return;
  failure_ = failure;
  witness.trace.emit(kProgramFailed, simulation().trace().name(failure.property));
  simulation().abort_run(failure.property);
}

bool ProgramCluster::can(scenarios::FaultKind kind) const {
  if (kind == scenarios::FaultKind::kLeaderHunt) return scenario().program->lockstep;
  if (kind == scenarios::FaultKind::kPreempt) return !scenario().program->lockstep;
  return SimCluster::can(kind);
}

std::optional<NodeId> ProgramCluster::leader() const {
  std::optional<NodeId> latest;
  for (const NodeId node : nodes()) {
    const ProgramNode* const program = program_at(node);
    if (program == nullptr || program->state().role != "leader") continue;
    if (!latest || program->state().term > program_at(*latest)->state().term) latest = node;
  }
  return latest;
}

std::string ProgramCluster::describe(NodeId node) const {
  const Done& state = program_at(node)->state();
  return (state.role.empty() ? "running" : state.role) +
         (state.term ? ", term " + std::to_string(*state.term) : "");
}

std::uint64_t ProgramCluster::signature() const {
  std::uint64_t sum = 0;
  for (const NodeId node : nodes()) {
    if (const ProgramNode* const program = program_at(node))
      sum += hash_name(program->state().role);
  }
  return sum;
}

bool ProgramCluster::has_recovered(const std::set<NodeId>& outside) const {
  return SimCluster::has_recovered(outside) && std::ranges::all_of(nodes(), [&](NodeId node) {
           return outside.contains(node) || program_at(node) == nullptr ||
                  program_at(node)->is_set_up();
         });
}

std::vector<scenarios::Stall> ProgramCluster::stalls(const std::set<NodeId>& outside) const {
  std::vector<scenarios::Stall> found = SimCluster::stalls(outside);
  for (const NodeId node : nodes()) {
    if (outside.contains(node) || program_at(node) == nullptr) continue;
    if (const auto silence = program_at(node)->describe_silence())
      found.push_back({"silent-node", node, simulation().name(node) + " " + *silence});
  }
  if (!refusal_.empty()) found.push_back({"no-success", {}, refusal_});
  return found;
}

void ProgramCluster::after_event(NodeId node) {
  SimCluster::after_event(node);
  if (failure_ || sim::vitals == nullptr || !sim::vitals->is_interrupted) return;
  is_interrupted_ = true;
  simulation().abort_run("an interrupt");
}

void ProgramCluster::add_to(scenarios::RunResult& result) const {
  result.probes.insert(probes_.begin(), probes_.end());
  result.messages = router_.counts();
  result.requests = arrivals_.counts();
  result.latencies = latencies_of(recorder().history());
  const scenarios::ProgramSpec& program = *scenario().program;
  result.inputs = inputs_at(program, input_paths_);
  result.inputs.insert(program.start_inputs.begin(), program.start_inputs.end());
  result.has_all_inputs = !program.lockstep;
  for (const auto& [node, hash] : log_hashes_) result.logs[simulation().name(node)] = hash;
}

// After a failure, the history lacks the final reads that some checks need.
checker::CheckResult ProgramCluster::check_history(const checker::CheckOptions&) const {
  return failure_ ? checker::CheckResult()
                  : check_workload(scenario(), masked_history(scenario(), recorder().history()));
}

// Most nodes have no disk, and its faults then test nothing.
void ProgramCluster::revise_faults(scenarios::RunResult& result) const {
  for (auto& [kind, tally] : result.faults) {
    if (!has_used_disk_ && family_of(kind) == scenarios::FaultFamily::kDisk) tally.struck = 0;
  }
}

void ProgramCluster::revise_verdict(scenarios::RunResult& result) const {
  if (is_interrupted_) return judge_interrupted(result);
  if (scenario().program->as_maelstrom) excuse_last_refusals(result);
  if (result.verdict == scenarios::RunVerdict::kIndeterminate && result.functions.empty())
    replace_verdict(result, result.verdict, "vacuous",
                    "the nodes ran without any request; raise --rate to test them");
  if (failure_) judge_failure(*failure_, result);
  refused_write_.revise_verdict(result);
  remarks_.add_to(result);
  tally_.add_doubts(result);
  if (!needs_stacks(result) && !lacks_answers(result)) return;
  frames::Stacks stacks;
  for (const NodeId node : nodes()) {
    if (program_at(node) != nullptr && is_under_suspicion(node, nodes(), result))
      add_stacks_of(simulation().name(node), program_at(node)->take_stacks(), stacks);
  }
  identify_stall(stacks, result);
}

std::map<std::string, std::string> ProgramCluster::further_files() const {
  std::map<std::string, std::string> files;
  for (const NodeId node : nodes())
    files["nodes/" + simulation().name(node) + ".log"] =
        outputs_.contains(node) ? outputs_.at(node) : "";
  remarks_.add_file(files);
  return files;
}

}  // namespace plumbline::programs
