#include "sim/linux/supervisor/all_hosts.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/sockets/socket_model.h"
#include "sim/linux/supervisor/record_streams.h"

namespace plumbline::supervisor {
namespace {

constexpr std::chrono::seconds kHangAfter(20);
constexpr unsigned kStepsOnOneCore = 256;
constexpr std::size_t kStepsAheadMax = 64;

using process_note::BeginStep;
using process_note::Open;
using process_note::ToSimulator;
using process_note::ToSupervisor;

Namespaces mount_for_all(const Open& open) {
  leave_machine(open.layouts);
  create_sdk_folder();
  show_checkout(open.view);
  return {};
}

void mount_for_host(const Open& open, Host& host) {
  host.roots = mount_disk(host);
  if (!host.has_image()) show_checkout(open.view);  // the host's own /tmp may have hidden it
}

process_note::Done done_note(const Host& host) {
  std::optional<Nanos> first = host.program.next_deadline();
  for (const auto& model : host.models) {
    const std::optional<Nanos> deadline = model->next_deadline();
    if (deadline && (!first || deadline < first)) first = deadline;
  }
  const Word clocks = host.program.clock_page.take_read_clocks();
  return {host.program.hash_of_calls, first, clocks != 0, (clocks & kWallClocks) != 0,
          std::exchange(host.program.is_at_burst, false)};
}

Nanos first_reading_from(Nanos time, const process_note::RunOn& clock) {
  __extension__ using Wide = __int128;
  constexpr Wide kMillion = 1'000'000;
  const Wide rate = kMillion + clock.drift_ppm;
  const Wide elapsed = ((time - clock.anchor_ns) * kMillion + rate - 1) / rate;
  return clock.anchor_ns + static_cast<Nanos>(elapsed * rate / kMillion);
}

// The run has ended, so the runtimes of a hang may now print their stacks.
void add_printed_stacks(Host& host, Note& note) {
  auto stopped = ToSimulator::decode_as<Stopped>(note);
  if (stopped.kind != "hang") return;
  stopped.stacks = stacks_of_program(host.program, /*has_hung=*/true);
  host.notes.clear();
  note = ToSimulator::encode(stopped);
}

}  // namespace

AllHosts::Incarnation::Incarnation(const Open& open, const BeginStep& step, std::uint64_t seed,
                                   Kernel& kernel, Children& children)
    : program(seed, children), host{step.node, open.servers, open.host_folders, open.layouts,
                                    program,   kernel.state, open.view.shown} {
  ++kernel.state.starts;
  program.host = &host;
  if (step.is_straced) program.strace.emplace(program.scheduler, /*is_on_host=*/true);
  program.boot_id = kernel.boot_id;
  program.real_pids = std::move(kernel.real_pids);
  program.scheduler.advance_to(kernel.last_reading);
  program.set_clocks(step.monotonic_ns, step.wall_ns);
  mount_for_host(open, host);
  host.models.push_back(make_process_model(host));
  host.models.push_back(make_socket_model(host));
  host.models.push_back(make_file_model(host));
}

AllHosts::AllHosts(Open open)
    : open_(std::move(open)),
      cores_(open_.cores),
      race_(open_.cores.race_file),
      children_(kHangAfter, kStepsOnOneCore),
      shared_(mount_for_all(open_)) {}

std::vector<Note> AllHosts::step(std::span<const Note> notes) {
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

std::vector<Note> AllHosts::run_on(std::span<const Note> notes) {
  const auto span = ToSupervisor::decode_as<process_note::RunOn>(notes[0]);
  auto next = ToSupervisor::decode_as<BeginStep>(notes[1]);
  std::vector<Note> all, answer = step(notes.subspan(1));
  while (all.size() < 2 * kStepsAheadMax && ToSimulator::holds<process_note::Done>(answer[0])) {
    const auto done = ToSimulator::decode_as<process_note::Done>(answer[0]);
    if (done.is_at_burst || done.next_deadline_ns.value_or(INT64_MAX) >= span.end_ns) break;
    const Nanos due = first_reading_from(
        std::max(*done.next_deadline_ns, next.monotonic_ns + process_note::kStepGapMinNs), span);
    if (due >= span.end_ns) break;
    next.wall_ns += due - std::exchange(next.monotonic_ns, due);
    all.insert(all.end(), {answer[0], ToSupervisor::encode(next)});
    answer = step({&all.back(), 1});
  }
  std::ranges::move(answer, std::back_inserter(all));
  return all;
}

// Before its first step, a host with an image has no files.
std::string AllHosts::root_of(std::int64_t node) const {
  if (namespaces_.contains(node)) return namespaces_.at(node).root();
  const bool has_image = node <= open_.servers && !open_.layouts.at(node - 1).image.empty();
  return has_image ? "/dev/null" : shared_.root();
}

process_note::CpuTimes AllHosts::close() {
  for (auto& [node, one] : running_) {
    namespaces_.at(node).enter();
    while (!one.program.threads.empty())
      one.program.remove_command(one.program.threads.begin()->second.command);
  }
  return cpu_times();
}

park::WorldParts AllHosts::parts() {
  children_.leave_core();
  entered_ = 0;
  park::WorldParts parts{{{0, &shared_}}, open_.servers};
  for (auto& [node, kernel] : kernels_) {
    parts.spaces[-node] = &kernel.namespaces;
    parts.kernels[-node] = &kernel.state;
  }
  for (auto& [node, one] : running_) {
    one.program.streams.forget_files();
    parts.spaces[node] = &namespaces_.at(node);
    parts.hosts.push_back(&one.host);
  }
  return parts;
}

process_note::CpuTimes AllHosts::cpu_times() {
  for (auto& [node, one] : running_) {
    for (const auto& [id, thread] : one.program.threads) {
      if (id == thread.process) one.program.count_cpu_time(id);
    }
  }
  cpu_times_.of_supervisor_ns = cpu_time_of(0).count();
  return std::exchange(cpu_times_, {});
}

void AllHosts::begin_fork() {
  children_.begin_anew();
  machine_.enter();
  parked_.push_back(std::exchange(shared_, mount_for_all(open_)));
  for (auto& [node, kernel] : kernels_) {
    shared_.enter_new_host();
    kernel.namespaces = Namespaces();
    if (!running_.contains(node)) continue;
    kernel.namespaces.enter_with_own_mounts();
    mount_for_host(open_, running_.at(node).host);
    parked_.push_back(std::exchange(namespaces_.at(node), Namespaces()));
  }
}

void AllHosts::start(const BeginStep& step, const process_note::Start& start) {
  PLUMB_ASSERT(!running_.contains(step.node), "a host starts while it is up");
  namespaces_.erase(step.node);
  if (start.layout) open_.layouts.at(static_cast<std::size_t>(step.node - 1)) = *start.layout;
  if (!kernels_.contains(step.node) || kernels_.at(step.node).boot != start.boot) {
    kernels_.erase(step.node);
    shared_.enter_new_host();
    kernels_.emplace(step.node, Kernel{start.boot, start.seed});
  } else if (step.node <= open_.servers && open_.layouts.at(step.node - 1).container) {
    // A container has new namespaces and ids, but its machine is the same.
    Kernel& old = kernels_.at(step.node);
    shared_.enter_new_host();
    old = {.boot = old.boot, .boot_id = old.boot_id, .last_reading = old.last_reading};
  }
  Kernel& kernel = kernels_.at(step.node);
  kernel.namespaces.enter_with_own_mounts();
  Incarnation& one =
      running_.try_emplace(step.node, open_, step, start.seed, kernel, children_).first->second;
  namespaces_.try_emplace(entered_ =
                              step.node);  // only now, because the host may have another root
  one.program.cores = &cores_;
  if (start.stops_at_bursts) one.program.calls_until_burst = 0;
  one.program.race = &race_;
  one.host.cpu_times = &cpu_times_;
}

std::vector<Note> AllHosts::write_cores(std::int64_t node) {
  if (std::exchange(entered_, node) != node) namespaces_.at(node).enter();
  cores_.dump_all(running_.at(node).program);
  std::vector<Note> notes;
  for (const CoreFile& core : cores_.take_written()) notes.push_back(ToSimulator::encode(core));
  notes.push_back(ToSimulator::encode(process_note::Done{}));
  return notes;
}

// What the programs do meanwhile never reaches the simulator.
std::vector<Note> AllHosts::take_stacks(Host& host) {
  const process_note::AllStacks all{stacks_of_program(host.program)};
  host.notes.clear();
  children_.end_step();
  return {ToSimulator::encode(all)};
}

std::vector<Note> AllHosts::shut_down(Host& host) {
  Program& program = host.program;
  for (const auto& model : host.models) model->shut_down();
  while (!program.threads.empty()) program.remove_command(program.threads.begin()->second.command);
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

}  // namespace plumbline::supervisor
