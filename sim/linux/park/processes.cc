#include "sim/linux/park/processes.h"

#include <elf.h>
#include <fmt/format.h>
#include <linux/kcmp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <bit>
#include <filesystem>
#include <ranges>

#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/park/memory.h"
#include "sim/linux/supervisor/linux_numbers.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor::park {
namespace {

// A thread and the supervisor take turns, and waking another core is slow.
class OneCore {
 public:
  OneCore() {
    ::sched_getaffinity(0, sizeof allowed_, &allowed_);
    CPU_SET(::sched_getcpu(), &core_);
    add(0);
  }
  OneCore(const OneCore&) = delete;
  ~OneCore() { ::sched_setaffinity(0, sizeof allowed_, &allowed_); }
  void add(pid_t thread) const { ::sched_setaffinity(thread, sizeof core_, &core_); }

 private:
  cpu_set_t allowed_{};
  cpu_set_t core_{};
};

bool share(pid_t one, pid_t other, int kind) {
  return checked(::syscall(SYS_kcmp, one, other, kind, 0, 0), "compare processes") == 0;
}

std::vector<SignalInfo> pending_signals(pid_t tid, unsigned flags) {
  std::vector<SignalInfo> all;
  for (SignalInfo info{};; all.push_back(info)) {
    const __ptrace_peeksiginfo_args next{all.size(), flags, 1};
    if (checked(::ptrace(PTRACE_PEEKSIGINFO, tid, &next, info.data()), "read signals") == 0)
      return all;
  }
}

// ptrace has the mask that a call such as ppoll will put back, and /proc the one in effect.
Word blocked_at_present(pid_t tid) {
  constexpr std::string_view kName = "SigBlk:";
  const std::string status = inputs::bytes_of_file(fmt::format("/proc/{}/status", tid));
  return std::stoull(status.substr(status.find(kName) + kName.size()), nullptr, 16);
}

ThreadPicture read_thread(const Thread& thread) {
  require_copy(!thread.waits_for_disk, "a thread waits for its disk");
  require_copy(thread.signal == 0, "a thread is about to get a signal");
  ThreadPicture picture{.tid = thread.tid(),
                        .registers = thread.registers(),
                        .is_at_filter = thread.is_within_call(),
                        .vector_registers = std::string(16 << 10, '\0'),
                        .name = name_of_thread(thread.tid()),
                        .blocked = thread.blocked_signals(),
                        .blocked_in_call = blocked_at_present(thread.tid()),
                        .signals = pending_signals(thread.tid(), 0),
                        .clear_at_exit = thread.clear_at_exit};
  iovec area{picture.vector_registers.data(), picture.vector_registers.size()};
  checked(::ptrace(PTRACE_GETREGSET, thread.tid(), NT_X86_XSTATE, &area), "read vector registers");
  picture.vector_registers.resize(area.iov_len);
  checked(
      ::syscall(SYS_get_robust_list, thread.tid(), &picture.robust_list, &picture.robust_list_size),
      "read a robust list");
  return picture;
}

// Only a thread that sends to itself may give a signal any code. `call` has its first arguments.
template <class... Ids>
void send_again(Puppet& puppet, const std::vector<SignalInfo>& signals, const Renumbering& numbers,
                long call, Ids... ids) {
  for (const SignalInfo& bytes : signals) {
    auto info = std::bit_cast<siginfo_t>(bytes);
    const bool has_sender = info.si_code <= 0 && info.si_code != SI_TIMER;
    if (has_sender && numbers.processes.contains(info.si_pid))
      info.si_pid = numbers.processes.at(info.si_pid);
    puppet.call(call, ids..., info.si_signo, puppet.pass(info));
  }
}

void revive_thread(Puppet& puppet, pid_t process, const ThreadPicture& thread,
                   const std::string& inherited_name, const Renumbering& numbers) {
  if (!thread.signal_stack.empty())
    puppet.call(SYS_sigaltstack, puppet.pass_bytes(thread.signal_stack), 0);
  if (thread.robust_list != 0)
    puppet.call(SYS_set_robust_list, thread.robust_list, thread.robust_list_size);
  if (thread.clear_at_exit != 0) puppet.call(SYS_set_tid_address, thread.clear_at_exit);
  if (thread.name != inherited_name)
    puppet.call(SYS_prctl, PR_SET_NAME, puppet.pass_text(thread.name));
  send_again(puppet, thread.signals, numbers, SYS_rt_tgsigqueueinfo, process, puppet.tid());
  if (thread.is_at_filter) {
    puppet.block_signals(thread.blocked);
  } else {
    puppet.stop_before_signals(thread.blocked_in_call, thread.blocked);
  }
  iovec area{const_cast<char*>(thread.vector_registers.data()), thread.vector_registers.size()};
  checked(::ptrace(PTRACE_SETREGSET, puppet.tid(), NT_X86_XSTATE, &area), "write vector registers");
}

ProcessPicture read_process(HostId host, const Program& program, const Thread& first) {
  const Word loop = first.vdso + loop_in_vdso();
  require_copy(first.vdso != 0 && static_cast<Word>(::ptrace(PTRACE_PEEKTEXT, first.tid(), loop,
                                                             0)) == kCallsInLoop,
               "a process lacks the library of the clock");
  const std::string link = fmt::format("/proc/{}/cwd", first.tid());
  ProcessPicture process{.host = host,
                         .place = {loop, first.scratch},
                         .folder = std::filesystem::read_symlink(link),
                         .signals = pending_signals(first.tid(), PTRACE_PEEKSIGINFO_SHARED)};
  std::error_code error;
  require_copy(std::filesystem::equivalent(link, process.folder, error) &&
                   !process.folder.starts_with("/proc") && !process.folder.starts_with(kProcLists),
               "a process works in a folder without a lasting path");
  for (const auto& [id, thread] : program.threads) {
    if (thread.process != first.id) continue;
    require_copy(share(first.tid(), thread.tid(), KCMP_FILES) &&
                     share(first.tid(), thread.tid(), KCMP_FS) &&
                     thread.traps_cpuid == first.traps_cpuid,
                 "a thread has settings of its own");
    process.threads.push_back(read_thread(thread));
  }
  return process;
}

Puppet freeze_threads(ProcessPicture& process) {
  std::optional<Puppet> first;
  for (ThreadPicture& thread : process.threads) {
    Puppet puppet(thread.tid, process.place);
    puppet.call(SYS_sigaltstack, 0, puppet.scratch());
    auto stack = load<stack_t>(puppet.read_scratch(sizeof(stack_t)).data());
    stack.ss_flags &= ~SS_ONSTACK;
    // A copy inherits that of the first thread.
    if (first && (stack.ss_flags & SS_DISABLE) == 0) append_number(thread.signal_stack, stack);
    if (!first) first = puppet;
  }
  return *first;
}

}  // namespace

