#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/nemesis/torment.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {

// Counts, for each fault of a simulated run, the calls and packets of unchanged servers that have
// met it. It listens to the trace and the network, and changes neither.
//
// Invariant: a count only grows, and only by something that happened at a node or on a link of its
// fault, after that fault began.
class Encounters {
 public:
  struct Options {
    // Whether a change of this node's files now shows where it keeps its data.
    std::function<bool(NodeId)> counts_writes_of = [](NodeId) { return true; };
    std::string data_prefix = {};  // of the files that the mistakes of an operator affect
    std::function<void(NodeId)> on_io_error = [](NodeId) {};
    std::function<void(NodeId)> on_lost_write = [](NodeId) {};
  };

  // The cluster outlives this object, and the torment outlives the last event.
  Encounters(SimCluster& cluster, const Torment& torment, Options options);
  ~Encounters();
  Encounters(const Encounters&) = delete;
  Encounters& operator=(const Encounters&) = delete;

  // These two come after the node was taken down, which may reveal its writes to a mapping.
  void note_power_loss(NodeId node);
  void note_mistake(NodeId node, FaultKind kind);
  void note_clock_read(NodeId node, bool is_wall_clock);
  // `path` is a name of the trace, and `size` is what is left of the file.
  void note_truncation(NodeId node, std::uint64_t path, std::uint64_t size);
  bool has_unread_damage(NodeId node) const;

  // `period` is an index of SimCluster::fault_periods(). Always 0 for Evidence::kApplied.
  std::uint64_t count(std::size_t period) const;
  // "3 failed calls, 412 lost bytes", of all faults. Empty if there is nothing of that sort.
  std::string describe() const;

 private:
  // The bytes [from, to) of a file. The range of a truncation is empty, and lies at the new end.
  struct UnreadDamage {
    std::size_t period = 0;
    std::uint64_t path = 0;  // as the trace names it
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    bool is_visible = false;  // a host's files show damage only from its next start on
  };
  struct NodeState {
    std::uint64_t changes = 0;  // of its files, since its last loss of power
    bool has_changed_disk = false;
    std::optional<TrueTime> changed_data_at = {};
    std::vector<UnreadDamage> unread = {};
    bool has_lost_write = false;  // whose own record is still to come
  };

  void take(const trace::Kind& kind, const sim::TraceRecord& record);
  void take_change(const trace::Kind& kind, const sim::TraceRecord& record);
  void take_damage(NodeId node, std::uint64_t path, std::uint64_t from, std::uint64_t to);
  void take_read(const sim::TraceRecord& record);
  void take_packet(sim::Harm harm, NodeId from, NodeId to);
  // The periods of this kind that affect the node now.
  std::vector<std::size_t> in_force(FaultKind kind, NodeId node) const;
  // Counts one encounter for each of those. Returns whether there is any.
  bool meet(FaultKind kind, NodeId node);

  SimCluster& cluster_;
  const Torment& torment_;
  const Options options_;
  std::map<NodeId, NodeState> nodes_;
  std::map<std::size_t, std::uint64_t> counts_;  // by period
  std::uint64_t failed_calls_ = 0;
  std::uint64_t lost_bytes_ = 0;
  std::uint64_t lost_names_ = 0;
  std::uint64_t damaged_reads_ = 0;
  std::uint64_t packets_ = 0;
};

}  // namespace plumbline::scenarios
