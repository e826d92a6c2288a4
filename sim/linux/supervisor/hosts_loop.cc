// The loop over the steps of all hosts, and their starts and ends.
//
// A kill ends an Incarnation: the processes, and the mounts that show the simulated disk. All else
// that Linux holds for the host is in its Kernel, which only a loss of power replaces.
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

#include <unistd.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <map>
#include <span>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/debug/core_dumper.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/machine/namespaces.h"
#include "sim/linux/sockets/socket_model.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/record_streams.h"

namespace plumbline::supervisor {
namespace {

constexpr std::chrono::seconds kHangAfter(20);
constexpr unsigned kStepsOnOneCore = 256;

using process_note::BeginStep;
using process_note::Open;
using process_note::ToSimulator;
using process_note::ToSupervisor;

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
  Incarnation(const Open& open, const BeginStep& step, std::uint64_t seed, Kernel& kernel,
              Children& children)
      : program(seed, children),
        host{step.node, open.servers, open.host_folders, open.layouts, program, kernel.state} {
    ++kernel.state.starts;
    program.host = &host;
    if (step.is_straced) program.strace.emplace(program.scheduler, /*is_on_host=*/true);
    program.boot_id = kernel.boot_id;
    program.real_pids = std::move(kernel.real_pids);
    program.scheduler.advance_to(kernel.last_reading);
    program.set_clocks(step.monotonic_ns, step.wall_ns);
    host.models.push_back(make_process_model(host));
    host.models.push_back(make_socket_model(host));
    host.models.push_back(make_file_model(host));
    if (!host.has_image()) show_checkout(open.view);  // the host's own /tmp may have hidden it
  }

  Program program;
  Host host;
};

process_note::Done done_note(const Host& host) {
  std::optional<Nanos> first = host.program.next_deadline();
  for (const auto& model : host.models) {
    const std::optional<Nanos> deadline = model->next_deadline();
    if (deadline && (!first || deadline < first)) first = deadline;
  }
  const Word clocks = host.program.clock_page.take_read_clocks();
  return {host.program.hash_of_calls, first, clocks != 0, (clocks & kWallClocks) != 0};
}

class AllHosts {
 public:
  AllHosts(const Open& open, CoreDumper& cores) : open_(open), cores_(cores) {}

  std::string shared_root() const { return shared_.root(); }

  std::vector<Note> step(std::span<const Note> notes) {
    const auto step = ToSupervisor::decode_as<BeginStep>(notes.front());
    if (notes.size() > 1 && ToSupervisor::holds<process_note::WriteCores>(notes[1]))
      return write_cores(step.node);
    children_.begin_step();
    if (notes.size() > 1 && ToSupervisor::holds<process_note::Start>(notes[1])) {
      start(step, ToSupervisor::decode_as<process_note::Start>(notes[1]));
      notes = notes.subspan(1);
    }
    PLUMB_ASSERT(running_.contains(step.node), "a step of a host that is down");
    if (std::exchange(entered_, step.node) != step.node) namespaces_.at(step.node).enter();
    Host& host = running_.at(step.node).host;
    host.program.set_clocks(step.monotonic_ns, step.wall_ns);
    if (notes.size() > 1 && ToSupervisor::holds<process_note::ShutDown>(notes[1]))
      return shut_down(host);
    if (notes.size() > 1 && ToSupervisor::holds<process_note::TakeStacks>(notes[1]))
      return take_stacks(host);
    try {
      for (const Note& note : notes.subspan(1))
        host.models.at(static_cast<int>(note.topic))->take(note);
      host.program.run_threads();
      host.send(done_note(host));
    } catch (const Stopped& stopped) {
      // How far a program gets in an endless step depends on the machine, so only its log counts.
      std::erase_if(host.notes, [](const Note& note) {
        return !ToSimulator::holds<process_note::Log>(note) &&
               !ToSimulator::holds<process_note::Remark>(note);
      });
      cores_.dump_hang(host.program, stopped);
      host.send(stopped);
    }
    for (const CoreFile& core : cores_.take_written())
      host.notes.insert(host.notes.begin(), ToSimulator::encode(core));
    for (std::string& path : std::exchange(host.program.new_inputs, {})) {
      host.notes.insert(host.notes.end() - 1,
                        ToSimulator::encode(process_note::MachineFile{std::move(path)}));
    }
    // They come first, because a note about the end of a command may end the run.
    auto place = host.notes.begin();
    for (const sim::Preemption& one : host.program.preempter.take_preemptions())
      place = host.notes.insert(place, ToSimulator::encode(one)) + 1;
    if (host.program.strace) {
      const bool has_stopped = ToSimulator::holds<Stopped>(host.notes.back());
      const process_note::SystemCalls calls{host.program.strace->take_lines(has_stopped)};
      host.notes.insert(host.notes.begin(), ToSimulator::encode(calls));
    }
    std::vector<Note> answer = std::exchange(host.notes, {});
    if (ToSimulator::holds<Stopped>(answer.back())) add_printed_stacks(host, answer.back());
    children_.end_step();
    return answer;
  }

