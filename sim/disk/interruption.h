#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/world/disk.h"
#include "sim/world.h"

namespace plumbline::sim {

// What ends a program early at one of its disk calls. It strikes at most once, and only the
// incarnation that it was drawn for.
struct Interruption {
  std::optional<CrashKind> crash;  // none: the call fails with kIo
  // For a crash, reads do not count, because they leave the disk as it is.
  std::uint64_t calls_before = 0;
  bool is_armed = true;  // otherwise no call counts
  bool has_struck = false;
};

// Draws one for the calls from now on. A program with few calls may end before it strikes.
// REQUIRES: `disk` is the port of a simulated node, and has had no interruption.
std::shared_ptr<Interruption> draw_interruption(Disk& disk);

}  // namespace plumbline::sim
