#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/spec/scenario.h"
#include "sim/linux/protocol/preemption/preemption.h"

namespace plumbline::scenarios {

// The simulator's half of the fault `preempt`: the orders for the supervisors, and what came of
// them. A cluster of supervised programs needs only to allow the kind in can().
class Preemptions {
 public:
  explicit Preemptions(KeyedRandom& random);

  void note_start(NodeId node) { followed_.erase(node); }
  // Returns an order if the node has to learn of a change. `fault` is the one in force, or null.
  std::optional<sim::PreemptionOrder> order_for(NodeId node, const Fault* fault);
  void note(NodeId node, const sim::Preemption& preemption);

  // Each place once, the latest first: "add (server+0x11a9)".
  std::vector<std::string> places_of(std::uint32_t fault) const;
  // An override of 0 for one of these keys removes that preemption.
  std::vector<std::string> keys_of(std::uint32_t fault) const;

 private:
  KeyedRandom& random_;
  std::vector<std::uint32_t> spared_;
  std::map<NodeId, std::uint32_t> followed_;  // the fault of the node's last order
  std::map<NodeId, std::uint64_t> orders_;    // how many it has got
  std::map<std::uint32_t, std::vector<sim::Preemption>> by_fault_;
};

}  // namespace plumbline::scenarios
