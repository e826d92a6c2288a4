#pragma once

#include <cstddef>
#include <functional>

#include "network/http1/departure.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"

namespace plumbline::http1 {

// Cancels a request whose client leaves while the handler runs.
//
// A client that has closed its socket looks like one that has only finished writing, until a write
// to it fails. So such a client gets the first bytes of the status line early, one at a time.
class Presence {
 public:
  using Write = std::function<bool(Yield&, BytesView)>;

  // REQUIRES: the request outlives this.
  Presence(World& world, ServedRequest& request, Write write);
  ~Presence();
  Presence(const Presence&) = delete;
  Presence& operator=(const Presence&) = delete;

  const Cancellation& cancellation() const { return cancellation_; }
  // Stops using the stream. Returns the number of bytes of the response that it has sent.
  std::size_t finish(Yield& yield);

 private:
  void watch(Yield& yield);
  void stop();

  World& world_;
  ServedRequest& request_;
  const Write write_;
  const Cancellation cancellation_ = Cancellation::make();
  TimerId timer_;
  TaskId task_;
  bool is_probing_ = false;
  fiber::Event has_written_;
  std::size_t sent_ = 0;
};

}  // namespace plumbline::http1
