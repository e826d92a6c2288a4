#include "scenarios/cli/run_option.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "scenarios/commands/command_system.h"

namespace plumbline::cli {
namespace {

using scenarios::Scenario;

constexpr std::int64_t kStepsPerSecond = 12'000;

Result<std::vector<Scenario>> suite_of(const CLI::App& sim, const std::string& line) {
  for (const std::string name : {"--workload", "--nodes", "--rate", "--clients", "--keys",
                                 "--level", "--fault-interval", "--file-system"}) {
    if (sim.count(name) > 0)
      return Error{Errc::kInvalid, name + " has no meaning with --run; remove it"};
  }
  std::int64_t seconds = kCommandSeconds;
  if (sim.count("--time") > 0) sim.get_option("--time")->results(seconds);
  Scenario scenario = commands::command_scenario("run", line, seconds);
  std::vector<std::string> faults = {"preempt"};
  if (sim.count("--faults") > 0) sim.get_option("--faults")->results(faults);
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
    std::ranges::replace_if(
        line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
    if (line.find_first_not_of(' ') == std::string::npos) return "is empty; give a shell command";
    if (for_terminal(line) == line) return {};
    return for_terminal(line) + " is not printable UTF-8; put the command into a script";
  };
  return {find_problem, ""};
}

Program::MakeSuite add_run_option(CLI::App& sim, Program::MakeSuite others) {
  const auto line = std::make_shared<std::string>();
  sim.add_option("--run", *line,
                 "shell command of a test program, which runs under seeded schedules of its "
                 "threads, and fails by its exit status")
      ->check(is_shell_line())
      ->excludes("--bin", "--server", "--launch", "--plant", "SCENARIO");
  return [&sim, line, others = std::move(others)](const std::vector<std::string>& paths) {
    return line->empty() ? others(paths) : suite_of(sim, *line);
  };
}

}  // namespace plumbline::cli
