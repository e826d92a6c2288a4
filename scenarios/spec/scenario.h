#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "nodes/base/assert.h"
#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::scenarios {

// A number that a scenario file gives as 5 or as [3, 5]; a drawn scenario has low == high, except
// where the range is a spread within which each message, disk call or pause of the run lies:
// latency_us, write_us, sync_us, think_ms.
struct Range {
  std::int64_t low = 0;
  std::int64_t high = 0;

  constexpr Range() = default;
  constexpr Range(std::int64_t fixed) : low(fixed), high(fixed) {}
  constexpr Range(std::int64_t l, std::int64_t h) : low(l), high(h) {}
  friend bool operator==(const Range&, const Range&) = default;
};

// Every kind of fault that a nemesis can make. The name in a file is the enumerator in kebab case:
// "kill-in-disk-call".
enum class FaultKind {
  // network
  kLoss,
  kDelay,
  kDuplicate,
  kPartition,
  kOneWayPartition,
  kBridgePartition,
  kPartialPartition,
  kChainedPartition,
  kFlappingLink,
  kFlappingPartition,
  kLeaderHunt,
  kSlowLink,
  kOneWayDelay,
  kClog,
  kResetConnections,
  // process
  kKill,
  kTerminate,
  kKillInDiskCall,
  kPowerLoss,
  kKillAll,
  kPowerLossAll,
  kPause,
  kSlowProcessor,
  // clock
  kClockDrift,
  kClockStep,
  kClockFreeze,
  // disk
  kDiskSlow,
  kDiskWriteError,
  kDiskReadError,
  kDiskSyncError,
  kDiskFull,
  kBitRot,
  kLostWrite,
  kMisdirectedWrite,
  kStaleRead,
  kWipe,
  kDiskLies,
  // membership
  kAddMember,
  kRemoveMember,
  kReplaceMember,
  kPromoteMember,
  kTransferLeadership,
  kWipeAndRejoin,
  kOtherDisk,
  // client
  kClientRestart,
  // operator
  kOldCopy,
  kEmptied,
  kMissingFile,
  kSiblingDisk,
  // moment
  kStall,
  kUnusualPath,
  kLateMessage,
  kLateDuplicate,
  // New kinds come last, because the numbers of kinds are in keys of decisions.
  kZoneOutage,
  kTruncateFile,
  kClientPause,
  kOwn,
  kLostAnswer,
  kDiskCallError,
  kPreempt,
  kCrashAtCall,
  kNarrowLink,
  kOtherProgram,
  kReplace,
  kUpgrade,
};

enum class FaultFamily {
  kNetwork,
  kProcess,
  kClock,
  kDisk,
  kMembership,
  kClient,
  kOperator,
  kMoment
};

// Which of the structures on a node's disk a fault damages.
enum class Structure {
  kAny,
  kLog,    // entries
  kState,  // hard state, and where the log ends
  kSnapshot,
};

// Makes a fault wait, from its time on, until a node reaches a probe or a marked point. That node
// takes the place of the first of the fault's nodes; a link is that between the node and its peer.
struct Trigger {
  std::string probe = {};  // empty: the run picks one, and favours those that it rarely reaches
  std::int64_t reached_max = 0;  // ignores probes that the run has reached more often; 0: no limit
  bool at_peer = false;          // strikes the node that it last received from or sent to
  Duration delay = {};           // from the probe to the fault
  // Only the first of the fault's nodes counts. Without a probe, the run picks one that this node
  // has reached lately.
  bool at_own_node = false;
  // It waits for a task at a mark or a port instead, and holds that task until the fault begins; a
  // stall holds it to its end. See run/windows.h.
  bool holds_task = false;

  friend bool operator==(const Trigger&, const Trigger&) = default;
};

inline constexpr const char* kInFirstStart = "first-start";
inline constexpr const char* kInRecovery = "recovery";

