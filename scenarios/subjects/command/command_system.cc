#include "scenarios/subjects/command/command_system.h"

#include <filesystem>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include "scenarios/run/preflight.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/command/command_cluster.h"
#include "scenarios/subjects/common/named_variables.h"
#include "scenarios/subjects/common/settle.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::commands {
namespace {

using scenarios::Scenario;

// "/path: what", or empty.
std::string problem_of_command(const Scenario& scenario) {
  if (!scenario.subject().has_hosts || scenario.program->command.size() != 1)
    return "/program: needs the member \"server\", and a command of one line for the shell";
  const scenarios::ServerSpec& spec = *scenario.program->server;
  if (spec.crash.has_value() == spec.check.empty())
    return "/program/server: has only one of \"check\" and \"crash\"; give both or neither";
  if (spec.crash && spec.crash->points.size() > 2)
    return "/program/server/crash/points: has more than two";
  if (scenario.cluster.nodes != 1) return "/cluster/nodes: must be 1";
  if (scenario.mode == scenarios::Mode::kSafety || scenario.strict || scenario.reload)
    return "/mode, /strict and /reload: are not possible with a plain command";
  return {};
}

// Prepares each command once.
class Commands {
 public:
  struct Entry {
    std::shared_ptr<PreparedCommand> command;
    Status works;
  };

  const Entry& of(const Scenario& scenario) {
    const scenarios::ProgramSpec& program = *scenario.program;
    const auto [found, is_new] =
        known_.try_emplace({{program.command.front(), program.server->setup, program.server->check,
                             program.folder, program.shown_as},
                            program.variables,
                            scenario.duration_ms,
                            scenario.disk.file_system});
    if (is_new) {
      found->second.command = std::make_shared<PreparedCommand>(scenario);
      found->second.works = found->second.command->run_preflight();
    }
    return found->second;
  }

  Status complete(Scenario& scenario, std::string_view origin) {
    if (const std::string problem = problem_of_command(scenario); !problem.empty())
      return Error{Errc::kInvalid, std::string(origin) + ": " + problem};
    scenarios::ProgramSpec& program = *scenario.program;
    program.machine_lacks = programs::lacks_of_machine(program);
    bool has_failed_run = false;
    const auto try_command = [this, scenario,
                              &has_failed_run](scenarios::ProgramSpec& candidate) mutable {
      const scenarios::ServerSpec& spec = *candidate.server;
      programs::add_variables_named_in(candidate, "HOST_FOLDERS " + candidate.command.front() +
                                                      " " + spec.setup + " " + spec.check);
      // The files that the command has read may name further variables.
      for (;;) {
        scenario.program = candidate;
        const Entry& entry = of(scenario);
        has_failed_run = entry.command->failed_errand().has_value();
        programs::Trial trial{has_failed_run && is_preflight(scenario) ? Status() : entry.works,
                              inputs::named_from(candidate.folder, entry.command->inputs())};
        if (!programs::add_named_variables(candidate, trial.inputs)) return trial;
      }
    };
    if (Status works = programs::settle_program(scenario, origin, try_command); !works) {
      if (has_failed_run) scenario = as_preflight(scenario);
      return works;
    }
    programs::note_lacks_of_machine(program);
    if (scenario.has_crash_points() && program.server->crash->is_drawn() && of(scenario).works)
      of(scenario).command->find_saved_case(*program.server->crash);
    return {};
  }

 private:
  using Words = std::vector<std::string>;
  std::map<std::tuple<Words, Words, std::int64_t, std::optional<scenarios::FileSystem>>, Entry>
      known_;
};

}  // namespace

scenarios::System command_system() {
  const auto commands = std::make_shared<Commands>();
  scenarios::System system{.name = scenarios::kCommandSubject.system};
  system.description = "a plain command, without clients: crash --run and sim --run";
  system.prepare_program = std::bind_front(&Commands::complete, commands);
  system.make_cluster = [commands](const scenarios::System& self, const Scenario& scenario,
                                   sim::Options options) -> std::unique_ptr<scenarios::SimCluster> {
    return std::make_unique<CommandCluster>(self, scenario, std::move(options),
                                            commands->of(scenario).command);
  };
  system.draw_crash = [commands](const Scenario& scenario, std::uint64_t seed) {
    return commands->of(scenario).command->draw(seed, scenario.program->server->crash->fails_calls);
  };
  return system;
}

Scenario command_scenario(std::string name, const std::string& line, std::int64_t seconds) {
  std::error_code error;
  Scenario scenario{.name = std::move(name), .system = scenarios::kCommandSubject.system};
  scenario.duration_ms = seconds * 1'000;
  scenario.quiet_ms = 0;
  scenario.cluster.nodes = 1;
  scenario.clock = {0, 0};
  scenario.program = {.command = {line}, .folder = std::filesystem::current_path(error)};
  scenario.program->server.emplace();
  return scenario;
}

}  // namespace plumbline::commands
