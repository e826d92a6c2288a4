// The part of ServerCluster that lets seeds share the boot of the preflight.
//
// Such a run has the preflight's seed and settings until its servers are ready, and its own from
// then on. So its hosts get the preflight's requests up to there, and it can begin at that
// snapshot. The run is the same if there is none.

#include "scenarios/run/preflight.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kBootEnds{"run.boot_ends",
                                "the boot of the preflight ends; the seed decides from here on"};

}  // namespace

void ServerCluster::begin_shared_boot() {
  is_in_shared_boot_ = true;
  simulation().take_settings(scenarios::sim_options({}));
  random().continue_with(kSeedOfPreflight);
}

void ServerCluster::park_boot() {
  if (is_in_shared_boot_ || is_preflight(scenario())) commands_->hosts().park();
}

void ServerCluster::end_boot() {
  park_boot();
  // Each crash point starts the same clients. In a saved run without this field, they start anew.
  if (is_in_shared_boot_ || (crash_run_ && scenario().on_hosts().poll_interval_ms))
    commands_->park_runtimes();
  if (!std::exchange(is_in_shared_boot_, false)) return;
  simulation().tell(kBootEnds);
  simulation().take_settings(scenarios::sim_options({.scenario = scenario()}));
  random().continue_with(random().seed());
  commands_->hosts().reseed();
  start_generator();
}

void ServerCluster::start_generator() {
  if (const auto& first = scenario().workloads.front(); first.kind == harness::kOwnWorkload)
    script_clients_.own_calls = script_->generate(first, random().seed());
}

}  // namespace plumbline::servers
