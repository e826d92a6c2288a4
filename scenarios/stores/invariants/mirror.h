#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/log/log.h"
#include "nodes/raft/invariants.h"
#include "nodes/replica/map_machine.h"
#include "scenarios/stores/invariants/log_tail.h"

namespace plumbline::scenarios {

// What identifies an entry wherever it is found.
struct LoggedEntry {
  Term term;
  std::uint64_t payload = 0;  // hash of kind and payload

  friend bool operator==(const LoggedEntry&, const LoggedEntry&) = default;
};

LoggedEntry logged(const raft::Entry& entry);

// What was done to a disk behind its node's back.
enum class Harm {
  kNone,
  // The format says what comes of it: everything is there, or the node says what may be missing, or
  // it refuses to start. Only of the last batch, when power goes too, may it lose something unseen
  // (nodes/log/FORMAT.md, "What cannot be told").
  kOnce,
  // Both places of one thing may be gone, and nothing is promised.
  kOften,
};

// What the checks know of one replica: as it was after its last event, also while it is down.
struct Mirror {
  NodeId node;
  // A node that comes back as another member is another replica, which owes nothing for this one.
  ReplicaId replica;
  Incarnation incarnation;
  // How its disk is read when it cannot be asked.
  GroupId group;
  log::Options log_options;
  replica::MakeMachine make_machine;
  std::optional<LogIndex> kept_state;  // of a machine with files of its own: Machine::durable()
  // The last snapshot of a leader that such a machine has unpacked, in place of a file.
  LogIndex unpacked;
  std::vector<LoggedEntry> log;        // index 1 first, also of what the replica has compacted
  LogIndex base;                       // entries up to here are known from what was committed
  LogIndex durable;                    // entries up to here were synced
  LogIndex durable_before;             // the same without the last batch
  raft::HardState promised;            // term and vote as they were last known to be synced
  LogIndex commit;
  LogIndex applied;
  LogIndex shown;  // the latest state that clients could read here, over all starts
  Term led;  // the last term that it was seen to lead
  std::optional<raft::StateBefore> before;
  // Damages before the life that is told of here began, and before the one that is running did.
  std::uint64_t damages_before = 0;
  std::uint64_t damages_at_start = 0;
  Incarnation life;  // the one that is running; without a core until it has recovered
  // Entries up to here were synced, and after a restart on a damaged disk some of them were gone.
  // Zero again when the log has come back to there.
  LogIndex lost_up_to;
  std::map<LogIndex, LoggedEntry> known_lost;  // those of them that it has reported as lost
  std::uint64_t cursor = 0;  // counts events, and so chooses the position that is compared again
  LogIndex snapshot;         // the last one whose configuration was checked
  std::vector<std::pair<ReplicaId, LogIndex>> matches;  // of its followers, while it leads
  std::uint64_t changes = 0;                            // HostedGroup::changes()

  // For the checks at rare moments.
  struct Position {
    Term stands_in;  // the last term in which it was a candidate
    Term led;
    LogIndex configuration;
    ReplicaId successor;
    friend bool operator==(const Position&, const Position&) = default;
  };
  Position position;
  bool has_removed_entries = false;  // from the end of its log, in this event
  raft::Ticket removal;  // the write that removes them from the disk, until it is synced
  raft::Ticket synced;

  // What the disk is known to hold, if it agreed with this mirror when it was last read.
  struct OnDisk {
    LogTail tail;
    raft::HardState hard_state;
    LogIndex last;
    int looks = 0;  // at the tail, since the whole disk was read
  };
  std::optional<OnDisk> on_disk;

  bool holds(LogIndex index, const LoggedEntry& entry) const {
    return index.value <= log.size() && log[index.value - 1] == entry;
  }
  bool knows_it_has_lost(LogIndex index, const LoggedEntry& entry) const {
    return known_lost.contains(index) && known_lost.at(index) == entry;
  }
  bool holds_durably(LogIndex index, const LoggedEntry& entry) const {
    return index <= durable && holds(index, entry);
  }
};

}  // namespace plumbline::scenarios
