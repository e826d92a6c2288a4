#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/replica/group.h"
#include "nodes/replica/group_host.h"

namespace plumbline::replica {

struct Hosting;

// A group of which a node can have thousands. While it is idle it has no fiber, timer or file: it
// puts its number into the queues of the node when it needs something (hosting.h). These functions
// are for the node.
class HostedGroup final : private Scheduler, public Group {
 public:
  HostedGroup(Hosting& node, GroupId group, ReplicaId self);

  // One of these two, and run() when the log is synced. False: the node halts. Without a birth the
  // replica is empty, and writes nothing until it learns a term.
  bool open_found(Yield& yield, const GroupLog& found, const std::vector<log::Damage>& damages,
                  bool has_files);
  bool open_new(Yield& yield, const std::optional<Birth>& birth);
  void run();
  // From now on it neither writes nor sends. Requests end soon, but not within this call.
  void stop();
  // No fiber or timer refers to it.
  bool may_be_destroyed() const;

  bool deliver(NodeId from, PeerMessage&& message);
  void apply_next(Yield& yield);
  // For a group whose majority is lost for good: appends `members` without consensus, as if the
  // replica `lost` had led `term`. REQUIRES: no surviving voter has that term, or a newer log.
  void force_members(const raft::Configuration& members, ReplicaId lost, Term term);
  // Grows whenever the core, the applied index or the saved index may have changed.
  std::uint64_t changes() const { return steps() + changes_; }

  // hosted_sleep.cc
  void on_deadline();
  void neighbour_changed(NodeId node);
  void wake_early();
  // Its turn in the queue of wake-ups. False: it needs none any more.
  bool wake_in_turn();
  bool awaits_leader() const { return !sleep_.parked && !core()->leader(); }

  // hosted_snapshots.cc
  // A flush of the engine that begins now covers the entries up to this one.
  LogIndex in_engine() const { return in_engine_; }
  void note_saved(LogIndex index);
  // Drops the entries that are saved.
  void cut_log(bool keep_for_followers);
  std::uint64_t entry_bytes() const { return entry_bytes_; }
  bool has_files() const { return files_ != Files::kNone; }
  // Removes received snapshots if the engine has made them needless.
  Status remove_needless_files(Yield& yield);

 private:
  enum class Files : std::uint8_t { kNone, kSome, kBeingRemoved };
  struct SleepState {
    bool queued = false;  // for a wake-up
    bool was_put_first = false;
    // It has no leader and sets no deadline: it has just started, or too few nodes are alive.
    bool parked = true;
    std::optional<bool> campaigns;  // Birth::campaigns, until the first wake-up
    std::uint64_t leader_life = 0;  // of the last offer to sleep
  };
  // GroupHost::changed() is due when this changes.
  struct Reported {
    ReplicaId leader;
    Term leading;
    LogIndex configuration;
    bool committed = false;
    friend bool operator==(const Reported&, const Reported&) = default;
  };

  void begin_update(const raft::Update& update) override;
  void send_message(const raft::Message& message) override;
  void write_record(const log::Record& record) override;
  void end_update() override;
  bool is_over_limit() const override;
  std::optional<LogIndex> last_saved() const override { return saved_; }
  void give_up_machine(const char* what, const Error& error,
                       const raft::Configuration& members) override;

  void tell_leader();
  bool can_apply() const;
  void queue_to_apply();
  Status apply_or_replace(Yield& yield);
  void count_entries(LogIndex from);

  void set_deadline_unless_parked();
  void queue_wake_up();
  void wake_for(NodeId from, PeerMessage& message);
  void wake(bool first, bool leader_is_gone = false);
  raft::Voters live_voters() const;
  bool has_live_quorum() const;

  void send_snapshot(const raft::Message& message);
  Result<SnapshotSource> capture(Yield& yield, raft::Message& message);
  void open_inbox(const SnapshotChunk& chunk);
  LogIndex needed_by_followers(LogIndex saved) const;

  Hosting& node_;
  SleepState sleep_;
  Reported reported_;
  std::vector<ReplicaId> unsent_snapshots_;  // the node was sending too many others
  std::pair<Term, std::uint64_t> transfer_;  // for which the inbox was made
  std::uint64_t changes_ = 0;
  std::uint64_t captures_ = 0;
  std::uint64_t entry_bytes_ = 0;
  LogIndex counted_;  // the last entry in entry_bytes_
  LogIndex in_engine_;
  LogIndex saved_;
  std::uint32_t users_ = 0;  // fibers and timers of the node that refer to it
  Files files_ = Files::kNone;
  bool to_be_applied_ = false;  // it is in the queue, or is being applied
  bool is_applying_ = false;
};

}  // namespace plumbline::replica
