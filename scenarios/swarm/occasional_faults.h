#pragma once

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// A server gets few seeds, so independent draws would often leave a kind out. Instead each round of
// five seeds, from seed 1 on, has it in exactly two.
bool is_occasionally_on(FaultKind kind, std::uint64_t seed);

// Whether the seed never shares the boot of the preflight. That is one of each eight: 4, 11, 18,
// and so on. Its place among the eight moves, so that each shard and each scenario gets its part.
inline bool boots_anew(std::uint64_t seed) { return (seed + seed / 8) % 8 == 4; }

// Appends some of the server's occasional faults to the paced ones, all for one node, and lets the
// scenario grow for them. A run need not have an effect of them.
//
// An error of a disk shows only in what comes after it. So a loss of power follows the errors, in
// some seeds after a kill. A disk that was full is then full once more, as the last fault, because
// any restart would hide a server that never writes again.
//
// A slow disk ends in a loss of power. It widens the time between a write and its sync, and lets
// further requests arrive meanwhile.
//
// It leaves `preempt` to preempting_seeds.h.
//
// REQUIRES: the scenario is drawn, and its server has a pacing.
void add_occasional_faults(Scenario& drawn, KeyedRandom& random);

// Adds faults of the kind `crash-at-call` that wait beside the others for a rare call: in the first
// start, in a recovery, and while a node serves. Some seeds get them if the kind is occasional, and
// all seeds if the paced faults have it. Those then take any call. An occasional crash in the first
// start comes if boots_anew(). REQUIRES: the same.
void add_crashes_at_calls(Scenario& drawn, KeyedRandom& random);

}  // namespace plumbline::scenarios
