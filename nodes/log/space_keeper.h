#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/base/result.h"
#include "nodes/base/unique_function.h"
#include "nodes/log/log.h"
#include "nodes/log/space.h"
#include "nodes/log/space_claim.h"
#include "nodes/world/world.h"

namespace plumbline::log {

// The shell of Space: measures the disk, and takes and releases the reserve of a log. Functions
// that get the Log belong to the fiber that flushes it. The others may be called by any task.
class SpaceKeeper {
 public:
  // What the store does for it.
  struct Ports {
    // See Space::Facts::state_bytes.
    UniqueFunction<std::uint64_t()> state_bytes;
    // Begins to free space. Called again and again while the node is full.
    UniqueFunction<void()> free_space;
    // That work is still going on.
    UniqueFunction<bool()> is_freeing;
    // Optional: the reserve was taken for the first time, or after the node was full.
    UniqueFunction<Status(Yield&)> reserved = {};
  };

  SpaceKeeper(World& world, const Options& options, Ports ports);

  const Space& space() const { return *space_; }
  // The store is freeing space, and may need all that the disk has.
  bool must_wait_for_store(Yield& yield);
  // Measures the disk if that is due. Errors: those of the disk, except for kNoSpace.
  Status check(Yield& yield, Log& log);
  // The same at once, for a store that frees space on that fiber.
  Status measure(Yield& yield, Log& log);
  // A flush has found no space.
  Status note_log_failure(Yield& yield, Log& log);

  void note_failure() { space_->note_failure(); }
  void note_appended(std::uint64_t bytes) { space_->note_appended(bytes); }
  void note_new_state() { space_->note_new_state(); }
  // See Space. After these, check() may be due.
  SpaceClaim claim(std::uint64_t bytes) { return {space_, space_->claim(bytes)}; }
  SpaceClaim wait() { return {space_, space_->wait()}; }
  std::optional<SpaceClaim> admit(std::uint64_t free, std::uint64_t bytes);

 private:
  std::uint64_t free_bytes(Yield& yield);
  Status take(Yield& yield, Log& log, std::uint64_t bytes);
  Status carry_out(Yield& yield, Log& log, const Space::Update& update);

  World& world_;
  const bool is_in_memory_;
  Ports ports_;
  const std::shared_ptr<Space> space_;
};

}  // namespace plumbline::log
