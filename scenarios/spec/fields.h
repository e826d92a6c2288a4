#pragma once

#include <cstdint>

#include "scenarios/spec/scenario.h"

// What a scenario file may say, told once. The reader, the writer, the schema and the swarm each
// walk through these tables with a visitor of their own: v(name, member, about).
namespace plumbline::scenarios {

// What a range becomes in a drawn scenario: one number; or a spread still, within which each
// message, disk call or pause of the run lies, narrowed for the seed or as it is.
enum class Drawn { kFixed, kNarrowed, kKept };

struct About {
  const char* doc;
  std::int64_t low = 0;
  std::int64_t high = INT64_MAX;
  bool required = false;
  Drawn drawn = Drawn::kFixed;  // of a Range
};

inline constexpr std::int64_t kPpmMax = 1'000'000;
inline constexpr std::int64_t kMinuteMsMax = 60'000;
inline constexpr std::int64_t kTenSecondsUsMax = 10'000'000;
inline constexpr std::int64_t kDayMsMax = 86'400'000;
inline constexpr std::int64_t kOptionMax = 1'000'000'000'000;
inline constexpr std::int64_t kDayUsMax = kDayMsMax * 1'000;

template <class V>
void timing_fields(V& v, ClusterSpec& s) {
  v("election_timeout_ms", s.election_timeout_ms,
    {.doc = "Shortest election timeout; greater than the heartbeat interval.",
     .low = 2,
     .high = kMinuteMsMax});
  v("silence_timeout_ms", s.silence_timeout_ms,
    {.doc = "Takes the place of a shorter election timeout while the connection to a leader is "
            "open; plumbd has 1000. Bounds of liveness begin later by twice the difference.",
     .high = kMinuteMsMax});
  v("election_spread_percent", s.election_spread_percent,
    {.doc =
         "Random part added to election timeouts, in percent; a small one causes more split votes.",
     .low = 1,
     .high = 100});
  v("heartbeat_ms", s.heartbeat_ms,
    {.doc = "Interval between the heartbeats of a leader.", .low = 1, .high = kMinuteMsMax});
}

template <class V>
void limit_fields(V& v, ClusterSpec& s) {
  v("clients_max", s.clients_max,
    {.doc = "Connections of clients at each simulated node; 0: the default.", .high = 10'000});
  v("calls_max", s.calls_max,
    {.doc = "Open calls of each method of gRPC; 0: the default.", .high = 10'000});
  v("stacks_max", s.stacks_max,
    {.doc = "Stacks that the tasks of a simulated node share; 0: the default.", .high = 10'000});
  v("open_proposals_max", s.open_proposals_max,
    {.doc = "Commands that a simulated leader accepts before it has applied any of them.",
     .low = 1,
     .high = 65'536});
  v("log_segments_max", s.log_segments_max,
    {.doc = "Maximum size of a simulated node's log, in segments; below 16: no limit.",
     .high = 65'536});
  v("trailing_kib", s.trailing_kib,
    {.doc = "Maximum total size of the trailing entries of a simulated node.", .high = 1'048'576});
  v("window_chunks", s.window_chunks,
    {.doc = "Chunks of a snapshot that a simulated leader sends before it waits for an answer.",
     .low = 1,
     .high = 64});
  v("snapshot_give_up_ms", s.snapshot_give_up_ms,
    {.doc = "Time without progress after which a simulated leader stops sending a snapshot.",
     .low = 1,
     .high = kMinuteMsMax});
}

template <class V>
void fields(V& v, ClusterSpec& s) {
  v("nodes", s.nodes, {.doc = "Store nodes; more than 9 need a program.", .low = 1, .high = 50});
  v("zones", s.zones,
    {.doc = "Zones for the fault zone-outage, which the nodes take in turn; 0: each has its own.",
     .high = 255});
  v("spares", s.spares,
    {.doc = "Further nodes. They become members only when a fault adds them.", .high = 4});
  timing_fields(v, s);
  limit_fields(v, s);
  v("segment_kib", s.segment_kib,
    {.doc = "Size of a segment of the write-ahead log.", .low = 4, .high = 1'048'576});
  v("entries_per_append_max", s.entries_per_append_max,
    {.doc = "Maximum number of entries in one append message.", .low = 1, .high = 65'536});
  v("inflight_appends_max", s.inflight_appends_max,
    {.doc = "Maximum number of append messages in flight to one follower.",
     .low = 1,
     .high = 65'536});
  v("pre_vote", s.pre_vote,
    {.doc = "1: a node asks for pre-votes before it stands for election; 0: off.", .high = 1});
  v("lease_reads", s.lease_reads,
    {.doc = "1: a leader with a lease answers reads without asking the followers; 0: off.",
     .high = 1});
  v("clock_drift_max_ppm", s.clock_drift_max_ppm,
    {.doc = "Clock drift that leases allow for, per million.", .high = 500'000});
  v("snapshot_entries", s.snapshot_entries,
    {.doc = "Take a snapshot after this number of applied entries; 0: no such limit.",
     .high = 1'000'000'000});
  v("snapshot_kib", s.snapshot_kib,
    {.doc = "Take a snapshot after applied entries of this total size; 0: no such limit.",
     .high = 1'000'000'000});
  v("trailing_entries", s.trailing_entries,
    {.doc = "Entries up to the snapshot index that stay in the log.", .high = 1'000'000'000});
  v("catch_up_entries", s.catch_up_entries,
    {.doc = "The same while a follower still needs these entries.", .high = 1'000'000'000});
  v("chunk_bytes", s.chunk_bytes,
    {.doc = "Size of the chunks in which a snapshot is sent.", .low = 64, .high = 1'048'576});
  v("apply_batch", s.apply_batch,
    {.doc = "Entries that are applied in one batch.", .low = 1, .high = 65'536});
  v("snapshot_kib_per_second", s.snapshot_kib_per_second,
    {.doc = "Maximum rate at which a snapshot is sent; 0: no limit.", .high = 1'000'000});
  v("apply_pause_us", s.apply_pause_us,
    {.doc = "Pause after each applied batch, so that the state machine lags.",
     .high = kTenSecondsUsMax});
  v("append_bytes", s.append_bytes,
    {.doc = "Maximum total size of the entries in one append message; one entry may exceed it.",
     .low = 1,
     .high = 1'000'000'000});
  v("inflight_bytes", s.inflight_bytes,
    {.doc =
         "Maximum total size of the entries in flight to one follower; one append may exceed it.",
     .low = 1,
     .high = 1'000'000'000});
  v("uncommitted_bytes", s.uncommitted_bytes,
    {.doc = "Maximum total size of uncommitted entries on a leader; one proposal may exceed it.",
     .low = 1,
     .high = 1'000'000'000});
  v("session_idle_entries", s.session_idle_entries,
    {.doc = "Drop a session that was not used for this number of log entries; 0: never.",
     .high = 1'000'000'000});
  v("memory_kib", s.memory_kib,
    {.doc = "Budget of memory for the requests and answers of each simulated node; 0: no limit.",
     .high = 1'048'576});
}

template <class V>
void fields(V& v, NetworkSpec& s) {
  v("latency_us", s.latency_us,
    {.doc = "Time that a message takes.", .high = kTenSecondsUsMax, .drawn = Drawn::kNarrowed});
  v("slow_ppm", s.slow_ppm, {.doc = "Share of slow messages, per million.", .high = kPpmMax});
  v("slow_latency_us", s.slow_latency_us,
    {.doc = "Longest time that a slow message takes.", .high = kTenSecondsUsMax});
  v("loss_ppm", s.loss_ppm,
    {.doc = "Share of messages that are lost, per million.", .high = kPpmMax});
  v("duplicate_ppm", s.duplicate_ppm,
    {.doc = "Share of messages that arrive twice, per million.", .high = kPpmMax});
  v("peer_ports_only", s.peer_ports_only,
    {.doc = "1: nodes cannot reach each other's addresses for clients.", .high = 1});
  v("connection_threads", s.connection_threads,
    {.doc = "Connection threads of each simulated node. The seed decides when connections move to "
            "them, and how long a message between threads takes. Default: none.",
     .high = 8});
  v("window_bytes", s.window_bytes,
    {.doc = "Unread bytes of a simulated connection at which its writer has to wait.",
     .low = 1,
     .high = 1'000'000'000});
}

template <class V>
void fields(V& v, DiskSpec& s) {
  v("write_us", s.write_us,
    {.doc = "Time that a write takes.", .high = kTenSecondsUsMax, .drawn = Drawn::kNarrowed});
  v("sync_us", s.sync_us,
    {.doc = "Time that a sync takes.", .high = kTenSecondsUsMax, .drawn = Drawn::kNarrowed});
  v("capacity_kib", s.capacity_kib,
    {.doc = "Size of each node's disk; 0: no limit.", .high = 1'048'576});
  v("torn_block_ppm", s.torn_block_ppm,
    {.doc = "Share of the blocks of 4 KiB under a write that a power loss damages, with their "
            "synced sectors, per million. The node may have to be replaced.",
     .high = kPpmMax});
  v("file_system", s.file_system,
    {.doc = "What a power loss may leave of a simulated server's files. linux, the default: what "
            "ext4 or XFS can leave. posix: all that POSIX allows."});
}

template <class V>
void fields(V& v, ClockSpec& s) {
  v("drift_ppm_max", s.drift_ppm_max,
    {.doc = "Largest difference between a clock's rate and true time, per million.",
     .high = 500'000});
  v("offset_ms_max", s.offset_ms_max,
    {.doc = "Largest difference between a wall clock and true time at the start.",
     .high = kDayMsMax});
}

template <class V>
void fields(V& v, WorkloadSpec& s) {
  v("kind", s.kind, {.doc = "Name of the workload, such as register.", .required = true});
  v("clients", s.clients, {.doc = "Clients that run it.", .low = 1, .high = 1'000});
  v("operations", s.operations, {.doc = "Operations of each client.", .low = 1, .high = 1'000'000});
  v("keys", s.keys, {.doc = "Number of keys, which the clients share.", .low = 1, .high = 100'000});
  v("think_ms", s.think_ms,
    {.doc = "Pause before each operation.", .high = kMinuteMsMax, .drawn = Drawn::kKept});
  v("value_bytes", s.value_bytes,
    {.doc = "Pad values with up to this number of bytes.", .high = 1'000'000});
  v("timeout_ms", s.timeout_ms,
    {.doc = "Deadline of an operation.", .low = 1, .high = kMinuteMsMax});
  v("attempt_ms", s.attempt_ms,
    {.doc = "Time that a client waits for one server before it tries the next.",
     .low = 1,
     .high = kMinuteMsMax});
  v("read_ppm", s.read_ppm, {.doc = "Share of reads, per million.", .high = kPpmMax});
  v("cas_ppm", s.cas_ppm,
    {.doc = "Share of compare-and-swaps, per million; the remaining operations are writes.",
     .high = kPpmMax});
  v("on_ppm", s.on_ppm,
    {.doc = "Probability that a seed has this workload, per million. A seed that draws no workload "
            "has the first.",
     .high = kPpmMax});
  v("served_within_ms", s.served_within_ms,
    {.doc = "Also during simulated faults, each operation ends within this time, and a client that "
            "keeps trying succeeds within it while a majority is healthy; 0: not checked.",
     .high = kDayMsMax});
  v("stall_ppm", s.stall_ppm,
    {.doc = "Share of requests that a client never finishes, or whose answer it reads slowly or "
            "never, per million.",
     .high = kPpmMax});
  v("gives_up", s.gives_up,
    {.doc = "The clients leave stalled connections open to the end, and abandon some locks and "
            "leases."});
  v("uneven_sizes", s.uneven_sizes,
    {.doc = "The sizes of keys and values differ by orders of magnitude."});
  v("servers_known", s.servers_known,
    {.doc = "Number of initial nodes in a client's list of servers. Default: all nodes.",
     .low = 1,
     .high = 50});
  v("servers_reached", s.servers_reached,
    {.doc = "Number of initial nodes that a client can connect to. Default: all nodes.",
     .low = 1,
     .high = 50});
}

template <class V>
void fields(V& v, Swarm& s) {
  v("kinds", s.kinds,
    {.doc = "Kinds of faults that a seed may have. Default: those that `plumbline list faults` "
            "marks."});
  v("count", s.count, {.doc = "Number of faults in a seed.", .high = 1'000, .required = true});
  v("on_ppm", s.on_ppm,
    {.doc = "Probability that a seed uses a kind, per million.", .high = kPpmMax});
  v("damage_once", s.damage_once,
    {.doc = "Damage the disks of a minority, each exactly once. Default: any number of times."});
  v("damage_majority", s.damage_majority,
    {.doc = "Damage the disks of a majority, in half of the seeds at the same time. This is a "
            "control."});
  v("stay", s.stay,
    {.doc = "Number of faults that stay until the end of the run; they affect at most a minority.",
     .high = 4});
  v("stay_ppm", s.stay_ppm,
    {.doc = "Share of the seeds that have the faults that stay, per million.", .high = kPpmMax});
  v("squeeze_ppm", s.squeeze_ppm,
    {.doc = "Share of the seeds in which faults use up the redundancy, per million: one node lags, "
            "a second is harmed, and a third is slow.",
     .high = kPpmMax});
  v("moments", s.moments,
    {.doc = "Number of further faults that wait for a probe, or affect marks or kinds of messages. "
            "Default: a few; 0: none.",
     .high = 100});
  v("extras_ppm", s.extras_ppm,
    {.doc = "Share of the simulated seeds that also get `disk-full` with amount 2, and of those "
            "that get `lost-answer`, per million.",
     .high = kPpmMax});
  v("variety_ppm", s.variety_ppm,
    {.doc = "Probability of each variation of a simulated seed, per million: a smaller size, "
            "clients with few servers or that give up, connection threads, `disk-call-error`, or "
            "more unusual paths.",
     .high = kPpmMax});
}

template <class V>
void fields(V& v, Trigger& s) {
  v("probe", s.probe, {.doc = "Name of a probe or marked point. Default: the run picks one."});
  v("reached_max", s.reached_max,
    {.doc = "Ignore probes that the run has reached more often than this; 0: no limit.",
     .high = 1'000'000});
  v("at_peer", s.at_peer, {.doc = "Affect the node that it last received from or sent to."});
  v("at_own_node", s.at_own_node, {.doc = "Wait for the first of the fault's nodes alone."});
  v("holds_task", s.holds_task,
    {.doc = "Wait for a task at a failpoint, disk call, worker call, sleep or read, and suspend it "
            "until the fault begins."});
  v("delay_us", s.delay, {.doc = "Time from the probe to the fault.", .high = kTenSecondsUsMax});
}

template <class V>
void fields(V& v, Fault& s) {
  v("id", s.id,
    {.doc = "Number of the fault in traces, reports and overrides.",
     .low = 1,
     .high = 1'000'000,
     .required = true});
  v("kind", s.kind, {.doc = "Kind of the fault.", .required = true});
  v("at_us", s.at,
    {.doc = "Time since the start of the run.", .high = kDayUsMax, .required = true});
  v("duration_us", s.duration,
    {.doc = "Duration; 0 for a fault that has none.", .high = kDayUsMax});
  v("nodes", s.nodes,
    {.doc = "Numbers of the store nodes, or clients, that it affects; 1 is the first.",
     .low = 1,
     .high = 1'000});
  v("at_leader", s.at_leader,
    {.doc = "Affect the node that leads at this time instead of the first of nodes."});
  v("insists", s.insists,
    {.doc =
         "Choose another node if its nodes are down, and repeat the fault if no fault of its kind "
         "had an effect."});
  v("stays", s.stays,
    {.doc = "Let the fault last until the end of the run; its nodes need not recover."});
  v("where", s.where, {.doc = "Structure on the disk that the fault damages."});
  v("amount", s.amount,
    {.doc = "Strength; `plumbline explain faults` has the unit of each kind.",
     .low = -kDayMsMax,
     .high = kDayMsMax});
  v("trigger", s.trigger,
    {.doc = "Wait from at_us on until a node reaches a probe, and affect that node instead of the "
            "first of nodes."});
  v("only", s.only,
    {.doc = "The one mark, or kind of message or call, that the fault affects; or the name of a "
            "custom fault. For crash-at-call: first-start or recovery."});
  v("await_recovery_ms", s.await_recovery_ms,
    {.doc = "Wait this long at most until the cluster has recovered, and postpone later faults.",
     .high = kDayMsMax});
  v("await_failover_ms", s.await_failover_ms,
    {.doc = "Last this long at most until another node leads, and then for duration_us.",
     .high = kDayMsMax});
  v("await_effect_ms", s.await_effect_ms,
    {.doc = "Last this long at most until a call of the server has met this fault of its disk, and "
            "then for duration_us.",
     .high = kDayMsMax});
}

template <class V>
void fields(V& v, Pacing& s) {
  v("length_ms", s.length_ms,
    {.doc = "Length of a fault.", .high = kDayMsMax, .required = true, .drawn = Drawn::kKept});
  v("interval_ms", s.interval_ms,
    {.doc = "Time between faults.", .high = kDayMsMax, .required = true, .drawn = Drawn::kKept});
  v("await_recovery_ms", s.await_recovery_ms, {.doc = "As of a fault.", .high = kDayMsMax});
  v("await_failover_ms", s.await_failover_ms, {.doc = "As of a fault.", .high = kDayMsMax});
  v("await_effect_ms", s.await_effect_ms, {.doc = "As of a fault.", .high = kDayMsMax});
}

template <class V>
void fields(V& v, SavedCall& s) {
  v("kind", s.kind, {.doc = "Such as write, sync or rename.", .required = true});
  v("path", s.path, {.doc = "Its file; of a rename or a link, the new name."});
  v("number", s.number, {.doc = "Among the calls of this kind and path.", .low = 1});
  v("number_among_similar", s.number_among_similar,
    {.doc = "The same for paths that differ only in numbers or random letters.", .low = 1});
}

template <class V>
void fields(V& v, CrashPoint& s) {
  v("calls", s.calls, {.doc = "Changes and syncs of files before the power goes."});
  v("disk", s.disk, {.doc = "Which of the disks that this can leave; 0 loses nothing."});
  v("disks", s.disks, {.doc = "How many there were. If that has changed, a replay tries each."});
  v("after", s.after,
    {.doc = "The last of those calls. A replay looks for it, and not for `calls`."});
}

template <class V>
void fields(V& v, CrashSpec& s) {
  v("fails_calls", s.fails_calls, {.doc = "Each write or sync fails in turn."});
  v("points", s.points, {.doc = "A seed's loss of power, and perhaps one in the recovery."});
  v("failing_call", s.failing_call, {.doc = "Calls before the one that fails in a seed."});
  v("failing", s.failing, {.doc = "That call. A replay looks for it, and not for `failing_call`."});
  v("failure", s.failure,
    {.doc = "How it fails. A write: 0, EIO; 1, ENOSPC. A sync loses: 2, all; 3, its first page; 4, "
            "its last page.",
     .high = 4});
}

template <class V>
void fields(V& v, ServerSpec& s) {
  v("launch", s.is_launched, {.doc = "The command is a line of --launch, not a script."});
  v("compose", s.is_compose, {.doc = "The command is a Compose file, not a script."});
  v("variables", s.variables, {.doc = "NAME=VALUE, unless the environment has that name."});
  v("may_lose_writes", s.may_lose_writes, {.doc = "The server does not promise durability."});
  v("pacing", s.pacing, {.doc = "Each kind of the swarm occurs, one after another."});
  v("own_faults", s.own_faults, {.doc = "Those of the script that a paced swarm adds."});
  v("occasional_faults", s.occasional_faults,
    {.doc = "Kinds with which some seeds of a paced swarm end: errors of the disk, disk-slow, "
            "and clock-step. Some seeds have `preempt` throughout, or "
            "`crash-at-call`."});
  v("setup", s.setup, {.doc = "Of a plain command: a line for the shell that runs before it."});
  v("check", s.check, {.doc = "Of a plain command: the line that judges the files after a crash."});
  v("crash", s.crash, {.doc = "The seeds number the cases of `plumbline crash`."});
  v("shares_boot", s.shares_boot,
    {.doc = "The run boots as the preflight did, and its seed applies once the servers are ready. "
            "Each seed sets it anew."});
  v("poll_interval_ms", s.poll_interval_ms,
    {.doc = "Time between calls of ready and leader that nothing waits for; by default 5000. With "
            "0, each is called only when its answer is needed.",
     .high = kDayMsMax});
}

template <class V>
void fields(V& v, ProgramSpec& s) {
  v("command", s.command, {.doc = "The program and its arguments.", .required = true});
  v("folder", s.folder, {.doc = "Where the command runs; by default, the current folder."});
  v("lockstep", s.lockstep, {.doc = "The program speaks the lockstep protocol, without tracing."});
  v("levels", s.levels, {.doc = "What transactions are held to; by default, strict-serializable."});
  v("topology", s.topology, {.doc = "For broadcast: grid, line, total, tree2, tree3 or tree4."});
  v("availability_ppm", s.availability_ppm,
    {.doc = "Share of operations that must succeed, per million.", .high = kPpmMax});
  v("work_takes_time", s.work_takes_time,
    {.doc = "Starts and system calls take simulated time; otherwise clocks are equal."});
  v("node_names", s.node_names,
    {.doc = "Names of the nodes; by default n0, n1 and so on. A server sets them itself."});
  v("requests_per_hour", s.requests_per_hour,
    {.doc = "Rate of arrivals for all clients together, in place of think_ms.",
     .high = 360'000'000});
  v("txn_length_max", s.txn_length_max,
    {.doc = "Maximum number of steps in a transaction; by default 4.", .low = 1, .high = 1'000});
  v("writes_per_key_max", s.writes_per_key_max,
    {.doc = "Writes after which a new key replaces a key; the default depends on the workload.",
     .low = 1,
     .high = 1'000'000'000});
  v("fault_interval_ms", s.fault_interval_ms,
    {.doc = "Each kind of the swarm (partition, kill or pause) begins and ends in turn, with this "
            "mean interval.",
     .low = 100,
     .high = kDayMsMax});
  v("as_maelstrom", s.as_maelstrom,
    {.doc = "Use the rules of maelstrom test where they differ from those of sim --bin."});
  v("server", s.server, {.doc = "The command is the script of an unchanged server."});
  v("variables", s.variables,
    {.doc = "NAME=VALUE. A saved run has those that the program got from its shell."});
  v("files", s.files, {.doc = "Files of the program, by which a saved run finds its checkout."});
  v("shown_as", s.shown_as, {.doc = "Path under which the program sees its folder."});
}

template <class V>
void fields(V& v, Scenario& s) {
  v("name", s.name,
    {.doc = "Name of lower case letters, digits and dashes; run directories begin with it.",
     .required = true});
  v("description", s.description, {.doc = "What the scenario is for."});
  v("system", s.system,
    {.doc = "The system under test; without it, the one that the program tests by default."});
  v("options", s.options,
    {.doc = "Settings of that system, by name.", .low = -kOptionMax, .high = kOptionMax});
  v("mode", s.mode,
    {.doc = "liveness: faults end quiet_ms before the run does, and the cluster must recover. "
            "safety: faults go on to the end."});
  v("duration_ms", s.duration_ms, {.doc = "Length of the run.", .low = 1, .high = kDayMsMax});
  v("quiet_ms", s.quiet_ms,
    {.doc = "Time without faults at the end of the run, in liveness mode.", .high = kDayMsMax});
  v("recovery_timeouts", s.recovery_timeouts,
    {.doc = "Number of election timeouts after the last fault within which a write must succeed; "
            "0: not checked.",
     .high = 10'000});
  v("steady_timeouts", s.steady_timeouts,
    {.doc = "No new term may begin between N and 2 N election timeouts after the last fault, where "
            "N is this number; 0: not checked.",
     .high = 10'000});
  v("reload", s.reload,
    {.doc = "Restart the nodes at the end of a simulated run, and compare what they load with what "
            "they had in memory. A swarm turns this on in half of its seeds."});
  v("strict", s.strict,
    {.doc = "In a simulated run, each failed request needs a cause, clients make a last round, and "
            "nodes must leak nothing. One seed in eight of a swarm then has no fault."});
  v("restore", s.restore,
    {.doc = "End a strict run with a backup and its restore, in place of reload. A swarm turns "
            "this on in one seed in eight."});
  v("settle_ms", s.settle_ms,
    {.doc = "Time after its end for which a fault explains failed requests in a strict run. "
            "Default: 2,000 and four election timeouts.",
     .high = kDayMsMax});
  v("program", s.program, {.doc = "A program that runs as each node."});
  v("cluster", s.cluster, {.doc = "The store."});
  v("network", s.network, {.doc = "The network between store nodes."});
  v("disk", s.disk, {.doc = "The nodes' disks."});
  v("clock", s.clock, {.doc = "The nodes' clocks."});
  v("workloads", s.workloads,
    {.doc = "What clients do. All workloads run at the same time. If none gives clients, "
            "operations or think_ms, each has three clients that are busy until the faults end.",
     .required = true});
  v("swarm", s.swarm, {.doc = "How each seed draws faults."});
  v("faults", s.faults, {.doc = "Faults that every seed has."});
  v("drawn_kinds", s.drawn_kinds,
    {.doc = "Kinds of faults that need not have an effect in each run. A swarm sets them."});
  v("probes", s.probes,
    {.doc = "Probes in the code that a campaign must reach. Default: all required ones."});
}

}  // namespace plumbline::scenarios
