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
#include "nodes/log/snapshot_store.h"
#include "nodes/machine/machine.h"
#include "nodes/raft/raft.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/deadlines.h"
#include "nodes/replica/held_messages.h"
#include "nodes/replica/kinship.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/replica/recovery.h"
#include "nodes/replica/reply.h"
#include "nodes/replica/snapshot_inbox.h"
#include "nodes/replica/snapshot_outbox.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

// One member of one Raft group: the shell around its core and its state machine. Log, deadlines and
// connections belong to the node, which may hold several groups (replica.h).
//
// It recovers from the log and its newest snapshot, then drives the core: each thing that happens
// (a message, a deadline, a finished sync, a request) is one step, and carry_out() does what the
// step's Update says in the one order that is safe: a message that promises something waits for the
// ticket of what it promises (docs/ARCHITECTURE.md). Applying, taking snapshots and sending them
// run in fibers of their own, so none of them holds up another or the core.
//
// HostedGroup overrides the virtual functions, for groups that share fibers and a storage engine.
class Group {
 public:
  Group(World& world, NodeLog& log, Deadlines& deadlines, ReplicaOptions options);
  virtual ~Group() = default;

  // On the node's disk.
  static std::string snapshot_directory(GroupId group);

  // Requests. Each ends in one call of `done`; none suspends.
  //
  // Appends a command to the log. A machine with sessions makes a retry take effect at most once;
  // without a session a command whose fate is unknown must not be proposed again.
  void propose(Blob command, Done done);
  // The same for several commands at once. They share a write to the log, and a message to each
  // follower.
  void propose(std::vector<Proposal> commands);
  // Lets a follower know now up to where the log is committed, not with the next command or
  // heartbeat. Does nothing if this replica does not lead.
  void send_commit_index(ReplicaId follower) { drive(raft::SendHeartbeat{follower}); }
  // Linearizable: sees every command that was answered before this call. A follower asks its leader
  // how far it must have applied. With `from_here` it is answered at once from what this replica
  // has applied, however old that is. Before has_replayed(), such a read waits or needs a leader.
  // `begun` is called when only the state machine's own work is left.
  void read(Bytes request, bool from_here, Done done, UniqueFunction<void()> begun = {});
  // Done when such a read could begin.
  void catch_up(bool from_here, Done done);
  // Done when this replica has applied the entry, or a snapshot that has it.
  void wait_until_applied(LogIndex index, Done done);
  // Done when the new configuration is committed.
  void change_members(const raft::ChangeMembers& change, Done done);
  // To the voter `to`, or when it is zero to the one that holds most of the log. Done when this
  // replica leads no more.
  void transfer_leadership(ReplicaId to, Done done);

  // Nothing until the log is recovered.
  const raft::Raft* core() const { return core_ ? &*core_ : nullptr; }
  const machine::Machine& state() const { return *machine_; }
  // A reader of state() could not read the machine's files.
  void report_damage(const Error& error) {
    machine_failed("cannot read from the state machine: ", error, core_->configuration());
  }
  // Takes a snapshot soon, because the last checkpoint keeps files that the machine has replaced.
  void renew_snapshot() {
    snapshots_.renew = true;
    snapshots_.wanted.set();
  }
  bool disk_is_full() const { return log_.is_full(); }
  // Gives up the reserve for a moment, for work that frees space.
  void want_space() { log_.want_space(); }
  LogIndex applied() const { return applied_; }
  // state() is at least as new as at any time before this start. Until then, it must not be shown
  // to a client, nor decide on rights.
  bool has_replayed() const { return replay_.until && applied_ >= replay_.until; }
  // The last entry that the files of the machine hold durably. None: the state is in memory.
  virtual std::optional<LogIndex> saved() const { return machine_->durable(); }
  // Zero: not known. REQUIRES: core() is not null.
  NodeId leader_node() const { return node_of(core_->leader()).value_or(NodeId()); }
  // Zero: not known yet, or provisional (kinship.h).
  raft::GroupIdentity identity() const {
    return is_final(identity_.origin.identity) ? identity_.origin.identity : raft::GroupIdentity();
  }
  // The protocol that all members support. Propose a command of a later one only after this has
  // reached it. Hosted groups go by the first group of their node.
  std::uint32_t protocol() const;
  // Its replica has forgotten something, and the node waits for the number of a new one.
  bool is_returning() const { return is_returning_; }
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
  void deadline_reached();
  void flush_begins();
  void flushed();
  // The log: see NodeLog::Ports.
  std::uint64_t snapshot_bytes() const { return machine_->capture_bytes(); }
  std::uint64_t reserve_bytes() const;
  void shorten_log();
  bool is_shortening() const { return snapshots_.for_space; }
  void disk_stays_full();
  // How long the log of several groups may be before this one must not need its oldest segment.
  std::uint64_t shared_log_bytes_max() const;
  // Makes the oldest segment needless for this group, with a snapshot if it must.
  void leave_oldest_segment();
  // Before the node ends: asks another member to lead. True when this one does not lead, or has no
  // other member. REQUIRES: core() is not null.
  bool hand_over();
  // Before the node ends: has a machine with files make its state durable, so that the next start
  // need not apply the log again. True when that is done, or would take too long.
  bool save_machine();
  // The last step before the node ends: stops applying, and notes on the disk at which entry. True
  // when that is done.
  bool note_stop();
  // All entries that it has accepted are durable.
  bool has_flushed() const { return core_->durable_index() == core_->last_index(); }

