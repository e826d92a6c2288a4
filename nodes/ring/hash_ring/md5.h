#pragma once

#include <array>

#include "nodes/base/bytes.h"

namespace plumbline::hash_ring {

// RFC 1321. It spreads keys over the ring, and protects nothing.
std::array<char, 16> md5(BytesView text);

}  // namespace plumbline::hash_ring