// One fault of a drawn scenario. `id` names it in traces, reports and overrides
// ("fault.enabled/3").
struct Fault {
  std::uint32_t id = 0;
  FaultKind kind = FaultKind::kKill;
  Duration at = {};        // since the start of the run
  Duration duration = {};  // zero for what happens at an instant
  // Store nodes it strikes (1 is the first), or clients for client faults; for a partition one
  // side, for links both ends.
  std::vector<std::uint32_t> nodes = {};
  // Aimed: when the fault strikes, the first of `nodes` gives way to the node that leads then,
  // unless that is among them or nobody leads.
  bool at_leader = false;
  // It means to strike: where all its nodes are down, the next one that is up takes the place of
  // the first, and where none is, it waits; and it is made again when it has ended and none of its
  // kind has struck yet.
  bool insists = false;
  // It goes on when the others are undone for good: the nodes that it strikes lie outside the core
  // that must recover.
  bool stays = false;
  Structure where = Structure::kAny;
  // What `amount` means depends on the kind: parts per million, microseconds, milliseconds of a
  // step, a factor in percent.
  std::int64_t amount = 0;
  std::optional<Trigger> trigger = {};
  // Of FaultFamily::kMoment: the one mark, or kind of message, that it affects. Empty: any.
  // Of FaultKind::kOwn: its name in the script.
  // Of FaultKind::kCrashAtCall: kInFirstStart or kInRecovery. Empty: while the node serves.
  std::string only = {};
  // Limits of two waits, which postpone all later faults. The fault begins only when the cluster
  // has recovered; its duration begins only when another node leads. After a wait has reached its
  // limit, the run leaves out the further ones of that sort.
  std::optional<std::int64_t> await_recovery_ms = {};
  std::optional<std::int64_t> await_failover_ms = {};
  // Limit of a third such wait, for a fault of an unchanged server's disk: its duration begins only
  // when a call of the server has met it. A wait in vain ends the further ones of this kind only.
  std::optional<std::int64_t> await_effect_ms = {};

  friend bool operator==(const Fault&, const Fault&) = default;
};

// The time scale of a swarm for a server whose timeouts are unknown, and which gets few seeds.
struct Pacing {
  Range length_ms = 0;
  Range interval_ms = 0;  // between the end of a fault and the next one, unless they overlap
  // See Fault. 0: no fault waits.
  std::int64_t await_recovery_ms = 0;
  std::int64_t await_failover_ms = 0;
  std::int64_t await_effect_ms = 0;

  friend bool operator==(const Pacing&, const Pacing&) = default;
};

// How faults are drawn for a seed: of the kinds allowed, some are turned off for the seed, and
// others are drawn more often.
struct Swarm {
  std::vector<FaultKind> kinds = {};  // empty: all that are drawn unnamed (fault_kinds.h)
  Range count = 0;
  // The chance that an allowed kind is on in a seed, parts per million; at a million all are, and
  // each strikes.
  std::int64_t on_ppm = 600'000;
  // The disks of a minority are each damaged once, and no more than that. Otherwise damage is drawn
  // like everything else, and strikes a minority as often as it likes.
  bool damage_once = false;
  // A control: it is a majority whose disks are damaged; in half of the seeds all at about the same
  // time, and then everybody starts again.
  bool damage_majority = false;
  // How many faults stay: no more than a minority of the nodes lies outside the core.
  Range stay = 0;
  // If there are any, an empty `kinds` stands for these. The system sets them; no file has them.
  std::vector<FaultKind> default_kinds = {};
  // The share of seeds with squeezes: three faults that use up the redundancy together.
  std::int64_t squeeze_ppm = 250'000;
  std::int64_t stay_ppm = 1'000'000;  // the share of seeds to which `stay` applies
  // How many faults with a trigger, or of FaultFamily::kMoment, are added to `count`. By default a
  // few, which do only what `kinds` allows anyway (explore/swarm_moments.h).
  std::optional<Range> moments = {};
  // The share of seeds with limited disks, and of those with lost answers, whatever `kinds` has.
  std::optional<Range> extras_ppm = {};
  // The chance of each change that explore/swarm_variety.h makes to a seed.
  std::optional<std::int64_t> variety_ppm = {};

