#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/world/world.h"
#include "sim/disk/file_call.h"
#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/protocol/core_notes.h"
#include "sim/linux/protocol/host_layout.h"
#include "sim/linux/protocol/role.h"
#include "sim/world.h"

// Simulated nodes on which unchanged programs of Linux run.
namespace plumbline::hosts {

struct Launch {
  std::vector<std::string> command;
  std::vector<std::string> environment = {};  // NAME=VALUE, which override those of Options
  // Names it in random draws, with its host and the number of earlier launches of this name there.
  std::string name = {};
  // These run in events of the host. Without `on_output`, stdin is empty and stdout is logged.
  std::function<void(std::string_view)> on_output = {};
  std::function<void(std::string_view)> on_log = {};
  std::function<void()> on_end = {};
  // Before `on_end`, if a crash of one of its processes has ended it.
  std::function<void(const frames::Stack&)> on_crash = {};
  // A signal such as SIGSEGV has ended another process than its first one, with this status.
  std::function<void(int, const frames::Stacks&)> on_crash_of_child = {};
  // Before `on_end`, if it was killed because its container had this many bytes of memory.
  std::function<void(std::int64_t)> on_out_of_memory = {};
  // The supervisor has refused a call, for example. Without this, the text goes to the log.
  std::function<void(const std::string&)> on_remark = {};
  std::string folder = {};  // in place of Options::folder
  std::string user = {};    // USER[:GROUP], as numbers or as names of the host; empty: root
  bool inherits_environment = true;  // otherwise it has only `environment`
  supervisor::Role role = supervisor::Role::kServer;
  bool keeps_input_open = false;  // without `on_output`
  // Its runtime has started before the run, in the same way in each seed, and the command goes on
  // from there. The first launches of a name on a host differ in their ids and random numbers.
  bool is_from_parked_runtime = false;
};

// A command with all that it starts, which ends with this object or with its host. Any code may
// call it, also after that end. A call takes effect in a later event of the host.
class Process {
 public:
  virtual ~Process() = default;
  // Reaches all its processes. SIGSTOP and SIGCONT hold and release them.
  virtual void signal(int number) = 0;
  // Of its first process, as waitpid gives it. The end of the host counts as SIGKILL.
  virtual std::optional<int> status() const = 0;
  virtual void send(std::string_view bytes) = 0;
  virtual bool has_read_all() const = 0;
  virtual void close_input() = 0;
};

// One incarnation of a simulated node. Any code may call it.
class Host : public Node {
 public:
  virtual std::unique_ptr<Process> launch(Launch launch) = 0;
  // One for each process, by Options::cores. It takes effect at once, and is no event of the run.
  virtual void write_cores() = 0;
};

struct Options {
  // The nodes from 1 to this number have a disk and an address. All others share the clients'.
  std::int64_t servers = 0;
  std::string folder = "/";  // in which each command starts
  // Unless it has a PATH, it adds to supervisor::program_environment().
  std::vector<std::string> environment = {};
  std::vector<std::string> host_folders = {};  // what a server changes there goes to its disk
  // Called once if the run cannot go on. `kind` is that of supervisor::Stopped.
  std::function<void(NodeId host, const std::string& kind, const std::string& text)> on_stop = {};
  inputs::FolderView view = {};
  // A server has written to a file. The path is one on its disk, or an absolute one if no loss of
  // power reaches the file.
  std::function<void(NodeId server, const std::string& path)> on_write = {};
  // Called after each step in which a program of the host has read the time.
  std::function<void(NodeId host, bool is_wall_clock)> on_clock_read = {};
  // With this, a step ends at each *burst*: a new thread or a fork after many calls without one. It
  // is called after that step, before either thread has gone on.
  std::function<void()> on_burst = {};
  // Asked at each boot. If so, the trace has a record for each read of that server's files.
  std::function<bool(NodeId server)> has_unread_damage = {};
  // Called just before a change or a sync of a server's disk takes effect, or fails. The disk and
  // all that the programs have printed or sent are then as a crash at this moment would find them.
  // It may call Simulation::cut_power(), or kill the server before a sync.
  std::function<void(NodeId server, const sim::FileCall&)> before_file_call = {};
  // Asked at each boot of a server.
  std::function<std::optional<sim::CallFailure>(NodeId server)> planned_failure = {};
  supervisor::CoreOrder cores = {};
  std::function<void(NodeId server, const supervisor::CoreFile&)> on_core = {};
  // Takes the stack of each change of a server's disk, which is slow, but changes nothing in the
  // run. It goes to FileCall::caller, and to TraceDetails::writers.
  bool names_callers = false;
  bool runs_to_an_end = false;  // a test program, and not a server
  // One for each server, or none: server N is then nN at 192.0.2.N, with the root of the machine.
  std::vector<supervisor::HostLayout> layouts = {};
  // A program has written this line to the path for records, in this event of its host.
  std::function<void(NodeId host, std::string_view line)> on_record = {};
  // They are in use from now on. All that the hosts report is masked, except for the output of
  // commands, records and paths, whose readers need the real bytes first.
  inputs::Secrets secrets = {};
  // Other runs may begin as this one does, so it uses and makes snapshots.
  bool shares_past = false;
  // In place of the simulation's seed, for what no later seed can change.
  std::optional<std::uint64_t> first_seed = {};
};

using RootOf = std::function<std::string(NodeId)>;

// All hosts of one run, with the supervisor that runs their programs. A Host keeps it alive.
//
// Order of calls
//  1. open(), once for a run. It starts the supervisor.
//  2. boot(), at each start of a node. The node then calls Host::launch() for its commands.
//  3. At a kill or a loss of power, the simulator destroys the Host. That ends its commands.
//  4. At the end of the run: inputs(), outputs(), and take_stacks() if the verdict needs stacks.
//
// Invariants
//  1. A node has at most one Host at a time.
//  2. Programs run only within a step, and a step is an event of its node. So a node that the
//     simulator has paused runs nothing.
//  3. After the supervisor has stopped the run, no host makes a step.
class Hosts {
 public:
  // Errors: kUnsupported, kInvalid; the detail names the remedy.
  static Result<std::shared_ptr<Hosts>> open(sim::Simulation& simulation, Options options);
  virtual ~Hosts() = default;

