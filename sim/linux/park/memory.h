#pragma once

#include <sys/shm.h>

#include <map>
#include <vector>

#include "sim/linux/park/nameless.h"
#include "sim/linux/supervisor/host.h"

// The memory that fork() would share with the parked world, or would leave out. All functions throw
// NoCopy.
namespace plumbline::supervisor::park {

// Changes nothing. REQUIRES: the supervisor is in the process's namespaces, and `nameless` has the
// files of all descriptors.
void read_memory(const Folders& folders, const NamelessFiles& nameless, ProcessPicture& process);
// Keeps the bytes of shared memory that has no file, and lets fork() copy all private memory.
void freeze_memory(Puppet& puppet, NamelessFiles& nameless, ProcessPicture& process);
// Leads the mappings of a copy to the files of its own world.
void map_again(Puppet& puppet, const ProcessPicture& process,
               const std::map<FileKey, Descriptor>& nameless);

// System V's shared memory of one host. REQUIRES of all functions: the supervisor is in that host's
// namespaces.
class Segments {
 public:
  // Changes nothing.
  explicit Segments(const KernelState& kernel);
  // With their ids and bytes. The next segment gets the id that it would get in the parked world.
  void copy() const;
  // When all processes have attached them.
  void complete() const;

  struct Segment {
    shmid_ds status;
    Descriptor bytes;
  };
  const std::map<int, Segment>& all() const { return segments_; }

 private:
  std::map<int, Segment> segments_;  // by id
  int last_id_;
};

}  // namespace plumbline::supervisor::park