  friend bool operator==(const Swarm&, const Swarm&) = default;
};

struct WorkloadSpec {
  std::string kind;  // a name of the workload registry
  Range clients = 1;
  Range operations = 10;  // per client
  Range keys = 3;
  Range think_ms = {0, 100};  // pause before each operation
  Range value_bytes = 0;      // values are padded by up to so much, each always alike
  std::int64_t timeout_ms = 2000;
  Range attempt_ms = 500;  // of that, the patience with one server
  // Parts per million of operations that read, and that compare-and-swap; the rest write.
  std::int64_t read_ppm = 400'000;
  std::int64_t cas_ppm = 200'000;
  Range stall_ppm = 0;  // of a client's writes to a connection: see workload/stalling_streams.h
  // The chance that a seed has this workload. If a seed draws none, it has the first.
  std::int64_t on_ppm = 1'000'000;
  // Also during faults, an operation ends within this time, and a client that keeps trying succeeds
  // within it while a healthy majority exists (run/service_check.h). 0: not checked.
  std::int64_t served_within_ms = 0;
  // A client leaves its stalled connections open to the end, and abandons some locks and leases.
  bool gives_up = false;
  // Each order of magnitude of a padding is as likely as the next, and keys are padded too.
  bool uneven_sizes = false;
  // How many initial nodes a client has in its list, and can connect to (workload/reach.h).
  std::optional<Range> servers_known = {};
  std::optional<Range> servers_reached = {};

  friend bool operator==(const WorkloadSpec&, const WorkloadSpec&) = default;
};

struct ClusterSpec {
  Range nodes = 3;
  Range spares = 0;  // further nodes, which are no members at the start
  Range election_timeout_ms = 150;
  Range election_spread_percent = 100;  // of that, by which time-outs differ
  Range heartbeat_ms = 40;
  Range segment_kib = 64;
  Range entries_per_append_max = 64;
  Range inflight_appends_max = 32;
  Range apply_batch = 64;
  Range pre_vote = 1;                  // 0: off
  Range lease_reads = 0;               // 1: on
  Range clock_drift_max_ppm = 10'000;  // that leases allow for
  // A snapshot is taken when so much was applied since the last; 0: never for that reason.
  Range snapshot_entries = 1'048'576;
  Range snapshot_kib = 16'384;
  Range trailing_entries = 1'024;     // kept behind a snapshot
  Range catch_up_entries = 0;         // more of them while a follower goes on from there
  Range chunk_bytes = 65'536;         // of a snapshot on its way
  Range snapshot_kib_per_second = 0;  // at which each is sent; 0: as fast as it goes
  Range apply_pause_us = 0;           // after each batch: a state machine that lags behind its log
  // Payloads of one append, of all under way to one follower, and of all that is not committed yet.
  Range append_bytes = 262'144;
  Range inflight_bytes = 4'194'304;
  Range uncommitted_bytes = 16'777'216;
  Range session_idle_entries = 1'048'576;  // after which an unused session is dropped; 0: never
  Range memory_kib = 0;                    // the budget of each node; 0: not bounded
  Range silence_timeout_ms = 0;            // see raft::Options
  // Limits of a simulated replica: see replica::ReplicaOptions.
  Range open_proposals_max = 4'096;
  Range log_segments_max = 0;  // 0: not bounded
  Range trailing_kib = 8'192;
  Range window_chunks = 4;
  Range snapshot_give_up_ms = 5'000;
  Range zones = 0;  // 0: each node is a zone of its own
  // What the clients of a simulated node may hold; 0: the default.
  Range clients_max = 0;
  Range calls_max = 0;
  Range stacks_max = 0;

