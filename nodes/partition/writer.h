#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/base/budget.h"
#include "nodes/partition/context.h"
#include "nodes/partition/pipeline/window.h"

namespace plumbline::partition {

// The queue and the pipeline of each group that this node leads: stages, time, log, and what the
// policy asks for before the answer. A group without requests has nothing here.
class Writer {
  struct Queue;

 public:
  explicit Writer(Context& context) : context_(context) {}

  // A request's place in the queue of a group.
  class Place {
   public:
    Place(Writer& writer, GroupId group);
    ~Place();
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    // Nothing unless the queue was full (R-mkv-31).
    std::optional<mkv::Reply> refusal() const;

   private:
    friend class Writer;
    Writer& writer_;
    GroupId group_;
    Queue& queue_;
  };

  mkv::Reply write(Yield& yield, GroupId group, mkv::Command command, Instant deadline);
  // Holds up new writes of clients to all groups until `end`, which a later call may move.
  void pause(const std::string& name, Instant end);
  // Waits for open writes first, because their outcome would otherwise be unknown.
  void hand_over(Yield& yield, GroupId group, Instant deadline, ReplicaId to = {});
  // The group has applied writes that no client may see before they are durable.
  bool is_saving(GroupId group) const;
  // A command may be on its way to the group's log.
  bool has_requests(GroupId group) const { return queues_.contains(group); }

 private:
  struct Staged {
    Status status;
    bool is_logged = true;
    replica::Proposal proposal = {};
  };
  struct Queue {
    std::size_t places = 0;
    Budget writes;
    Budget hand_overs;
    pipeline::Window<Staged> window;
    std::vector<replica::Proposal> logged;
    std::vector<replica::Proposal> unlogged;
    bool is_draining = false;  // a fiber empties these
    bool is_saving = false;
  };

  Status run_stages(Yield& yield, const mkv::Shape& shape, mkv::Command& command) const;
  void enqueue(GroupId group, Queue& queue, Staged staged);
  void drain(Yield& yield, GroupId group, Queue& queue);
  void apply_unlogged(Yield& yield, GroupId group, Queue& queue);
  void back_up_soon();
  bool is_paused();
  std::optional<mkv::Reply> wait_out_pause(Yield& yield, const mkv::Command& command,
                                           Instant deadline);
  bool wait_for_votes(Yield& yield, GroupId group, LogIndex index, Instant deadline) const;
  void announce_commit(GroupId group) const;

  Context& context_;
  std::map<GroupId, Queue> queues_;
  bool backup_is_due_ = false;
  std::map<std::string, Instant> pauses_;
};

}  // namespace plumbline::partition
