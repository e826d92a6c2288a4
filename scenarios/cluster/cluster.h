#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/keyed_random.h"
#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// What a store node is called in either world, in traces, histories and verdicts.
inline std::string name_of(NodeId node) { return "n" + std::to_string(node.value); }

// What a nemesis does to one direction between two store nodes. Fields add to what the scenario's
// network does anyway.
struct LinkFault {
  bool blocked = false;
  std::uint64_t loss_ppm = 0;
  std::uint64_t duplicate_ppm = 0;
  Duration delay_extra_max = {};  // each message waits up to this longer
  bool clogged = false;           // held until unclogged, then all delivered
};

struct DiskFault {
  std::uint64_t write_error_ppm = 0;
  std::uint64_t read_error_ppm = 0;
  std::uint64_t sync_error_ppm = 0;
  std::uint64_t slow_percent = 100;  // latency factor
  bool full = false;
  bool lies_about_sync = false;  // control only: says synced, keeps nothing
  bool reuses_space = false;     // if it is full: what a node frees, it can use again
  std::uint64_t call_error_ppm = 0;
  std::optional<SpaceTaking> other_program = {};
};

class Group;
class Moments;

// The cluster under torment, in the simulator or as real processes. Nemeses and workloads see
// nothing else of it, so that each works in both worlds. Calls take effect at once and are
// idempotent; what a world cannot do, can() denies, and the runner lists such faults as not made.
class Cluster {
 public:
  virtual ~Cluster() = default;

  virtual bool can(FaultKind kind) const = 0;
  virtual TrueTime now() const = 0;
  // Calls are made in the order of their times, ties in the order of asking; none is made after the
  // run has ended.
  virtual void at(TrueTime when, UniqueFunction<void()> call) = 0;
  // The same for the beginning of a fault. Only a simulated cluster can take that back.
  virtual void plan_fault(std::uint32_t /*fault*/, TrueTime when, UniqueFunction<void()> begin) {
    at(when, std::move(begin));
  }
  virtual void unplan_fault(std::uint32_t /*fault*/) { PLUMB_ASSERT(false, "not simulated"); }
  virtual KeyedRandom& random() = 0;

  virtual const std::vector<NodeId>& nodes() const = 0;
  virtual bool is_up(NodeId node) const = 0;
  virtual std::int64_t zone_of(NodeId node) const { return node.value; }
  // Who leads the nodes, as far as can be seen; of several the one of the latest term. Nobody leads
  // in a system without a leader.
  virtual std::optional<NodeId> leader() const { return std::nullopt; }
  // Where several nodes lead, as with shards, this is the first of them from `node` on.
  virtual std::optional<NodeId> leader_from(NodeId /*node*/) const { return leader(); }
  // For the waits of a Fault: whether it may begin, and whether another node has taken over since.
  virtual bool is_ready_for(const Fault& fault) { return !fault.at_leader || leader(); }
  virtual bool has_failed_over(const Fault& fault) const {
    return leader() && std::ranges::count(fault.nodes, leader()->value) == 0;
  }
  // Whether a call has met this fault, which is in force. Only unchanged servers are watched.
  virtual bool has_met(const Fault& /*fault*/) const { return true; }
  virtual void start(NodeId node) = 0;  // nothing when it is up
  virtual void kill(NodeId node) = 0;   // memory is lost, what the disk was told stays
  // Asked to end in good order. It may take a moment over it, but is no longer up.
  virtual void terminate(NodeId node) = 0;
  virtual void kill_in_disk_call(NodeId node) = 0;  // at its next disk call, in the middle of it
  virtual void power_loss(NodeId node) = 0;  // kill, and what was not synced survives in part
  virtual void pause(NodeId node) = 0;
  virtual void resume(NodeId node) = 0;
  virtual void set_processor_percent(
      NodeId node, std::uint64_t percent) = 0;  // 100 is normal, 10 ten times slower

  virtual void set_link(NodeId from, NodeId to, const LinkFault& fault) = 0;
  virtual void reset_connections(NodeId node) = 0;
  // In each direction; zero: no limit. Only a simulated cluster has it.
  virtual void set_bandwidth(NodeId /*node*/, std::uint64_t /*bytes_per_second*/) {}

  virtual void set_clock_drift(NodeId node, std::int64_t ppm) = 0;
  virtual void step_wall_clock(NodeId node, Duration by) = 0;
  virtual void freeze_wall_clock(NodeId node, bool frozen) = 0;

  virtual void set_disk_fault(NodeId node, const DiskFault& fault) = 0;
  // Flips one bit of what is durable on the node's disk; `which` decides where. False when there is
  // nothing to rot. A system that does not know the structure `where` is damaged anywhere.
  virtual bool rot(NodeId node, Structure where, const Key& which) = 0;
  // The node's next write or read there is lost, misdirected or stale, as the kind says, unless it
  // is spared before.
  virtual void damage_next_call(NodeId node, FaultKind kind, Structure where, const Key& which) = 0;
  virtual void spare(NodeId node, const Key& which) = 0;
  // Whether the damage that bears this key was done.
  virtual bool was_damaged(const Key& which) const = 0;
  // Empties the disk of a node that is down. Who lost everything may not come back as who it was.
  virtual void wipe(NodeId node) = 0;

  // Mistakes of an operator (FaultFamily::kOperator). Simulated and real clusters make them.
  // Takes the copy that `old-copy` puts back. False if that has to wait.
  virtual bool copy_disk(const Fault& /*fault*/, NodeId /*node*/) { return false; }
  virtual bool may_make_mistake(const Fault& /*fault*/, NodeId /*node*/) const { return false; }
  // Changes the disk. REQUIRES: may_make_mistake(), and the node has been taken down since.
  virtual void make_mistake(const Fault& /*fault*/, NodeId /*node*/) {}
  // With `undo`, a node that is down gets its own disk or its missing files back.
  virtual void end_mistake(NodeId /*node*/, bool /*undo*/) {}
  // Whether the node is down because it has stopped itself.
  virtual bool has_halted(NodeId /*node*/) const { return false; }

  // Null when can() denies every change of members.
  virtual Group* group() { return nullptr; }
  // Null when the cluster makes no fault that has a trigger or is of FaultFamily::kMoment.
  virtual Moments* moments() { return nullptr; }

  // Clients are numbered from 1. A restarted client's operation in flight is unknown; it goes on
  // under its identity.
  virtual void restart_client(std::uint32_t client) = 0;

  // Only clusters of unchanged servers have the following, on real or on simulated hosts.
  // Cuts off the end of a file of a node that is down. False if it has none.
  virtual bool truncate_file(NodeId /*node*/, std::int64_t /*bytes*/, const Key& /*which*/) {
    return false;
  }
  // Each pause needs its own end.
  // Its next start is that of a new container. Returns false if the fault does not apply to it.
  virtual bool plan_replacement(const Fault& /*fault*/, NodeId /*node*/) { return false; }
  virtual void pause_client(std::uint32_t /*client*/, bool /*begins*/) {}
  virtual void set_own_fault(const Fault& /*fault*/, NodeId /*node*/, bool /*begins*/) {}
  virtual bool has_own_fault_struck(const Fault& /*fault*/) const { return false; }
  // For `crash-at-call`, which only simulated hosts make. `struck` gets the node that is crashing.
  virtual void crash_at_call(const Fault& /*fault*/, UniqueFunction<void(NodeId)> /*struck*/) {}

  // For the trace and the report: a fault of the scenario struck or ended.
  virtual void fault_started(const Fault& fault) = 0;
  virtual void fault_ended(const Fault& fault, bool struck) = 0;
};

}  // namespace plumbline::scenarios
