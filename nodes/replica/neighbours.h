#pragma once

#include <cstdint>
#include <map>

#include "network/wire/messages.pb.h"
#include "nodes/raft/types.h"
#include "nodes/replica/node_log.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

// The nodes with which this one shares hosted groups. One heartbeat to each stands for the
// heartbeats of all groups that sleep.
//
// A neighbour is alive while messages pass in both directions. Its *life* is a random number that
// differs between its starts: a node that has started again leads none of its former groups.
class Neighbours {
 public:
  // The neighbour is alive and was not, or the reverse, or it has another life.
  using Changed = UniqueFunction<void(NodeId)>;

  Neighbours(World& world, const raft::Options& timing, Changed changed);

  // The heartbeats report whether this log is full.
  void report_space_of(const NodeLog& log) { log_ = &log; }
  void start();
  void add(NodeId node);
  void receive(NodeId from, const wire::NodeHeartbeat& heartbeat);
  // Of any other message: under load a heartbeat may wait after many of them.
  void note_message(NodeId from);
  // The node counts as silent unless it sends something within the election timeout.
  void connection_closed(NodeId node);

  std::uint64_t own_life() const { return life_; }
  // Zero unless the node is alive.
  std::uint64_t life_of(NodeId node) const;
  bool is_alive(NodeId node) const { return life_of(node) != 0; }
  // REQUIRES of these: the node is another one, and alive.
  bool is_in_grace(NodeId node) const { return nodes_.at(node).silent_ticks < grace_ticks_; }
  Instant heard_at(NodeId node) const { return nodes_.at(node).heard_at; }

 private:
  struct Neighbour {
    std::uint64_t life = 0;  // zero: silent
    bool hears_us = false;
    Instant heard_at;
    // Not a time: if this node stalls, it has not read the heartbeats that have arrived. A closed
    // connection skips the ticks of the grace.
    std::int64_t silent_ticks = 0;
  };

  void tick();
  void send_heartbeat(NodeId to, const Neighbour& neighbour);
  void report_change(NodeId node, std::uint64_t life_before);

  World& world_;
  const NodeLog* log_ = nullptr;
  Duration interval_;
  Duration timeout_;
  std::int64_t grace_ticks_ = 0;  // before the timeout begins
  Changed changed_;
  std::uint64_t life_;
  std::uint64_t ticks_ = 0;
  std::map<NodeId, Neighbour> nodes_;
};

}  // namespace plumbline::replica
