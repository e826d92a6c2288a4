#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <vector>

#include "scenarios/cli/exit_code.h"
#include "scenarios/system/systems.h"

namespace plumbline::cli {

using Suite = std::vector<scenarios::Scenario>;

// What the commands of one program share.
struct Program {
  const scenarios::Systems& systems;
  // The folder of suites, in the source tree. Command lines that name no scenario run one of them,
  // or, without it, the first system's own scenario.
  std::string suites;
  // What such a command line runs, for help texts.
  std::string by_default(const std::string& suite) const {
    return suites.empty() ? "the program's own scenario" : suites + "/" + suite;
  }
  Exit exit = Exit::kPassed;  // of the command that ran
  // For each store, the suites that `sim` and `replay --seed` use when no scenario is named.
  std::vector<std::vector<std::string>> store_suites;
  // Makes the scenarios that options stand for, or none if they name no subject. It gets the other
  // words of the command line: scenarios, or the arguments of a node.
  using MakeSuite = std::function<Result<Suite>(const std::vector<std::string>&)>;
  // Adds --bin, --server and their like to `sim`.
  std::function<MakeSuite(CLI::App& sim, const Program&)> add_subject_options = {};
  // What `sim` and `replay --seed` run without a scenario, for help texts.
  std::string simulated_by_default() const {
    return store_suites.empty() ? by_default("default") : "scenarios of all stores";
  }
};

// Runs the command that the arguments name, and returns the exit code of the program. Bad arguments
// are refused in one line, with the nearest known name.
int run(CLI::App& app, Program& program, int argc, char** argv);

// --format text|json
void add_format_option(CLI::App& command, std::string& format);
// --progress auto|bar|plain|none
void add_progress_option(CLI::App& command, std::string& progress);

// Makes the command a `sim --bin` with other options for the program. By default it runs one seed,
// and stops at the first failure. It reuses no result.
void make_front_of_sim(CLI::App& command, Program& program,
                       const std::function<Program::MakeSuite(CLI::App&)>& add_options);

// Gives the command the options of a campaign that checks all cases of the scenario's crash points.
void make_front_of_crash(CLI::App& command, Program& program, const Program::MakeSuite& make);

// Each adds one subcommand with its options.
void add_sim(CLI::App& app, Program& program);
void add_crash(CLI::App& app, Program& program);
void add_maelstrom(CLI::App& app, Program& program);
void add_replay(CLI::App& app, Program& program);
void add_shrink(CLI::App& app, Program& program);
void add_retest(CLI::App& app, Program& program);
void add_list(CLI::App& app, Program& program);
void add_why(CLI::App& app, Program& program);
void add_trace(CLI::App& app, Program& program);
void add_export(CLI::App& app, Program& program);
void add_merge(CLI::App& app, Program& program);
void add_report(CLI::App& app, Program& program);
void add_new(CLI::App& app, Program& program);
void add_check(CLI::App& app, Program& program);
void add_explain(CLI::App& app, Program& program);
void add_real(CLI::App& app, Program& program);
void add_model_check(CLI::App& app, Program& program);
void add_version(CLI::App& app, Program& program);
// Hidden: it measures the testbed, and works only in the plants build.
void add_plants(CLI::App& app, Program& program);
// Hidden: what a determinism check starts.
void add_rerun(CLI::App& app, Program& program);

}  // namespace plumbline::cli
