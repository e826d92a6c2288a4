#include <string>
#include <utility>
#include <vector>

#include "nodes/base/quick_build.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/doctor.h"
#include "scenarios/cli/subject_options.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/stores/controller/controller_system.h"
#include "scenarios/stores/etcd/mvcc_system.h"
#include "scenarios/stores/map/map_system.h"
#include "scenarios/stores/partition/partition_system.h"
#include "scenarios/stores/procedures/system.h"
#include "scenarios/stores/repairs/system.h"
#include "scenarios/stores/ring/ring_system.h"
#include "scenarios/subjects/command/command_system.h"
#include "scenarios/subjects/maelstrom/child.h"
#include "scenarios/subjects/maelstrom/program_system.h"
#include "scenarios/subjects/script/simulated/server_system.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/linux/supervisor/supervisor.h"

int main(int argc, char** argv) {
  using namespace plumbline::cli;
  using namespace plumbline::scenarios;
  if (argc > 2 && argv[1] == plumbline::programs::kSuperviseCommand)
    return plumbline::supervisor::supervise({argv + 2, argv + argc});
  if (argc > 1 && argv[1] == plumbline::supervisor::kSuperviseHostsCommand)
    return plumbline::supervisor::supervise_hosts();
  // The standard error of `rerun` becomes part of a verdict.
  if (argc > 1 && std::string(argv[1]) != "rerun") {
    if (plumbline::kIsQuickBuild) print_note("note: %s\n", plumbline::kQuickBuildNote);
    show_slow_preflights();
  }
  // Each store, with the suites that test it when the command line names none.
  const std::vector<std::pair<System, std::vector<std::string>>> stores = {
      {map_system(), {"default"}},
      {mvcc_system(), {"mvcc", "mvcc-auth", "mvcc-lock", "mvcc-members"}},
      {controller_system(), {"controller"}},
      {ring_system(), {"ring", "ring-delete", "ring-membership"}},
      {partition_system(), {"partition-data", "partition-lifecycle", "partition-txn"}},
  };
  std::vector<System> all;
  std::vector<std::vector<std::string>> store_suites;
  for (const auto& [system, suites] : stores) {
    System whole = plumbline::repairs::with_repairs(plumbline::procedures::with_procedures(system));
    all.push_back(plumbline::servers::with_servers(std::move(whole)));
    store_suites.push_back(suites);
  }
  all.push_back(plumbline::programs::program_system());
  all.push_back(plumbline::servers::script_system());
  all.push_back(plumbline::commands::command_system());
  const Systems systems("plumbline", std::move(all));
  Program program{.systems = systems, .suites = "scenarios/suites", .store_suites = store_suites};
  const auto add_full_doctor = +[](CLI::App& app, Program& self) {
    add_doctor(app, self, [] {
      auto needs = plumbline::supervisor::probe_machine();
      for (const auto& need : plumbline::supervisor::probe_options()) needs.push_back(need);
      needs.push_back(plumbline::hosts::probe_hosts());
      return needs;
    });
  };
  program.add_subject_options = add_subject_options;
  CLI::App app{"Tests your programs, or its own stores, in a simulator with seeded faults.",
               "plumbline"};
  for (const auto add :
       {add_sim,         add_crash,   add_replay, add_shrink,    add_why,    add_retest,
        add_list,        add_trace,   add_export, add_merge,     add_report, add_new,
        add_check,       add_explain, add_real,   add_maelstrom, add_plants, add_model_check,
        add_full_doctor, add_version, add_rerun}) {
    add(app, program);
  }
  return run(app, program, argc, argv);
}
