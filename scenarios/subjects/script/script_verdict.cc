// The part of ScriptRun that says what a run has found, and what it has tested.

#include "scenarios/subjects/script/script_verdict.h"

#include <algorithm>
#include <functional>
#include <set>
#include <sstream>
#include <utility>

#include "checker/check.h"
#include "checker/guarantees/ending.h"
#include "checker/history/text.h"
#include "checker/verdict/loss.h"
#include "nodes/base/for_terminal.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/stuck.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/subjects/script/own_check.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/script_run.h"
#include "scenarios/workload/timetable.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/records/record_folder.h"

namespace plumbline::harness {
namespace {

using scenarios::Evidence;
using scenarios::RunResult;
using scenarios::RunVerdict;

constexpr const char* kAdviceForData = "let the server keep its data in $DATA, or set HOST_FOLDERS";

std::string missing_evidence(scenarios::FaultKind kind, const scenarios::Scenario& scenario) {
  const bool is_container = scenario.subject().has_images;
  using enum scenarios::Evidence;
  const std::string head = std::string("no fault of kind ") + name_of(kind) + " reached the server";
  switch (shape_of(kind).evidence) {
    case kDroppedPacket:
    case kDelayedPacket:
      return head + ", because no packet met it; check that the " +
             (is_container ? "services talk to each other" : "nodes form one cluster") +
             ", or raise --fault-length";
    case kResetPacket:
      return head + ", because no packet met it; let the clients keep their connections open";
    case kClockRead:
      return head + ", because its node read no clock meanwhile; raise --fault-length";
    case kWrittenData:
      return head +
             (is_container
                  ? ", because its services wrote no file; name kill in its place"
                  : "; it needs a calm cluster, and a node that writes to $DATA; raise --time");
    case kDamageRead:
      return head +
             ", because the damage was not read; set FILES_TO_DAMAGE to the files with its data";
    case kComplaint:
      return head +
             ", which showed no lack of space and may have reserved it; raise --rate or "
             "--fault-length";
    case kFailedCall:
    case kDiskCall:
      return head +
             ", because its node made no such call meanwhile; raise --rate or --fault-length";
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

// `own_reports` are those of the script's function check.
checker::CheckResult check_script_history(const scenarios::Scenario& scenario,
                                          const checker::History& history,
                                          const checker::CheckOptions& options,
                                          std::vector<checker::Report> own_reports,
                                          bool has_lost_all_nodes) {
  checker::CheckResult checked;
  checked.operations = history.operations.size();
  const std::string& workload = scenario.workloads.front().kind;
  if (workload != kOwnWorkload && workload != scenarios::kCommandsWorkload)
    checked = checker::check_history(history, options);
  checked.add(std::move(own_reports));
  if (std::ranges::any_of(history.operations, checker::is_final_read)) return checked;
  // Without final reads of all nodes, an element that a read misses may only be late.
  std::vector<checker::Report> reports = std::exchange(checked.reports, {});
  // And if all nodes may refuse their clients, no key need have been read.
  std::erase_if(reports, [&](const checker::Report& one) {
    return one.topic == "lost-element" || (has_lost_all_nodes && one.topic == "never-read");
  });
  checked.verdict = checker::Verdict::kValid;
  checked.add(std::move(reports));
  return checked;
}

// Why the run is no pass: a kind that the user has named never struck, or none did.
std::optional<std::string> lack_of_evidence(const scenarios::RunResult& result,
                                            const scenarios::Scenario& scenario) {
  const bool has_any_struck =
      std::ranges::any_of(result.faults, [](const auto& one) { return one.second.struck > 0; });
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind) && !(tally.is_by_chance && has_any_struck))
      return missing_evidence(kind, scenario);
  }
  return std::nullopt;
}

// For a pass: "2 failovers, 5 restarts; faults: partition (2), kill (1); ...".
std::string describe_tested(const scenarios::RunResult& result, const ScriptObserver& script,
                            const scenarios::Stages& stages, const std::string& evidence,
                            std::uint64_t restarts_by_policy) {
  std::string faults;
  std::string missed;
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind)) add_to_list(missed, name_of(kind));
    if (tally.struck > 0)
      add_to_list(faults, name_of(kind) + (" (" + std::to_string(tally.struck) + ")"));
  }
  const bool may_fail_over = script.file().services().empty() || script.file().knows_leader();
  std::string text = script.node_count() > 1 && may_fail_over ? failovers_text(script) + ", " : "";
  text += checker::count_text(script.restarts() - restarts_by_policy, "restart");
  if (restarts_by_policy > 0)
    text += ", " + checker::count_text(restarts_by_policy, "exit") + " without a fault";
  text += faults.empty() ? ", no faults" : "; faults: " + faults;
  if (!evidence.empty()) text += "; they caused " + evidence;
  if (!missed.empty()) text += "; without effect: " + missed;
  const checker::History& history = result.history;
  const bool has_node_left = stages.absent && stages.absent->size() < script.node_count();
  if (stages.has_written_in_peace && has_node_left && !history.meta.semantics.empty())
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

