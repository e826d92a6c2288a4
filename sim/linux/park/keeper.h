#pragma once

#include <map>

#include "sim/linux/protocol/keeper_calls.h"

namespace plumbline::supervisor::park {

// Makes this process the reaper of all supervisors and programs of a campaign, and returns in its
// child. That child and all its descendants form one process group, which the kernel kills when
// the pipe `lifeline` gets a byte or loses its last writer. So nothing outlives a killed campaign.
void begin_group(int lifeline);

// The loop of a supervisor that runs no program any more, and forks on request.
//
// Invariants
//  1. It reaps each process whose parent it is, so the campaign's CPU time includes them all.
//  2. If a fork ends abnormally, its connection gets a Stopped that names the cause.
class Keeper {
 public:
  Keeper();
  // For the first supervisor, whose socket the campaign has made.
  explicit Keeper(Descriptor socket);

  KeeperAddress address() const;
  // Waits for the next call. The process exits at kEnd.
  KeeperCall next_call();
  // Returns true in the new process, whose stdin is the connection. It must destroy this object.
  bool fork(Descriptor connection);

 private:
  void reap();

  Descriptor socket_;
  Descriptor sending_end_;
  Descriptor ends_of_children_;  // a signalfd
  std::map<pid_t, Descriptor> connections_;
};

}  // namespace plumbline::supervisor::park
