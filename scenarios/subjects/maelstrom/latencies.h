#pragma once

#include <map>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "nodes/base/time.h"

namespace plumbline::programs {

// Of the operations that succeeded, by function. A set also has "stable": for each element, the
// time from the answer to its add until the call of the last read that lacks it.
std::map<std::string, std::vector<Duration>> latencies_of(const checker::History& history);

}  // namespace plumbline::programs
