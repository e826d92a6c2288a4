#pragma once

#include <cstdint>

namespace plumbline::process {

// Takes all the file descriptors that the system allows, and returns how many of them clients may
// have. The node keeps the others, because it halts if it cannot open its next file.
std::uint64_t descriptors_for_clients();
// How many tables one storage engine may keep open beside this many clients.
std::uint64_t descriptors_for_tables(std::uint64_t clients_max);

}  // namespace plumbline::process
