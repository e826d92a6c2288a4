#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "scenarios/cluster/moments.h"
#include "scenarios/run/holds.h"

namespace plumbline::scenarios {

class SimCluster;

// Aims the faults with Trigger::holds_task. A window is a place at which a task is between two of
// its steps: a mark, or a port together with the name of the task. So new code has windows without
// any mark.
//
// A run puts each window into one of kWindowGroups groups, and a fault that names no window waits
// for those of one group. So a window that opens once in a run is hit about as often as one that
// opens for each request.
//
// Invariant: after end(fault), that fault holds no task, rushes no client and crashes no node.
class Windows {
 public:
  using Strike = UniqueFunction<void(const Sighting&)>;

  Windows(SimCluster& cluster, Holds& holds) : cluster_(cluster), holds_(holds) {}

  // Calls `strike` between two events, when the trigger's delay is over.
  void await(const Fault& fault, Strike strike);
  // A task of the node is at this window, for the `number`-th time in the run.
  sim::Hold* meet(NodeId node, std::string_view window, std::uint64_t number);
  void end(std::uint32_t fault);

 private:
  struct Aimed {
    Fault fault;
    Strike strike;
    Sighting seen = {};
    TrueTime due = {};
    bool crashes_in_call = false;  // the node dies inside one of its next disk calls
  };

  std::uint64_t group_of(std::string_view window);
  sim::Hold* open(Aimed aimed);
  void strike_when_due(std::uint32_t fault);

  SimCluster& cluster_;
  Holds& holds_;
  std::multimap<std::uint64_t, Aimed> waiting_;    // by group
  std::map<std::uint32_t, Aimed> open_;            // by fault
  std::map<std::uint64_t, std::uint64_t> groups_;  // by the hash of a window's name
};

}  // namespace plumbline::scenarios
