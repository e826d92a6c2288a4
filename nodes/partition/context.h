#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "nodes/partition/host/parts.h"
#include "nodes/partition/options.h"
#include "nodes/partition/placement/members.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::partition {

using placement::kRegistryGroup;
using placement::make_reply;
using placement::range_of;

// What the clock of another node has shown, and when.
struct ClockSample {
  std::uint64_t time = 0;
  Instant taken;
};

// What the components of a node share. A Group or a registry may be gone after a suspension.
struct Context {
  World& world;
  replica::Replica& node;
  const Options options;
  std::shared_ptr<Parts> parts = {};
  Signal registry_changed = {};
  std::map<std::tuple<std::uint64_t, int, int>, std::shared_ptr<fiber::Event>> saves = {};
  std::map<NodeId, ClockSample> other_clocks = {};
  std::map<std::uint32_t, std::string> other_zones = {};  // by node
  std::set<std::uint32_t> given_up = {};         // members whose disks an operator has given up
  std::optional<std::set<GroupId>> behind = {};  // replicas that have not caught up since the start
  // ClockWatch sets these three. The first is the time of day at which the monotonic clock was
  // zero.
  Duration time_at_zero = {world.clock.wall().ns - world.clock.now().ns};
  Duration refused_for = {};       // the node has lately refused its clients for so long
  std::set<GroupId> lagging = {};  // partitions that had keys with a TTL then

  bool has_followed_clock = false;  // in a command that it has applied since its start

  // This node's copy, which may lag.
  const placement::Registry& registry() const;
  Instant after(Duration time) const { return world.clock.now() + time; }
  // False if no time would be left after it.
  bool pause(Yield& yield, Duration time, Instant deadline = Instant::never()) const;
  // Microseconds since 1970, by this node, and by what most nodes agree on. A node reads the time
  // of day at its start, and continues by its monotonic clock, so that no jump ends a key.
  std::uint64_t own_time() const;
  std::uint64_t time_of_day() const;
  // The time by which the keys of a partition expire.
  std::uint64_t time_of(GroupId group) const;
  void set_time(GroupId group, mkv::Command& command) const;
  // All members know what command.proto marks with "protocol 2".
  bool has_protocol_2() const { return node.group(kRegistryGroup)->protocol() >= 2; }
  // Whether the commands of this partition may use that protocol's rule for its time.
  bool follows_clock(GroupId group) const;
  void inform(std::string text) const;
  void warn(std::string text) const;
  mkv::Reply reply_with_position(const mkv::GroupState& state) const;

  // True when this node's replica has applied all that was committed before the call.
  bool catch_up(Yield& yield, GroupId group, Instant deadline) const;
  // True when all that was applied before the call is durable in the state store.
  bool save(Yield& yield, Instant deadline) const;
  // The same for a call about a step. Its repetitions wait for the first save, which may take
  // longer than any of them.
  bool save_once(Yield& yield, const mkv::Command& command, mkv::Call::Kind kind, Instant deadline);
  // A replica for each node that is a member of the registry's group, in the order of the nodes.
  // A member that is about to be replaced is left out.
  std::map<NodeId, mkv::Replica> members() const;
  placement::Members committed_members() const;
  placement::Load load() const;
  // Partitions that miss a replica, or that the planner has yet to give all their copies.
  std::vector<const mkv::Placement*> lacking_copies() const;
  // Adds those of the best nodes.
  void choose_replicas(mkv::Job& job, const placement::Load& all) const;
  void choose_replicas(mkv::Job& job) const { choose_replicas(job, load()); }
};

}  // namespace plumbline::partition
