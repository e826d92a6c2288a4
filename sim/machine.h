#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/attempts.h"
#include "sim/clock.h"
#include "sim/disk/crash_states.h"
#include "sim/disk/damage.h"
#include "sim/disk/disk_state.h"
#include "sim/event_queue.h"
#include "sim/world.h"

namespace plumbline::sim {

class Runtime;

// What a loss of power has left, and what it has taken.
struct CutDisk {
  DiskState left;
  Losses losses;
};

// A machine in the rack: what stays when its node dies.
struct Machine {
  NodeId id;
  std::uint32_t index = 0;
  std::string name;
  NodeFactory factory;
  Incarnation incarnation;
  MachineClock clock;
  bool has_power = false;  // from a start to the next loss of power
  Incarnation booted_in;   // the first start with this power
  Duration boot_origin;    // of the clock in that start
  DiskState disk;
  std::uint64_t disk_serial = 0;  // of its own disk
  std::uint64_t disk_capacity = UINT64_MAX;
  std::optional<OtherProgram> other_program;
  std::uint64_t other_bytes = 0;  // the size of its file
  EventHandle other_poll;
  DiskFaults disk_faults;
  Attempts disk_call_places;  // how often each has occurred under DiskFaults::call_error_ppm
  std::vector<PlannedDamage> planned_damage;
  Incarnation disk_lost_in;  // the last incarnation whose unsynced data was decided about

  std::unique_ptr<Runtime> runtime;  // the incarnation that runs; none while down
  std::unique_ptr<Node> node;

  std::string halted;
  std::optional<CrashKind> dying;   // to be taken down when its running code has returned
  std::optional<CutDisk> cut_disk;  // from Simulation::cut_power() until it is down
  bool was_halted = false;          // it asked for that itself
  bool starts_again = false;        // and for this
  std::optional<CrashKind> crash_in_disk_call;
  std::uint64_t disk_calls_before_crash = 0;

  bool paused = false;
  std::uint64_t processor_percent = 100;
  TrueTime busy_until;     // its processor is occupied until then
  Duration charged;        // time that calls took which could not wait, to be added to busy_until
  std::deque<Event> held;  // what came while it was paused or busy, in order
  EventHandle release;     // the event that looks at `held` again
  bool release_armed = false;

  // How the node dies during the disk call that begins now; none: it survives this call.
  std::optional<CrashKind> take_crash_in_disk_call() {
    if (!crash_in_disk_call || disk_calls_before_crash-- > 0) return std::nullopt;
    return std::exchange(crash_in_disk_call, std::nullopt);
  }
  // What the other program leaves of `disk_capacity`.
  std::uint64_t capacity_for_node();
  bool up() const { return runtime != nullptr; }
  Owner owner() const { return {index, incarnation.value}; }
};

}  // namespace plumbline::sim