std::optional<std::string> describe_unaccounted(const checker::History& history) {
  constexpr std::size_t kNamedMax = 10;
  const auto missing = checker::judge_ending(history, history.meta.semantics).unaccounted;
  if (missing.empty()) return std::nullopt;
  std::string elements;
  for (std::size_t i = 0; i < std::min(missing.size(), kNamedMax); ++i)
    add_to_list(elements, to_text(history.operations[missing[i]].arguments[0]));
  return "durability is not established: no answer returned " +
         checker::count_text(missing.size(), "acknowledged element") + " (" + elements +
         (missing.size() > kNamedMax ? ", ..." : "") +
         "), which dequeues of unknown outcome may have taken; let the client answer fail where it "
         "can, or pass --level total-queue";
}

bool is_of_disk(scenarios::FaultKind kind) {
  return shape_of(kind).evidence == Evidence::kWrittenData || may_cost_the_node(kind) ||
         kind == scenarios::FaultKind::kCrashAtCall ||
         family_of(kind) == scenarios::FaultFamily::kDisk;
}

bool has_failed(const RunResult& result) {
  return result.verdict != RunVerdict::kPass && result.verdict != RunVerdict::kIndeterminate;
}

}  // namespace

void judge_log_line(const Declarations& declared, const std::string& name, const std::string& line,
                    scenarios::Recorder& recorder) {
  if (!declared.fail_on_log || !declared.fail_on_log->is_in(line)) return;
  recorder.object("log-pattern", name + ".log matches FAIL_ON_LOG: " +
                                     for_terminal(inputs::masked(line).substr(0, 500)));
}

void drop_final_reads(checker::History& history) {
  for (checker::Operation& operation : history.operations) {
    if (checker::is_final_read(operation)) operation.set_note("");
  }
}

bool waits_only_for_loss(const scenarios::Stages& stages, const checker::History& history) {
  return !stages.awaits_nodes && stages.refusals.empty() &&
         checker::judge_ending(history, history.meta.semantics).loss;
}

void decide(const RunEnd& end, const scenarios::Recorder& recorder, RunResult& result) {
  const auto give = [&](RunVerdict verdict, const scenarios::Violation& found) {
    result.verdict = verdict;
    result.property = found.property;
    result.sentence = found.sentence;
    result.at = found.at;
    result.stuck = found.stuck;
    result.cause = found.cause;
    result.stalls = found.stalls;
  };
  const checker::Report* const found = result.checked.finding();
  if (end.failure && end.failure->verdict == RunVerdict::kInfrastructure)
    return programs::judge_failure(*end.failure, result);
  if (found != nullptr && found->verdict == checker::Verdict::kInvalid)
    return give(RunVerdict::kViolation, scenarios::violation_of(*found, result.checked));
  if (const auto& objection = recorder.objection())
    return give(RunVerdict::kViolation, {objection->property, objection->sentence, objection->at});
  if (end.failure) return programs::judge_failure(*end.failure, result);
  if (end.is_interrupted)
    return give(RunVerdict::kIndeterminate, {"interrupted", "the run was interrupted", {}});
  if (end.standstill) return give(RunVerdict::kLiveness, *end.standstill);
  if (end.untested) return give(RunVerdict::kIndeterminate, {"vacuous", *end.untested, {}});
  if (found != nullptr)
    return give(RunVerdict::kIndeterminate, {found->property, found->sentence, {}});
  const std::optional<std::string> why =
      end.needs_operations ? scenarios::vacuous(result) : std::nullopt;
  if (why) {
    give(RunVerdict::kIndeterminate, {"vacuous", *why, {}});
  } else {
    give(RunVerdict::kPass, {});
  }
}

