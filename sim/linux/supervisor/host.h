#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/files/disk_roots.h"
#include "sim/linux/park/renumbering.h"
#include "sim/linux/protocol/process_notes.h"
#include "sim/linux/protocol/socket_notes.h"
#include "sim/linux/supervisor/first_use.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// The supervisor's half of one topic, for one incarnation of a host. From its construction to its
// destruction, each call finds the supervisor in the host's own namespaces for mounts, network and
// IPC. A mount below kHostsFolder reaches all hosts, and outlives this one.
//
// Order of calls
//  1. In each step: take() for each note; handle() and before_output() while threads run; settle()
//     when none can; next_deadline() for the answer.
//  2. In the last step: shut_down(), the kill of all processes, after_kill(), the destructor.
class Model {
 public:
  virtual ~Model() = default;
  // Like the functions of calls.h, and before them.
  virtual bool handle(Thread& thread, const Call& call) = 0;
  // At the start of a step, when the clocks are set.
  virtual void take(const Note& note) = 0;
  // When no thread can run. If this wakes one, the step may go on and call it again.
  virtual void settle() {}
  // A command is about to print on its standard output, or to end.
  virtual void before_output() {}
  virtual std::optional<Nanos> next_deadline() const { return std::nullopt; }
  // If this model has that file. `name` is below the folder of `owner` in /proc, or below /proc.
  virtual std::optional<std::string> text_in_proc(const Thread* /*owner*/,
                                                  const std::string& /*name*/) {
    return std::nullopt;
  }
  // Before the host's processes are killed. Its notes still arrive.
  virtual void shut_down() {}
  // After that kill, which has closed their descriptors. These notes arrive too.
  virtual void after_kill() {}
  // Between two steps. Throws NoCopy if a fork could not follow the present state.
  virtual void check_copy() const {}
  // In a fork, which has new files and processes under other numbers.
  virtual void follow_fork(const Renumbering& /*numbers*/) {}
};

// The kernel lists its own ids in /proc, so a program gets a folder of links below this one.
inline constexpr const char* kProcLists = "/run/.lists/";

// The local address of a TCP connection that this host has closed first.
struct TimeWait {
  Endpoint local;
  bool reuses_address;
  bool reuses_port;
  Nanos until;
};

struct SegmentUsers {
  ThreadId maker = 0;
  ThreadId last = 0;
};

// What the models of a host keep from one incarnation to the next, until the host loses power.
struct KernelState {
  std::uint64_t starts = 0;              // of incarnations, with the present one
  std::deque<TimeWait> time_waits = {};  // in the order of their ends
  // What programs have seen of the files in memory that outlast an incarnation; see stat_calls.cc.
  std::map<FileKey, ino_t> inodes = {};
  ino_t last_inode = 0;
  // Of System V. The kernel does not know who has used the original of a copied segment.
  int last_segment = -1;
  bool has_semaphores = false;
  std::map<int, SegmentUsers> copied_segments = {};
};

// One incarnation of a simulated node. All its commands run in one Program.
struct Host {
  bool is_server() const { return node >= 1 && node <= servers; }
  // REQUIRES: is_server().
  const HostLayout& layout() const { return layouts.at(static_cast<std::size_t>(node - 1)); }
  bool has_image() const { return is_server() && !layout().image.empty(); }
  bool is_container() const { return is_server() && layout().container.has_value(); }
  std::string name() const { return is_server() ? layout().names.front() : "clients"; }
  template <class ProcessNote>
  void send(const ProcessNote& note) {
    notes.push_back(process_note::ToSimulator::encode(note));
  }

  std::int64_t node;
  std::int64_t servers;
  std::vector<std::string> host_folders;
  const std::vector<HostLayout>& layouts;  // of all servers
  Program& program;
  KernelState& kernel;
  std::string checkout = {};  // as the programs see it
  DiskRoots roots = {};
  std::optional<FirstUse> first_use = {};
  std::map<CommandId, Role> roles = {};
  std::set<CommandId> under_test = {};              // see process_note::Launch
  process_note::CpuTimes* cpu_times = nullptr;      // of all hosts
  std::vector<Note> notes = {};                     // for the simulator, at the end of the step
  std::vector<std::unique_ptr<Model>> models = {};  // in the order of Note::Topic
  bool may_have_late_files = false;                 // see Mirror::fill_late()
  bool has_signalfd = false;                        // which only its own process can poll
};

// hosts_loop.cc: makes the first keeper, whose socket is stdin. It returns only in the forks, with
// their exit status.
int serve_hosts();

// process_model.cc: commands.
std::unique_ptr<Model> make_process_model(Host& host);

}  // namespace plumbline::supervisor
