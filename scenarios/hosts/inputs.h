#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace plumbline::hosts {

// Hashes the bytes of each file and the names in each folder. Leaves out paths that are neither.
std::map<std::string, std::uint64_t> hash_inputs(const std::set<std::string>& paths);

}  // namespace plumbline::hosts