std::vector<std::string> cautions_about_absence(const scenarios::Stages& stages,
                                                const checker::History& history,
                                                const scenarios::Scenario& scenario) {
  std::vector<std::string> cautions;
  for (const NodeId node : stages.absent.value_or(std::set<NodeId>())) {
    const std::string name = scenario.node_name(node.value);
    const bool was_read = std::ranges::any_of(history.operations, [&](const auto& op) {
      return checker::is_final_read(op) && op.server() == name;
    });
    cautions.push_back(name + (was_read && stages.may_refuse.contains(node)
                                   ? " refused requests after the damage to its files"
                                   : " was out of service in the end"));
  }
  return cautions;
}

std::vector<std::string> cautions_about_ending(const scenarios::Stages& stages,
                                               const checker::CheckOptions& options,
                                               const RunResult& result,
                                               const scenarios::Scenario& scenario) {
  std::vector<std::string> cautions;
  const auto about = [&](const std::set<NodeId>& nodes, const char* fact) {
    for (const NodeId node : nodes) cautions.push_back(scenario.node_name(node.value) + fact);
  };
  about(stages.took_no_write, " took no write before the faults, so one node suffices for writes");
  about(stages.took_no_read, " took no read before the faults, so its data was not compared");
  if (stages.has_lagged && !has_failed(result))
    cautions.emplace_back("the first final reads were stale, and then settled");
  if (options.params.durable) return cautions;
  const checker::History& history = result.history;
  if (const auto loss = checker::judge_ending(history, history.meta.semantics).loss)
    cautions.push_back(loss->sentence);
  return cautions;
}

// ---- what was tested ----

std::vector<scenarios::FaultPeriod> ScriptRun::evident_periods() const {
  std::vector<scenarios::FaultPeriod> periods = world_.periods;
  for (std::size_t i = 0; i < periods.size(); ++i) {
    if (shape_of(periods[i].fault.kind).evidence != Evidence::kApplied)
      periods[i].struck = world_.has_evidence(i);
  }
  return periods;
}

bool ScriptRun::has_met(const scenarios::Fault& fault) const {
  for (std::size_t i = world_.periods.size(); i-- > 0;) {
    if (world_.periods[i].fault.id == fault.id) return world_.has_evidence(i);
  }
  return false;
}

void ScriptRun::count_evidence(RunResult& result) const {
  std::map<scenarios::FaultKind, std::uint64_t> reached;
  for (const scenarios::FaultPeriod& one : evident_periods()) {
    reached[one.fault.kind] += one.struck ? 1 : 0;
    for (scenarios::FaultPeriod& period : result.fault_periods) {
      if (period.fault.id == one.fault.id && period.started == one.started)
        period.struck = one.struck;
    }
  }
  for (auto& [kind, tally] : result.faults) {
    tally.is_by_chance = std::ranges::count(world_.scenario.drawn_kinds, kind) > 0;
    if (shape_of(kind).evidence != Evidence::kApplied)
      tally.struck = std::min(tally.struck, reached[kind]);
  }
}

bool ScriptRun::has_lost_all_nodes() const {
  return !nodes_.empty() && lost_nodes().size() == nodes_.size();
}

bool ScriptRun::had_fault_of_disk() const {
  return std::ranges::any_of(world_.periods,
                             [](const auto& period) { return is_of_disk(period.fault.kind); });
}

// Empty unless a fault of a disk may have missed data.
std::string ScriptRun::describe_writes_elsewhere() const {
  if (writers_elsewhere_.empty() || !had_fault_of_disk()) return {};
  constexpr std::size_t kNamedMax = 3;
  std::string paths;
  std::set<NodeId> writers;
  for (std::size_t count = 0; const auto& [path, node] : writers_elsewhere_) {
    if (++count <= kNamedMax + 1)
      add_to_list(paths, count > kNamedMax ? "..." : inputs::masked(path));
    writers.insert(node);
  }
  std::string names;
  for (const NodeId node : writers) add_to_list(names, file().name_of(node));
  return names + " may keep data in " + for_terminal(paths) + ", which no loss of power reaches";
}