 protected:
  // Election time-outs between two attempts to hand over leadership because of this node's disk.
  static constexpr int kMakeWayEvery = 10;

  // What clients and operators wait for.
  struct Requests {
    struct Open {
      Term term;
      Done done;
    };
    struct Read {
      std::optional<Bytes> request;  // none: of catch_up()
      Done done;
      UniqueFunction<void()> begun;
    };
    struct Change {
      LogIndex index;
      Done done;
    };
    std::map<LogIndex, Open> proposals;   // until their entry is applied
    std::map<std::uint64_t, Read> reads;  // by cookie, until the core knows their read index
    std::multimap<LogIndex, Read> reads_at_index;  // until the state machine has applied it
    std::multimap<LogIndex, Done> waits;           // until the entry is applied
    std::uint64_t next_cookie = 1;
    std::vector<Change> changes;  // of members, until they are committed
    std::vector<Done> transfers;  // of leadership, until this replica leads no more
  };

  // How far the log must be applied after a start (replay.cc).
  struct Replay {
    LogIndex until;  // zero: only a leader can tell
    Term last_term;  // of the log at the start, if `until` is the end of that log
    bool is_asking = false;
    Instant ask_again_at;
    LogIndex stops_at;  // no later entry is applied; zero: the node does not stop
    bool has_noted_stop = false;
  };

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

  // A snapshot that needs no file of its own, because the state machine's files hold it.
  struct Checkpoint {
    SnapshotContent content;
    std::shared_ptr<machine::Machine> machine;  // outlives its capture
    std::shared_ptr<machine::Capture> state;
  };

  struct Snapshots {
    Snapshots(World& world, const ReplicaOptions& options);

    log::SnapshotStore store;
    std::unique_ptr<SnapshotOutbox> outbox;
    std::unique_ptr<SnapshotInbox> inbox;
    std::shared_ptr<Checkpoint> checkpoint;  // the newest
    std::uint64_t checkpoints = 0;           // taken since the start
    // A leader's snapshot that the core was given, until the group continues from it.
    std::optional<std::pair<log::SnapshotId, std::shared_ptr<machine::Machine>>> incoming;
    fiber::Event wanted;
    // Payloads applied since the last snapshot, and segments of the log when that was begun.
    std::uint64_t applied_bytes = 0;
    std::uint64_t segments = 0;
    // The newest one is missing or was found unreadable: another is taken at once.
    bool renew = false;
    // One is to free space, and is not written yet.
    bool for_space = false;
    // One is to free the oldest segment of the log, and is not written yet.
    bool for_segment = false;
    // The node is about to end, and waits for one that includes this entry.
    LogIndex for_stop;
  };

  // A snapshot that is being taken, with what was counted when it began.
  struct Taken {
    raft::SnapshotMeta meta;
    std::uint64_t digest = 0;
    std::uint64_t applied_bytes = 0;
    std::uint64_t segments = 0;
    std::uint64_t replacements = 0;
    std::shared_ptr<machine::Machine> machine;  // outlives its capture
    std::shared_ptr<machine::Capture> capture = {};
  };

  // An entry that the state machine has executed.
  struct Applied {
    LogIndex index;
    raft::Entry entry;
    machine::Answer answer = {};  // of a command
    Revision revision = {};       // of the state after it, as is the digest
    std::uint64_t digest = 0;
  };

  // recovery, in group.cc
  bool open_machine(Yield& yield, const GroupLog& found);
  bool continue_from(Yield& yield, const GroupLog& found, const std::vector<log::Damage>& damages);
  void start_core();
  bool begin_with_nothing(Yield& yield, bool log_is_empty);
  raft::Configuration first_configuration() const;
  void found_group();
  void write_recovered(const RecoveredGroup& group);
  Status open_snapshots(Yield& yield);
  bool halt_on(const char* what, const Status& failed);
  virtual void machine_failed(const char* what, const Error& error,
                              const raft::Configuration& members);
  void tell_damage(const RecoveredGroup& group);
  void tell_repair();
  void notice(std::string what, Notice::Level level = Notice::Level::kWarning) const {
    if (options_.notice) options_.notice({level, std::move(what)});
  }

