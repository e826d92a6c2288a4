// Invariants: an executable has its scratch memory, its clock and its random bytes before its first
// instruction. cpuid traps from its first stop at a call until its next exec.

#include <asm/prctl.h>
#include <cpuid.h>
#include <elf.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/times.h>

#include <sys/mman.h>
#include <sys/utsname.h>
#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>

#include "nodes/base/assert.h"
#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/host.h"

namespace plumbline::programs::supervisor {
namespace {

// rdrand and rdseed cannot be trapped, but libraries ask cpuid before they use them.
void emulate_cpuid(user_regs_struct& registers) {
  const auto leaf = static_cast<unsigned>(registers.rax);
  const auto subleaf = static_cast<unsigned>(registers.rcx);
  unsigned a = 0, b = 0, c = 0, d = 0;
  __cpuid_count(leaf, subleaf, a, b, c, d);
  if (leaf == 1) c &= ~bit_RDRND;
  if (leaf == 7 && subleaf == 0) b &= ~bit_RDSEED;
  // These fields have the number of the core.
  if (leaf == 1) b &= 0x00ffffff;
  if (leaf == 0xb || leaf == 0x1f) d = 0;
  registers.rax = a;
  registers.rbx = b;
  registers.rcx = c;
  registers.rdx = d;
}

// Reads a page at a time, because each read is a system call.
class StackReader {
 public:
  explicit StackReader(const Thread& thread) : thread_(thread) {}

  Word word_at(Word address) {
    PLUMB_ASSERT(address % sizeof(Word) == 0);
    const Word page = address / kPageBytes * kPageBytes;
    if (std::exchange(page_, page) != page) thread_.read(page, words_.data(), kPageBytes);
    return words_[(address - page) / sizeof(Word)];
  }

