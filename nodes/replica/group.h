#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/wire/messages.pb.h"
#include "nodes/fiber/sync.h"
#include "nodes/machine/machine.h"
#include "nodes/raft/raft.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/deadlines.h"
#include "nodes/replica/held_messages.h"
#include "nodes/replica/kinship.h"
#include "nodes/replica/lag.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/replica/recovery.h"
#include "nodes/replica/repairs.h"
#include "nodes/replica/replay.h"
#include "nodes/replica/requests.h"
#include "nodes/replica/scheduler.h"
#include "nodes/replica/snapshots.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class FixedScheduler;

// One member of one Raft group: the shell around its core and its state machine. Log, deadlines and
// connections belong to the node, which may hold several groups (replica.h).
//
// It recovers from the log and its newest snapshot, then drives the core: each thing that happens
// (a message, a deadline, a finished sync, a request) is one step, and carry_out() does what the
// step's Update says in the one order that is safe: a message that promises something waits for the
// ticket of what it promises (docs/internals/ARCHITECTURE.md).
//
// Requests, Snapshots, Repairs and Replay keep their own state. A Scheduler decides when the group
// works.
class Group {
 public:
  // Without a scheduler, it has a FixedScheduler.
  Group(World& world, NodeLog& log, Deadlines& deadlines, ReplicaOptions options,
        Scheduler* scheduler = nullptr);
  virtual ~Group();

  // On the node's disk.
  static std::string snapshot_directory(GroupId group);

  // Requests. Each ends in one call of `done`; none suspends.
  //
  // Appends a command to the log. A machine with sessions makes a retry take effect at most once;
  // without a session a command whose fate is unknown must not be proposed again.
  void propose(Blob command, Done done);
  // The same for several commands at once. They share a write to the log, and a message to each
  // follower.
  void propose(std::vector<Proposal> commands) { requests_.propose(std::move(commands)); }
  // Lets a follower know now up to where the log is committed, not with the next command or
  // heartbeat. Does nothing if this replica does not lead.
  void send_commit_index(ReplicaId follower) { drive(raft::SendHeartbeat{follower}); }
  // Linearizable: sees every command that was answered before this call. A follower asks its leader
  // how far it must have applied. With `from_here` it is answered at once from what this replica
  // has applied, however old that is. Before has_replayed(), such a read waits or needs a leader.
  // `begun` is called when only the state machine's own work is left.
  void read(Bytes request, bool from_here, Done done, UniqueFunction<void()> begun = {},
            const Cancellation& cancellation = {}) {
    requests_.begin_read(
        {std::move(request), std::move(done), std::move(begun), false, cancellation}, from_here);
  }
  // Done when such a read could begin.
  void catch_up(bool from_here, Done done) {
    requests_.begin_read({std::nullopt, std::move(done), {}}, from_here);
  }
  // Done when a majority has confirmed the leader. No command that was answered before this call
  // has a later entry than Reply::index. This replica may not have applied that yet.
  void confirm_leader(Done done) {
    requests_.begin_read({std::nullopt, std::move(done), {}, true}, false);
  }
  // Done when this replica has applied the entry, or a snapshot that has it.
  void wait_until_applied(LogIndex index, Done done) {
    requests_.wait_until_applied(index, std::move(done));
  }
  // Done when the new configuration is committed.
  void change_members(const raft::ChangeMembers& change, Done done) {
    requests_.change_members(change, std::move(done));
  }
  // To the voter `to`, or when it is zero to the one that holds most of the log. Done when this
  // replica leads no more.
  void transfer_leadership(ReplicaId to, Done done) {
    requests_.transfer_leadership(to, std::move(done));
  }

