#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/replica/remnant.h"
#include "nodes/service/directory/identity.h"
#include "nodes/world/world.h"

namespace plumbline::salvage {

// The only group of a store, or the registry of partitions.
inline constexpr GroupId kMainGroup{1};

struct GroupSurvey {
  // The last entry that the engine or a snapshot covers.
  LogIndex state() const;
  // The last entry that follows from the state and the log without a gap.
  LogIndex reach() const;
  // The latest that are readable, committed or not.
  raft::Configuration members() const;

  std::string name;  // for people; empty in a store of one group
  ReplicaId replica;
  replica::Remnant log;
  // The last entry that the log is known to have had.
  LogIndex end;
  Term end_term;
  std::optional<LogIndex> applied;  // by a readable engine
  raft::SnapshotMeta snapshot;      // the newest whole one
  // A recovery logs this command after all readable entries. See Engine.
  std::optional<Blob> first_command;
};

// What the disk of a stopped member of a Raft store has.
struct Survey {
  // `read` is the result of reading the engine in `folder`. Records it if it is kCorrupt, and
  // returns any other error.
  Status note_damage(const char* folder, const Status& read);

  directory::Owner owner;
  log::Options log_options;
  std::map<GroupId, GroupSurvey> groups;  // always with kMainGroup
  std::vector<log::Record> ended;         // the hard states of hosted replicas that have ended
  bool knows_end = true;                  // otherwise the log may have been longer
  bool has_forgotten = false;             // other members have seen a later state of this disk
  std::string damaged_engine;             // its folder
  std::vector<std::string> damages;
  std::vector<std::string> lacking;  // partitions of which this node has no readable replica
  std::vector<std::string> aside;    // names in the folder of what was set aside
  // Applies the readable entries of kMainGroup, and stores the result durably, with new numbers,
  // as the state after an entry beyond the old log. Records that state in the survey. See Engine.
  Status (*renew_state)(Yield&, World&, Survey&) = nullptr;
};

// What a kind of store adds to a survey. The defaults suit a state in memory.
//
// Clients may hold revisions that the disk has no trace of. So a store that gives out such numbers
// also sets GroupSurvey::first_command or Survey::renew_state, to continue at restored_revision().
struct Engine {
  // Reads the whole storage engine, and adds what it has applied or how it is damaged. The survey
  // already has the logs and snapshots.
  Status (*survey)(Yield&, World&, Survey&) = nullptr;
  bool has_many_groups = false;
};

// Reads every byte that a start could use. Engines write when they are opened, so `world` must have
// a copy of the disk if that is to stay as it is. Damage is a finding. Errors: those of the disk;
// kInvalid for files of another node or version.
Result<Survey> take_survey(Yield& yield, World& world, const directory::Owner& owner,
                           const Engine& engine = {});

log::SnapshotStore snapshots_of(World& world, const Survey& survey, GroupId group);
// What has failed. The advice after it is meant for a node that halts.
std::string without_advice(const Error& error);

}  // namespace plumbline::salvage
