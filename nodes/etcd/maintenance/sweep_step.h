#pragma once

#include <cstdint>

#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::etcd {

// One command of a sweep: the arguments of mvcc::Store::sweep().
struct SweepStep {
  // Other commands wait while a step is applied.
  static constexpr std::uint32_t kChangesMax = 256;

  mvcc::Position from;
  // Release 0.6.0 ignores a lower number, so it needs all members to have a later one.
  std::uint32_t changes_max = kChangesMax;
};

Bytes sweep_command(const SweepStep& step);
// REQUIRES: the request with this message has passed its review.
SweepStep decode_sweep_step(BytesView message);

}  // namespace plumbline::etcd
