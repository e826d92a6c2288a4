#include "scenarios/testbed/testbed.h"

#include <string_view>

#include "real/harness/node_process.h"
#include "scenarios/cli/commands.h"

namespace plumbline::testbed {

int run(int argc, char** argv, const System& system) {
  const scenarios::Systems systems(argv[0], {system});
  if (argc > 1 && std::string_view(argv[1]) == harness::kNodeCommand) {
    return harness::run_node(systems, {argv + 2, argv + argc});
  }
  cli::Program program{.systems = systems};
  CLI::App app{"Tests " + system.name + " in a simulator and as real processes.", system.name};
  for (const auto add :
       {cli::add_sim, cli::add_replay, cli::add_shrink, cli::add_why, cli::add_trace,
        cli::add_merge, cli::add_report, cli::add_check, cli::add_real, cli::add_rerun}) {
    add(app, program);
  }
  return cli::run(app, program, argc, argv);
}

}  // namespace plumbline::testbed
