#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "nodes/machine/scale.h"
#include "nodes/replica/disk_room.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/reply.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class Group;

// Keeps commands out of the log that the members could not apply for lack of space, in a group
// whose machine has a Scale. Each member measures its room (log::Space::room_for_commands), and
// followers report theirs with their messages.
//
// Invariants
//  1. An admitted command fits on the leader and on a quorum, beside the earlier ones that their
//     measurements do not include. A member that reports nothing counts as having room.
//  2. Deletes leave room for their cleanup, and a cleanup leaves room to rewrite the files. Between
//     two compactions they may use half of the room that they have found, or more if that is large.
//     So the first of them always has some room, however little there is.
class Headroom {
 public:
  Headroom(Group& group, World& world, NodeLog& log) : group_(group), world_(world), log_(log) {}

  // For the leader, by the last measurement. Begins the next one if that is due.
  std::optional<DiskRoom> report();
  void note_report(ReplicaId from, std::optional<DiskRoom> room);
  // Each other member has reported its room, which release 0.6.0 does not.
  bool have_all_reported() const;

  // No command needs a call of admit(). It asks the storage engine. REQUIRES: this replica leads.
  bool has_plenty() const;
  // Without plenty of room. kNone: the command still needs no call of admit().
  machine::Demand demand_of(BytesView command) const;
  // kDone: the command fits, and counts as the next entry of the log. So the caller proposes it
  // before it suspends. Otherwise kNoSpace with advice, or kNotLeader.
  Reply admit(Yield& yield, BytesView command, machine::Demand demand);
  // This leader is short of room, and a quorum of the others has much more.
  bool is_bottleneck() const;
  // The room that it withholds for admitted commands, until they are applied.
  std::uint64_t charged_bytes() const;

 private:
  // The weight of an entry, and of all that were admitted before it.
  struct Charge {
    LogIndex index;
    std::uint64_t sum = 0;
  };

  bool is_tight() const;
  bool is_current(Term term) const;
  bool is_measured_within(Duration age) const;
  void measure(Yield& yield);
  std::uint64_t left_of(const DiskRoom& room) const;
  std::optional<std::uint64_t> room_of_quorum(bool counts_self) const;
  std::uint64_t room() const;
  std::uint64_t room_for(machine::Demand demand);
  void charge(std::uint64_t bytes);

  Group& group_;
  World& world_;
  NodeLog& log_;
  std::optional<DiskRoom> own_;
  Instant measured_at_;
  bool is_measuring_ = false;  // for report()
  LogIndex flushed_at_;
  std::map<ReplicaId, DiskRoom> reports_;
  // As the leader of `term_`.
  Term term_;
  std::vector<Charge> charges_;
  std::uint64_t most_room_ = 0;  // since the last compaction
  std::uint64_t charged_ = 0;    // the same
};

}  // namespace plumbline::replica
