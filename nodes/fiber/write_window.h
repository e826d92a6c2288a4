#pragma once

#include <cstddef>
#include <memory>

#include "nodes/world/world.h"

namespace plumbline {

// Limits the writes of clients that a node has begun and not finished. A write that has begun
// cannot be taken back, so the excess of an overload must wait here, in the order of turns.h.
//
// The window widens while writes end for clients that still wait, however long they take, and
// narrows when they end too late. The scans of partitions cannot be taken back either, so they wait
// in a window of their own.
//
// While many clients leave the head of the queue, the queue has a limit, and sheds its oldest
// writes beyond it. Otherwise it would hold all writes until their timeouts, and each of those
// would cost its client's connection.
class WriteWindow {
 public:
  // Held until the write has finished. Null: the write must not begin, and is refused.
  using Pass = std::shared_ptr<void>;

  // REQUIRES: this lives as long as its node.
  explicit WriteWindow(World& world);

  // Suspends until the write may begin, is shed or cancelled, or the time is over.
  Pass enter(Yield& yield, std::size_t bytes, Instant deadline);
  // The same without a stack. Calls `then` at once, or later from another task.
  void enter(const Cancellation& cancellation, std::size_t bytes, UniqueFunction<void(Pass)> then);

  // The log has refused this write as overloaded, so the window narrows. Its place stays taken for
  // a while, or else the whole queue would follow at once, and be refused too. `pass` may be null.
  static void note_refusal(Pass pass);

 private:
  class Window;
  std::shared_ptr<Window> window_;
};

// The reason for a client whose write got no pass.
const char* shed_write();

}  // namespace plumbline
