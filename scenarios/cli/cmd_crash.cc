// plumbline crash: checks the disks that a loss of power could leave at each point of a program.

#include <memory>
#include <string>

#include "scenarios/cli/commands.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/subject_options.h"
#include "scenarios/spec/subject.h"
#include "scenarios/subjects/command/command_system.h"

namespace plumbline::cli {
namespace {

struct CrashArguments {
  std::string setup;
  std::string run;
  std::string check;
  std::string file_system = "linux";
  bool fails_calls = false;
  std::int64_t seconds = scenarios::kCommandSubject.seconds;
};

Result<Suite> suite_of_crash(const CrashArguments& given) {
  if (given.run.empty() || given.check.empty()) {
    return Error{Errc::kInvalid, std::string(given.run.empty() ? "--run" : "--check") +
                                     " is required; give --run with --check, or --server"};
  }
  scenarios::Scenario scenario = commands::command_scenario("crash", given.run, given.seconds);
  scenarios::ServerSpec& spec = *scenario.program->server;
  spec.setup = given.setup;
  spec.check = given.check;
  spec.crash = {.fails_calls = given.fails_calls};
  if (given.file_system == "posix") scenario.disk.file_system = scenarios::FileSystem::kPosix;
  return Suite{scenario};
}

}  // namespace

void add_crash(CLI::App& app, Program& program) {
  const auto given = std::make_shared<CrashArguments>();
  CLI::App* const command = app.add_subcommand(
      "crash", "Check each disk that a loss of power could leave while a program writes files");
  command->add_option("--run", given->run, "shell command that writes files, in $DATA or here")
      ->check(is_shell_line());
  command
      ->add_option("--check", given->check,
                   "shell command that recovers and judges the files; it reads what --run had "
                   "printed, and fails by its exit status")
      ->check(is_shell_line());
  command->add_option("--setup", given->setup, "shell command that runs first, and is not crashed")
      ->check(is_shell_line());
  command->add_flag("--fail-calls", given->fails_calls,
                    "let each write or sync fail in turn, instead of cutting the power");
  command
      ->add_option("--file-system", given->file_system,
                   "what a loss of power may leave: what ext4 or XFS can, or all that POSIX allows")
      ->check(CLI::IsMember({"linux", "posix"}))
      ->capture_default_str();
  command
      ->add_option(all_names_of("--time"), given->seconds,
                   "simulated seconds for which the clients of --server work (1 if not given); "
                   "without --server, those after which a command counts as hung")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  const auto of_server = add_crashed_server_options(*command);
  command->get_option("--server")->excludes("--run", "--check", "--setup");
  make_front_of_crash(*command, program, [=](const auto& words) -> Result<Suite> {
    if (command->count("--server") == 0) return suite_of_crash(*given);
    if (!given->fails_calls) return of_server(words);
    return Error{Errc::kInvalid,
                 "--fail-calls is not possible with --server; use sim --server --faults "
                 "disk-write-error,disk-sync-error,disk-full,power-loss"};
  });
}

}  // namespace plumbline::cli
