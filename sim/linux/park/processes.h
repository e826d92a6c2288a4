#pragma once

#include <span>
#include <vector>

#include "sim/linux/park/open_files.h"
#include "sim/linux/threads/program.h"

// The threads of a process, with their registers and signals. All functions throw NoCopy.
namespace plumbline::supervisor::park {

// Changes nothing. REQUIRES: the supervisor is in the namespaces of that host.
std::vector<ProcessPicture> read_processes(HostId host, const Program& program);

// Reads what only the threads themselves can ask for, and closes their descriptors. They never run
// again. Returns the first thread of each process.
std::vector<Puppet> freeze_processes(std::span<ProcessPicture> processes, FileReader& files,
                                     NamelessFiles& nameless);

// Returns the copies, which have one thread, no descriptor and no tracer.
std::vector<pid_t> fork_all(std::span<Puppet> processes);
void kill_copies(std::span<const pid_t> copies);
Renumbering renumber_processes(const Picture& picture, std::span<const pid_t> copies);

// Makes a copy equal to its process. Returns the ids of its threads by those of the parked ones.
// Each is in the same kind of stop as its original, but lacks its registers.
// REQUIRES: `numbers` has all processes, and the supervisor is in the namespaces of the host.
std::map<pid_t, pid_t> revive_process(const ProcessPicture& process, const FileMaker& files,
                                      const Renumbering& numbers);

}  // namespace plumbline::supervisor::park
