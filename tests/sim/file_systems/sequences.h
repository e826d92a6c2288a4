#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/file_systems/calls.h"
#include "tests/sim/file_systems/state.h"

namespace plumbline::oracle {

struct Sequence {
  Calls calls;
  // If not empty, the model must have this state, even if no real run of this test leaves it.
  State known = {};
  bool has_no_other = false;  // the model must have no other state
  State impossible = {};      // the model must not have this state
  bool must_show = false;     // a real run must leave `known`, which proves what the device does
};

// Patterns of real programs, with what a real file system has left of them.
std::vector<Sequence> known_sequences();

// Some synced files, and then a few calls that leave only a few sectors unsynced.
Calls generate_calls(std::uint64_t seed);
// The same with one sync that fails, after a write to its file.
Calls generate_failing_calls(std::uint64_t seed);

// Inserts some of what the kernel may do at any moment: a write-back, or a commit of the journal.
Calls add_kernel_calls(const Calls& calls, std::uint64_t seed);

}  // namespace plumbline::oracle
