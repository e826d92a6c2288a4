#include "scenarios/cli/run_words.h"

namespace plumbline::cli {
namespace {

struct Property {
  std::string_view name;
  std::string_view aliases;
  std::string_view rule;  // what must hold
};

// The names of Raft's invariants go on with words after the number.
constexpr Property kProperties[] = {
    {"I1", "", "election safety: a term has at most one leader"},
    {"I2", "", "the term and the commit index never decrease, not even after a crash"},
    {"I3", "leader append-only, only a conflict removes entries",
     "log matching: logs that share an entry have the same entries before it"},
    {"I4", "", "leader completeness: each later leader has all committed entries"},
    {"I5", "", "state machine safety: all nodes apply the same entries in the same order"},
    {"I6", "",
     "commit rule: a committed entry is synced on a quorum, with one of the leader's term"},
    {"I7", "", "a follower's disk holds the leader's entries up to the match index"},
    {"I8", "", "a node votes for one candidate in each term"},
    {"I9", "", "any two quorums of successive configurations have a node in common"},
    {"I10", "", "durability: what a node has sent or acknowledged survives a power loss"},
    {"I11", "", "nodes that have applied the same entries have the same state"},
    {"a quorum can commit", "",
     "copies of a smallest quorum elect a leader and commit without the others"},
    {"a pre-vote predicts the vote", "",
     "a replica grants a pre-vote only if it would grant the vote"},
    {"only the last leader requests a transfer", "",
     "a node skips the pre-vote only at that leader's request"},
    {"a restart never takes a member back", "",
     "stale reads at a member do not go back after its restart"},
    {"applied index <= durable index",
     "durable index <= last index, term of the last entry <= term, base of the log <= commit, base "
     "of the log <= snapshot, snapshot <= commit, pending writes are in order, every entry is "
     "durable or being written",
     "the positions in the log of one replica are in order"},
    {"appends in flight are in order",
     "appends in flight end before next, appends are in flight only while replicating, bytes in "
     "flight = sum of appends in flight, acknowledged round <= round, only votes of voters count",
     "what a replica has noted of its peers fits what it has sent"},
    {"a replica in doubt only follows", "",
     "a replica that may have lost entries does not stand for election"},
    {"a sleeping replica waits for nothing", "", "a group sleeps only when it has no work"},
    {"cost of a planned action", "",
     "a planned change causes no more elections or snapshots than it needs"},
    {"healthy-member-stays", "",
     "a node gives up its data only if something has happened to its disk"},
    {"wiped-member-stays-down", "",
     "a node that knows of its wiped disk does not run as its former replica"},
    {"forgetful-member-is-silent", "",
     "a node whose disk has gone back in time neither votes nor acknowledges"},
    {"damage-without-fault", "", "a node finds damage only after a fault has harmed a disk"},
    {"memory-budget", "", "a node holds no more bytes for its clients than its budget"},
    {"memory-equals-disk", "", "after a restart, a node loads what it had in memory"},
    {"failure-has-cause", "",
     "the reason of a refusal is true, and without faults each request gets an answer"},
    {"books-balance", "",
     "a node at rest holds no more tasks, timers, files or bytes than it needs"},
    {"work-is-done", "", "a node at rest has no background work left"},
    {"work-has-cause", "", "no longer checked; results of 0.5.0 and earlier may name it"},
    {"backup", "restored-store, restored-identity",
     "a restored backup has the data of the store, under a new identity"},
    {"salvage", "", "recovery from a copy of one disk keeps what that node had committed"},
    {"monitoring", "member-status, member-hashes",
     "probes, metrics and the status of a member fit its state"},
    {"one-reply", "", "each request on a connection gets one reply, with its id"},
    {"corruption-alarm", "", "the members raise CORRUPT for a changed state, and only for that"},
    {"accounts", "permissions", "users, roles and tokens answer as the applied commands demand"},
    {"members", "", "changes and lists of members fit what was committed"},
    {"lock-queue", "", "the queue of a lock or an election changes only by its rules"},
    {"history-kept", "", "automatic compaction keeps as much history as the options demand"},
    {"mvcc-refusal", "watch-requests, requires-leader",
     "a request that is wrong, or past a limit, gets etcd's refusal"},
    {"alarms", "quota",
     "alarms are raised, listed and cleared by the rules, and then refuse writes"},
    {"protocols-agree", "", "all protocols of a store show the same keys"},
    {"model-answer", "", "each answer of the controller is that of its model"},
    {"model-rights", "",
     "the controller refuses a request if and only if its token lacks the right"},
    {"model-stream", "", "a stream of the controller has exactly the changes or the state"},
    {"model-cache", "", "views and callbacks of the controller's client are those of the model"},
    {"model-state", "", "each member of the controller has the revision and tokens of the model"},
    {"model-clock", "",
     "TTLs run only while a leader serves, and no read shows a key after its TTL"},
    {"no-invention", "cache-no-invention", "a read returns only values that were written"},
    {"same-owners", "", "in one epoch, all nodes of a ring give a key the same owners"},
    {"quorums-have-writes", "", "each read quorum of a ring has each acknowledged version"},
    {"versions-in-order", "", "an operation on a ring follows all that was acknowledged before it"},
    {"transfers-are-complete", "", "a refilled or new owner has each earlier write"},
    {"changes-in-steps", "", "each step of a change of a ring waits for the nodes that it needs"},
    {"views-grow", "", "a stored view of a ring includes the one before"},
    {"owners-keep-copies", "", "only owners store a copy, and they neither lower nor remove it"},
    {"deletes-are-final", "", "no older version returns after a delete has been purged"},
    {"honest-answers", "", "what a node of a ring reports matches its disk and its view"},
    {"hints-arrive", "", "a hint stays until its owner has answered it"},
    {"old-copy-is-noticed", "", "a node of a ring notices that it runs on an old copy of its disk"},
    {"storage-keeps-rows", "", "reads, scans and restarts find the rows that were written"},
    {"http-answers", "", "each answer of a ring has the status and headers that the manual gives"},
    {"one owner of a key", "ranges cover all keys",
     "each key belongs to exactly one partition that is not frozen"},
    {"rising timestamps", "", "timestamps rise strictly in each partition, and for each key"},
    {"atomic commit", "", "all participants of a transaction end it alike"},
    {"members leave without replicas", "",
     "no replica is listed on a former member that still has its disk"},
    {"exact snapshot", "", "a visible snapshot of a partition equals the state at its position"},
    {"answers follow the model",
     "entries follow the model, changes follow the model, stored rows follow the model",
     "the partitioned store does what its reference model does"},
    {"merges wait for all replicas", "",
     "each node has saved the frozen source before the target absorbs it"},
    {"stages keep the order", "", "a stage that suspends lets no write overtake another"},
    {"purged rows are gone", "", "a range is empty at some time during its purge"},
    {"only lost partitions are reset", "",
     "no running node has a replica of a partition that is reset"},
    {"the planner does no harm", "",
     "no step of the planner lowers the copies, or ignores a pin or a pause"},
    {"the binlog has no gap", "", "a reader receives the changes of each key once and in order"},
    {"wrong changes are refused", "",
     "a control call that is malformed or lacks the token has no effect"},
    {"client-ids", "", "a client that has opened a session gets an id"},
    {"one-store", "", "no client gets an answer from a store that the operator has not asked for"},
    {"last-copy", "", "an acknowledged key is absent only if the operator has given it up"},
    {"advice-helps", "status", "plumbctl status is right, and its advice leads to a whole store"},
    {"keeps-quorum", "", "a store that has accepted the removal of a node still takes writes"},
    {"keeps-address", "", "no clone takes the place of a member that runs"},
    {"undisturbed", "", "no node from outside stops a healthy cluster, or mixes with it"},
    {"full-recovers", "", "a full store accepts what frees its space, and then takes writes again"},
    {"own-check", "", "the function check of a server's script prints no finding"},
    {"log-pattern", "", "no line in the logs of a server matches the script's FAIL_ON_LOG"},
    {"mistake-of-client", "", "the client of a real server answers as the protocol demands"},
};

}  // namespace

std::vector<checker::GlossaryEntry> store_properties() {
  std::vector<checker::GlossaryEntry> entries;
  for (const Property& one : kProperties) {
    entries.push_back({.name = one.name,
                       .aliases = one.aliases,
                       .line = one.rule,
                       .text = "A verdict with this property says that the rule was broken."});
  }
  return entries;
}

}  // namespace plumbline::cli
