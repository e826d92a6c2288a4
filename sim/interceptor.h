#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "nodes/base/ids.h"
#include "nodes/base/unique_function.h"
#include "sim/linux/protocol/preemption/preemption.h"

namespace plumbline::sim {

// A task, a message or a call that does not go on until it is released.
struct Hold {
  enum class Part {
    kItself,
    kCopy,    // of a message, which also travels as usual
    kAnswer,  // to a call, whose request travels as usual
  };

  std::uint32_t fault = 0;  // for the trace
  Part part = Part::kItself;
  // The simulator sets this. It only schedules events, so it may be called at any time, but once.
  UniqueFunction<void()> release = {};
};

// A message, or a write to a connection by the node that has opened it.
struct Parcel {
  NodeId from;
  NodeId to;
  std::string_view kind;
  bool is_call = false;
};

// Sees what the nodes do, and decides what is held back. It owns the holds that it returns; null
// holds nothing back. Its functions run within an event, so they must not start or end a node.
class Interceptor {
 public:
  virtual ~Interceptor() = default;

  virtual void started(NodeId node) = 0;
  virtual void received(NodeId node, NodeId from) = 0;
  // A probe or a marked point. The probe of an observer counts for the node that ran last.
  virtual void reached(NodeId node, std::string_view probe) = 0;

  virtual Hold* hold_parcel(const Parcel& parcel) = 0;
  virtual Hold* hold_task(NodeId node, std::string_view point, bool is_marked) = 0;
  virtual bool takes_unusual_path(NodeId node, std::string_view mark) = 0;
  // The hold is that of the task which has lost the answer.
  virtual Hold* drop_answer(NodeId /*node*/, std::string_view /*call*/) { return nullptr; }

  // Returns an order only if it differs from the last one since the node's start.
  virtual std::optional<PreemptionOrder> order_preemption(NodeId /*node*/) { return std::nullopt; }
  virtual void preempted(NodeId /*node*/, const Preemption& /*preemption*/) {}
};

}  // namespace plumbline::sim
