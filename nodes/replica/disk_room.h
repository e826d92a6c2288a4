#pragma once

#include <cstdint>

#include "nodes/base/ids.h"

namespace plumbline::replica {

// The disk space that a member has for further commands, after it has applied this entry.
struct DiskRoom {
  std::uint64_t bytes = 0;
  LogIndex applied;
};

}  // namespace plumbline::replica
