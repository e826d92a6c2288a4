#pragma once

#include <memory>

#include "nodes/base/bytes.h"

namespace plumbline {

class MemoryGrant;  // memory_budget.h

// A part of the node's budget of memory. It is given back when its last copy is destroyed.
using Room = std::shared_ptr<MemoryGrant>;

struct HeldBytes {
  Bytes bytes;
  Room room = {};  // null: they count for each connection that queues them
};

// Bytes that several connections send, and that count once.
using SharedBytes = std::shared_ptr<const HeldBytes>;

}  // namespace plumbline
