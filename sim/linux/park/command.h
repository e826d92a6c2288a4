#pragma once

#include <string>
#include <vector>

#include "sim/linux/park/processes.h"
#include "sim/linux/protocol/keeper_calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor::park {

// The only command of a host, stopped for good before it has used anything but the machine's files.
// A copy of it can join a host of any other world, where it saves the start of its runtime.
//
// The models of that world know nothing of the command's waits. So each thread that waits makes its
// call again there, as after a signal. The functions throw NoCopy.
//
// Invariant: all copies are equal, and have the ids and the memory of the parked command.
class ParkedCommand {
 public:
  // Changes nothing. REQUIRES: the supervisor is in the host's namespaces.
  explicit ParkedCommand(const Host& host);

  void freeze();
  // Copies the processes, and describes them to adopt_command().
  Note copy();

  // What Thread has beyond the kernel's state.
  struct ThreadRecord {
    ThreadId id = 0;
    ThreadId process = 0;
    ThreadId creator = 0;
    pid_t tid = 0;
    int death_signal = 0;
    bool traps_cpuid = false;
    Word vdso = 0;
    std::string auxiliary_vector = {};
    ThreadSettings settings = {};
    Family::Member member = {};  // of its process
  };
  struct SocketRecord {
    ino_t inode = 0;
    Socket socket = {};
  };
  struct Description {
    Picture picture = {};
    std::vector<pid_t> copies = {};
    std::vector<ThreadRecord> threads = {};
    std::vector<SocketRecord> sockets = {};
    std::vector<struct stat> streams = {};  // its standard ones
    std::vector<std::string> inputs = {};
    Nanos last_reading = 0;
  };

 private:
  const Spaces no_spaces_ = {};
  const Folders no_folders_{no_spaces_};
  NamelessFiles nameless_;
  Description description_;
  std::optional<FileReader> reader_;  // until freeze()
  std::vector<Puppet> puppets_;
};

// Starts a command of the host as a copy of the parked one. Returns false if that start does not
// fit this world, as when a file that it has read is another one here. Throws Stopped.
bool adopt_command(Host& host, CommandId command, const KeeperAddress& keeper);

}  // namespace plumbline::supervisor::park