  // Nodes take the zones in turn. Both count from 1. REQUIRES: the scenario is drawn.
  std::int64_t zone_of(std::uint32_t node) const {
    return zones.low == 0 ? node : (node - 1) % zones.low + 1;
  }

  friend bool operator==(const ClusterSpec&, const ClusterSpec&) = default;
};

struct NetworkSpec {
  Range latency_us = {200, 2'000};
  Range slow_ppm = 1'000;  // messages that take up to slow_latency_us
  Range slow_latency_us = 50'000;
  Range loss_ppm = 0;
  Range duplicate_ppm = 0;
  Range window_bytes = 65'536;  // that a connection carries before its reader takes any
  Range peer_ports_only = 0;    // 1: nodes cannot reach each other's addresses for clients
  std::optional<Range> connection_threads = {};  // of each simulated node

  friend bool operator==(const NetworkSpec&, const NetworkSpec&) = default;
};

// What a loss of power may leave of the files of an unchanged server: sim::FileSystemRules.
enum class FileSystem { kLinux, kPosix };

struct DiskSpec {
  Range write_us = {20, 60};
  Range sync_us = {100, 1'000};
  Range capacity_kib = 0;  // of each node; 0: not bounded
  Range torn_block_ppm = 0;
  std::optional<FileSystem> file_system = {};  // by default kLinux

  friend bool operator==(const DiskSpec&, const DiskSpec&) = default;
};

struct ClockSpec {
  Range drift_ppm_max = 200;    // each node's rate lies within this of true time
  Range offset_ms_max = 5'000;  // of wall clocks

  friend bool operator==(const ClockSpec&, const ClockSpec&) = default;
};

enum class Mode {
  kSafety,    // faults to the end; only safety is judged
  kLiveness,  // faults stop at `quiet_ms` before the end; then all pending operations end and
              // replicas catch up
};

// Names a call that changes or syncs a file, so that a replay finds it in a program that has
// changed (scenarios/subjects/command/crash_points/saved_case.h).
struct SavedCall {
  std::string kind;
  std::string path;
  std::int64_t number = 1;                // among the calls of this kind and path
  std::int64_t number_among_similar = 1;  // whose paths differ only in generated parts

  friend bool operator==(const SavedCall&, const SavedCall&) = default;
};

// One loss of power of `plumbline crash`.
struct CrashPoint {
  std::int64_t calls = 0;  // that have changed or synced a file since the start, or the last loss
  std::int64_t disk = 0;   // an index into sim::list_crash_cases()
  std::optional<std::int64_t> disks = {};  // the size of that list
  std::optional<SavedCall> after = {};     // the last of `calls`

  friend bool operator==(const CrashPoint&, const CrashPoint&) = default;
};

// Seed n of such a scenario is the n-th case of crash_points/plan.h. Drawing sets either
// `points`, or the failing call.
struct CrashSpec {
  bool fails_calls = false;             // in place of losses of power
  std::vector<CrashPoint> points = {};  // the second one is in the recovery from the first
  std::optional<std::int64_t> failing_call = {};  // counted like CrashPoint::calls
  std::optional<std::int64_t> failure = {};       // sim::CallFailure::Kind
  std::optional<SavedCall> failing = {};
  // The system sets these for a saved case, and no file has them: where it has found the case
  // instead, or why the program lacks it.
  std::string moved = {};
  std::string missing = {};
  // A campaign sets these, and no file has them. A failure with a known identity needs no search
  // for its cause. The second run of a case needs neither that search nor trials of the check.
  std::vector<std::string> known_identities = {};
  bool is_second_run = false;

