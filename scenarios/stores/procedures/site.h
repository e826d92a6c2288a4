#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/advice.h"
#include "nodes/service/startup/joining.h"
#include "scenarios/stores/ring/ring_audit.h"
#include "sim/disk/disk_state.h"
#include "sim/disk/interruption.h"
#include "sim/world.h"

namespace plumbline::procedures {

class Process;
struct StoreKind;

inline constexpr std::uint16_t kPeerPort = 7100;

struct Backup {
  Bytes bytes;
  std::set<std::int64_t> keys;  // acknowledged before it began
};

// The flags of plumbd, which a machine keeps across restarts.
struct Unit {
  std::string name;          // --listen-peers
  NodeId node = {};          // --node; zero: not given
  startup::Book peers = {};  // --peer
  bool joins = false;        // --join-to, with the machines that are in service
  std::shared_ptr<const Backup> restore = {};
  bool forces_new_cluster = false;
  bool no_bootstrap = false;
  std::uint64_t expected = 0;  // --expect-cluster
};

struct Machine {
  enum class Program : std::uint8_t { kNode, kRecover, kRecoverAside, kInit };
  // Nothing reaches a silent machine, and it sends no reset.
  enum class Silence : std::uint8_t { kNone, kCutOff, kUntilStart };

  // A start of plumbd that may be interrupted.
  struct Command {
    Unit unit;
    Program program;
    std::shared_ptr<sim::Interruption> interruption;
    bool is_confirmed = false;  // `plumbd confirm` has run beside it, and is interrupted with it
  };

  NodeId id;  // in the simulation
  Address clients;
  Unit unit;
  Program program = Program::kNode;
  bool is_in_service = false;
  TrueTime named_from = {};                       // until then, its name leads nowhere
  std::optional<sim::DiskState> other_disk = {};  // its volume, or the directory below that
  bool is_lone_clone = false;                     // of the only voter, and it cannot notice that
  bool lacks_volume = false;
  bool began_empty = false;
  bool has_run = false;         // since the operator has emptied it
  std::uint64_t old_disks = 0;  // how often it has got a disk that may be out of date
  // From its log.
  NodeId node = {};
  std::optional<Advice> advice = {};
  // Its cluster was whole, and the operator has touched neither its disk nor its flags since.
  bool is_intact = false;
  bool is_staging = false;  // it runs a second cluster, which the operator keeps apart
  Silence silence = Silence::kNone;
  std::optional<Command> command = {};  // until it succeeds, or the operator stops it
  bool is_repeating = false;            // at the start that repeats an interrupted command
};

// The machines of a store, with their names and disks.
class Site {
 public:
  Site(sim::Simulation& simulation, const StoreKind& kind) : simulation(simulation), kind(kind) {}

  // Null while the machine is down, or runs another program.
  Process* process_on(const Machine& machine) const;
  // Null if the name leads nowhere, or no node answers there.
  Process* process_at(const Address& peers) const;
  // Without those of the second cluster.
  std::vector<Process*> processes() const;
  std::vector<Machine*> in_service();
  // How many nodes the command of the machine lists.
  std::size_t count_listed(const Machine& machine);
  bool is_up(const Machine& machine) const { return simulation.is_up(machine.id); }

  void start(Machine& machine);
  // Begins a command of plumbd that ends by itself.
  void run(Machine& machine, Machine::Program program);
  void stop(Machine& machine);
  // At each start, whatever the program is.
  void plan_interruption(Machine& machine, World& world);
  // After each event. The operator, or systemd, repeats an interrupted command at once.
  void repeat_if_interrupted(Machine& machine);
  // The commands that still run are no longer interrupted.
  void spare_commands();
  void set_silence(Machine& machine, Machine::Silence silence);
  // These stop the machine.
  void exchange_disks(Machine& machine);
  void empty(Machine& machine);
  void copy_disk(const Machine& from, Machine& to);

  // Adds a line to the trace.
  void tell(const Machine& machine, const std::string& text);

  sim::Simulation& simulation;
  const StoreKind& kind;
  std::vector<Machine> machines;
  Machine* discovery = nullptr;  // of a ring that has one
  scenarios::RingAudit* ring_audit = nullptr;
  // The operator follows the manual of today. Otherwise the commands are those of release 0.4.0.
  bool uses_init = false;
  std::uint64_t last_created = 0;  // the identity that `plumbd init` has printed
  bool interrupts = false;
  // The operator may overlook that a restore or a recovery was interrupted, and go on.
  bool is_hasty = false;

 private:
  bool chance(const char* purpose, const Machine& machine, std::uint64_t percent);
};

}  // namespace plumbline::procedures
