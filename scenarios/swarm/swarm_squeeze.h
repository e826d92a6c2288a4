#pragma once

#include <cstdint>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

// Private to scenarios/campaign.
namespace plumbline::scenarios {

// A squeeze is three ordinary faults that use up the redundancy together:
//
//   a minority lags       |------------|
//   one node is harmed                |---|
//   the others are slow              |-------------|
//
// The nodes that answer first then have the least data, so a store that counts one copy too many
// loses a write. Independent faults seldom meet like this.
//
// Returns up to `faults_max` faults without ids, of the kinds that the swarm allows; in most seeds,
// none. A fault that may cost its node strikes one of `doomed`. REQUIRES: the ranges are fixed.
std::vector<Fault> draw_squeezes(const Scenario& scenario, const std::vector<std::uint32_t>& doomed,
                                 std::uint64_t faults_max, KeyedRandom& random);

}  // namespace plumbline::scenarios
