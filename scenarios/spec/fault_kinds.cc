#include "scenarios/spec/fault_kinds.h"

#include <iterator>

#include "nodes/base/assert.h"

namespace plumbline::scenarios {
namespace {

using enum FaultKind;
using enum Evidence;
using enum FaultShape::Trait;
constexpr auto kNet = FaultFamily::kNetwork;
constexpr auto kProc = FaultFamily::kProcess;
constexpr auto kClk = FaultFamily::kClock;
constexpr auto kDsk = FaultFamily::kDisk;
constexpr auto kMem = FaultFamily::kMembership;
constexpr auto kOpr = FaultFamily::kOperator;
constexpr auto kMom = FaultFamily::kMoment;
constexpr auto kNodes = Targets::kNodes;
constexpr auto kSpan = Lasts::kSpan;
constexpr auto kInstant = Lasts::kInstant;

constexpr std::int64_t kMillion = 1'000'000;
constexpr std::int64_t kMinuteUs = 60'000'000;
constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kDayMs = 86'400'000;
constexpr const char* kPpm = "parts per million";
constexpr const char* kMicros = "microseconds";
constexpr const char* kPerKind = "times the basic rate";
constexpr const char* kRestartGap = "milliseconds from one restart to the next";

constexpr std::array<Range, 3> levels(Range slight, Range felt, Range absurd) {
  return {slight, felt, absurd};
}

constexpr FaultShape kShapes[] = {
    {kLoss, "loss", kNet, kNodes, kSpan, 1, kMillion, kPpm,
     "Messages to and from the nodes are lost.", kOnHosts, kDroppedPacket,
     levels({5'000, 50'000}, {100'000, 400'000}, {600'000, 1'000'000})},
    {kDelay, "delay", kNet, kNodes, kSpan, 1, kMinuteUs, kMicros,
     "Each message to or from the nodes is delayed by up to this time, so that messages overtake "
     "one another.",
     kOnProcesses, kDelayedPacket, levels({1'000, 5'000}, {20'000, 150'000}, {300'000, 3'000'000})},
    {kDuplicate, "duplicate", kNet, kNodes, kSpan, 1, kMillion, kPpm,
     "Messages to and from the nodes arrive twice.", 0, kApplied,
     levels({10'000, 50'000}, {100'000, 400'000}, {700'000, 1'000'000})},
    {kPartition, "partition", kNet, Targets::kSide, kSpan, 0, 0, "",
     "No message passes between the side and the other nodes.",
     kOnProcesses | kAimed | kDeposes | kMayStay | kCutsLinks, kDroppedPacket},
    {kOneWayPartition, "one-way-partition", kNet, Targets::kSide, kSpan, 0, 1,
     "0: messages from the side are lost; 1: messages to the side are lost",
     "Messages between the side and the other nodes pass in one direction only.",
     kOnProcesses | kAimed | kDeposes | kMayStay | kCutsLinks, kDroppedPacket,
     levels({0, 1}, {0, 1}, {0, 1})},
    {kBridgePartition, "bridge-partition", kNet, Targets::kBridge, kSpan, 0, 0, "",
     "Two halves of the nodes cannot reach each other; one node reaches both.",
     kOnProcesses | kCutsLinks, kDroppedPacket},
    {kPartialPartition, "partial-partition", kNet, Targets::kPair, kSpan, 0, 0, "",
     "Two nodes cannot reach each other; all others reach both.",
     kOnProcesses | kMayStay | kCutsLinks, kDroppedPacket},
    {kChainedPartition, "chained-partition", kNet, Targets::kAll, kSpan, 0, 0, "",
     "The nodes form a line, and each reaches only its neighbours.", kOnProcesses | kCutsLinks,
     kDroppedPacket},
    {kFlappingLink, "flapping-link", kNet, Targets::kPair, kSpan, 1, kMinuteMs,
     "milliseconds of each outage and of each pause",
     "The link between two nodes fails and recovers repeatedly.", kOnProcesses | kMayStay,
     kDroppedPacket, levels({2, 20}, {50, 200}, {300, 1'000})},
    {kFlappingPartition, "flapping-partition", kNet, Targets::kSide, kSpan, 1, kMinuteMs,
     "milliseconds of each outage and of each pause",
     "The side is cut off from the other nodes and reconnected repeatedly.",
     kOnProcesses | kAimed | kMayStay | kCutsLinks, kDroppedPacket,
     levels({5, 50}, {100, 400}, {500, 2'000})},
    {kLeaderHunt, "leader-hunt", kNet, Targets::kSide, kSpan, 0, kMinuteMs,
     "milliseconds until a new leader is cut off",
     "The leader is cut off instead of the side's first node, then each leader after it; the "
     "one before is reconnected.",
     kOnProcesses | kAimed | kCutsLinks, kDroppedPacket, levels({0, 5}, {5, 50}, {50, 500})},
    {kSlowLink, "slow-link", kNet, Targets::kPair, kSpan, 1, kMinuteUs, kMicros,
     "Each message between two nodes is delayed by up to this time.", kOnProcesses, kDelayedPacket,
     levels({5'000, 20'000}, {50'000, 200'000}, {500'000, 3'000'000})},
    {kOneWayDelay, "one-way-delay", kNet, kNodes, kSpan, -kMinuteUs, kMinuteUs,
     "microseconds; above 0 for messages from the nodes, below 0 for messages to them",
     "Each message in one direction is delayed by up to this time. The other direction stays as it "
     "is.",
     kOnProcesses | kMayBeAimed, kDelayedPacket,
     levels({-20'000, 20'000}, {-400'000, 400'000}, {-3'000'000, 3'000'000})},
    {kClog, "clog", kNet, kNodes, kSpan, 0, 0, "",
     "Messages to and from the nodes are held back and delivered at the end.", kOnProcesses,
     kDroppedPacket},
    {kResetConnections, "reset-connections", kNet, kNodes, kInstant, 0, 0, "",
     "All connections of the nodes break; data that was not read is lost.",
     kOnProcesses | kMayBeAimed, kResetPacket},
    {kKill, "kill", kProc, kNodes, kSpan, 0, 0, "",
     "The processes are killed, and started again at the end.",
     kOnProcesses | kMayBeAimed | kDeposes | kMayStay | kTakesDown},
    {kTerminate, "terminate", kProc, kNodes, kSpan, 0, 0, "",
     "The processes are asked to stop, stop cleanly, and are started again at the end.",
     kOnProcesses | kOnlyIfNamed | kMayBeAimed | kDeposes | kTakesDown},
    {kKillInDiskCall, "kill-in-disk-call", kProc, kNodes, kSpan, 0, 0, "",
     "The processes are killed during their next disk call, and started again at the end.",
     kTakesDown, kDiskCall},
    {kPowerLoss, "power-loss", kProc, kNodes, kSpan, 0, 0, "",
     "The machines lose power, and start again at the end. Of unsynced data only parts survive.",
     kOnHosts | kMayBeAimed | kDeposes | kMayStay | kTakesDown, kWrittenData},
    {kKillAll, "kill-all", kProc, Targets::kAll, kSpan, 0, kMinuteMs, kRestartGap,
     "All processes are killed at once and started one after another, the last one at the end.",
     kOnProcesses | kTakesDown, kApplied, levels({0, 0}, {1, 20}, {50, 500})},
    {kPowerLossAll, "power-loss-all", kProc, Targets::kAll, kSpan, 0, kMinuteMs, kRestartGap,
     "All machines lose power at once and start one after another, the last one at the end.",
     kOnHosts | kTakesDown, kWrittenData, levels({0, 0}, {1, 20}, {50, 500})},
    {kPause, "pause", kProc, kNodes, kSpan, 0, 0, "", "The processes are suspended.",
     kOnProcesses | kAimed | kDeposes | kMayStay},
    {kSlowProcessor, "slow-processor", kProc, kNodes, kSpan, 1, 99, "percent of normal speed",
     "All computation on the nodes takes longer.", kAimed, kApplied,
     levels({20, 50}, {5, 20}, {1, 5})},
    {kClockDrift, "clock-drift", kClk, kNodes, kSpan, -500'000, 500'000, kPpm,
     "The clocks of the nodes run faster or slower.", kOnHosts, kClockRead,
     levels({-500, 500}, {-20'000, 20'000}, {-200'000, 200'000})},
    {kClockStep, "clock-step", kClk, kNodes, Lasts::kEither, -kDayMs, kDayMs, "milliseconds",
     "The wall clocks jump; with a duration, they jump back at the end.", kOnHosts, kClockRead,
     levels({-50, 50}, {-2'000, 2'000}, {-3'600'000, 3'600'000})},
    {kClockFreeze, "clock-freeze", kClk, kNodes, kSpan, 0, 0, "",
     "The wall clocks stop, and continue at the end.", kOnHosts, kClockRead},
    {kDiskSlow, "disk-slow", kDsk, kNodes, kSpan, 101, 100'000, "percent of normal latency",
     "Every disk call takes longer.", kAimed | kMayStay, kDiskCall,
     levels({200, 500}, {1'000, 3'000}, {5'000, 30'000})},
    {kDiskWriteError, "disk-write-error", kDsk, kNodes, kSpan, 1, kMillion, kPpm,
     "Writes fail; a node that halts because of this is started again at the end.", kTakesDown,
     kFailedCall, levels({1'000, 10'000}, {50'000, 300'000}, {900'000, 1'000'000})},
    {kDiskReadError, "disk-read-error", kDsk, kNodes, kSpan, 1, kMillion, kPpm,
     "Reads fail; a node that halts because of this is started again at the end.", kTakesDown,
     kFailedCall, levels({1'000, 10'000}, {50'000, 300'000}, {900'000, 1'000'000})},
    {kDiskSyncError, "disk-sync-error", kDsk, kNodes, kSpan, 1, kMillion, kPpm,
     "Syncs fail; a node that halts because of this is started again at the end.", kTakesDown,
     kFailedCall, levels({1'000, 10'000}, {50'000, 300'000}, {900'000, 1'000'000})},
    {kDiskFull, "disk-full", kDsk, kNodes, kSpan, 0, 2,
     "0: the nodes keep running; 1: they restart; 2: they can use the space that they free",
     "The disks are full; a node that halts because of this is started again at the end.",
     kOnHosts | kMayStay | kTakesDown, kComplaint, levels({0, 0}, {0, 1}, {1, 1})},
    {kBitRot, "bit-rot", kDsk, kNodes, kInstant, 1, 64, "bits",
     "Bits of durable data flip. The node may halt permanently, and must then give the reason.",
     kOnHosts | kDamages, kDamageRead, levels({1, 1}, {1, 3}, {4, 32})},
    {kLostWrite, "lost-write", kDsk, kNodes, kSpan, 1, 64, "writes",
     "The next writes report success, but some of their sectors keep the old content.", kDamages,
     kDamageRead, levels({1, 1}, {1, 2}, {3, 12})},
    {kMisdirectedWrite, "misdirected-write", kDsk, kNodes, kSpan, 1, 64, "writes",
     "The next writes report success, but some of their sectors land elsewhere on the disk.",
     kDamages, kDamageRead, levels({1, 1}, {1, 2}, {3, 12})},
    {kStaleRead, "stale-read", kDsk, kNodes, kSpan, 1, 64, "reads",
     "The processes are killed and start again halfway; reads then return the content before "
     "the last write.",
     kTakesDown | kDamages, kApplied, levels({1, 1}, {1, 2}, {3, 12})},
    {kWipe, "wipe", kDsk, kNodes, kSpan, 0, 0, "",
     "The processes are killed and their disks emptied. Such a node can only return as a new "
     "member.",
     kTakesDown | kDestroys},
    {kDiskLies, "disk-lies", kDsk, kNodes, kSpan, 0, 0, "",
     "Syncs report success without syncing. This is a control: a power loss must lose data.",
     kOnlyIfNamed, kDiskCall},
    {kAddMember, "add-member", kMem, Targets::kSeat, kSpan, 0, 2,
     "0: voter when it has caught up; 1: learner; 2: voter at once",
     "A spare node is started and added to the group, and removed at the end.", 0, kApplied,
     levels({0, 0}, {0, 2}, {0, 2})},
    {kRemoveMember, "remove-member", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "A member is removed and keeps running; at the end it returns as a new member."},
    {kReplaceMember, "replace-member", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "A spare node replaces a member in one step, and the replaced node is retired."},
    {kPromoteMember, "promote-member", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "A spare node is added as a learner, and promoted by a request when it has caught up."},
    {kTransferLeadership, "transfer-leadership", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "The leader is asked to transfer leadership to the node."},
    {kWipeAndRejoin, "wipe-and-rejoin", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "A member loses its disk, starts again halfway as a new member, and replaces its old self.",
     kTakesDown | kNeedsGroup},
    {kOtherDisk, "other-disk", kMem, Targets::kSeat, kSpan, 0, 0, "",
     "A member starts with the disk of another store, and gets its own disk back at the end.",
     kTakesDown | kNeedsGroup},
    {kClientRestart, "client-restart", FaultFamily::kClient, Targets::kClients, kInstant, 0, 0, "",
     "Clients forget their pending operations and continue with the same identity.", kOnProcesses},
    {kOldCopy, "old-copy", kOpr, kNodes, kSpan, 0, 0, "",
     "The disks are copied. At the end each node is killed and started on its copy.",
     kOnHosts | kOnlyIfNamed | kAimed, kWrittenData},
    {kEmptied, "emptied", kOpr, kNodes, Lasts::kEither, 0, 0, "",
     "The nodes are killed and their disks emptied. At the end they start with the same options.",
     kOnHosts | kOnlyIfNamed | kAimed, kWrittenData},
    {kMissingFile, "missing-file", kOpr, kNodes, kSpan, 0, 1,
     "0: any one file; 1: all empty files, if there are any",
     "The nodes restart without a file. A node that has halted gets the file back at the end.",
     kOnHosts | kOnlyIfNamed | kAimed, kWrittenData, levels({0, 0}, {0, 0}, {0, 1})},
    {kSiblingDisk, "sibling-disk", kOpr, kNodes, kSpan, 0, 0, "",
     "The nodes restart on disks of a store with equal settings, and on their own at the end.",
     kOnHosts | kOnlyIfNamed | kAimed, kWrittenData},
    {kStall, "stall", kMom, Targets::kAny, kSpan, 1, kMinuteUs, kMicros,
     "A few tasks are suspended for up to this time, at marked points or where they wait anyway.",
     kOnlyIfNamed},
    {kUnusualPath, "unusual-path", kMom, Targets::kAny, kSpan, 1, kMillion, kPpm,
     "At some of its marks, the code takes a path that is legal but unusual.", kOnlyIfNamed},
    {kLateMessage, "late-message", kMom, Targets::kAny, kSpan, 1, 1'000, kPerKind,
     "A few messages and calls of the nodes arrive much later, such as after an election.",
     kOnlyIfNamed},
    {kLateDuplicate, "late-duplicate", kMom, Targets::kAny, kSpan, 1, 1'000, kPerKind,
     "A few messages of the nodes arrive again much later, such as after an election.",
     kOnlyIfNamed},
    {kZoneOutage, "zone-outage", kProc, kNodes, kSpan, 0, 0, "",
     "All machines in the zones of the nodes lose power, and start again at the end.",
     kOnHosts | kOnlyIfNamed | kTakesDown, kWrittenData},
    {kTruncateFile, "truncate-file", kDsk, kNodes, kSpan, 1, 64 * kMillion, "bytes",
     "The processes are killed, and start again with a shortened file. They may halt permanently.",
     kOnHosts | kNotSimulated | kTakesDown | kDestroys, kDamageRead,
     levels({1, 16}, {17, 4'096}, {4'097, 1'000'000})},
    {kClientPause, "client-pause", FaultFamily::kClient, Targets::kClients, kSpan, 0, 0, "",
     "The processes of the clients are suspended.", kNotSimulated},
    {kOwn, "own", kProc, kNodes, kSpan, 0, 0, "",
     "A function fault_NAME of the server's script runs on the hosts, and cure_NAME at the end.",
     kNotSimulated | kMayBeAimed},
    {kLostAnswer, "lost-answer", kMom, Targets::kAny, kSpan, 1, kMinuteUs, kMicros,
     "At failpoints, a few tasks lose the answer to a call, and wait for up to this time.",
     kOnlyIfNamed},
    {kDiskCallError, "disk-call-error", kDsk, kNodes, kSpan, 1, kMillion, kPpm,
     "Rare calls fail, also of open, rename and remove; a node that halts is soon started again.",
     kOnlyIfNamed | kTakesDown, kApplied,
     levels({5'000, 10'000}, {10'000, 30'000}, {30'000, 60'000})},
    {kPreempt, "preempt", kMom, Targets::kAny, kSpan, 1, kMillion, "stops a second",
     "Threads of an unchanged program are stopped between two instructions, and the others run.",
     kOnlyIfNamed},
    {kCrashAtCall, "crash-at-call", kProc, kNodes, kSpan, -kMillion, kMillion,
     "number of the call since the node's start, or 0 for a rare one; in a start, -N for the Nth "
     "rare one",
     "A node loses power, or is killed, just before a change or a sync of a file. Only the "
     "simulator makes it.",
     kNotSimulated | kTakesDown},
    {kNarrowLink, "narrow-link", kNet, Targets::kSeat, kSpan, 1'000, 80 * kMillion,
     "bytes a second",
     "The link of the node carries only this much in each direction. Its messages and connections "
     "wait in one queue.",
     kOnlyIfNamed | kMayBeAimed | kOutlastsRepairs, kApplied,
     levels({200'000, 1'000'000}, {80'000, 200'000}, {10'000, 40'000})},
    {kOtherProgram, "other-program", kDsk, kNodes, kSpan, 0, 3,
     "0: all, at once; 1: all, every 100 ms; 2: all but 32 KiB, at once; 3: all but 32 KiB, every "
     "100 ms",
     "Another program takes the space that is or becomes free on the disks. Its file is removed at "
     "the end.",
     kOnlyIfNamed | kAimed | kOutlastsRepairs, kApplied, levels({2, 3}, {0, 3}, {0, 1})},
    {kReplace, "replace", kProc, kNodes, kSpan, 0, 0, "",
     "The containers are asked to stop. At the end new ones start, with other addresses and only "
     "the files of their volumes.",
     kNotSimulated | kDeposes | kTakesDown},
    {kUpgrade, "upgrade", kProc, kNodes, kSpan, 0, 1,
     "0: to the second image; 1: back to the first image",
     "The containers are replaced by ones of their other image.", kNotSimulated | kTakesDown},
};

constexpr bool in_order() {
  for (std::size_t i = 0; i < std::size(kShapes); ++i) {
    if (kShapes[i].kind != static_cast<FaultKind>(i)) return false;
  }
  return true;
}
static_assert(in_order(), "shape_of() indexes by kind");
static_assert(std::size(kShapes) == static_cast<std::size_t>(kUpgrade) + 1);

}  // namespace

std::uint32_t FaultShape::nodes_min() const {
  switch (targets) {
    case Targets::kNodes:
    case Targets::kClients: return kind <= kResetConnections ? 2 : 1;
    // Two in a line hear each other.
    case Targets::kAll: return kind == kChainedPartition ? 3 : 1;
    case Targets::kSide:
    case Targets::kPair: return 2;
    case Targets::kAny: return kind == kLateMessage || kind == kLateDuplicate ? 2 : 1;
    case Targets::kBridge: return 3;
    case Targets::kSeat:
      return kind == kAddMember || kind == kPromoteMember || kind == kNarrowLink ? 1 : 3;
  }
  return 1;
}

std::uint32_t FaultShape::spares_min() const {
  return kind == kAddMember || kind == kReplaceMember || kind == kPromoteMember ? 1 : 0;
}

std::span<const FaultShape> fault_shapes() { return kShapes; }

const FaultShape& shape_of(FaultKind kind) {
  const auto index = static_cast<std::size_t>(kind);
  PLUMB_ASSERT(index < std::size(kShapes));
  return kShapes[index];
}

bool is_simulated(FaultKind kind) { return !shape_of(kind).has(kNotSimulated); }
bool is_drawn_unnamed(FaultKind kind) { return !shape_of(kind).has(kNotSimulated | kOnlyIfNamed); }
bool may_be_aimed(FaultKind kind) { return shape_of(kind).has(kAimed | kMayBeAimed); }
bool is_aimed_when_drawn(FaultKind kind) { return shape_of(kind).has(kAimed); }

bool may_be_triggered(FaultKind kind) {
  const FaultShape& shape = shape_of(kind);
  if (kind == kLeaderHunt || kind == kBridgePartition || kind == kChainedPartition) return false;
  if (!is_simulated(kind)) return kind == kReplace || kind == kUpgrade;
  return shape.family == kNet || shape.family == kProc || kind == kDiskSlow ||
         kind == kOtherProgram;
}

bool is_rush(const Fault& fault) {
  return fault.kind == kStall && fault.trigger && fault.trigger->holds_task;
}

bool fails_calls(FaultKind kind) {
  return shape_of(kind).evidence == kFailedCall || shape_of(kind).evidence == kComplaint;
}

bool may_insist(FaultKind kind) {
  return family_of(kind) != FaultFamily::kMembership && family_of(kind) != FaultFamily::kClient &&
         family_of(kind) != kOpr && family_of(kind) != kMom;
}

bool needs_a_node_up(FaultKind kind) {
  const FaultShape& shape = shape_of(kind);
  if (kind == kPowerLoss || kind == kZoneOutage || may_cost_the_node(kind) || shape.family == kOpr)
    return false;
  if (kind == kCrashAtCall) return false;  // it waits for a call
  if (kind == kResetConnections || kind == kKillAll) return true;
  return shape.targets == Targets::kNodes && shape.family != FaultFamily::kNetwork;
}

bool needs_a_working_group(FaultKind kind) { return shape_of(kind).has(kNeedsGroup); }
bool damages(FaultKind kind) { return shape_of(kind).has(kDamages); }
bool may_cost_the_node(FaultKind kind) { return shape_of(kind).has(kDamages | kDestroys); }
bool may_stay(FaultKind kind) { return shape_of(kind).has(kMayStay); }

std::vector<std::uint32_t> outside_of(const Fault& fault) {
  if (shape_of(fault.kind).targets == Targets::kPair) return {fault.nodes.front()};
  return fault.nodes;
}

SpaceTaking other_program_of(const Fault& fault) {
  PLUMB_ASSERT(fault.kind == kOtherProgram);
  return {.every = fault.amount % 2 == 0 ? Duration() : milliseconds(100),
          .floor_bytes = fault.amount < 2 ? 0U : 32U << 10};
}

std::optional<FaultKind> fault_kind_named(std::string_view name) {
  for (const FaultShape& shape : kShapes) {
    if (name == shape.name) return shape.kind;
  }
  return std::nullopt;
}

const char* name_of(FaultKind kind) { return shape_of(kind).name; }

FaultFamily family_of(FaultKind kind) { return shape_of(kind).family; }

const char* name_of(FaultFamily family) {
  switch (family) {
    case FaultFamily::kNetwork: return "network";
    case FaultFamily::kProcess: return "process";
    case FaultFamily::kClock: return "clock";
    case FaultFamily::kDisk: return "disk";
    case FaultFamily::kMembership: return "membership";
    case FaultFamily::kClient: return "client";
    case FaultFamily::kOperator: return "operator";
    case FaultFamily::kMoment: return "moment";
  }
  return "unknown";
}

const char* name_of(Structure structure) {
  switch (structure) {
    case Structure::kAny: return "any";
    case Structure::kLog: return "log";
    case Structure::kState: return "state";
    case Structure::kSnapshot: return "snapshot";
  }
  return "unknown";
}

const char* name_of(Targets targets) {
  switch (targets) {
    case Targets::kNodes: return "one or more nodes";
    case Targets::kAll: return "all nodes";
    case Targets::kSide: return "some nodes, not all";
    case Targets::kBridge: return "the node that reaches both halves, then one half of the others";
    case Targets::kPair: return "two nodes";
    case Targets::kSeat: return "one node, which may be a spare";
    case Targets::kClients: return "one or more clients";
    case Targets::kAny: return "some nodes, or all if none is given";
  }
  return "unknown";
}

std::set<NodeId> nodes_with_staying_faults(const Scenario& scenario) {
  std::set<NodeId> nodes;
  for (const Fault& fault : scenario.faults) {
    if (!fault.stays) continue;
    for (const std::uint32_t node : outside_of(fault)) nodes.emplace(node);
  }
  return nodes;
}

}  // namespace plumbline::scenarios