  // For the NodeFactory. The host's files are first made equal to its simulated disk.
  // With `at_first_use`, that happens only when a command first uses them or its input. The
  // function is called then, and may send that input. Up to there, runs with different disks share
  // a snapshot.
  virtual std::unique_ptr<Host> boot(World& world, std::function<void()> at_first_use = {}) = 0;
  // The layout that a server has from its next boot on.
  virtual void change_layout(NodeId server, supervisor::HostLayout layout) = 0;
  // The prefix under which this process finds the files as a server sees them. Only for reading.
  // It takes no snapshot afterwards, so these stay the same files.
  virtual std::string root_of(NodeId server) = 0;
  // What `read` returns for that prefix, which is a function of `subject` and of the files. A run
  // that follows a snapshot gets the recorded result.
  using Read = std::function<std::string(const RootOf&)>;
  virtual std::string recall(std::string_view subject, const Read& read) = 0;
  // Other runs probably come this way, so it parks the world. That changes nothing in the run.
  virtual void park() = 0;
  // The threads of the hosts that are up follow the simulation's present seed from now on.
  virtual void reseed() = 0;
  // A hash for each path of the machine that a program has used. The paths are this process's.
  virtual std::map<std::string, std::uint64_t> inputs() = 0;
  // A hash of all that the commands have printed, for each Launch::name.
  virtual std::map<std::string, std::uint64_t> outputs() const = 0;
  // Of all threads of a host, or of the hang that has stopped the run. This may end its programs
  // unnoticed, so the host makes no further step.
  virtual frames::Stacks take_stacks(NodeId host) = 0;
};

}  // namespace plumbline::hosts
