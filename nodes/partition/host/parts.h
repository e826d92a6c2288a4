#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/partition/host/signal.h"
#include "nodes/partition/host/storage.h"
#include "nodes/partition/pipeline/apply.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/replica/group_host.h"
#include "nodes/replica/replica.h"

namespace plumbline::partition {

// A number of rows, and the size of their keys and values.
struct Amount {
  void add(const mkv::Row& row) {
    ++rows;
    bytes += row.key().size() + row.value().size();
  }

  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
};

// This node's replica of a group, as the state store has it.
struct Part {
  const mkv::GroupState& state() const { return record->state(); }
  const mkv::Shape& shape() const { return state().shape(); }
  bool has_ended() const { return record->ended() != 0; }

  std::shared_ptr<const mkv::Record> record;
  // A batch is in progress: the record may not match the rows. Readers and other batches wait.
  bool busy = false;
  Signal changed;
  // For the removal of expired rows.
  Bytes swept_to;
  std::size_t unswept_writes = 0;
  Amount written = {};  // or removed, since the node has started
};

// All replicas of a node that have a state. Each change is staged at once, so the store always
// has the records of one instant.
class Parts {
 public:
  struct Ports {
    pipeline::Functions functions;
    pipeline::OnApply on_apply;  // may be absent
    // A replica has begun, or has another shape or open transactions.
    std::function<void(const Part&)> on_change;
  };

  Parts(World& world, replica::Replica& node, std::unique_ptr<state_store::StateStore> store,
        Ports ports)
      : world_(world), node_(node), storage_(world, std::move(store)), ports_(std::move(ports)) {}

  // Also repeats the beginnings and ends that a crash has interrupted.
  Status open(Yield& yield);

  // Null if there is none, or it has ended.
  std::shared_ptr<Part> find(GroupId group) const;
  // Null if none of them is on this node.
  const mkv::Replica* own_of(
      const google::protobuf::RepeatedPtrField<mkv::Replica>& replicas) const;

  // Begins a group whose record has state, extents and founders. If this node is no founder, or has
  // or had the group, the rows are dropped instead.
  void begin(mkv::Record record, bool campaigns);
  void update(Part& part, mkv::Record record);
  // Drops what the node has of the group, and continues with a record that was received.
  std::shared_ptr<Part> replace(mkv::Record record);
  // A snapshot that is loaded beside the rows of its group. After keep_loaded(), a start finds its
  // record, until it is given to one of the next two.
  void keep_loaded(const mkv::Record& record);
  std::shared_ptr<Part> replace_by_loaded(mkv::Record record);
  void drop_loaded(const mkv::Record& record);
  // At a start: continues with the snapshot that was kept for this entry, if there is one.
  void resume_loaded(GroupId group, LogIndex index);
  // After all groups have done that.
  void drop_unused_snapshots();
  // Ends the running replica, if there is one. Its rows stay until erase_ended().
  void end(GroupId group);
  // The same for good, when another group has taken over the rows and binlogs.
  void dissolve(GroupId group);
  void erase_ended(GroupId group);

  World& world() const { return world_; }
  Storage& storage() { return storage_; }
  const Ports& ports() const { return ports_; }
  // It is beginning or running here, with or without a state.
  bool has_group(GroupId group) const;
  bool leads(GroupId group) const;

 private:
  void restore(mkv::Record stored);
  void start_group(const mkv::Record& record, bool campaigns);
  void end(GroupId group, ReplicaId up_to);
  void drop_data(const mkv::Record& record);

  World& world_;
  replica::Replica& node_;
  Storage storage_;
  Ports ports_;
  std::map<GroupId, std::shared_ptr<Part>> all_;
  std::vector<mkv::Record> found_loaded_;  // at the start
};

}  // namespace plumbline::partition
