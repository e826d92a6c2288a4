#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/time.h"

namespace plumbline::ring {

// The reads and writes of keys in one part of a node, since its start (R-ring-27). A request that
// has ended is a hit, a miss, a write or an error.
struct Counts {
  std::uint64_t requests = 0;
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  std::uint64_t writes = 0;
  std::uint64_t errors = 0;
  std::uint64_t bytes = 0;
  Duration time;
};

struct Metrics {
  Counts controller;  // bytes of bodies
  Counts processor;   // bytes of values
  Counts local;       // bytes of rows
  Counts remote;      // bytes of all messages that were sent
  // On this node. They are too low while it counts its copies.
  std::uint64_t pairs = 0;
  std::uint64_t tombstones = 0;
  std::uint64_t size_bytes = 0;
  std::uint64_t hint_bytes = 0;
  std::uint64_t repaired = 0;  // copies that repair has fetched
  std::uint64_t epoch = 0;
};

// In the text format of Prometheus.
std::string to_text(const Metrics& metrics);

}  // namespace plumbline::ring
