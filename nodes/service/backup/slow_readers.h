#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/world/notice.h"
#include "nodes/world/world.h"

namespace plumbline::backup {

// A client that reads the data of one moment, such as a backup or a long response. The node keeps
// that data as long as this lives.
class KeptReader {
 public:
  // The node waits for the client between these two calls.
  void begin_wait() {
    is_waiting_ = true;
    idle_ = {};
  }
  void end_wait() { is_waiting_ = false; }

 private:
  friend class SlowReaders;

  std::function<void()> end_;  // absent after its call
  std::uint64_t drops_ = 0;    // Store::drops at its beginning
  std::uint64_t most_free_ = 0;
  bool is_waiting_ = false;
  Duration idle_ = {};    // in this wait
  Duration waited_ = {};  // in all
};

// Ends the readers whose old data takes what the store needs. The client decides how long it reads,
// but not whether others can write.
//
// A reader ends only during a wait, and only after the node has waited kPatience for it in all:
//  1. when the free space has fallen by half since it began, so before the disk is full;
//  2. when the disk is full, and the store has dropped data that the reader may keep, or the reader
//     has stalled. So a backup of a full store goes on while it costs nothing;
//  3. when it is the oldest, and the readers together keep too much memory.
class SlowReaders {
 public:
  static constexpr Duration kPatience = seconds(4);

  struct Store {
    std::function<bool()> is_full;
    // It changes when the store drops data.
    std::function<std::uint64_t()> drops;
    TakeNotice notice = {};                   // may be absent
    std::function<bool()> lacks_memory = {};  // may be absent
    // For a store that must work to get the space back, after a reader has kept what it dropped.
    // May be absent.
    std::function<void(Yield&)> free_again = {};
  };

  // REQUIRES: this lives as long as the node.
  SlowReaders(World& world, Store store) : world_(world), store_(std::move(store)) {}
  SlowReaders(const SlowReaders&) = delete;
  SlowReaders& operator=(const SlowReaders&) = delete;

  // `end` makes the wait fail.
  std::shared_ptr<KeptReader> add(std::function<void()> end);

 private:
  void run(Yield& yield);
  void check(std::uint64_t free);
  void forget_finished();
  bool takes_needed_space(const KeptReader& reader, std::uint64_t free) const;
  void end(KeptReader& reader, const char* needed);

  World& world_;
  const Store store_;
  std::vector<std::shared_ptr<KeptReader>>
      readers_;  // the oldest first; run() runs if there are any
  bool must_free_ = false;
  bool is_freeing_ = false;
  Instant silent_until_;
};

}  // namespace plumbline::backup