  bool is_drawn() const { return !points.empty() || failing_call; }
  friend bool operator==(const CrashSpec&, const CrashSpec&) = default;
};

// What a scenario tests. subject.cc has one row for each kind; the defaults here are those that
// most rows share.
struct Subject {
  // -- The command line of `sim`.
  const char* option = "";            // that names the subject
  const char* options = "";           // those that it takes, of the ones that subjects share
  const char* refusal = nullptr;      // of the others, in place of the text of each
  bool takes_scenario_files = false;  // in place of the options that describe a scenario

  // -- Its system, and its defaults.
  const char* system = "";                 // unless the scenario names a store
  std::uint64_t seeds = 20;                // if options have made the scenario
  std::int64_t seconds = 20;               // of --time
  std::uint64_t repeated_percent = 10;     // of --check-determinism
  std::span<const FaultKind> faults = {};  // of a swarm that names none

  // -- How it differs from other kinds.
  std::int64_t nodes_max = INT64_MAX;  // beyond the limit of the file format
  std::uint32_t first_node = 1;        // the number in the name of node 1
  // Its code is not linked into this program. So no tripwire guards it, its probes are known only
  // when it reaches them, it has inputs of its own, and its output may contain secrets.
  bool is_foreign = true;
  // A run has child processes. So it is slow, and cannot be forked.
  bool has_processes = true;
  // It runs on simulated hosts, with files and a shell. Faults begin when the hosts are ready, and
  // not at a fixed time.
  bool has_hosts = false;
  // Its hosts see the files of images, and neither the checkout nor the variables of the shell.
  bool has_images = false;
  bool is_shell_line = false;     // with hosts: ProgramSpec::command is that, and not a path
  bool gets_fault_hints = false;  // the summary says if a failure needs faults that nobody named

  bool takes(const std::string& name) const;
};

// The settings of a subject on simulated hosts. Its command is one word.
struct ServerSpec {
  bool is_launched = false;                 // this and `is_compose` select the subject
  std::vector<std::string> variables = {};  // NAME=VALUE
  bool may_lose_writes = false;
  std::optional<Pacing> pacing = {};
  std::vector<std::string> own_faults = {};
  bool knows_leader = false;  // the system sets it; no file has it
  // Some seeds of a paced swarm end with these kinds (explore/occasional_faults.h).
  std::vector<FaultKind> occasional_faults = {};
  // Of the system "command", whose program is one line for the shell: the lines around it.
  std::string setup = {};
  std::string check = {};
  std::optional<CrashSpec> crash = {};
  bool is_compose = false;
  // The nodes that no drawn fault stops or harms. The system sets it; no file has it.
  std::vector<std::uint32_t> spared = {};
  // It sets these three too: the services that write no file, and the jobs and the other services
  // with a second image, each after those that it depends on.
  std::vector<std::uint32_t> without_files = {};
  std::vector<std::uint32_t> upgraded_jobs = {};
  std::vector<std::uint32_t> upgraded = {};
  // The run boots as its preflight did. Its seed and its drawn settings apply only from the moment
  // at which the servers are ready. REQUIRES: may_share_boot().
  bool shares_boot = false;
  // Between two calls of ready() and leader() that nothing waits for; by default 5 s. With 0, each
  // of them is called only when its answer is needed. The boot does not depend on it.
  std::optional<std::int64_t> poll_interval_ms = {};