  // Nothing until the log is recovered.
  const raft::Raft* core() const { return core_ ? &*core_ : nullptr; }
  const machine::Machine& state() const { return *machine_; }
  // A reader of state() could not read the machine's files.
  void report_damage(const Error& error) {
    machine_failed("cannot read from the state machine: ", error, core_->configuration());
  }
  // Takes a snapshot soon, because the last checkpoint keeps files that the machine has replaced.
  void renew_snapshot() { snapshots_.renew(); }
  const log::Space& space() const { return log_.space(); }
  bool disk_is_full() const { return log_.is_full(); }
  bool backlog_exceeds_space() const { return log_.backlog_exceeds_space(); }
  // Writes that add data are refused: this disk is full, or it leads and no quorum has space.
  bool lacks_space() const { return log_.is_full() || requests_.needs_full_follower(); }
  std::optional<LogIndex> reach_of_full_members() const {
    return requests_.reach_of_full_members();
  }
  // It leads, and holds writers back for the repair of a follower.
  bool slows_writers() const { return repairs_.slows_writers(); }
  // It leads, and the members that answer have no quorum with space.
  bool quorum_lacks_space() const { return requests_.quorum_lacks_space(); }
  // Gives up the reserve for a moment, for work that frees space.
  void want_space() { log_.want_space(); }
  // The same as long as the result lives.
  log::SpaceClaim borrow_reserve() { return log_.borrow_reserve(); }
  LogIndex applied() const { return applied_; }
  // state() is at least as new as at any time before this start. Until then, it must not be shown
  // to a client, nor decide on rights.
  bool has_replayed() const { return replay_.until() && applied_ >= replay_.until(); }
  // It has a leader, but has not been able to follow the log for some seconds (lag.h). Its clients
  // are better off at another member.
  bool is_behind() const;
  // What such a member answers. None: it is not behind.
  std::optional<std::string> why_behind() const;
  const Lag& lag() const { return lag_; }
  // The last entry that the files of the machine hold durably. None: the state is in memory.
  std::optional<LogIndex> saved() const { return scheduler_.last_saved(); }
  // Zero: not known. REQUIRES: core() is not null.
  NodeId leader_node() const { return node_of(core_->leader()).value_or(NodeId()); }
  // Zero: not known yet, or provisional (kinship.h).
  raft::GroupIdentity identity() const {
    return is_final(identity_.origin.identity) ? identity_.origin.identity : raft::GroupIdentity();
  }
  // Whether a client has named another identity than this group is known to have.
  bool is_other_store(std::uint64_t named) const {
    return named != 0 && identity() && named != identity().value;
  }
  bool is_on_purpose() const {
    return options_.origin && options_.origin().cause() == wire::Origin::ON_PURPOSE;
  }
  // Whether the replica is this one, or has sent something since then and could acknowledge.
  bool has_answered(ReplicaId replica, Instant since) const;
  // The protocol that all members support. Propose a command of a later one only after this has
  // reached it. Hosted groups go by the first group of their node.
  std::uint32_t protocol() const;
  const ReplicaOptions& options() const { return options_; }
  // One line for a person: role, term, log, what waits. REQUIRES: core() is not null.
  std::string describe() const;
  // REQUIRES: core() is not null.
  void describe(wire::Status& status) const;

  // For Attendance. Before recover(): the replica that the disk names counts, not that of the
  // options.
  void become(ReplicaId self, bool is_returning);
  // A change that the leader makes by itself.
  void record(const raft::ChangeMembers& change) { drive(change); }
  void halt_contradicted();

  // For the node, in this order. What recover() appends to the log is durable before start().
  // False: the node halts.
  bool recover(Yield& yield, const GroupLog& found, const std::vector<log::Damage>& damages,
               bool log_is_empty);
  void start();
  bool has_its_own_data(Yield& yield);
  void start_applying();
  void start_snapshots();
  // False: the message is not from where it says.
  bool receive(NodeId from, PeerMessage&& message);
  void connection_closed(NodeId peer);
  void deadline_reached();
  void flush_begins();
  void flushed();
  // The log: see NodeLog::Ports.
  std::uint64_t snapshot_bytes() const { return machine_->capture_bytes(); }
  std::uint64_t reserve_bytes() const;
  void shorten_log() { snapshots_.shorten_log(); }
  bool is_shortening() const { return snapshots_.is_shortening(); }
  void disk_stays_full() { requests_.disk_stays_full(); }
  // How long the log of several groups may be before this one must not need its oldest segment.
  std::uint64_t shared_log_bytes_max() const;
  // Makes the oldest segment needless for this group, with a snapshot if it must.
  void leave_oldest_segment() { snapshots_.leave_oldest_segment(); }
  // Before the node ends: asks another member to lead. True when this one does not lead, or has no
  // other member. REQUIRES: core() is not null.
  bool hand_over();
  // Before the node ends: has a machine with files make its state durable, so that the next start
  // need not apply the log again. True when that is done, or would take too long.
  bool save_machine() { return snapshots_.save_machine(); }
  // All entries that it has accepted are durable.
  bool has_flushed() const { return core_->durable_index() == core_->last_index(); }

  // For its parts and its scheduler; a store needs none of these.
  Requests& requests() { return requests_; }
  Snapshots& snapshots() { return snapshots_; }
  Replay& replay() { return replay_; }
  Repairs& repairs() { return repairs_; }
  void note_snapshot_begins();
  std::optional<NodeId> node_of(ReplicaId replica) const;
  bool has_stopped() const { return stopped_; }
  // Shared with those who read a capture of it, because it may be replaced meanwhile.
  const std::shared_ptr<machine::Machine>& machine() { return machine_; }
  // Held while commands are applied, and while a capture begins.
  fiber::Mutex& applying() { return applying_; }
  // The term in which this replica leads; zero when it does not.
  Term leading_term() const { return leading_; }
  bool log_is_long() const { return scheduler_.is_over_limit(); }
  void machine_failed(const char* what, const Error& error, const raft::Configuration& members) {
    scheduler_.give_up_machine(what, error, members);
  }
  void notice(std::string what, Notice::Level level = Notice::Level::kWarning) const {
    if (options_.notice) options_.notice({level, std::move(what)});
  }
  // The core. None of these suspends. drive() is step() and carry_out().
  void drive(const raft::Event& event);
  raft::Update step(const raft::Event& event);
  void carry_out(raft::Update& update);
  void transmit(const raft::Message& message, std::uint64_t life = 0);
  void send(const SnapshotChunk& chunk);
  void send(const SnapshotAck& ack);
  void set_deadline() { deadlines_.set(options_.group, core_->next_deadline()); }
  // apply.cc
  LogIndex last_to_apply() const;
  Status apply_batch(Yield& yield);
  bool replace_machine(Yield& yield);

