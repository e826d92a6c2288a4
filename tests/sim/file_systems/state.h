#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "sim/disk/disk_state.h"

namespace plumbline::oracle {

// The names, kinds, modes, hard links and bytes of a folder as text. For example, in
// "a 644 0:a 100:0 200; b =a; d/ 755", the file a has the letter a from offset 0, zeros from offset
// 100, and 200 bytes. Its other name is b.
using State = std::string;

State state_of(const std::filesystem::path& folder);
State state_of(const sim::DiskState& disk, const std::string& folder);

// The one with the fewest different words. REQUIRES: !states.empty().
State nearest_to(const State& state, const std::set<State>& states);

}  // namespace plumbline::oracle
