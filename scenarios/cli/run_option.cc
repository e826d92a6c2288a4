// The option `sim --run`, and the scenario that it stands for.

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "scenarios/cli/subject_options.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/command/command_system.h"

namespace plumbline::cli {
namespace {

using scenarios::Scenario;

constexpr std::int64_t kStepsPerSecond = 12'000;

Result<Suite> suite_of_command(const CLI::App& sim, const std::string& line) {
  std::int64_t seconds = scenarios::kCommandSubject.seconds;
  read_option(sim, "--time", seconds);
  Scenario scenario = commands::command_scenario("run", line, seconds);
  std::vector<std::string> faults = {"preempt"};
  read_option(sim, "--faults", faults);
  if (faults == std::vector<std::string>{"none"}) return std::vector{scenario};
  if (faults != std::vector<std::string>{"preempt"})
    return Error{Errc::kInvalid,
                 "--faults: --run takes only preempt or none; for its files, use plumbline crash"};
  scenario.faults = {{.id = 1,
                      .kind = scenarios::FaultKind::kPreempt,
                      .duration = plumbline::seconds(seconds),
                      .amount = kStepsPerSecond}};
  return std::vector{scenario};
}

}  // namespace

CLI::Validator is_shell_line() {
  const auto find_problem = [](std::string line) -> std::string {
    std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
    if (line.find_first_not_of(' ') == std::string::npos) return "is empty; give a shell command";
    if (for_terminal(line) == line) return {};
    return for_terminal(line) + " is not printable UTF-8; put the command into a script";
  };
  return {find_problem, ""};
}

Program::MakeSuite add_run_option(CLI::App& sim) {
  const auto line = std::make_shared<std::string>();
  sim.add_option("--run", *line,
                 "shell command of a test program, which runs under seeded schedules of its "
                 "threads, and fails by its exit status")
      ->check(is_shell_line())
      ->excludes("--bin", "--server", "--launch", "--plant", "SCENARIO");
  return [&sim, line](const auto&) { return suite_of_command(sim, *line); };
}

}  // namespace plumbline::cli
