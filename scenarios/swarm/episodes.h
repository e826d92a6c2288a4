#pragma once

#include <cstdint>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Lengths and intervals with which so many kinds fit into the time for faults. No fault waits.
Pacing default_pacing(const Scenario& scenario, std::size_t kinds);

// Lets the swarm draw faults for a server whose timeouts are unknown, and for a campaign of few
// seeds: each kind occurs in each run, with a strength that is felt. The scenario grows if they
// need more time.
//
// Of `kinds`, only `kind` and `only` count. A fault takes at most a minority, unless its kind is
// about all nodes. REQUIRES: the scenario is drawn, and has enough nodes for each kind.
Scenario with_paced_faults(Scenario scenario, const std::vector<Fault>& kinds, const Pacing& pacing,
                           bool knows_leader, std::uint64_t seed);

// draw() of swarm.h for a simulated server, at its pacing if it has one. Some faults strike at a
// sync or a rename. The run shares the boot of the preflight if it may, unless boots_anew().
Scenario draw_for_server(const Scenario& scenario, KeyedRandom& random);

}  // namespace plumbline::scenarios