 private:
  void start(const BeginStep& step, const process_note::Start& start) {
    PLUMB_ASSERT(!running_.contains(step.node), "a host starts while it is up");
    namespaces_.erase(step.node);
    if (!kernels_.contains(step.node) || kernels_.at(step.node).boot != start.boot) {
      kernels_.erase(step.node);
      shared_.enter_new_host();
      kernels_.emplace(step.node, Kernel{start.boot, start.seed});
    }
    Kernel& kernel = kernels_.at(step.node);
    kernel.namespaces.enter_with_own_mounts();
    running_.try_emplace(step.node, open_, step, start.seed, kernel, children_);
    // Only now, because the host may have another root.
    running_.at(step.node).host.send(process_note::Root{namespaces_[entered_ = step.node].root()});
    running_.at(step.node).program.cores = &cores_;
  }

  std::vector<Note> write_cores(std::int64_t node) {
    if (std::exchange(entered_, node) != node) namespaces_.at(node).enter();
    cores_.dump_all(running_.at(node).program);
    std::vector<Note> notes;
    for (const CoreFile& core : cores_.take_written()) notes.push_back(ToSimulator::encode(core));
    notes.push_back(ToSimulator::encode(process_note::Done{}));
    return notes;
  }

  // The run has ended, so the runtimes of a deadlock may now print their stacks.
  static void add_printed_stacks(Host& host, Note& note) {
    auto stopped = ToSimulator::decode_as<Stopped>(note);
    if (stopped.kind != "hang" || !is_deadlocked(host.program)) return;
    stopped.stacks = stacks_of_program(host.program);
    host.notes.clear();
    note = ToSimulator::encode(stopped);
  }

  // What the programs do meanwhile never reaches the simulator.
  std::vector<Note> take_stacks(Host& host) {
    const process_note::AllStacks all{stacks_of_program(host.program)};
    host.notes.clear();
    children_.end_step();
    return {ToSimulator::encode(all)};
  }

  std::vector<Note> shut_down(Host& host) {
    Program& program = host.program;
    for (const auto& model : host.models) model->shut_down();
    while (!program.threads.empty())
      program.remove_command(program.threads.begin()->second.command);
    for (const auto& model : host.models) model->after_kill();
    if (program.dump) host.notes.clear();
    host.send(process_note::Done{program.hash_of_calls});
    Kernel& kernel = kernels_.at(host.node);
    kernel.real_pids = std::move(program.real_pids);
    kernel.last_reading = program.scheduler.last_reading();
    std::vector<Note> notes = std::move(host.notes);
    running_.erase(host.node);
    return notes;
  }

  const Open& open_;
  CoreDumper& cores_;
  Children children_{kHangAfter, kStepsOnOneCore};
  Namespaces shared_;
  std::map<std::int64_t, Kernel> kernels_;
  std::map<std::int64_t, Namespaces> namespaces_;  // also of hosts that are down, for their files
  std::map<std::int64_t, Incarnation> running_;
  std::int64_t entered_ = 0;
};

}  // namespace

int serve_hosts(const Open& open) {
  std::signal(SIGPIPE, SIG_IGN);
  try {
    CoreDumper cores(open.cores);
    leave_machine(open.layouts);
    create_sdk_folder();
    show_checkout(open.view);
    AllHosts hosts(open, cores);
    send_notes(STDIN_FILENO, {ToSimulator::encode(process_note::Root{hosts.shared_root()}),
                              ToSimulator::encode(process_note::Done{})});
    for (std::vector<Note> notes; !(notes = receive_notes(STDIN_FILENO)).empty();)
      send_notes(STDIN_FILENO, hosts.step(notes));
    return 0;
  } catch (const Stopped& stopped) {
    send_notes(STDIN_FILENO, {ToSimulator::encode(stopped)});
  } catch (const std::filesystem::filesystem_error& error) {
    send_notes(STDIN_FILENO, {ToSimulator::encode(Stopped{"cannot-start", error.what()})});
  }
  return 1;
}

}  // namespace plumbline::supervisor
