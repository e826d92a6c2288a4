#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/unique_function.h"
#include "nodes/replica/client_port.h"
#include "nodes/replica/deadlines.h"
#include "nodes/replica/group.h"
#include "nodes/replica/held_space.h"
#include "nodes/replica/map_machine.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class Attendance;
class GroupHost;
class HostedGroups;
class OwnCopy;
class Store;

// A node of a replicated store: a member of one Raft group, or of several. The groups share its
// log, its messages to other nodes, its timer and its port for clients.
//
// A log that is corrupt beyond doubt, or a failed write or sync, halts the node: it never serves
// data that it is not sure of. A disk without space does not: the node accepts no more writes, and
// goes on.
class Replica : public Node {
 public:
  Replica(World& world, ReplicaOptions options);
  // One for each group, all different. Options that belong to the node are taken from the first.
  // These groups are fixed. With a host, further ones can begin and end (hosted_groups.h); the
  // constructor and the destructor do not call the host.
  Replica(World& world, std::vector<ReplicaOptions> groups, GroupHost* host = nullptr);
  ~Replica() override;

  // Nothing when the node has no such group. A hosted group may be gone after each suspension.
  Group* group(GroupId id);
  const Group* group(GroupId id) const;
  // The groups that the constructor has got.
  const ClientPort::Groups& fixed_groups() const { return groups_; }
  ClientPort& client_port() { return *clients_; }
  // Null without a host.
  HostedGroups* hosted() { return hosted_.get(); }
  const HostedGroups* hosted() const { return hosted_.get(); }
  // For each other node: the entries that it lacks, in all hosted groups that this node leads.
  std::map<NodeId, std::uint64_t> hosted_lags() const;

  // The first group.
  const raft::Raft* core() const { return first_->core(); }
  const machine::Machine& state() const { return first_->state(); }
  // REQUIRES: it has the default machine.
  const StateMachine& machine() const { return static_cast<const MapMachine&>(state()).map(); }
  LogIndex applied() const { return first_->applied(); }
  const ReplicaOptions& options() const { return first_->options(); }
  // One line for each group, for a person. REQUIRES: core() is not null.
  std::string describe() const;

  // Its replica has forgotten votes or entries, and the node is not a new replica yet.
  bool has_forgotten() const;
  // The other nodes that are in that state, as far as they have reported it lately.
  std::set<NodeId> returning_nodes() const;
  // The node accepts no writes: its disk has no space, or not enough for a snapshot that would make
  // the log shorter.
  bool is_full() const { return log_.is_full(); }
  // Records that it has accepted cannot be written until it has freed space.
  bool waits_for_space() const { return log_.waits_for_space(); }
  std::uint64_t log_segments() const { return log_.segments(); }
  std::uint64_t log_bytes() const { return log_.bytes(); }
  // Before the node is stopped in good order: hands leadership over, makes durable what was
  // accepted, and calls `done`, in any case within some seconds. Until then the node goes on.
  void wind_down(UniqueFunction<void()> done);

  static constexpr const char* kLogDirectory = "log";
  // Of group 1. That of group G is snapshots-G.
  static constexpr const char* kSnapshotDirectory = "snapshots";

 protected:
  // The first group replicates `store` (store.h), which takes the place of its callbacks. The store
  // uses the world of `disk`.
  Replica(std::shared_ptr<HeldSpace> disk, Store& store, std::vector<ReplicaOptions> groups);

 private:
  Replica(std::shared_ptr<HeldSpace> disk, std::vector<ReplicaOptions> groups, GroupHost* host);

  NodeLog::Ports log_ports();
  std::vector<Group*> all_groups() const;
  void recover(Yield& yield);
  bool recover_groups(Yield& yield);
  Status rename_old_directory(Yield& yield);
  void start(Yield& yield);
  void deadline_reached(GroupId group);
  bool is_whole() const;
  void clear_aside(Yield& yield);
  void receive(NodeId from, BytesView payload);
  void free_oldest_segment();
  void describe_node(wire::Status& status) const;

  const std::shared_ptr<HeldSpace> disk_;
  World& world_;
  NodeLog log_;
  std::unique_ptr<Attendance> attendance_;
  std::unique_ptr<OwnCopy> own_copy_;
  GroupHost* group_host_;
  Deadlines deadlines_;
  std::map<GroupId, std::unique_ptr<Group>> groups_;
  Group* first_ = nullptr;
  std::unique_ptr<HostedGroups> hosted_;
  std::uint64_t segments_seen_ = 0;  // that the log had created at the last flush
  std::unique_ptr<ClientPort> clients_;
};

// For the nodes that an environment returns. REQUIRES: `node` is a Replica, or null.
inline Replica* replica_in(Node* node) { return static_cast<Replica*>(node); }
inline const Replica* replica_in(const Node* node) { return static_cast<const Replica*>(node); }

}  // namespace plumbline::replica
