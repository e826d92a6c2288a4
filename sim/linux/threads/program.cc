#include "sim/linux/threads/program.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/debug/core_dumper.h"
#include "sim/linux/debug/race_observer.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/debug/symbols/sites.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/machine/environment.h"
#include "sim/linux/protocol/sdk_paths.h"
#include "sim/linux/records/record_folder.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/inputs.h"
#include "sim/linux/supervisor/launch.h"
#include "sim/linux/supervisor/record_streams.h"
#include "sim/linux/threads/site_sample.h"

namespace plumbline::supervisor {
namespace {

// Linux has no ids this large, so none of them names a real process.
constexpr ThreadId kIdMin = 5'000'000;
// In a container, other commands take their ids from here on, and so change none of the server's.
constexpr ThreadId kIdMinBesideServer = 10'000;
// A thread that makes more lookups in a row waits for a file, so the time has to pass.
constexpr int kLookupsMax = 4'096;
constexpr std::int64_t kCallsBetweenBursts = 300;

// A call may fail after it has waited.
void fail_call(Thread& thread, int error) {
  thread.poll_deadline.reset();
  thread.bytes_written = 0;
  thread.answer(-error);
}

}  // namespace

Program::Program(const std::vector<std::string>& command, const Step& init, Children& all_children)
    : children(all_children), salt_(combine(hash_name(init.dest), init.start)) {
  boot_id = combine(hash_name(init.dest), init.boot);
  scheduler.set_seed(combine(salt_, init.seed.value_or(0)));
  if (init.is_straced) strace.emplace(scheduler, /*is_on_host=*/false);
  const std::vector<std::string> variables = inputs::overridden(
      program_environment(), records::variables_for_records(kRecordsFolderOfNode));
  start_command(0, {command, variables}, scheduler.draw());
  scheduler.advance_to(init.now_ns);
  if (init.is_timed) scheduler.let_work_take_time();
}

Program::Program(std::uint64_t seed, Children& all_children) : children(all_children) {
  scheduler.set_seed(seed);
  scheduler.let_work_take_time();
  scheduler.end_start();
}

void Program::check_invariants() const {
  scheduler.check_invariants();
  PLUMB_ASSERT(scheduler.thread_count() == threads.size());
  const Thread* first = nullptr;  // the threads of a process are mostly adjacent
  for (const auto& [id, thread] : threads) {
    PLUMB_ASSERT(thread.id == id && scheduler.has_thread(id), std::to_string(id));
    if (first == nullptr || first->id != thread.process) {
      PLUMB_ASSERT(threads.contains(thread.process), std::to_string(id));
      first = &threads.at(thread.process);
      PLUMB_ASSERT(first->process == first->id && real_pids.at(first->id) == first->tid());
      PLUMB_ASSERT(commands_.contains(first->command), std::to_string(first->command));
      PLUMB_ASSERT(family.contains(first->id) && !family.is_zombie(first->id));
    }
    PLUMB_ASSERT(first->id <= id && first->command == thread.command, std::to_string(id));
  }
  for (const auto& [command, ids] : commands_)
    PLUMB_ASSERT(streams.standard.contains(command), std::to_string(command));
}

ThreadId Program::unused_id(ThreadId lowest) const {
  while (threads.contains(lowest) || real_pids.contains(lowest)) ++lowest;
  return lowest;
}

ThreadId Program::first_id(CommandId command, std::uint64_t draw) {
  if (host == nullptr || !host->is_container())
    return unused_id(kIdMin + static_cast<int>(draw % kIdMin));
  if (server == 0 && host->roles.at(command) == Role::kServer)
    return server = Family::kInit + (host->layout().container->has_init ? 1 : 0);
  return unused_id(std::max(kIdMinBesideServer, real_pids.empty() ? 0 : real_pids.rbegin()->first));
}

void Program::add_process(ThreadId id, pid_t real) {
  if (const ThreadId ended = id_of(real)) real_pids[ended] = kIdMin;
  real_pids[id] = real;
}

void Program::start_command(CommandId command, const Invocation& invocation, std::uint64_t draw) {
  PLUMB_ASSERT(!commands_.contains(command), std::to_string(command));
  const Passing passing = strace                      ? Passing::kNothing
                          : host == nullptr           ? Passing::kOfNode
                          : memory_limit() != 0       ? Passing::kOfHostWithMemoryLimit
                          : host->may_have_late_files ? Passing::kOfHostWithLateFiles
                                                      : Passing::kOfHost;
  const Tracee first =
      launch(invocation, streams.standard[command].ends_of_program(), children, passing);
  const ThreadId id = first_id(command, draw);
  commands_[command] = {id, id};
  add_process(id, first.tid());
  const bool is_child_of_init =
      host == nullptr || !host->is_container() || (id == server && id != Family::kInit);
  family.start(id, is_child_of_init ? Family::kInit : 0);
  scheduler.add(id);
  Thread& thread = threads.emplace(id, Thread{first, id, id}).first->second;
  thread.command = command;
  thread.is_of_init = id == Family::kInit;
  thread.started = scheduler.now();
  if (strace) strace->note_start(id, invocation.words);
  on_exec(thread);
}

void Program::adopt(CommandId command, Thread thread, const Family::Member& process) {
  const ThreadId id = commands_.try_emplace(command, thread.id).first->second.last = thread.id;
  if (id == thread.process) {
    add_process(id, thread.tid());
    children.add(thread.tid());
    family.adopt(id, process);
  }
  if (id != thread.process) thread.breakpoints = threads.at(thread.process).breakpoints;
  thread.command = command;
  thread.started = scheduler.now();
  scheduler.add(id);
  threads.emplace(id, std::move(thread));
}

void Program::follow_fork(const std::map<pid_t, pid_t>& copies, const Renumbering& numbers) {
  for (auto& [id, thread] : threads) {
    thread.move_to(copies.at(thread.tid()));
    if (id != thread.process) continue;
    add_process(id, thread.tid());
    children.add(thread.tid());
  }
  clock_page.follow_fork();
  for (auto& [command, standard] : streams.standard) standard.follow_fork(numbers);
  change_keys(sockets, std::bind_front(&Renumbering::socket, &numbers));
  for (auto& [id, timer] : timers) {
    if (timer.kind == SignalTimer::kDescriptor) timer.pipe = numbers.pipes.at(timer.pipe);
  }
  follow_shared_futexes(*this);
}

void Program::signal_command(CommandId command, int signal) {
  std::set<ThreadId> processes;
  for (const auto& [id, thread] : threads) {
    if (thread.command == command) processes.insert(thread.process);
  }
  if (processes.contains(server) && signal != SIGSTOP && signal != SIGCONT) processes = {server};
  for (const ThreadId process : processes) signal_process(*this, process, signal);
}

void Program::kill_all() {
  while (!threads.empty()) signal_process(*this, threads.begin()->first, SIGKILL);
}

void Program::remove_command(CommandId command) {
  signal_command(command, SIGKILL);
  commands_.erase(command);
  crashes.erase(command);
  streams.standard.erase(command);
}

bool Program::is_first_process(const Thread& thread) const {
  return commands_.at(thread.command).first == thread.process;
}

void Program::pass_output(CommandId command, FileKind stream, std::string bytes) {
  if (dump) return static_cast<void>(dump->append(bytes));
  const bool is_log = stream == FileKind::kStderr;
  if (host == nullptr)
    return is_log ? write_all(STDERR_FILENO, bytes) : streams.standard.at(0).add_output(bytes);
  if (is_log) return host->send(process_note::Log{command, std::move(bytes)});
  for (const auto& model : host->models) model->before_output();
  host->send(process_note::Output{command, std::move(bytes)});
}

void Program::run(const Step& step) {
  PLUMB_ASSERT(step.request == Step::Request::kRun);
  children.begin_step();
  if (step.seed) scheduler.set_seed(combine(salt_, *step.seed));
  set_clocks(step.now_ns, step.wall_ns);
  if (step.preemption) preempter.follow(*step.preemption, scheduler);
  streams.standard.at(0).add_input(step.message);
  run_threads();
  children.end_step();
}

std::optional<ThreadId> Program::next_thread() {
  fire_timers(*this);
  send_death_signals();
  for (auto& [command, standard] : streams.standard) {
    if (!standard.feed_input()) continue;
    scheduler.wake({Event::kInput});
    scheduler.wake({Event::kFiles});
  }
  if (scheduler.take_change_of_files()) {
    wake_owners_of_files(*this);
    watches.wake_ready(scheduler);
  }
  wake_spinning_threads(*this);
  return scheduler.next();
}

void Program::run_threads() {
  try {
    run_until_all_wait();
    take_all_records(*this);
    running_thread = 0;
  } catch (Stopped& stopped) {
    if (stopped.kind == "hang") stopped.stacks = stacks_of_threads(*this);
    race->note_stop_of_run(*this);
    throw;
  }
}

void Program::run_until_all_wait() {
  for (;;) {
    std::optional<ThreadId> id = next_thread();
    if (!id && host != nullptr) {
      for (const auto& model : host->models) model->settle();
      id = next_thread();
    }
    if (!id) check_for_deadlock(*this);
    if (!id) return check_invariants();
    run_thread(threads.at(*id));
  }
}

std::optional<Nanos> Program::next_deadline() const {
  std::optional<Nanos> first = scheduler.next_deadline();
  for (const auto& [id, timer] : timers) {
    if (timer.deadline && timer.clock >= 0)
      first = std::min(first.value_or(INT64_MAX), *timer.deadline + kTimerSlack);
  }
  return first;
}

void Program::set_clocks(Nanos now, Nanos wall) {
  scheduler.advance_to(now);
  const Nanos offset = wall - now;
  const Nanos jump = offset - std::exchange(wall_offset, offset);
  scheduler.move_wall_clock(jump);
  for (auto& [id, timer] : timers) {
    if (timer.follows_wall_clock && timer.deadline) *timer.deadline -= jump;
  }
}

void Program::send_death_signals() {
  while (!death_signals_.empty()) {
    const auto due = death_signals_.extract(death_signals_.begin());
    if (threads.contains(due.key())) signal_process(*this, due.key(), due.mapped());
  }
}

Word Program::memory_limit() const {
  if (host == nullptr || !host->is_container() || dump) return 0;
  return host->layout().container->memory_bytes;
}

std::optional<int> Program::run_within_memory(Thread& thread) {
  const Word limit = memory_limit();
  if (limit == 0) return preempter.run(*this, thread, std::exchange(thread.signal, 0));
  thread.before_memory_call = [this, limit] {
    if (!dump) memory.check(*this, limit);
  };
  const std::optional<int> stop = preempter.run(*this, thread, std::exchange(thread.signal, 0));
  thread.before_memory_call = {};
  // After a clone, an exec or an end, the kernel has other threads than this object.
  const int event = stop.value_or(0) >> 16;
  if (!stop || (WIFSTOPPED(*stop) && (event < PTRACE_EVENT_FORK || event > PTRACE_EVENT_EXEC)))
    memory.check(*this, limit);
  return stop;
}

void Program::run_thread(Thread& thread) {
  watches.remove(thread.id);
  running_command = thread.command;
  running_thread = thread.id;
  race->begin_turn(*this, thread);
  thread.result_after_stop.reset();
  try {
    auto on_wake = std::exchange(thread.on_wake, {});
    if (on_wake) on_wake(scheduler.woken_by(thread.id));
    // Otherwise its captures, such as the end of a named pipe, must not outlive it.
    if (!thread.is_before_call()) on_wake = {};
    if (thread.waits_for_disk) return;
    PLUMB_ASSERT(!thread.is_in_vfork, std::to_string(thread.id));
    clock_page.publish(scheduler, wall_offset);
    clock_page.publish_processor(thread.processor());
    const std::optional<int> stop = run_within_memory(thread);
    clock_page.count_reads(scheduler);
    if (const auto action = std::exchange(thread.new_child_action, {}))
      family.set_child_action(thread.process, *action);
    if (const auto action = std::exchange(thread.new_trap_action, {}))
      threads.at(thread.process).trap_action = *action;
    // The thread is preempted before a call that `on_wake` has announced, so that must run again.
    if (!stop && on_wake && thread.is_before_call()) thread.on_wake = std::move(on_wake);
    if (!stop) return;
    take_records(*this);
    const int status = *stop;
    if (!WIFSTOPPED(status)) {
      const bool is_first = thread.id == thread.process;
      return end_process(thread.process,
                         is_first ? status : children.wait(real_pids.at(thread.process)));
    }
    switch (status >> 16) {
      case PTRACE_EVENT_SECCOMP: return on_call(thread);
      case PTRACE_EVENT_CLONE:
      case PTRACE_EVENT_FORK: return on_clone(thread, false);
      case PTRACE_EVENT_VFORK: return on_clone(thread, true);
      case PTRACE_EVENT_EXEC: return on_exec(thread);
      case PTRACE_EVENT_STOP: return;
      default: return on_signal(thread, WSTOPSIG(status));
    }
  } catch (const BadAddress&) {
    fail_call(thread, EFAULT);
  } catch (const CallError& error) {
    fail_call(thread, error.number);
  } catch (const OutOfMemory& excess) {
    clock_page.count_reads(scheduler);
    bytes_at_kill_ = excess.bytes;
    kill_all();
  }
}

void Program::on_call(Thread& thread) {
  if (!std::exchange(thread.traps_cpuid, true)) return trap_cpuid(thread);
  const Call call = thread.call();
  if (host != nullptr && host->first_use && host->first_use->hold(*this, thread, call)) return;
  if (call.number == SYS_listen) thread.breakpoints->entries.note_listener();
  if (call.number == SYS_exit_group && preempter.delay_exit(*this, thread)) return;
  scheduler.begin_call();
  // Lookups take no time and count in no hash, so that one more moves no later event.
  const bool is_lookup = note_path_of_call(*this, thread, call);
  thread.lookups_in_a_row = is_lookup ? std::min(thread.lookups_in_a_row + 1, kLookupsMax) : 0;
  thread.is_after_call = !is_lookup;
  if (is_lookup && thread.lookups_in_a_row < kLookupsMax) {
    scheduler.make_call_instant();
  } else {
    if (std::exchange(thread.last_call, call.number) != call.number) thread.repeats_of_call = -1;
    ++thread.repeats_of_call;
    if (calls_until_burst) --*calls_until_burst;
    if (host != nullptr) hash_of_calls = combine(combine(hash_of_calls, thread.id), call.number);
  }
  dispatch_call(*this, thread, call);
}

void Program::on_clone(Thread& thread, bool is_vfork) {
  unsigned long message = 0;
  ::ptrace(PTRACE_GETEVENTMSG, thread.tid(), 0, &message);
  const auto tid = static_cast<pid_t>(message);
  const Call call = thread.call();
  const Word flags = call.number == SYS_clone ? call.args[0] : SIGCHLD;
  Ids& ids = commands_.at(thread.command);
  const ThreadId id = ids.last = unused_id(ids.last + 1);
  Thread child{{children, tid}, id, thread.process};
  child.command = thread.command;
  if (host != nullptr) child.started = scheduler.now();
  child.scratch = thread.scratch;
  child.vdso = thread.vdso;
  child.auxiliary_vector = thread.auxiliary_vector;
  child.is_after_call = thread.is_after_call = true;
  if ((flags & CLONE_THREAD) != 0 && thread.breakpoints.use_count() == 1) arm_spins(*this, thread);
  const bool shares_memory = is_vfork || (flags & CLONE_VM) != 0;
  child.breakpoints =
      shares_memory ? thread.breakpoints : std::make_shared<Breakpoints>(*thread.breakpoints);
  child.trap_action = threads.at(thread.process).trap_action;
  child.traps_cpuid = thread.traps_cpuid;
  child.is_of_init = thread.is_of_init && (flags & CLONE_THREAD) != 0;
  child.settings = thread.settings;
  child.creator = flags & CLONE_THREAD ? thread.creator : thread.id;
  if ((flags & CLONE_THREAD) == 0) {
    child.process = id;
    family.fork(thread.process, thread.id, id, static_cast<int>(flags & CSIGNAL));
    add_process(id, tid);
    children.add(tid);
  }
  children.wait_for_birth(tid);
  child.load_registers();
  if ((flags & CLONE_THREAD) == 0) child.set_call(call);
  if (flags & CLONE_PARENT_SETTID) thread.store(call.args[2], id);
  if (flags & CLONE_CHILD_SETTID) child.store(call.args[3], id);
  if (flags & CLONE_CHILD_CLEARTID) child.clear_at_exit = call.args[3];
  threads.emplace(id, child);
  if (child.process == id) memory.note_change(*this, child);
  if (calls_until_burst && !is_vfork && !symbols::is_build_tool(executable_of(thread).native()) &&
      *std::exchange(calls_until_burst, kCallsBetweenBursts) <= 0) {
    is_at_burst = true;
    scheduler.work_until(scheduler.now() + Scheduler::kStepMax);
  }
  scheduler.add(id);
  if (flags & CLONE_THREAD) scheduler.end_start();
  scheduler.begin_call();
  scheduler.yield();
  if (is_vfork) scheduler.wait({Event::kExec, id});
  thread.is_in_vfork = is_vfork;
  thread.on_wake = [&thread, id](WokenBy) {
    thread.is_in_vfork = false;
    thread.finish();
    thread.answer(id);
  };
}

void Program::on_exec(Thread& thread) {
  memory.note_change(*this, thread);
  clear_process(thread.process);
  family.execute(thread.process);
  thread.clear_at_exit = 0;
  thread.breakpoints = std::make_shared<Breakpoints>();
  if (thread.trap_action.handler != reinterpret_cast<Word>(SIG_IGN)) thread.trap_action = {};
  thread.traps_cpuid = false;
  thread.settings.keeps_privileges = false;
  for (Identity* ids : {&thread.settings.user, &thread.settings.group}) ids->saved = ids->effective;
  streams.forget_files();
  prepare_executable(*this, thread);
  note_executable(*this, thread);

  scheduler.wake({Event::kExec, thread.process});
  scheduler.wake({Event::kFiles});
}

void Program::on_signal(Thread& thread, int signal) {
  siginfo_t info{};
  ::ptrace(PTRACE_GETSIGINFO, thread.tid(), 0, &info);
  if (signal == SIGSEGV && info.si_code == SI_KERNEL && emulate_instruction(*this, thread)) return;
  if (signal == SIGTRAP && info.si_code == SI_KERNEL && answer_processor_query(thread)) return;
  translate_signal(*this, info);
  if (thread.is_of_init && !thread.has_handler(signal)) {
    const bool is_from_other = info.si_code <= 0 && info.si_pid != thread.process;
    if (is_from_other || !thread.is_fatal(signal)) return;
  }
  ::ptrace(PTRACE_SETSIGINFO, thread.tid(), 0, &info);
  note_signal(*this, thread, info);
  if ((host != nullptr || !is_first_process(thread)) && thread.is_fatal(signal))
    abandon_mutexes_of_process(*this, thread.process);
  if (cores->is_ordered() && !dump && thread.is_fatal(signal))
    cores->dump_crash(*this, thread, info);
  // After a handler the thread does not repeat its poll, and the next poll has its own timeout.
  if (thread.poll_deadline && thread.has_handler(signal)) thread.poll_deadline.reset();
  thread.signal = signal;
}

void Program::remove_thread(ThreadId id) {
  if (strace) strace->note_end_of_thread(id);
  for (const auto& [other_id, other] : threads) {
    if (other.creator == id && other.death_signal != 0)
      death_signals_[other.process] = other.death_signal;
  }
  const ThreadId process = threads.at(id).process;
  threads.at(process).cpu_time_of_ended += scheduler.cpu_time(id);
  family.end_thread(process, id);
  streams.forget_files();
  children.forget(threads.at(id).tid());
  watches.remove(id);
  scheduler.remove(id);
  threads.erase(id);
}

void Program::clear_process(ThreadId process) {
  std::erase_if(timers, [&](const auto& timer) {
    return timer.second.process == process && timer.second.kind == SignalTimer::kPosix;
  });
  for (auto next = threads.upper_bound(process); next != threads.end();) {
    const Thread& thread = (next++)->second;
    if (thread.process == process) remove_thread(thread.id);
  }
}

void Program::count_cpu_time(ThreadId process) const {
  if (host == nullptr) return;
  const Thread& first = threads.at(process);
  const auto role = static_cast<std::size_t>(host->roles.at(first.command));
  host->cpu_times->of_roles_ns.at(role) += supervisor::cpu_time_of(first.tid()).count();
}

void Program::end_command(CommandId command, int status) const {
  if (host == nullptr) {
    throw Stopped{"exit",
                  WIFEXITED(status)
                      ? fmt::format("the program exited with status {}", WEXITSTATUS(status))
                      : fmt::format("the program was killed by signal {} ({})", WTERMSIG(status),
                                    ::strsignal(WTERMSIG(status))),
                  crash_of_command(*this, command, status)};
  }
  for (const auto& model : host->models) model->before_output();
  const Word bytes = commands_.at(command).first == server ? bytes_at_kill_ : 0;
  host->send(process_note::Ended{command, status, crash_of_command(*this, command, status),
                                 static_cast<std::int64_t>(bytes)});
}

void Program::end_process(ThreadId process, int status) {
  if (strace) {
    for (const auto& [id, thread] : threads) {
      if (thread.process == process) strace->note_end_of_thread(id);
    }
    strace->note_end_of_process(process, status);
  }
  streams.forget_files();  // a copy would keep a file of the process open
  take_all_records(*this);
  if (const Thread& first = threads.at(process); is_first_process(first)) {
    end_command(first.command, status);
  } else if (const auto stacks = crash_of_child(*this, first, status); stacks && host != nullptr) {
    host->send(process_note::ChildCrashed{first.command, status, *stacks});
  }
  if (const unsigned user = user_of(process); user != 0) users_of_ended_[process] = user;
  memory.note_change(*this, threads.at(process));
  const ThreadId parent = family.at(process).parent;
  clear_process(process);
  remove_thread(process);
  std::erase_if(timers, [&](const auto& timer) { return timer.second.process == process; });
  for (const Family::Notice& notice : family.end(process, status)) {
    send_notice(*this, notice);
    if (notice.parent != parent) interrupt_process(notice.parent);
  }
  interrupt_process(parent);
  scheduler.wake({Event::kExec, process});
  scheduler.wake({Event::kChild});
  scheduler.wake({Event::kFiles});
  if (process == server) kill_all();
}

bool Program::interrupt(const Thread& thread) {
  if (thread.is_in_vfork || thread.waits_for_disk || thread.has_exited || !thread.has_signal()) {
    watches.wake(scheduler, thread.id);  // only the thread itself can poll its signalfd
    return false;
  }
  watches.remove(thread.id);
  scheduler.interrupt(thread.id);
  scheduler.prefer(thread.id);  // the first thread that runs takes a signal to the process
  return true;
}

void Program::interrupt_process(ThreadId process) {
  for (const auto& [id, thread] : threads) {
    if (thread.process == process && interrupt(thread)) return;
  }
}

void Program::interrupt_by_stop(Thread& thread) {
  const std::optional<long> result = std::exchange(thread.result_after_stop, {});
  if (!result) return;
  PLUMB_ASSERT(!thread.waits_for_disk && !thread.is_in_vfork, "no signal ends these waits");
  thread.blocked_on = -1;
  thread.on_wake = [&thread, result](WokenBy) { thread.answer(*result); };
  watches.remove(thread.id);
  scheduler.interrupt(thread.id);
}

ThreadId Program::id_of(pid_t process) const {
  for (auto newest = real_pids.rbegin(); newest != real_pids.rend(); ++newest) {
    if (newest->second == process) return newest->first;
  }
  return 0;
}

pid_t Program::real_id(ThreadId id) const {
  if (id <= 0) return id;
  return threads.contains(id) ? threads.at(id).tid() : kIdMin;
}

unsigned Program::user_of(ThreadId process) const {
  if (host == nullptr) return ::getuid();
  if (threads.contains(process)) return threads.at(process).settings.user.real;
  return users_of_ended_.contains(process) ? users_of_ended_.at(process) : 0;
}

Nanos Program::cpu_time_of(ThreadId process) const {
  Nanos sum = 0;
  for (const auto& [id, thread] : threads) {
    if (thread.process == process) sum += scheduler.cpu_time(id) + thread.cpu_time_of_ended;
  }
  return sum;
}

}  // namespace plumbline::supervisor