std::optional<std::string> ScriptRun::doubt() const {
  std::map<std::string, bool> has_struck;
  std::optional<bool> has_loss_struck;
  for (const scenarios::FaultPeriod& period : evident_periods()) {
    const scenarios::FaultShape& shape = shape_of(period.fault.kind);
    if (shape.kind == scenarios::FaultKind::kOwn)
      has_struck[name_of_own(file(), period.fault)] |= period.struck;
    if (shape.evidence == Evidence::kWrittenData &&
        shape.family == scenarios::FaultFamily::kProcess)
      has_loss_struck = has_loss_struck.value_or(false) || period.struck;
  }
  // A service need not keep anything, but a store does.
  const std::string elsewhere = describe_writes_elsewhere();
  if (has_loss_struck == false && (file().services().empty() || !elsewhere.empty())) {
    return "losses of power had no effect, because their nodes wrote nothing to $DATA while the "
           "clients ran; " +
           (elsewhere.empty() ? "" : elsewhere + "; ") + kAdviceForData;
  }
  for (const auto& [name, struck] : has_struck) {
    if (!struck) return "fault_" + name + "() has always failed; see the logs n*-faults.log";
  }
  return std::nullopt;
}

std::optional<std::string> ScriptRun::find_untested(const RunResult& result) const {
  const scenarios::Scenario& scenario = world_.scenario;
  if (auto idle = describe_idle_clients(world_.periods, idle_since_)) return idle;
  if (were_faults_stopped_too_long() && lack_of_evidence(result, scenario))
    return "the programs have stopped the faults for too long; let them ask less often";
  if (auto why = doubt()) return why;
  if (!script_.leaders().was_any_seen() && file().knows_leader() &&
      std::ranges::any_of(scenario.faults, &scenarios::Fault::at_leader))
    return "no fault could aim at the leader, because leader() has never succeeded";
  const scenarios::GeneratorInfo* const workload =
      scenarios::generator_named(scenario.workloads.front().kind);
  if (workload != nullptr && workload->reads != scenarios::GeneratorInfo::Reads::kNever &&
      std::ranges::none_of(result.history.operations, checker::is_final_read) &&
      !has_lost_all_nodes())
    return "no node that serves clients was in service, so nothing could be read in the end";
  return lack_of_evidence(result, scenario);
}

// ---- what is stuck ----

std::vector<scenarios::Stall> ScriptRun::stalls() const {
  std::vector<scenarios::Stall> found;
  if (!stages_.absent) return found;
  for (const auto& [node, state] : nodes_) {
    if (stages_.absent->contains(node) || (!state.exit && script_.is_ready(node))) continue;
    found.push_back(
        {"not-ready", node, state.exit.value_or(file().name_of(node) + " is not ready")});
  }
  if (script_.members().changing) found.push_back({"members", {}, script_.explain_wait()});
  // While the clients wait for the nodes, their refusals are old.
  for (const auto& [client, refusal] : stages_.refusals) {
    const std::string text = for_terminal(refusal);
    if (!stages_.awaits_nodes && std::ranges::count(found, text, &scenarios::Stall::text) == 0)
      found.push_back({"unavailable", {}, text});
  }
  if (tests() != nullptr && !stages_.awaits_nodes)
    std::ranges::move(tests()->stalls(), std::back_inserter(found));
  if (!found.empty() || world_.store == nullptr || has_recovered()) return found;
  std::istringstream lines(world_.store->describe());
  for (std::string line; std::getline(lines, line);) found.push_back({"not-recovered", {}, line});
  return found;
}

