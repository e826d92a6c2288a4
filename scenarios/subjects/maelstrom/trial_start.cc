#include "scenarios/subjects/maelstrom/trial_start.h"

#include <filesystem>
#include <map>
#include <tuple>
#include <utility>

#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/common/failures/remarks.h"
#include "scenarios/subjects/common/named_variables.h"
#include "scenarios/subjects/maelstrom/child.h"
#include "scenarios/subjects/maelstrom/command.h"
#include "scenarios/subjects/maelstrom/failure.h"
#include "scenarios/subjects/maelstrom/fingerprint.h"
#include "scenarios/subjects/maelstrom/process_tree.h"
#include "scenarios/subjects/maelstrom/setup.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::programs {
namespace {

constexpr Duration kFirstMessageWithin = seconds(10);
constexpr Duration kTrialWallTime = seconds(1'700'000'000);

Error trial_error(const Stopped& stopped, const std::string& log, const Remarks& remarks) {
  const Failure failure = failure_of("the node", stopped, log);
  std::string text = failure.sentence + paragraph_of(failure.stacks);
  const std::string output = last_lines_of(log);
  if (!output.empty()) text += "\nits last output:\n" + output.substr(0, output.size() - 1);
  return {Errc::kInvalid, remarks.explain(text)};
}

Status await_first_message(Child& child, const scenarios::Scenario& scenario,
                           std::set<std::string>& paths) {
  std::string message = line_of(setup_requests(scenario, 1).front());
  Json members = {
      {"id", 0}, {"lockstep", kLockstepVersion}, {"seed", 1}, {"start", 1}, {"boot", 1}};
  if (is_timed(*scenario.program)) members["timed"] = true;
  std::string log;
  Remarks remarks;
  for (std::int64_t now = seconds(1).ns;; message.clear(), members.clear()) {
    members.update({{"now_ns", now}, {"wall_ns", kTrialWallTime.ns + now}});
    const Step step = child.step(step_line(message, members));
    append_log(log, remarks.take_from("the node", step.log));
    paths.insert(step.inputs().begin(), step.inputs().end());
    if (step.stopped) return trial_error(*step.stopped, log, remarks);
    if (!step.messages.empty()) return {};
    now = std::max(now + (is_timed(*scenario.program) ? microseconds(50) : milliseconds(1)).ns,
                   step.done.wake_ns.value_or(INT64_MAX));
    if (now > (seconds(1) + kFirstMessageWithin).ns)
      return trial_error({.kind = "protocol",
                          .text = "does not answer init; " + explain_silence(step.done),
                          .stacks = child.take_stacks()},
                         log, remarks);
  }
}

Status check_machine(const scenarios::ProgramSpec& program) {
  if (program.lockstep) {
    if (inputs::can_make_files_read_only()) return {};
    return Error{Errc::kInvalid, std::string("this machine lacks a read-only view of the files, "
                                             "so one seed could change the next; ") +
                                     supervisor::kRemedyForReadOnly};
  }
  for (const supervisor::MachineNeed& need : supervisor::probe_machine()) {
    if (need.is_essential && !need.is_met) return Error{Errc::kInvalid, lacks_of_machine(program)};
  }
  note_lacks_of_machine(program);
  return {};
}

Trial start_once(const scenarios::Scenario& scenario) {
  const scenarios::ProgramSpec& program = *scenario.program;
  using Words = std::vector<std::string>;
  static std::map<std::tuple<Words, Words, std::string, std::string, bool>, Trial> tried;
  const auto [entry, is_new] = tried.try_emplace(
      {program.command, program.variables, program.folder, program.shown_as, program.lockstep});
  Trial& trial = entry->second;
  if (!is_new) return trial;
  trial.works = check_command(program);
  if (trial.works) trial.works = check_machine(program);
  if (!trial.works) return trial;
  Child child(program);
  trial.has_run = true;
  std::set<std::string> paths;
  trial.works = await_first_message(child, scenario, paths);
  if (program.lockstep) {
    paths = files_of_tree(child.id(), /*with_root=*/true);
    for (const std::string& word : program.command)
      paths.insert((std::filesystem::path(program.folder) / word).lexically_normal());
  }
  trial.inputs = inputs_at(program, paths);
  trial.inputs.merge(settings_of(scenario));
  return trial;
}

}  // namespace

Trial try_node(scenarios::Scenario scenario, scenarios::ProgramSpec& program) {
  for (;;) {
    scenario.program = program;
    Trial trial = start_once(scenario);
    if (!add_named_variables(program, trial.inputs)) return trial;
  }
}

}  // namespace plumbline::programs
