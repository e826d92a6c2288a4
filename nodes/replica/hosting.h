#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "nodes/replica/hosted_group.h"
#include "nodes/replica/neighbours.h"
#include "nodes/replica/saver.h"
#include "nodes/replica/wake_queue.h"

namespace plumbline::replica {

// What the hosted groups of a node share. Queues and sets have the numbers of groups, because a
// group may end while it waits there.
struct Hosting {
  Hosting(World& world, NodeLog& log, GroupHost& host, const ReplicaOptions& options);

  // Null unless it is running.
  HostedGroup* find(GroupId id) const;
  // Calls GroupHost::changed() soon, when no function of the group is running.
  void report_change(GroupId id);
  // Rows of a snapshot that does not fit must be erased, which takes space too.
  std::uint64_t bytes_beside_snapshot() const { return host.flush_bytes() / 2; }
  // Removes the directory of the snapshots of a group, durably. There may be none.
  Status remove_files(Yield& yield, GroupId id) const;

  World& world;
  NodeLog& log;
  GroupHost& host;
  const ReplicaOptions options;
  Deadlines deadlines;
  Neighbours neighbours;
  WakeQueue wake_ups;
  Saver saver;
  fiber::Channel<GroupId> to_apply;
  std::set<GroupId> written;  // since the last flush of the log began
  std::set<GroupId> sending;  // snapshots
  std::set<GroupId> changed;
  std::uint64_t entry_bytes = 0;
  std::map<GroupId, std::unique_ptr<HostedGroup>> running;
};

}  // namespace plumbline::replica
