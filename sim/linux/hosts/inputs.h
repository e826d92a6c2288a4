#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace plumbline::hosts {

// inputs::hash_input() of each path. Simulated code may call it.
std::map<std::string, std::uint64_t> hash_inputs(const std::set<std::string>& paths);

}  // namespace plumbline::hosts
