#pragma once

#include <cstdint>
#include <string>
#include <vector>

// What the simulator and a supervisor exchange about the fault `preempt`.
namespace plumbline::sim {

// It holds for one start of one node, until the next order.
struct PreemptionOrder {
  std::uint64_t seed = 0;
  std::int64_t steps_per_second = 0;       // of simulated time; 0 ends the fault
  std::vector<std::uint32_t> spared = {};  // the ids of preemptions that an override has removed
  // For a program that runs to an end, perhaps in no simulated time: its calls add to the budget.
  bool earns_by_calls = false;
  bool names_places = false;  // fills Preemption::function, which is slow
};

// A thread has lost its processor before the instruction at `place`.
struct Preemption {
  std::uint32_t id = 0;  // the same in runs that have other operations or other preemptions
  int thread = 0;
  std::int64_t hold_ns = 0;   // with 0, it has only let another thread go first
  std::string place = {};     // "libc.so.6+0x88e4c", or only the address of generated code
  std::string function = {};  // see symbols::Place
};

}  // namespace plumbline::sim
