#include "scenarios/map/map_system.h"

#include <memory>
#include <utility>

#include "nodes/map/node.h"
#include "scenarios/map/workloads.h"
#include "scenarios/raft/operator_workload.h"
#include "scenarios/raft/replica_system.h"

namespace plumbline::scenarios {

System map_system() {
  System map =
      replica_system("map", [](const Scenario&, World& world, replica::ReplicaOptions options) {
        return std::make_unique<map::Node>(world, std::move(options));
      });
  map.workloads = {
      {"register", "reads, writes and compare-and-swaps of unique values on a few keys",
       make_register_client},
      {"append-session",
       "appends of unique tokens; clients retry them in a session, and keep it when they restart",
       make_append_session_client},
      operator_workload(),
  };
  map.options.push_back(upgrade_option());
  return map;
}

}  // namespace plumbline::scenarios