  friend bool operator==(const ServerSpec&, const ServerSpec&) = default;
};

// The program of a subject that is not linked into this one.
struct ProgramSpec {
  std::vector<std::string> command = {};
  std::string folder = {};  // in which the command runs
  bool lockstep = false;
  std::vector<std::string> levels = {};
  std::string topology = "grid";
  std::int64_t availability_ppm = 0;
  // Of the program's files and runtime. The system sets it; no file has it.
  std::string fingerprint = {};
  bool work_takes_time = false;
  // What this machine lacks for runs that repeat, with the remedy. The system sets it too.
  std::string machine_lacks = {};
  std::vector<std::string> node_names = {};
  std::optional<std::int64_t> requests_per_hour = {};
  std::optional<std::int64_t> txn_length_max = {};
  std::optional<std::int64_t> writes_per_key_max = {};
  std::optional<std::int64_t> fault_interval_ms = {};
  bool as_maelstrom = false;
  std::optional<ServerSpec> server = {};
  // The system records these three, so that the run repeats in another shell and checkout.
  std::vector<std::string> variables = {};  // NAME=VALUE
  std::vector<std::string> files = {};      // some that it reads, from `folder`
  std::string shown_as = {};                // the path that `folder` has for it, if that differs
  // No file has the following.
  // The caller sets it to test the program that the shell's variables lead to, and not to replay.
  bool follows_shell = false;
  std::map<std::string, std::uint64_t> start_inputs = {};  // see sim/linux/inputs/inputs.h

  const ServerSpec& on_hosts() const;  // `server`, or empty settings
  friend bool operator==(const ProgramSpec&, const ProgramSpec&) = default;
};

struct Scenario {
  std::string name;
  std::string description;
  // The system under test; empty: the one that the program tests by default.
  std::string system;
  // Settings of that system by their names. It says which there are (scenarios/system).
  std::map<std::string, Range> options;
  Mode mode = Mode::kLiveness;
  std::int64_t duration_ms = 30'000;
  std::int64_t quiet_ms = 8'000;
  // In liveness mode: of the writes called after the heal, one succeeds within so many election
  // timeouts. 0: not asked.
  std::int64_t recovery_timeouts = 0;
  // In liveness mode: from so many election timeouts after the heal on, and for as many again, the
  // first leader of the core leads on, and no term begins. 0: not asked.
  std::int64_t steady_timeouts = 0;
  ClusterSpec cluster;
  NetworkSpec network;
  DiskSpec disk;
  ClockSpec clock;
  std::vector<WorkloadSpec> workloads;
  // A drawn scenario has faults and no swarm.
  std::optional<Swarm> swarm;
  std::vector<Fault> faults;
  // Of the probes in the code: those that a campaign of this scenario must reach. Where no scenario
  // of a campaign names any, they are those that the code calls required.
  std::vector<std::string> probes;
  // At the end of a run in liveness mode, the nodes restart, and must load what they had in memory
  // (System::memory). A swarm turns this on in half of its seeds.
  bool reload = false;
  // A simulated run also fails for refusals, idleness and leaks: see docs/testing/strict-runs.md.
  bool strict = false;
  // How long a fault explains failed requests after its end. Default: see settling_time().
  std::optional<std::int64_t> settle_ms = {};
  // A strict run ends with a restored backup (System::restorable), in place of `reload`.
  bool restore = false;
  // Of a drawn scenario: the kinds of faults that only the swarm has chosen. One run may pass
  // although they have no effect in it; the campaign judges them.
  std::vector<FaultKind> drawn_kinds = {};
  std::optional<ProgramSpec> program = {};

  const Subject& subject() const;
  const ServerSpec& on_hosts() const;  // those of the program, or empty settings
  bool has_crash_points() const { return on_hosts().crash.has_value(); }

  // "n1" for node 1. The nodes of Maelstrom know it as "n0".
  std::string node_name(std::uint32_t node) const {
    if (program && node - 1 < program->node_names.size()) return program->node_names[node - 1];
    return "n" + std::to_string(node - 1 + subject().first_node);
  }

  // One of `options`. REQUIRES: the system has it, and the scenario is drawn.
  std::int64_t option(const std::string& option_name) const {
    const auto found = options.find(option_name);
    PLUMB_ASSERT(found != options.end(), option_name);
    return found->second.low;
  }

  friend bool operator==(const Scenario&, const Scenario&) = default;
};

const char* name_of(FaultKind kind);
FaultFamily family_of(FaultKind kind);
const char* name_of(FaultFamily family);
const char* name_of(Structure structure);

}  // namespace plumbline::scenarios
