#pragma once

#include <cstddef>
#include <vector>

#include "reports/run/why.h"
#include "reports/story/contrast.h"

namespace plumbline::reports {

inline constexpr std::size_t kStoryLinesMax = 15;

// The chain of causes of a failed run, in the order of time. The last step is the verdict. Empty
// unless the trace of the run is complete.
std::vector<Why::Step> story_of(const RunFiles& run, const std::vector<Contrast>& contrasts);
// The same before any other run has been tried. It has the last faults, needed or not.
std::vector<Why::Step> first_story_of(const RunFiles& run);

}  // namespace plumbline::reports
