// No workload of ours derives from this released class, so this file keeps it compiling.

#include "scenarios/stores/partition/drawing_loop.h"

#include <concepts>

namespace plumbline::scenarios {

static_assert(std::derived_from<DrawingLoop, ClientLoop>);

}  // namespace plumbline::scenarios
