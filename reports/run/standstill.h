#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "reports/run/run_files.h"

// What the page of a liveness failure begins with: who is stuck, since when, and what goes on.
namespace plumbline::reports {

struct LastProgress {
  std::int64_t at_ns = 0;
  std::string deed;  // "put(k, 7) of c2 was the last operation to succeed"
};
// REQUIRES: the run has stalls.
LastProgress find_last_progress(const RunFiles& run);
// Without the last faults and the clients, only what the nodes do by themselves is left.
// REQUIRES: the run has stalls.
std::int64_t find_quiet_start(const RunFiles& run);

// Something that a node does again and again, with other numbers or not.
struct Repetition {
  std::string node;
  std::string first;
  std::string last;
  std::uint64_t times = 0;
  std::int64_t last_ns = 0;
};
// Of the store nodes, from this time on, unless it ceases in the first half. Log lines, errors and
// decisions come before ordinary messages.
std::vector<Repetition> find_repetitions(const Trace& trace, std::int64_t from_ns);

// Empty unless the run is a liveness failure of the simulator.
std::string standstill_section(const RunFiles& run);

}  // namespace plumbline::reports
