#include "scenarios/testbed/testbed.h"

#include <string_view>

#include "scenarios/cli/commands.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/processes/node_process.h"
#include "scenarios/system/own_system.h"

namespace plumbline::testbed {

std::vector<NodeId> first_members(const NodeContext& context) {
  std::vector<NodeId> members;
  if (context.joins) return members;
  for (std::uint32_t n = 1; n <= context.scenario.cluster.nodes.low; ++n) members.emplace_back(n);
  return members;
}

int run(int argc, char** argv, const System& system) {
  if (const auto mistake = scenarios::mistake_in(system)) {
    cli::complain("System::" + *mistake);
    return static_cast<int>(cli::Exit::kUsage);
  }
  const scenarios::Systems systems(argv[0], {system});
  if (argc > 1 && std::string_view(argv[1]) == harness::kNodeCommand) {
    return harness::run_node(systems, {argv + 2, argv + argc});
  }
  cli::Program program{.systems = systems};
  CLI::App app{"Tests " + system.name + " in a simulator and as real processes.", system.name};
  for (const auto add :
       {cli::add_sim, cli::add_replay, cli::add_shrink, cli::add_why, cli::add_retest,
        cli::add_list, cli::add_explain, cli::add_trace, cli::add_merge, cli::add_report,
        cli::add_check, cli::add_real, cli::add_rerun}) {
    add(app, program);
  }
  return cli::run(app, program, argc, argv);
}

}  // namespace plumbline::testbed
