#pragma once

#include "nodes/base/bytes.h"

namespace plumbline::log {

// Frames that wait for space, with the same outcome: the bases come first, because they free
// space, and entries that they cover are left out. FORMAT.md has examples.
Bytes order_for_space(const Bytes& frames);

}  // namespace plumbline::log
