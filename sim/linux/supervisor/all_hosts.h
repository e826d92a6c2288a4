#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "sim/linux/debug/core_dumper.h"
#include "sim/linux/debug/race_observer.h"
#include "sim/linux/machine/namespaces.h"
#include "sim/linux/park/world.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// All hosts of a run: their steps, and their starts and ends.
//
// A kill ends an Incarnation: the processes, and the mounts that show the simulated disk. All else
// that Linux holds for the host is in its Kernel, which only a loss of power replaces. A container
// gets a new one at each start, with the same boot and the same clock.
//
// One process serves all hosts of a run, one step at a time. process_notes.h has the order of the
// notes. An ordinary step enters the host's namespaces, sets its clocks, gives each note to the
// Model of its topic, runs the threads, and answers with the notes that this has caused.
//
// Invariants
//  1. A host has at most one Incarnation, and then a Kernel that outlives it.
//  2. Each step is for a host that has an Incarnation, or starts one.
//  3. During a step, the supervisor is in the namespaces of that step's host.
//  4. Within one Kernel, the monotonic clock never goes back, and no process id is used twice.
class AllHosts {
 public:
  // Throws Stopped.
  explicit AllHosts(process_note::Open open);

  // Answers a request that begins with BeginStep.
  std::vector<Note> step(std::span<const Note> notes);
  // The same for one that begins with RunOn.
  std::vector<Note> run_on(std::span<const Note> notes);
  std::string root_of(std::int64_t node) const;
  // Ends all programs.
  process_note::CpuTimes close();

  // To park them. The supervisor's core is free afterwards.
  park::WorldParts parts();
  process_note::CpuTimes cpu_times();
  // In a fork of the keeper: makes all mounts anew, with empty folders. Throws Stopped.
  void begin_fork();

 private:
  struct Kernel {
    std::uint64_t boot;
    std::uint64_t boot_id;
    Namespaces namespaces = {};  // with /dev/shm, and System V's memory and semaphores
    KernelState state = {};
    // Of the last incarnation. System V's objects name the processes that have used them.
    std::map<ThreadId, pid_t> real_pids = {};
    Nanos last_reading = 0;  // of its clock, which work moves beyond the simulator's
  };
  struct Incarnation {
    Incarnation(const process_note::Open& open, const process_note::BeginStep& step,
                std::uint64_t seed, Kernel& kernel, Children& children);
    Program program;
    Host host;
  };

  void start(const process_note::BeginStep& step, const process_note::Start& start);
  std::vector<Note> write_cores(std::int64_t node);
  std::vector<Note> take_stacks(Host& host);
  std::vector<Note> shut_down(Host& host);

  process_note::Open open_;
  CoreDumper cores_;
  RaceObserver race_;
  Children children_;
  const Namespaces machine_;
  Namespaces shared_;
  std::map<std::int64_t, Kernel> kernels_;
  std::map<std::int64_t, Namespaces> namespaces_;  // also of hosts that are down, for their files
  // Of the worlds that this one is a fork of. Programs still have files of these mounts mapped.
  std::vector<Namespaces> parked_;
  std::map<std::int64_t, Incarnation> running_;
  std::int64_t entered_ = 0;
  process_note::CpuTimes cpu_times_;
};

}  // namespace plumbline::supervisor