 protected:
  // The steps with which a hosted group starts, in place of recover() and start().
  bool open_machine(Yield& yield, const GroupLog& found);
  void set_origin(const GroupOrigin& origin);
  bool continue_from(Yield& yield, const GroupLog& found, const std::vector<log::Damage>& damages);
  // Returns to the machine `own`. The snapshot that continue_from() has loaded replaces it later,
  // like one that has just arrived.
  void defer_snapshot(std::shared_ptr<machine::Machine> own, LogIndex applied);
  // With an empty log after `base`. At index zero, nothing is written.
  void begin_at(const raft::SnapshotMeta& base);
  bool halt_on(const char* what, const Status& failed);
  void start_core();

  // replace_machine(), for a state that takes effect at the end of a batch.
  Status replace_state_in_engine(Yield& yield);
  std::uint64_t steps() const { return steps_; }
  // From now on it neither writes nor sends.
  void stop_core() { stopped_ = true; }
  // A read or an arriving snapshot refers to it.
  bool is_in_use() const {
    return requests_.has_reads_in_machine() ||
           (snapshots_.inbox() && snapshots_.inbox()->is_running());
  }

 private:
  // Where the other replicas are.
  struct Contacts {
    std::map<ReplicaId, Instant> heard_at;  // when each last sent something
    // The node from which each last did: the configuration may not list it yet, or no longer.
    std::map<ReplicaId, NodeId> seen_at;
  };

  // Which group this is.
  struct Identity {
    // Of the record that has it; no later entry is applied before that is durable.
    enum class Stage : std::uint8_t { kNone, kKnown, kWritten, kFlushing, kDurable };
    bool is_being_written() const { return stage != Stage::kNone && stage != Stage::kDurable; }

    GroupOrigin origin;
    Stage stage = Stage::kNone;
    // Nodes of other groups, with the identity that the operator was told.
    std::map<NodeId, raft::GroupIdentity> others;
    // For propose_identity(): in which of its terms this leader last heard from a member that knew
    // no identity, and in which it has proposed one.
    std::map<ReplicaId, Term> unaware;
    Term proposed_in;
  };

  // group_start.cc
  bool begin_with_nothing(Yield& yield, bool log_is_empty);
  raft::Configuration first_configuration() const;
  void found_group();
  void write_recovered(const RecoveredGroup& group);
  void tell_damage(const RecoveredGroup& group);

  // group.cc
  bool is_from(NodeId from, ReplicaId replica);
  void receive(raft::Message message, LogIndex applied);
  void watch_lag(LogIndex applied_elsewhere);
  void tell_repair();
  void write_down(const raft::Persist& persist);
  void append(const log::Record& record);
  void send(const raft::Message& message);

  // identity.cc
  void refuse(NodeId from, ReplicaId sender, const PeerMessage& message, Kinship kinship);
  void refuse_other_group(NodeId node, raft::GroupIdentity identity);
  void send_identity(NodeId node, ReplicaId replica);
  void learn_identity(raft::GroupIdentity identity);
  void write_identity();
  void propose_identity();

  // apply.cc
  std::vector<Blob> next_commands() const;
  Status end_batch(Yield& yield, LogIndex last);
  Result<Applied> apply(Yield& yield, LogIndex index);
  void publish(const Applied& applied);

  // operate.cc
  void describe_members(wire::Members& members) const;
  void describe_peers(wire::Status& status) const;
  void withhold_old_state(wire::Status& status) const;
  void forget_departed(const raft::Configuration& committed);

  World& world_;
  NodeLog& log_;
  Deadlines& deadlines_;
  ReplicaOptions options_;
  const std::unique_ptr<FixedScheduler> fixed_;  // null: the group is hosted
  Scheduler& scheduler_;

  std::optional<raft::Raft::Recovered> recovered_;  // between recover() and start()
  std::optional<raft::Raft> core_;
  std::uint64_t steps_ = 0;
  bool stopped_ = false;
  std::shared_ptr<machine::Machine> machine_;
  // The last entry whose effect clients may see. It advances only to committed entries, and for a
  // machine with files only to durable ones, or to a snapshot. After a start it may exceed the
  // commit index, because the files of the machine can be newer than the hard state.
  LogIndex applied_;
  fiber::Mutex applying_;

  raft::Ticket written_;   // last ticket whose records were given to the log
  raft::Ticket flushing_;  // the same when the flush in progress began
  raft::Ticket synced_;
  HeldMessages held_;

  Term leading_;
  std::string damage_;  // what the disk has lost, in words; empty when nothing is in doubt
  bool is_returning_ = false;
  Identity identity_;
  Contacts contacts_;
  Lag lag_;
  bool told_behind_ = false;
  Requests requests_{*this, world_, log_};
  Replay replay_{*this, world_, log_};
  Snapshots snapshots_{*this, world_, log_};
  Repairs repairs_{*this, world_, log_};
};

}  // namespace plumbline::replica
