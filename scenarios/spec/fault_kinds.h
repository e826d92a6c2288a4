#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string_view>

#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// What the numbers in Fault::nodes are for a kind.
enum class Targets {
  kNodes,    // one or more store nodes
  kAll,      // every store node; an order may be given, in which they come back
  kSide,     // some store nodes, not all: one side of a cut
  kBridge,   // the first sees everyone; the others are one half of the rest, which does not see the
             // other half
  kPair,     // the two ends of a link
  kSeat,     // one store node, member or spare; another where it cannot be that one
  kClients,  // one or more clients
  kAny,      // some store nodes; none stands for all, spares included
};

enum class Lasts {
  kInstant,  // duration is zero
  kSpan,     // duration is more than zero
  kEither,   // zero: stays; more: undone at the end
};

// What shows that a fault has reached an unchanged server.
enum class Evidence {
  kApplied,  // a signal has met a running process, or a function of the script has succeeded
  kDroppedPacket,
  kDelayedPacket,
  kResetPacket,
  kClockRead,
  kWrittenData,  // the node has written to the disk while the clients ran
  kDamageRead,
  // A call has found no space. A real node shows that by a halt, in its log, or by a new error.
  kComplaint,
  kFailedCall,  // with EIO
  kDiskCall,
};

// The properties of a kind of fault. What a nemesis does for it is in scenarios/nemesis.
struct FaultShape {
  enum Trait : std::uint32_t {
    kOnProcesses = 1 << 0,  // any real processes can have it
    kOnHosts = 1 << 1,      // real processes need hosts for it
    kNotSimulated = 1 << 2,
    kOnlyIfNamed = 1 << 3,  // see is_drawn_unnamed()
    kAimed = 1 << 4,        // see is_aimed_when_drawn()
    kMayBeAimed = 1 << 5,
    kDeposes = 1 << 6,  // if it holds the leader for long enough, another node takes over
    kMayStay = 1 << 7,
    kCutsLinks = 1 << 8,
    kTakesDown = 1 << 9,  // its nodes may be down until its end
    kDamages = 1 << 10,   // see damages()
    kDestroys = 1 << 11,  // it removes data for good
    kNeedsGroup = 1 << 12,
    kOutlastsRepairs = 1 << 13,  // a swarm lets it last for tens of seconds
  };

  FaultKind kind;
  const char* name;
  FaultFamily family;
  Targets targets;
  Lasts lasts;
  // Bounds of Fault::amount; both are zero when the kind has none.
  std::int64_t amount_low;
  std::int64_t amount_high;
  const char* amount;  // what it counts
  const char* sentence;
  std::uint32_t traits = 0;
  Evidence evidence = Evidence::kApplied;
  // The amounts that a swarm draws: one that is hardly felt, one that hurts, one that is absurd.
  std::array<Range, 3> strengths = {};

  bool has(std::uint32_t any_of_traits) const { return (traits & any_of_traits) != 0; }
  // The smallest cluster in which the kind can be made.
  std::uint32_t nodes_min() const;
  // And how many spares it needs.
  std::uint32_t spares_min() const;
};

// One per kind, in the order of the enumeration.
std::span<const FaultShape> fault_shapes();
const FaultShape& shape_of(FaultKind kind);
// False for what only processes can have, be they real or on simulated hosts.
bool is_simulated(FaultKind kind);
// Whether a swarm that names no kinds draws it. Not what must lose data, nor what the harness alone
// was made to measure, nor the mistakes of an operator.
bool is_drawn_unnamed(FaultKind kind);
// Whether Fault::at_leader means something. Not for what damages nodes for good: who may meet that
// is planned before the run.
bool may_be_aimed(FaultKind kind);
// Whether a swarm aims it now and then. It does not aim what takes nodes down: how many are at a
// time is planned before the run. An operator's mistake is aimed, because it waits for its turn.
bool is_aimed_when_drawn(FaultKind kind);
// Whether Fault::trigger means something.
bool may_be_triggered(FaultKind kind);
// A stall that holds one task, while the clients make few pauses.
bool is_rush(const Fault& fault);
// Whether calls fail while it lasts, with EIO or ENOSPC. Fault::await_effect_ms needs that.
bool fails_calls(FaultKind kind);
// Whether Fault::insists means something. Who changes members asks until it is done anyhow.
bool may_insist(FaultKind kind);
// Whether it does nothing to nodes that are down. Power may be lost by a machine whose process is
// down; what costs nodes stays with those that may be lost.
bool needs_a_node_up(FaultKind kind);
// Takes a voter for a while, which only a group with a leader can spare.
bool needs_a_working_group(FaultKind kind);
// Changes what a disk holds or shows behind its node's back; Fault::where says which structure.
bool damages(FaultKind kind);
// After it a node may stop for good: no more than a minority may meet such a fault.
bool may_cost_the_node(FaultKind kind);
// Whether Fault::stays means something: what cuts its nodes off from all others, slows them or
// holds them down, so that the rest can do without them; or harms one link.
bool may_stay(FaultKind kind);
// Of a fault that stays: the nodes that lie outside the core. Of a link that is the first end.
std::vector<std::uint32_t> outside_of(const Fault& fault);
// The same for all faults of a drawn scenario that stay.
std::set<NodeId> nodes_with_staying_faults(const Scenario& scenario);
// How the program of a fault `other-program` takes space.
struct SpaceTaking {
  Duration every = {};            // zero: at once
  std::uint64_t floor_bytes = 0;  // that it leaves free

  friend bool operator==(const SpaceTaking&, const SpaceTaking&) = default;
};
SpaceTaking other_program_of(const Fault& fault);
std::optional<FaultKind> fault_kind_named(std::string_view name);
const char* name_of(Targets targets);

}  // namespace plumbline::scenarios
