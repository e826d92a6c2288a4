#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "nodes/fiber/wait_for_room.h"

// For answers whose size has a bound, but is known only after they were read. If each of them
// waited for room of that bound, small answers would wait for the clients of large ones.
namespace plumbline {

// Returns the result of `read()`, and sets `room` to its `size_of()`, or to null if it is short. A
// result that finds no room is dropped at once, and is read again when there is room.
// REQUIRES: the caller holds no other room for an answer.
template <class Read, class SizeOf>
auto read_in_room(Yield& yield, World& world, Room& room, const Read& read, const SizeOf& size_of) {
  room.reset();
  for (std::size_t bytes = 0;; room = wait_for_room(yield, world, MemoryUse::kAnswer, bytes)) {
    auto result = read();
    bytes = size_of(result);
    if (room && room->try_resize(bytes)) return result;
    room.reset();
    if (bytes <= MemoryBudget::kBufferBytes) return result;
    room = memory_of(world)->try_take(MemoryUse::kAnswer, bytes);
    if (room) return result;
  }
}

// Limits the number of reads that hold up to `bytes_max` each while they suspend. At least eight
// may run. REQUIRES: the holder waits for no client and for no other room.
inline Room wait_to_read(Yield& yield, World& world, std::size_t bytes_max) {
  const std::size_t bytes = std::min(bytes_max, memory_of(world)->share(MemoryUse::kRelayed) / 8);
  return wait_for_room(yield, world, MemoryUse::kRelayed, bytes);
}

// Whether an answer may hold these further bytes only to be faster, as when it reads ahead. Its
// client decides for how long, so all such bytes together leave half of the share to other answers.
inline bool has_spare_room(World& world, std::size_t bytes) {
  const MemoryBudget& budget = *memory_of(world);
  return budget.held() + bytes <= budget.share(MemoryUse::kAnswer) / 2;
}

inline SharedBytes shared(Bytes bytes) {
  return std::make_shared<HeldBytes>(HeldBytes{std::move(bytes)});
}

}  // namespace plumbline