std::optional<scenarios::Violation> ScriptRun::find_standstill() const {
  if (world_.store != nullptr || phase_ != Phase::kEnding || has_finished() ||
      waits_only_for_loss(stages_, world_.recorder.history()))
    return std::nullopt;
  std::vector<scenarios::Stall> all = stalls();
  for (const scenarios::ClientSlot& slot : world_.slots) {
    if (all.empty() && !slot.done)
      all.push_back({"client-waits", {}, "c" + std::to_string(slot.id) + " has not finished"});
  }
  if (all.empty()) all.push_back({"not-ready", {}, "a node has just ended"});
  const bool is_of_command = all.front().kind.starts_with(kEndlessCommand);
  return scenarios::Violation{
      .property = "liveness",
      .sentence = (is_of_command ? "a test command still runs " : "unavailable ") +
                  std::to_string(world_.scenario.quiet_ms / 1000) + " s after the last fault" +
                  scenarios::clauses_of(all) + (is_of_command ? tests()->describe_stall() : ""),
      .at = now(),
      .stuck = scenarios::without_particulars(all.front().text),
      .cause = all.front().kind,
      .stalls = all};
}

// ---- the verdict ----

Result<OwnCheckEnd> ScriptRun::call_own_check(const RunToEnd& run, const std::string& commands,
                                              const std::string& folder) const {
  const auto records = records::RecordFolder::create(folder);
  if (!records) return records.error();
  ChildOptions command = script_.check_command(world_.scenario.workloads.front(),
                                               world_.cluster.random().seed(), commands, folder);
  command.environment =
      inputs::overridden(command.environment, records::variables_for_records((*records)->path()));
  const Result<ProcessEnd> end = run(command);
  if (!end) return end.error();
  return OwnCheckEnd{*end, (*records)->read_all()};
}

Status ScriptRun::try_own_check(const Result<std::string>& folder, const RunToEnd& run) const {
  if (world_.store != nullptr) return {};
  if (file().defines("check") && !file().defines("client")) {
    return Error{Errc::kInvalid,
                 "check() would never run, because it judges the history of client(); define "
                 "that, or make the check a test command finally_NAME"};
  }
  if (!file().checks(world_.scenario.workloads.front().kind)) return {};
  if (!folder) return folder.error();
  return harness::try_own_check(*folder, file(),
                                std::bind_front(&ScriptRun::call_own_check, this, run));
}

// A history without its final operations could make the check see a loss.
std::vector<checker::Report> ScriptRun::run_own_check(const Result<std::string>& folder,
                                                      const RunToEnd& run) const {
  if (!file().checks(world_.scenario.workloads.front().kind) || !has_finished_in_time_) return {};
  const checker::History& history = world_.recorder.history();
  const RunOwnCheck call_check = std::bind_front(&ScriptRun::call_own_check, this, run);
  const Result<std::string> call = folder ? prepare_own_check(history, *folder) : folder;
  const Result<OwnCheckEnd> end = call ? call_check(*call, *folder) : call.error();
  const auto give_up = [](const std::string& reason) {
    return std::vector<checker::Report>{
        {.verdict = checker::Verdict::kUnknown, .property = kOwnCheckProperty, .sentence = reason}};
  };
  if (!end) return give_up(end.error().detail);
  std::vector<checker::Report> reports =
      read_own_check(history, *folder, end->process, end->records, file());
  if (reports.front().verdict != checker::Verdict::kValid ||
      can_own_check_fail(history, *folder, call_check))
    return reports;
  return give_up(
      "check() cannot fail: it also passes a ruined history, whose first line is no JSON; let it "
      "read its input, and exit with an error at such a line");
}

void ScriptRun::judge(const checker::CheckOptions& options,
                      std::vector<checker::Report> own_reports, bool is_interrupted,
                      RunResult& result) const {
  PLUMB_ASSERT(is_stopped_ && world_.store == nullptr);
  count_evidence(result);
  if (is_interrupted || failure_) drop_final_reads(result.history);
  result.checked = check_script_history(world_.scenario, result.history, options,
                                        std::move(own_reports), has_lost_all_nodes());
  decide({is_interrupted, failure_, standstill_, find_untested(result), tests() == nullptr},
         world_.recorder, result);
  // A service need not write, so neither the run nor its campaign demands default faults of disks.
  std::erase_if(result.faults, [this](const auto& one) {
    return !file().services().empty() && is_of_disk(one.first) && one.second.is_by_chance &&
           one.second.struck == 0;
  });
  result.cautions = list_cautions(options, result);
  if (tests() != nullptr) result.gaps = tests()->gaps();
  if (result.verdict != RunVerdict::kPass) return;
  result.sentence =
      "tested: " + (tests() != nullptr ? tests()->describe_tested() + "; " : "") +
      describe_tested(result, script_, stages_, world_.describe_evidence(), restarts_by_policy_);
  doubt_durability(options.params.durable, result);
}

