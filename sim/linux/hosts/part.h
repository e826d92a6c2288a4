#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/protocol/host_protocol.h"

namespace plumbline::hosts {

using supervisor::Note;

// What a Part gets from its host, which outlives it.
struct Link {
  bool is_server() const {
    return world.self.value >= 1 && static_cast<std::int64_t>(world.self.value) <= options.servers;
  }

  World& world;
  sim::Simulation& simulation;
  const Options& options;
  const Note& open;  // the first request of the run
  const std::map<NodeId, Host*>& running;
  std::set<NodeId>& serving;  // the hosts on which a command of Role::kServer runs
  // Queues a note for a step in a later event of the same instant. What a Part sends from its
  // constructor arrives before any command starts.
  std::function<void(Note)> send;
  bool is_disk_late = false;  // see Hosts::boot()
};

// The simulator's half of one topic, for one incarnation of a host.
class Part {
 public:
  virtual ~Part() = default;
  // What it sends from here is part of that step.
  virtual void before_step() {}
  // With a late disk: a command is about to use it.
  virtual void before_first_use() {}
  // For a note that interrupts a step. Only a topic with such notes overrides it.
  virtual Note answer(const Note&) { std::unreachable(); }
  // The host has sent bytes to the network.
  virtual void after_send() {}
  // In an event of the host, in the order of the notes of all topics. It must not suspend.
  virtual void take(Note note) = 0;
  // For the notes of Model::shut_down() and after_kill(). The node is being taken down, so its
  // ports have no effect.
  virtual void take_last(const Note& note) = 0;
};

}  // namespace plumbline::hosts
