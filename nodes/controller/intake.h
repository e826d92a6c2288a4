#pragma once

#include <cstddef>
#include <memory>

#include "nodes/world/streams.h"

namespace plumbline::controller {

// Limits the memory for the HTTP requests of all connections together. A request counts from its
// first byte until it is answered. One that exceeds the limit gets 503, and its connection ends.
// It is for programs that prefer this to waiting: the controller uses the budget of memory.
class Intake {
 public:
  static constexpr std::size_t kBytesMax = 64 << 20;
  // Of each request. So large requests do not keep small ones out.
  static constexpr std::size_t kUncountedBytes = 64 << 10;

  // REQUIRES: the server reads from the result only when it has answered all complete requests.
  std::unique_ptr<Stream> count(std::unique_ptr<Stream> stream);

 private:
  // Connections may live longer than this.
  const std::shared_ptr<std::size_t> bytes_ = std::make_shared<std::size_t>(0);
};

}  // namespace plumbline::controller
