#pragma once

#include <cstddef>

#include "nodes/fiber/sync.h"
#include "nodes/world/memory_budget.h"

namespace plumbline {

// Suspends until the node's budget has room for `bytes`. Null when the deadline comes first.
// REQUIRES: the caller holds no room of this use or of a later one.
//
//   Room room = wait_for_room(yield, world, MemoryUse::kAnswer, size);
//   return http1::Response{.body = build(), .room = std::move(room)};
inline Room wait_for_room(Yield& yield, World& world, MemoryUse use, std::size_t bytes,
                          Instant deadline = Instant::never()) {
  fiber::Event granted;
  Room room = memory_of(world)->ask(use, bytes, [&granted] { granted.set(); });
  if (room->granted()) return room;
  if (deadline == Instant::never()) granted.wait(yield);
  return granted.wait_until(yield, world.tasks, deadline) ? room : nullptr;
}

}  // namespace plumbline
