#pragma once

#include <cstddef>
#include <vector>

#include "reports/story/contrast.h"

namespace plumbline::reports {

// The evidence that a moment took part in a failure. Each number is between 0 and 1.
struct Suspect {
  bool precedes = false;  // it happened before the failure; otherwise nothing else is set
  std::vector<Deed> deeds;
  // Each weight is scaled by how unusual the behaviour is.
  std::vector<Behaviour> behaviours;
  // For each deed: how specific the things are that both it and the verdict name.
  std::vector<double> mentions;
  double closeness = 0;       // to the failure, along happens-before
  bool differs = false;       // some contrast lacks this moment
  bool is_named = false;      // its node is one that the verdict names, or that showed the failure
  bool serves_proof = false;  // it gets the request of an operation of the proof, or replies to it
};

// The moments in which the failure shows: the event that broke an invariant or died, or the answers
// to the operations that prove it. Empty for a run in which something failed to happen.
std::vector<std::size_t> symptoms_of(const RunFiles& run, const std::vector<Moment>& moments);

// One for each moment.
std::vector<Suspect> weigh_moments(const RunFiles& run, const std::vector<Moment>& moments,
                                   const std::vector<std::size_t>& symptoms,
                                   const std::vector<Contrast>& contrasts);

}  // namespace plumbline::reports
