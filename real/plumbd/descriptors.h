#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace plumbline::process {

// Takes all the file descriptors that the system allows, and returns how many of them clients may
// have. The node keeps the others, because it halts if it cannot open its next file.
std::uint64_t descriptors_for_clients();
// The limit of connections without --clients-max. `memory_mib` is --memory-mib-max.
std::uint64_t default_clients_max(std::optional<std::uint64_t> memory_mib);
// The number of threads without --connection-threads.
std::size_t default_connection_threads();
// How many tables one storage engine may keep open beside this many clients.
std::uint64_t descriptors_for_tables(std::uint64_t clients_max);

}  // namespace plumbline::process
