#pragma once

#include <memory>

#include "nodes/base/ids.h"
#include "nodes/trace/trace.h"
#include "nodes/world/clock.h"
#include "nodes/world/disk.h"
#include "nodes/world/random.h"
#include "nodes/world/streams.h"
#include "nodes/world/tasks.h"
#include "nodes/world/transport.h"
#include "nodes/world/workers.h"

namespace plumbline {

class ConnectionThreads;
class MemoryBudget;

// All that a node can use of its environment. Beside its configuration it receives nothing else,
// and it uses no clock, thread, file or socket of the machine. The ports outlive the node:
// destructors of a node that has ended may still call them, without effect.
struct World {
  NodeId self;
  Incarnation incarnation;
  Clock& clock;
  Tasks& tasks;
  Transport& transport;
  Streams& streams;
  Disk& disk;
  Random& random;
  Workers& workers;
  trace::Sink& trace;
  // What the work for clients may hold at a time. Use it through nodes/world/memory_budget.h.
  std::shared_ptr<MemoryBudget> memory = {};
  // Null: the node's own thread serves all connections. See nodes/fiber/connection_threads.h.
  ConnectionThreads* connection_threads = nullptr;
};

// A node of a service. Its constructor must not suspend, and spawns the tasks that do the work. The
// node is destroyed after the stacks of all its tasks have been unwound.
class Node {
 public:
  virtual ~Node() = default;
};

}  // namespace plumbline
