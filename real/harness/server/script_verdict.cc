#include "real/harness/server/script_verdict.h"

#include <algorithm>
#include <set>
#include <utility>

#include "checker/check.h"
#include "checker/guarantees/ending.h"
#include "checker/history/text.h"
#include "nodes/base/for_terminal.h"
#include "real/harness/server/own_workload.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::harness {
namespace {

std::string missing_evidence(scenarios::FaultKind kind) {
  using enum scenarios::Evidence;
  const std::string head = std::string("no fault of kind ") + name_of(kind) + " reached the server";
  switch (shape_of(kind).evidence) {
    case kDroppedPacket:
    case kDelayedPacket:
    case kResetPacket:
      return head +
             ", because no packet met it; check that the nodes form one cluster, or raise "
             "--fault-length";
    case kClockRead:
      return head + ", because its node read no clock meanwhile; raise --fault-length";
    case kWrittenData:
      return head +
             "; it needs a calm cluster, and a node that writes to $DATA or HOST_FOLDERS; raise "
             "--time";
    case kDamageRead:
      return head +
             ", because no damaged file was read; set FILES_TO_DAMAGE to the files with its data";
    case kComplaint:
      return head +
             ", which reported no error and may have reserved its space; raise --rate or "
             "--fault-length";
    case kApplied: break;
  }
  return head + "; " + advice_for_effect(kind);
}

bool was_missed(const scenarios::RunResult& result, scenarios::FaultKind kind) {
  return result.faults.at(kind).struck == 0 &&
         std::ranges::count(result.faults_impossible, kind) == 0;
}

void add_to_list(std::string& list, const std::string& item) {
  list += (list.empty() ? "" : ", ") + item;
}

std::string failovers_text(const ScriptObserver& script) {
  if (!script.file().knows_leader()) return "failovers unknown without leader()";
  const std::uint64_t count = script.leaders().failovers();
  return count == 0 ? "no failover" : checker::count_text(count, "failover");
}

}  // namespace

void judge_log_line(const Declarations& declared, const std::string& name, const std::string& line,
                    scenarios::Recorder& recorder) {
  if (!declared.fail_on_log || !declared.fail_on_log->is_in(line)) return;
  recorder.object("log-pattern",
                  name + ".log matches FAIL_ON_LOG: " + for_terminal(line.substr(0, 500)));
}

checker::CheckResult check_script_history(const scenarios::Scenario& scenario,
                                          const checker::History& history,
                                          const checker::CheckOptions& options,
                                          std::vector<checker::Report> own_reports) {
  checker::CheckResult checked;
  checked.operations = history.operations.size();
  if (scenario.workloads.front().kind != kOwnWorkload)
    checked = checker::check_history(history, options);
  checked.add(std::move(own_reports));
  if (std::ranges::any_of(history.operations, checker::is_final_read)) return checked;
  // Without final reads of all nodes, an element that a read misses may only be late.
  std::vector<checker::Report> reports = std::exchange(checked.reports, {});
  std::erase_if(reports, [](const checker::Report& one) { return one.topic == "lost-element"; });
  checked.verdict = checker::Verdict::kValid;
  checked.add(std::move(reports));
  return checked;
}

bool waits_only_for_loss(const scenarios::Stages& stages, const checker::History& history) {
  return !stages.awaits_nodes && stages.refusals.empty() &&
         checker::judge_ending(history, history.meta.semantics).loss;
}

void count_evidence(const scenarios::Scenario& scenario, scenarios::RunResult& result) {
  std::map<scenarios::FaultKind, std::uint64_t> reached;
  for (const scenarios::FaultPeriod& period : result.fault_periods)
    reached[period.fault.kind] += period.struck ? 1 : 0;
  for (auto& [kind, tally] : result.faults) {
    tally.is_by_chance = std::ranges::count(scenario.drawn_kinds, kind) > 0;
    if (shape_of(kind).evidence != scenarios::Evidence::kApplied)
      tally.struck = std::min(tally.struck, reached[kind]);
  }
}

