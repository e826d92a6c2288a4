#include <string>
#include <vector>

#include "nodes/base/nearest.h"
#include "real/command_line/manual.h"
#include "real/command_line/parse.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/help.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/system/preflight_progress.h"

namespace plumbline::cli {
namespace {

// CLI11 says which argument it does not know; we add the nearest that there is.
std::vector<std::string> known_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* command : app.get_subcommands({})) {
    if (!command->get_group().empty()) names.push_back(command->get_name());
  }
  for (const CLI::App* command : app.get_subcommands()) {
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
    }
    for (const std::string& name : known_names(*command)) names.push_back(name);
  }
  return names;
}

int refuse(const CLI::App& app, const CLI::ParseError& error, int argc, char** argv) {
  if (error.get_exit_code() == 0) return 0;  // --help
  std::string line = error.what();
  const bool has_word = argc > 1 && argv[1][0] != '-';
  if (app.get_subcommands().empty() && has_word) line = "unknown command " + std::string(argv[1]);
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (line.find(word) == std::string::npos) continue;
    const std::string nearest = nearest_name(word, known_names(app));
    if (!nearest.empty() && nearest != word) line += "; did you mean " + nearest + "?";
    break;
  }
  complain(line + "\nSee " + app.get_name() + " --help.");
  return static_cast<int>(Exit::kUsage);
}

Manual manual_of(const Program& program) {
  const std::string& name = program.systems.program();
  const bool has_suites = !program.suites.empty();
  const auto code = [](Exit exit) { return static_cast<int>(exit); };
  return {
      {{name + " sim --seeds 100", "simulates 100 clusters under faults, and checks each"},
       {name + " replay --seed 1 --until 2s",
        "repeats the beginning of a seed, and shows its events and nodes"},
       has_suites ? std::pair(name + " new my-service",
                              "writes a project that tests a service of your own")
                  : std::pair(name + " real", "runs the nodes as processes")},
      {{code(Exit::kPassed), "everything passed"},
       {code(Exit::kViolation),
        "violation, crash, failed assertion, or something that never ended"},
       {code(Exit::kUsage), "wrong usage or configuration, unreadable input"},
       {code(Exit::kInfrastructure),
        "the machine: disk full, a worker killed from outside, a missing shard"},
       {code(Exit::kIndeterminate), "indeterminate: too little happened, or a budget was spent"},
       {code(Exit::kNondeterminism), "nondeterminism"},
       {code(Exit::kNothingRan), "nothing ran, or the run does not fail"},
       {code(Exit::kNoAnswer), "retest has no answer, so git bisect skips the commit"},
       {code(Exit::kInterrupted), "interrupted; repeat the command to continue"}}};
}

}  // namespace

void add_format_option(CLI::App& command, std::string& format) {
  command.add_option("--format", format, "text or json")->check(CLI::IsMember({"text", "json"}));
}

void add_progress_option(CLI::App& command, std::string& progress) {
  command.add_option("--progress", progress, "auto, bar, plain or none")
      ->check(CLI::IsMember({"auto", "bar", "plain", "none"}))
      ->each([](const std::string& style) {
        if (style == "none") scenarios::PreflightProgress::show_on({});
      });
}

int run(CLI::App& app, Program& program, int argc, char** argv) {
  app.require_subcommand(1);
  app.set_version_flag("--version", app.get_name() + " " + scenarios::build_id(),
                       "Print the version and the build, and exit");
  add_manual_options(app, manual_of(program));
  add_help(app);
  if (argc == 1) {
    print_note("%s", first_steps(app, manual_of(program)).c_str());
    return static_cast<int>(Exit::kUsage);
  }
  if (const auto error = parse_arguments(app, argc, argv)) {
    return refuse(app, *error, argc, argv);
  }
  return static_cast<int>(program.exit);
}

}  // namespace plumbline::cli
