#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "scenarios/cluster/cluster.h"
#include "sim/interceptor.h"
#include "sim/world.h"

namespace plumbline::scenarios {

// What ends a hold before its time.
struct Cue {
  enum class Type {
    kNone,
    kNewLeader,
    kRestart,  // of any store node
    kProbe,    // `node` reaches a probe that is picked
    kRequest,  // `node` sends `kind` again, so that an old answer meets a new request
  };

  Type type = Type::kNone;
  NodeId node = {};
  std::string kind = {};
  TrueTime not_before = {};
};

// The tasks, messages and calls that faults hold back, each until its cue, its time limit or the
// end of its fault.
class Holds {
 public:
  Holds(Cluster& cluster, sim::Simulation& simulation)
      : cluster_(cluster), simulation_(simulation) {}

  // The result stays valid until the next event.
  sim::Hold* add(sim::Hold hold, Cue cue, std::optional<Duration> limit);

  void note_restart();
  void note_probe(NodeId node, std::string_view probe);
  void note_request(NodeId node, std::string_view kind);
  void release_all_of(std::uint32_t fault);
  bool waits_for(Cue::Type type, NodeId node) const { return waiting_.contains({type, node}); }

 private:
  struct Entry {
    sim::Hold hold;
    Cue cue;
  };

  // Schedules the release of the holds with such a cue.
  void give_cue(Cue::Type type, NodeId node, std::string_view words, std::string_view name = {});
  void release(std::uint64_t number);
  void watch_leader(std::optional<NodeId> known);

  Cluster& cluster_;
  sim::Simulation& simulation_;
  std::map<std::uint64_t, Entry> entries_;
  // Numbers of entries by their cue. Those of released entries go when the cue comes.
  std::multimap<std::pair<Cue::Type, NodeId>, std::uint64_t> waiting_;
  std::uint64_t added_ = 0;
  bool watches_leader_ = false;
};

}  // namespace plumbline::scenarios
