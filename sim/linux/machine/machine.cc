// Invariants: an executable has its scratch memory, its clock, its auxiliary vector and its random
// bytes before its first instruction. Where the kernel can trap cpuid, it does so from the first
// stop at a call until the next exec.

#include <asm/prctl.h>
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
#include <map>

#include "nodes/base/assert.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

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

// Kernels differ in their entries, and the number of entries moves the stack.
std::vector<Word> fixed_auxiliary_vector(std::map<Word, Word> real, Word vdso) {
  // Without a vDSO, a program reads the same times by system calls.
  std::vector<Word> words = {vdso != 0 ? Word{AT_SYSINFO_EHDR} : AT_IGNORE, vdso};
  real[kAtSignalStackMin] = kSignalStackMin;
  real[AT_HWCAP] = fixed_processor().cpuid(1, 0, 0).edx;
  real[AT_HWCAP2] = 0;
  for (const Word type :
       {kAtSignalStackMin, AT_HWCAP,  AT_PAGESZ, AT_CLKTCK, AT_PHDR,     AT_PHENT, AT_PHNUM,
        AT_BASE,           AT_FLAGS,  AT_ENTRY,  AT_UID,    AT_EUID,     AT_GID,   AT_EGID,
        AT_SECURE,         AT_RANDOM, AT_HWCAP2, AT_EXECFN, AT_PLATFORM, AT_NULL})
    words.insert(words.end(), {type, real[type]});
  return words;
}

std::string bytes_of_words(const std::vector<Word>& words) {
  return {reinterpret_cast<const char*>(words.data()), words.size() * sizeof(Word)};
}

// The stack has argc, the arguments and a null, the variables and a null, the auxiliary vector,
// and then the random bytes.
void rewrite_stack(Program& program, Thread& thread) {
  StackReader stack(thread);
  const Word old_top = thread.registers().rsp;
  std::vector<Word> words;
  Word at = old_top;
  for (const Word variables = at + (stack.word_at(at) + 2) * sizeof(Word);
       at <= variables || words.back() != 0; at += sizeof(Word))
    words.push_back(stack.word_at(at));
  std::map<Word, Word> real;
  for (; stack.word_at(at) != AT_NULL; at += sizeof(Elf64_auxv_t))
    real.insert({stack.word_at(at), stack.word_at(at + sizeof(Word))});
  thread.auxiliary_vector = bytes_of_words(fixed_auxiliary_vector(real, thread.vdso));
  const std::string tables = bytes_of_words(words) + thread.auxiliary_vector;
  const Word random = real.at(AT_RANDOM);
  const Word top = thread.change_registers().rsp = (random - tables.size()) / 16 * 16;
  const Word lowest = std::min(top, old_top);
  thread.write(lowest,
               std::string(random - lowest, '\0').replace(top - lowest, tables.size(), tables));
  write_random(program, thread, random, 16);
}

// Runtimes look up the name of their host, and this one needs no name server.
utsname name_of_machine(const Program& program) {
  utsname name{.sysname = "Linux", .machine = "x86_64", .domainname = "(none)"};
  const std::string host = program.host != nullptr ? program.host->name() : "localhost";
  std::strncpy(name.nodename, host.c_str(), sizeof name.nodename - 1);
  std::strncpy(name.release, kKernelRelease, sizeof name.release - 1);
  std::strncpy(name.version, kKernelVersion, sizeof name.version - 1);
  return name;
}

ThreadSettings& settings_of(Program& program, Thread& thread, ThreadId id) {
  fail_unless(id == 0 || program.threads.contains(id), ESRCH);
  return (id == 0 ? thread : program.threads.at(id)).settings;
}

// The machine gives no user a real-time policy. Priorities have no effect.
std::optional<long> answer_about_scheduling(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const auto settings = [&](int index) -> auto& {
    return settings_of(program, thread, call.int_arg(index));
  };
  switch (call.number) {
    case SYS_sched_getaffinity:
      fail_unless(args[1] != 0 && args[1] % sizeof(Word) == 0, EINVAL);
      thread.store<Word>(args[2], settings(0).affinity.mask);
      return sizeof(Word);
    case SYS_sched_setaffinity: {
      const std::uint8_t mask = args[1] == 0 ? 0 : thread.load<char>(args[2]) & Affinity::kAll;
      Affinity& affinity = settings(0).affinity;
      fail_unless(mask != 0, EINVAL);
      affinity.mask = mask;
      return 0;
    }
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
  const std::vector<Mapping> mappings = read_mappings(thread.tid());
  thread.before_entry([&] {
    unmap_vdso_of_kernel(thread, mappings);
    thread.scratch = thread.inject(
        {SYS_mmap, {0, PATH_MAX, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS}});
    thread.vdso = program.clock_page.map_into(thread, pass_text(thread, program.clock_page.path()));
  });
  trap_processor_queries(program, thread, mappings);
  rewrite_stack(program, thread);
}

// For code that a program generates. Some processors lack this trap, which each run records.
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
    if (is_rdtscp) registers.rcx = thread.processor();
    thread.is_after_call = true;
  } else if (code.starts_with("\x0f\xa2")) {
    answer_cpuid(thread);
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
    case SYS_mmap: attempt_mapping(program, thread, call); return true;
    case SYS_getcpu:
      thread.store(args[0], thread.processor());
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
      if (!answer) return handle_limit_call(program, thread, call);
      result = *answer;
  }
  program.scheduler.count_glance();
  thread.answer(result);
  return true;
}

}  // namespace plumbline::supervisor