  // The core. None of these suspends.
  void drive(const raft::Event& event);
  virtual raft::Update step(const raft::Event& event);
  virtual void append(const log::Record& record) { log_.append(record); }
  bool is_from(NodeId from, ReplicaId replica);
  virtual void carry_out(raft::Update& update);
  void write_down(const raft::Persist& persist);
  virtual void send(const raft::Message& message);
  void transmit(const raft::Message& message, std::uint64_t life = 0);
  void send(const SnapshotChunk& chunk);
  void send(const SnapshotAck& ack);
  virtual void set_deadline() { deadlines_.set(options_.group, core_->next_deadline()); }
  std::optional<NodeId> node_of(ReplicaId replica) const;

  // identity.cc
  void refuse(NodeId from, ReplicaId sender, const PeerMessage& message, Kinship kinship);
  void refuse_other_group(NodeId node, raft::GroupIdentity identity);
  void send_identity(NodeId node, ReplicaId replica);
  void learn_identity(raft::GroupIdentity identity);
  void write_identity();
  void propose_identity();

  // replay.cc
  Status take_stop_note(Yield& yield, const GroupLog& found);
  void plan_replay(raft::Raft::Recovered& found);
  void limit_replay(LogIndex index);
  void ask_for_replay_limit();
  void withhold_old_state(wire::Status& status) const;

  // apply.cc
  virtual bool has_stopped() const { return false; }
  LogIndex last_to_apply() const;
  void apply_loop(Yield& yield);
  std::vector<Blob> next_commands() const;
  Status apply_batch(Yield& yield);
  Status end_batch(Yield& yield, LogIndex last);
  Result<Applied> apply(Yield& yield, LogIndex index);
  void publish(const Applied& applied);
  bool continue_from_snapshot(Yield& yield);
  bool replace_machine(Yield& yield);
  Result<std::shared_ptr<machine::Machine>> state_of(Yield& yield, log::SnapshotId id);

  // snapshots.cc
  void snapshot_loop(Yield& yield);
  bool snapshot_is_due() const;
  virtual bool log_is_long() const;
  void drop_checkpoint();
  Status take_snapshot(Yield& yield);
  Result<bool> write_file(Yield& yield, Taken& taken);
  Status write_chunks(Yield& yield, const Taken& taken, log::SnapshotWriter& file);
  Result<bool> keep_checkpoint(Yield& yield, Taken& taken);
  Result<SnapshotSource> open_snapshot(Yield& yield, log::SnapshotId id);
  SnapshotOutbox::Ports outbox_ports();
  SnapshotInbox::Ports inbox_ports();

  // requests.cc
  void admit(Proposal proposal, std::vector<Proposal>& admitted);
  bool disk_is_behind() const;
  void make_way();
  Reply no_space();
  Reply refused(raft::Refusal why) const;
  Reply not_leader() const;
  void begin_read(Requests::Read read, bool from_here);
  void finish_read_index(const raft::ReadResult& result);
  void answer_reads_up_to(LogIndex applied);
  void answer_read(Requests::Read read);
  void answer_proposal(const Applied& applied);
  void abandon_proposals();
  // operate.cc
  void describe_members(wire::Members& members) const;
  void describe_peers(wire::Status& status) const;
  void answer_changes(const Applied& applied);
  void forget_departed(const raft::Configuration& committed);
  void abandon_changes();
  void answer_transfers();
  virtual void tell_leader();

  World& world_;
  NodeLog& log_;
  Deadlines& deadlines_;
  ReplicaOptions options_;

  std::optional<raft::Raft::Recovered> recovered_;  // between recover() and start()
  std::optional<raft::Raft> core_;
  // Shared with those who read a capture of it, because it may be replaced meanwhile.
  std::shared_ptr<machine::Machine> machine_;
  LogIndex applied_;
  bool discards_machine_ = false;
  std::uint32_t reads_in_machine_ = 0;  // that it has not answered yet
  // How often a leader's snapshot has replaced the machine.
  std::uint64_t replacements_ = 0;
  // Held while commands are applied, and while a capture begins.
  fiber::Mutex applying_;
  fiber::Event to_apply_;

  raft::Ticket written_;   // last ticket whose records were given to the log
  raft::Ticket flushing_;  // the same when the flush in progress began
  raft::Ticket synced_;
  HeldMessages held_;

  Term leading_;           // the term in which this replica leads; zero when it does not
  ReplicaId told_leader_;  // that the operator knows
  Instant make_way_again_at_;
  bool needs_space_ = false;  // as a leader it has refused a write, and still leads
  std::string damage_;        // what the disk has lost, in words; empty when nothing is in doubt

  bool is_returning_ = false;
  Identity identity_;
  Contacts contacts_;
  Requests requests_;
  Replay replay_;
  Snapshots snapshots_;
};

}  // namespace plumbline::replica
