#pragma once

#include <cstdint>

namespace plumbline::process {

// Takes all the file descriptors that the system allows, and returns how many of them clients may
// have. The node keeps the others, because it halts if it cannot open its next file.
std::uint64_t descriptors_for_clients();

}  // namespace plumbline::process
