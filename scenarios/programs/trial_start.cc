#include "scenarios/programs/trial_start.h"

#include <cstdio>
#include <map>
#include <tuple>

#include "scenarios/programs/child.h"
#include "scenarios/programs/command.h"
#include "scenarios/programs/failure.h"
#include "scenarios/programs/fingerprint.h"
#include "scenarios/programs/process_tree.h"
#include "scenarios/programs/setup.h"
#include "scenarios/programs/supervisor/machine_probe.h"

namespace plumbline::programs {
namespace {

constexpr Duration kFirstMessageWithin = seconds(10);
constexpr Duration kTrialWallTime = seconds(1'700'000'000);

Error trial_error(const Stopped& stopped, const std::string& log) {
  std::string text = failure_of("the node", stopped, log).sentence;
  const std::string output = last_lines_of(log);
  if (!output.empty()) text += "\nits last output:\n" + output.substr(0, output.size() - 1);
  return {Errc::kInvalid, text};
}

Status await_first_message(Child& child, const scenarios::Scenario& scenario) {
  std::string message = line_of(setup_requests(scenario, 1).front());
  Json members = {{"id", 0}, {"lockstep", kLockstepVersion}, {"seed", 1}, {"start", 1}};
  if (is_timed(*scenario.program)) members["timed"] = true;
  std::string log;
  for (std::int64_t now = seconds(1).ns;; message.clear(), members.clear()) {
    members.update({{"now_ns", now}, {"wall_ns", kTrialWallTime.ns + now}});
    const Step step = child.step(step_line(message, members));
    append_log(log, step.log);
    if (step.stopped) return trial_error(*step.stopped, log);
    if (!step.messages.empty()) return {};
    now = std::max(now + (is_timed(*scenario.program) ? microseconds(50) : milliseconds(1)).ns,
                   step.done.wake_ns.value_or(INT64_MAX));
    if (now > (seconds(1) + kFirstMessageWithin).ns)
      return trial_error({"protocol", "does not answer init; " + explain_silence(step.done)}, log);
  }
}

Status check_machine(const scenarios::ProgramSpec& program) {
  const std::string lacks = lacks_of_machine(program);
  if (lacks.empty()) return {};
  for (const MachineNeed& need : probe_machine()) {
    if (need.is_essential && !need.is_met) return Error{Errc::kInvalid, lacks};
  }
  std::fprintf(stderr, "note: some programs do not repeat here, because %s\n", lacks.c_str());
  return {};
}

}  // namespace

std::string lacks_of_machine(const scenarios::ProgramSpec& program) {
  if (program.lockstep) return {};
  std::string text;
  for (const MachineNeed& need : probe_machine()) {
    if (need.is_met) continue;
    text += (text.empty() ? "this machine lacks " : ". It also lacks ") + need.name + "; " +
            need.remedy;
  }
  return text;
}

Result<std::string> try_program(const scenarios::Scenario& scenario) {
  const scenarios::ProgramSpec& program = *scenario.program;
  static std::map<std::tuple<std::vector<std::string>, std::string, bool>, std::string> tried;
  std::string& fingerprint = tried[{program.command, program.folder, program.lockstep}];
  if (!fingerprint.empty()) return fingerprint;
  if (const Status fits = check_command(program); !fits) return fits.error();
  if (const Status able = check_machine(program); !able) return able.error();
  Child child(program);
  if (const Status runs = await_first_message(child, scenario); !runs) return runs.error();
  std::set<std::string> files = files_of_tree(child.id(), program.lockstep);
  for (const std::string& word : program.command)
    files.insert(std::filesystem::path(program.folder) / word);
  // As in `python3 -m node`, the command may not name the sources.
  if (program.command.front().find('/') == std::string::npos) files.insert(program.folder);
  return fingerprint = fingerprint_of(files);
}

}  // namespace plumbline::programs
