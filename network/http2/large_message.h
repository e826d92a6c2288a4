#pragma once

#include "nodes/base/why.h"

namespace plumbline::http2 {

// The reason for refusing a message beyond the limit of its session.
inline constexpr Why kLargeMessage{"the values were long"};

}  // namespace plumbline::http2