std::optional<std::string> lack_of_evidence(const scenarios::RunResult& result) {
  const bool has_any_struck =
      std::ranges::any_of(result.faults, [](const auto& one) { return one.second.struck > 0; });
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind) && !(tally.is_by_chance && has_any_struck))
      return missing_evidence(kind);
  }
  return std::nullopt;
}

std::optional<std::string> untested_by_script(const scenarios::Scenario& scenario,
                                              const scenarios::RunResult& result,
                                              const ScriptObserver& script) {
  if (!script.leaders().was_any_seen() && script.file().knows_leader() &&
      std::ranges::any_of(scenario.faults, &scenarios::Fault::at_leader))
    return "no fault could aim at the leader, because leader() has never succeeded";
  const scenarios::GeneratorInfo* const workload =
      scenarios::generator_named(scenario.workloads.front().kind);
  if (workload != nullptr && workload->reads != scenarios::GeneratorInfo::Reads::kNever &&
      std::ranges::none_of(result.history.operations, checker::is_final_read))
    return "all nodes have halted over damaged files, so nothing could be read in the end";
  return lack_of_evidence(result);
}

std::string describe_tested(const scenarios::RunResult& result, const ScriptObserver& script,
                            const scenarios::Stages& stages) {
  std::string faults;
  std::string missed;
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind)) add_to_list(missed, name_of(kind));
    if (tally.struck > 0)
      add_to_list(faults, name_of(kind) + (" (" + std::to_string(tally.struck) + ")"));
  }
  std::string text = script.node_count() > 1 ? failovers_text(script) + ", " : "";
  text += checker::count_text(script.restarts(), "restart");
  text += faults.empty() ? ", no faults" : "; faults: " + faults;
  if (!missed.empty()) text += "; without effect: " + missed;
  const checker::History& history = result.history;
  if (stages.has_written_in_peace && !history.meta.semantics.empty())
    text += "; each key took a write again";
  std::set<std::string> servers;
  for (const checker::Operation& op : history.operations) {
    if (is_final_read(op)) servers.emplace(op.server());
  }
  if (servers.empty()) return text;
  std::string names;
  for (const std::string& server : servers) add_to_list(names, for_terminal(server));
  const checker::Ending ending = checker::judge_ending(history, history.meta.semantics);
  const bool lacks_comparison = ending.was_read && !ending.was_compared && script.node_count() > 1;
  return text + "; final reads at " + names +
         (lacks_comparison ? "; the nodes were not compared" : "");
}

std::vector<std::string> remarks_on_gaps(const scenarios::RunResult& result,
                                         const ScriptObserver& script,
                                         const scenarios::Nemesis& nemesis) {
  using Wait = scenarios::Nemesis::Wait;
  constexpr std::size_t kNamedMax = 10;
  std::vector<std::string> remarks;
  for (const std::string& name : script.file().helpers())
    remarks.push_back("the script calls its function " + name + "() itself, so plumbline does not");
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind) && tally.is_by_chance && nemesis.is_done())
      remarks.push_back(missing_evidence(kind));
  }
  if (nemesis.has_waited_in_vain(Wait::kRecovery))
    remarks.emplace_back(
        "the cluster did not recover between two faults; if it is only slow, raise RECOVER_WITHIN");
  if (nemesis.has_waited_in_vain(Wait::kFailover) && script.file().knows_leader()) {
    remarks.emplace_back(
        "a fault held the leader up to its limit, and no node took over; raise "
        "FAILOVER_WITHIN, or set it to 0 if the leader never changes");
  }
  const checker::History& history = result.history;
  const auto missing = checker::judge_ending(history, history.meta.semantics).unaccounted;
  if (missing.empty()) return remarks;
  std::string elements;
  for (std::size_t i = 0; i < std::min(missing.size(), kNamedMax); ++i)
    add_to_list(elements, to_text(history.operations[missing[i]].arguments[0]));
  remarks.push_back("durability is not established: no answer returned " +
                    checker::count_text(missing.size(), "acknowledged element") + " (" + elements +
                    (missing.size() > kNamedMax ? ", ..." : "") +
                    "), which dequeues of unknown outcome may have taken; let the client answer "
                    "fail where it can, or pass --level total-queue");
  return remarks;
}

}  // namespace plumbline::harness