std::vector<ProcessPicture> read_processes(HostId host, const Program& program) {
  require_copy(!program.strace && !program.dump, "a host records its system calls");
  require_copy(program.machine_locks.is_empty(), "a process has locked a file of the machine");
  std::vector<ProcessPicture> all;
  for (const auto& [id, thread] : program.threads) {
    if (id != thread.process) continue;
    for (const ProcessPicture& other : all) {
      for (const int kind : {KCMP_VM, KCMP_FILES, KCMP_FS})
        require_copy(!share(thread.tid(), other.threads[0].tid, kind), "a process is within vfork");
    }
    all.push_back(read_process(host, program, thread));
  }
  return all;
}

std::vector<Puppet> freeze_processes(std::span<ProcessPicture> processes, FileReader& files,
                                     NamelessFiles& nameless) {
  std::vector<Puppet> puppets;
  for (ProcessPicture& process : processes) {
    Puppet& puppet = puppets.emplace_back(freeze_threads(process));
    files.freeze(puppet, process);
    freeze_memory(puppet, nameless, process);
  }
  files.take_unread_bytes();
  for (Puppet& puppet : puppets) puppet.call(kCloseRange, 0, ~0U, 0);
  return puppets;
}

std::vector<pid_t> fork_all(std::span<Puppet> processes) {
  const OneCore core;
  std::vector<pid_t> copies;
  for (Puppet& process : processes) {
    core.add(process.tid());
    copies.push_back(process.fork_and_release());
  }
  return copies;
}

// A tracer has to wait for each thread before the parent can reap a process.
void kill_copies(std::span<const pid_t> copies) {
  for (const pid_t copy : copies) {
    std::error_code gone;
    std::vector<pid_t> threads;
    for (const auto& entry :
         std::filesystem::directory_iterator(fmt::format("/proc/{}/task", copy), gone))
      threads.push_back(std::stoi(entry.path().filename()));
    ::kill(copy, SIGKILL);
    for (const pid_t thread : std::views::reverse(threads))
      TEMP_FAILURE_RETRY(::waitpid(thread, nullptr, __WALL));
  }
}

Renumbering renumber_processes(const Picture& picture, std::span<const pid_t> copies) {
  Renumbering numbers;
  numbers.processes[picture.supervisor] = ::getpid();
  for (std::size_t i = 0; i < copies.size(); ++i)
    numbers.processes[picture.processes[i].threads[0].tid] = copies[i];
  return numbers;
}

std::map<pid_t, pid_t> revive_process(const ProcessPicture& process, const FileMaker& files,
                                      const Renumbering& numbers) {
  const pid_t copy = numbers.processes.at(process.threads[0].tid);
  const OneCore core;
  core.add(copy);
  std::vector<Puppet> threads = {Puppet::seize(copy, process.place)};
  threads.reserve(process.threads.size());
  Puppet& first = threads.front();
  const long supervisor = first.call(kPidfdOpen, ::getpid(), 0);
  first.call(SYS_setns, supervisor, CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC);
  first.call(SYS_chdir, first.pass_text(process.folder));
  map_again(first, process, files.nameless);
  files.install(first, supervisor, process);
  files.complete(first, process);
  send_again(first, process.signals, numbers, SYS_rt_sigqueueinfo, first.tid());
  while (threads.size() < process.threads.size()) threads.push_back(first.add_thread());
  std::map<pid_t, pid_t> ids;
  for (std::size_t i = 0; i < threads.size(); ++i) {
    revive_thread(threads[i], first.tid(), process.threads[i], process.threads[0].name, numbers);
    ids[process.threads[i].tid] = threads[i].tid();
  }
  return ids;
}

}  // namespace plumbline::supervisor::park