// Of a run that has passed. The cautions have the particulars of its gaps.
void ScriptRun::doubt_durability(bool is_promised, RunResult& result) const {
  const auto doubt = [&](const std::string& reason, const std::string& advice) {
    std::erase_if(result.checked.reports,
                  [](const checker::Report& one) { return one.property == "durability"; });
    result.sentence += "; " + reason;
    result.cautions.push_back("durability is not established: " + reason + advice);
  };
  const std::string elsewhere = describe_writes_elsewhere();
  if (!elsewhere.empty())
    doubt(elsewhere, "; " + (kAdviceForData + std::string(", and name logs in EXTRA_LOGS")));
  const bool is_unread = has_lost_all_nodes() &&
                         std::ranges::none_of(result.history.operations, checker::is_final_read);
  if (is_unread) doubt("no node served its damaged files, so nothing was read in the end", "");
  if (!is_promised) return;
  const std::string advice =
      "; see the note on durability, or pass --may-lose-writes if the server promises none";
  if (!elsewhere.empty()) {
    result.gaps.push_back({scenarios::Gap::Kind::kDataOutsideDisk,
                           "the server writes files that no fault of a disk reaches" + advice});
  }
  if (is_unread || describe_unaccounted(result.history)) {
    result.gaps.push_back({scenarios::Gap::Kind::kDurability,
                           "no seed has read all acknowledged writes back" + advice});
  }
}

std::vector<std::string> ScriptRun::cautions_about_nodes(const RunResult& result) const {
  using Wait = scenarios::Nemesis::Wait;
  std::vector<std::string> cautions;
  if (nemesis_->has_waited_in_vain(Wait::kRecovery))
    cautions.emplace_back(
        "the cluster did not recover between two faults; if it is only slow, raise RECOVER_WITHIN");
  if (nemesis_->has_waited_in_vain(Wait::kFailover) && file().knows_leader()) {
    cautions.emplace_back(
        "a fault held the leader up to its limit, and no node took over; raise "
        "FAILOVER_WITHIN, or set it to 0 if the leader never changes");
  }
  if (result.verdict == RunVerdict::kLiveness && !failure_ &&
      (stages_.awaits_nodes || !stages_.refusals.empty()))
    cautions.emplace_back(
        "if the server is only slow to recover, raise RECOVER_WITHIN, or quiet_ms in a scenario");
  std::ranges::move(cautions_about_absence(stages_, result.history, world_.scenario),
                    std::back_inserter(cautions));
  return cautions;
}

std::vector<std::string> ScriptRun::list_cautions(const checker::CheckOptions& options,
                                                  const RunResult& result) const {
  std::vector<std::string> cautions = cautions_about_nodes(result);
  if (tests() != nullptr) std::ranges::move(tests()->cautions(), std::back_inserter(cautions));
  if (were_faults_stopped_too_long()) {
    cautions.emplace_back(
        "requests to stop faults took more than --time and RECOVER_WITHIN together, so the "
        "remaining faults were left out");
  }
  for (const std::string& name : file().helpers())
    cautions.push_back("the script calls its function " + name +
                       "() itself, so plumbline does not");
  for (const auto& [kind, tally] : result.faults) {
    if (was_missed(result, kind) && tally.is_by_chance && phase_ > Phase::kFaults &&
        !is_occasional(world_.scenario, kind))
      cautions.push_back(missing_evidence(kind, world_.scenario));
  }
  if (auto unaccounted = describe_unaccounted(result.history)) cautions.push_back(*unaccounted);
  std::ranges::move(cautions_about_ending(stages_, options, result, world_.scenario),
                    std::back_inserter(cautions));
  const auto ends = std::ranges::count_if(result.history.operations, [](const auto& op) {
    return op.note().view().starts_with(ClientProcess::kHasEnded);
  });
  if (ends > 0) {
    cautions.push_back("clients have ended by themselves " +
                       checker::count_text(static_cast<std::uint64_t>(ends), "time") +
                       "; their logs are nodes/c*.log in the folder of the run");
  }
  return cautions;
}

}  // namespace plumbline::harness
