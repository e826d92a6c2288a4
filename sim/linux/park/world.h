#pragma once

#include <map>
#include <vector>

#include "sim/linux/park/memory.h"
#include "sim/linux/park/processes.h"

namespace plumbline::supervisor::park {

// The objects of a supervisor that a fork has to give new contents.
struct WorldParts {
  Spaces spaces;
  std::int64_t servers = 0;
  std::vector<Host*> hosts = {};                // those that are up
  std::map<HostId, KernelState*> kernels = {};  // by their negative ids
};

// The processes of all hosts, stopped for good, with all that the kernel holds for them.
//
// Order of calls
//  1. The constructor, between two steps. If it throws, nothing has changed, and the run goes on.
//  2. freeze(). From here on, the supervisor is a keeper.
//  3. For each fork: copy_processes(), and then in a child of the supervisor new mounts and
//  revive().
// All functions throw NoCopy.
//
// Invariants
//  1. Nothing changes a parked world. A fork shares no writable thing with it, or with another
//  fork.
//  2. A fork gives each answer that the parked world would have given.
class ParkedWorld {
 public:
  explicit ParkedWorld(WorldParts parts);

  void freeze();
  std::vector<pid_t> copy_processes();
  // The supervisor's models then have the copies in place of the parked processes and files.
  void revive(const std::vector<pid_t>& copies) const;

 private:
  void add_folders();
  void remember_ids();

  WorldParts parts_;
  const std::vector<int> own_descriptors_ = own_descriptors();
  Folders folders_{parts_.spaces};
  NamelessFiles nameless_;
  std::map<HostId, Segments> segments_;
  Picture picture_{.supervisor = ::getpid()};
  std::optional<FileReader> reader_;  // until freeze()
  std::vector<Puppet> puppets_;       // one for each process
};

}  // namespace plumbline::supervisor::park