 private:
  const Thread& thread_;
  Word page_ = 0;
  std::array<Word, kPageBytes / sizeof(Word)> words_{};
};

// Runtimes look up the name of their host, and this one needs no name server.
utsname name_of_machine(const Program& program) {
  utsname name{};
  ::uname(&name);
  const std::string host = program.host != nullptr ? program.host->name() : "localhost";
  std::strncpy(name.nodename, host.c_str(), sizeof name.nodename - 1);
  return name;
}

ThreadSettings& settings_of(Program& program, Thread& thread, ThreadId id) {
  fail_unless(id == 0 || program.threads.contains(id), ESRCH);
  return (id == 0 ? thread : program.threads.at(id)).settings;
}

// The machine has one processor, and gives no user a real-time policy. Priorities have no effect.
std::optional<long> answer_about_scheduling(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const auto settings = [&](int index) -> auto& {
    return settings_of(program, thread, call.int_arg(index));
  };
  switch (call.number) {
    case SYS_sched_getaffinity:
      fail_unless(args[1] != 0 && args[1] % sizeof(Word) == 0, EINVAL);
      thread.store<Word>(args[2], 1);
      return sizeof(Word);
    case SYS_sched_setaffinity: return thread.load<char>(args[2]) & 1 ? 0 : -EINVAL;
    case SYS_sched_getparam: thread.store(args[1], 0); return 0;
    case SYS_sched_setparam: return thread.load<int>(args[1]) == 0 ? 0 : -EINVAL;
    case SYS_sched_getscheduler: return settings(0).policy;
    case SYS_sched_setscheduler:
      fail_unless(thread.load<int>(args[2]) == 0, EPERM);
      settings(0).policy = call.int_arg(1);
      return 0;
    case SYS_ioprio_get: return settings(1).io_priority;
    case SYS_ioprio_set: settings(1).io_priority = call.int_arg(2); return 0;
    case SYS_getpriority:
    case SYS_setpriority:
      if (call.int_arg(0) != PRIO_PROCESS) return std::nullopt;
      if (call.number == SYS_getpriority) return 20 - settings(1).nice;
      settings(1).nice = std::clamp(call.int_arg(2), -20, 19);
      return 0;
    default: return std::nullopt;
  }
}

}  // namespace

long write_random(Program& program, Thread& thread, Word address, Word size) {
  const std::string bytes =
      program.scheduler.random_bytes(thread.process, std::min<Word>(size, 32 << 20));
  thread.write(address, bytes);
  return static_cast<long>(bytes.size());
}

void prepare_executable(Program& program, Thread& thread) {
  constexpr Word kSegmentOf64BitCode = 0x33;
  if (thread.registers().cs != kSegmentOf64BitCode) throw cannot_trace("it is a 32-bit program");
  PLUMB_ASSERT(!thread.traps_cpuid);
  Word vdso = 0;
  thread.before_entry([&] {
    thread.scratch = thread.inject(
        {SYS_mmap, {0, PATH_MAX, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS}});
    vdso = program.clock_page.map_into(thread, pass_text(thread, program.clock_page.path()));
  });
  thread.vdso = vdso;
  // The stack has argc, the arguments and a null, the variables and a null, and the auxiliary
  // vector.
  StackReader stack(thread);
  Word at = thread.registers().rsp;
  at += (stack.word_at(at) + 2) * sizeof(Word);
  while (stack.word_at(at) != 0) at += sizeof(Word);
  for (at += sizeof(Word);; at += sizeof(Elf64_auxv_t)) {
    const Elf64_auxv_t entry{stack.word_at(at), {stack.word_at(at + sizeof(Word))}};
    if (entry.a_type == AT_NULL) return;
    if (entry.a_type == AT_RANDOM) write_random(program, thread, entry.a_un.a_val, 16);
    if (entry.a_type != AT_SYSINFO_EHDR) continue;
    // Without a vDSO, a program reads the same times by system calls.
    thread.store(at, Elf64_auxv_t{vdso != 0 ? entry.a_type : AT_IGNORE, {vdso}});
  }
}

// Some processors lack this trap. probe_machine() reports that.
void trap_cpuid(Thread& thread) {
  PLUMB_ASSERT(thread.traps_cpuid && thread.is_before_call());
  thread.attempt({SYS_arch_prctl, {ARCH_SET_CPUID, 0}});
  thread.repeat();
}

bool emulate_instruction(Program& program, Thread& thread) {
  user_regs_struct& registers = thread.change_registers();
  std::string code(3, '\0');
  try {
    thread.read(registers.rip, code.data(), code.size());
  } catch (const BadAddress&) {
    return false;
  }
  const bool is_rdtscp = code == "\x0f\x01\xf9";
  if (is_rdtscp || code.starts_with("\x0f\x31")) {
    const Word ticks = program.scheduler.read_clock();
    registers.rax = ticks & 0xffffffff;
    registers.rdx = ticks >> 32;
    if (is_rdtscp) registers.rcx = 0;
  } else if (code.starts_with("\x0f\xa2")) {
    program.children.set_own_cpuid_trap(false);
    emulate_cpuid(registers);
  } else {
    return false;
  }
  registers.rip += is_rdtscp ? 3 : 2;
  return true;
}

bool handle_machine_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  long result = 0;
  switch (call.number) {
    case SYS_getrandom:
      fail_unless(static_cast<unsigned>(args[2]) <= 5, EINVAL);  // the valid sets of GRND_ flags
      result = write_random(program, thread, args[0], args[1]);
      break;
    case SYS_getcpu:
      thread.store(args[0], 0);
      thread.store(args[1], 0);
      break;
    case SYS_uname: thread.store(args[0], name_of_machine(program)); break;
    case SYS_getrusage:
      thread.store(args[1], rusage{});
      if (call.int_arg(0) == RUSAGE_SELF)
        store_time(thread, args[1], program.cpu_time_of(thread.process), 1000);
      if (call.int_arg(0) == RUSAGE_THREAD)
        store_time(thread, args[1], program.scheduler.cpu_time(thread.id), 1000);
      break;
    case SYS_times:
      thread.store(args[0], tms{.tms_utime = program.cpu_time_of(thread.process) / kTick});
      result = (kUptimeAtStart + program.scheduler.now()) / kTick;
      break;
    case SYS_sysinfo:
      thread.store<struct sysinfo>(args[0],
                                   {.uptime = (kUptimeAtStart + program.scheduler.now()) / kSecond,
                                    .totalram = kMemoryBytes,
                                    .freeram = kMemoryBytes / 2,
                                    .mem_unit = 1});
      break;
    default:
      const std::optional<long> answer = answer_about_scheduling(program, thread, call);
      if (!answer) return false;
      result = *answer;
  }
  program.scheduler.count_glance();
  thread.answer(result);
  return true;
}

}  // namespace plumbline::programs::supervisor
