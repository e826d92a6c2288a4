#include "scenarios/cli/commands.h"
#include "scenarios/controller/controller_system.h"
#include "scenarios/map/map_system.h"
#include "scenarios/mvcc/mvcc_system.h"
#include "scenarios/partition/partition_system.h"
#include "scenarios/ring/ring_system.h"

int main(int argc, char** argv) {
  using namespace plumbline::cli;
  const plumbline::scenarios::Systems systems(
      "plumbline", {plumbline::scenarios::map_system(), plumbline::scenarios::mvcc_system(),
                    plumbline::scenarios::controller_system(), plumbline::scenarios::ring_system(),
                    plumbline::scenarios::partition_system()});
  Program program{.systems = systems, .suites = "scenarios/suites"};
  CLI::App app{"Tests the Plumbline store: simulates clusters with faults and checks the results.",
               "plumbline"};
  for (const auto add : {add_sim, add_replay, add_shrink, add_why, add_trace, add_merge, add_report,
                         add_new, add_check, add_explain, add_real, add_plants, add_model_check,
                         add_doctor, add_version, add_rerun}) {
    add(app, program);
  }
  return run(app, program, argc, argv);
}
