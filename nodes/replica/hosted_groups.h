#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/replica/group_host.h"
#include "nodes/replica/hosted_group.h"

namespace plumbline::replica {

// The groups of a node that begin and end while it runs. The log records which ones the node has;
// their states are in the engine of the host. The engine is flushed before the log records a
// beginning or an end, so no crash takes back the reason for either.
//
// A store may call the first block of functions at any time from GroupHost::open() on. None of them
// suspends or calls the store.
class HostedGroups {
 public:
  HostedGroups(World& world, NodeLog& log, GroupHost& host, const ReplicaOptions& options);
  ~HostedGroups();

  // The node has no such group, not even one that is ending, and `self` has not ended here.
  bool may_begin(GroupId id, ReplicaId self) const;
  // The group runs soon. False, and no effect, unless may_begin(). REQUIRES: the engine has its
  // state at kBirthIndex.
  bool begin(Birth birth);
  // The replicas up to this one never run on this node again, also if it has none of them now.
  // Nothing happens if it has a later one. GroupHost::ended() follows when the end is durable.
  void end(GroupId id, ReplicaId up_to = kAllReplicas);
  // A client needs the group. If it waits for its wake-up, it comes before the others.
  void wake_early(GroupId id);
  // See HostedGroup::force_members(). REQUIRES: the group runs.
  void force_members(GroupId id, const raft::Configuration& members, ReplicaId lost, Term term);
  // It runs, or soon will.
  bool has(GroupId id) const { return static_cast<bool>(replica_of(id)); }
  // Calls `done` after a flush of the engine that begins after this call.
  void save(UniqueFunction<void()> done);
  // Null unless it runs.
  Group* group(GroupId id) const;
  std::vector<GroupId> running() const;
  // See ReplicaOptions::entry_bytes_max.
  std::uint64_t entry_bytes() const;
  // The size of the largest state that the node would receive now, if this much is free.
  std::uint64_t room_for_snapshot(std::uint64_t free) const;

  // For checks, which must also see the last step of a group.
  const HostedGroup* running_or_ending(GroupId id) const;

  // -- Only the node calls the rest. It starts with recover(), syncs the log, and calls start().
  // Opens the groups that the log names. `found` also has the fixed groups. False: the node halts.
  bool recover(Yield& yield, const std::map<GroupId, GroupLog>& found,
               const std::vector<log::Damage>& damages);
  void start();

  // -- Events of the network.
  // False if the sender is not the replica that the message names.
  bool receive(NodeId from, PeerMessage&& message);
  // For a message that names no group. False unless it is a heartbeat between nodes.
  bool receive(NodeId from, BytesView payload);
  void connection_closed(NodeId peer);

  // -- Events of the log, for NodeLog::Ports.
  // The entries that were appended before flush_begins() are durable at the next flushed().
  void flush_begins();
  void flushed();
  // The disk space that the groups need in order to shorten the log.
  std::uint64_t reserve_bytes() const;
  // Begins to free space in the log. is_shortening() is true until that work has ended.
  void shorten_log();
  bool is_shortening() const;
  // Passes this event of a full disk to each running group.
  void disk_stays_full();

  // -- Before the node stops, it polls these. Each returns true when its work is done.
  // Asks other members to lead the groups that this node leads.
  bool hand_over();
  // Flushes the engine once, so that the next start need not apply the log again.
  bool save_machines();
  // Whether all that the groups have written to the log is durable.
  bool has_flushed() const;

  // The states of the running groups, as text for a person.
  std::string describe() const;

 private:
  struct Beginning {
    ReplicaId self;
    std::optional<Birth> birth;  // none: it joins, or was found in the log
  };
  enum class Wait : std::uint8_t { kNone, kAsked, kBegun, kDone };

  ReplicaId replica_of(GroupId id) const;
  void apply_loop(Yield& yield);

  // hosted_life.cc
  void note_found(GroupId id, const GroupLog& found, bool is_damaged);
  bool open_host(Yield& yield);
  Result<std::set<GroupId>> find_files(Yield& yield, const std::map<GroupId, GroupLog>& found);
  void receive_for_unknown(NodeId from, PeerMessage&& message);
  bool begin_and_end(Yield& yield);
  std::map<GroupId, ReplicaId> ready_to_end();
  void write_end(GroupId id, ReplicaId up_to);
  void run_opened();
  bool finish_end(Yield& yield, GroupId id, ReplicaId written);
  void save_engine(Yield& yield);
  void sync_log(Yield& yield);

  const std::unique_ptr<Hosting> node_;
  bool started_ = false;
  std::map<GroupId, Beginning> beginning_;
  std::vector<std::unique_ptr<HostedGroup>> opened_;        // these run when the log is synced
  std::map<GroupId, std::unique_ptr<HostedGroup>> ending_;  // null: it does not run
  std::map<GroupId, ReplicaId> ended_;  // the last replica that has ended, or is ending
  std::map<GroupId, std::pair<NodeId, PeerMessage>> early_;  // for groups that may begin soon
  fiber::Event to_begin_or_end_;
  std::set<GroupId> flushing_;
  Wait log_sync_ = Wait::kNone;
  Wait last_save_ = Wait::kNone;
  fiber::Event durable_;  // ends save_engine() and sync_log()
};

}  // namespace plumbline::replica
