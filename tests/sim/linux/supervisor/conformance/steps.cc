// What a program could notice of single steps and breakpoints. conformance_test.py also runs each
// case whose name begins with "stepped_" with a new wave after almost each call: once as it is, and
// once as generated code.

#include <cpuid.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>
#include <x86intrin.h>

#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

constexpr long kTrapFlag = 0x100;
constexpr int kRounds = 40;
volatile long seen = 0;

// A lone thread is never preempted. Each round begins at a call that stops.
void in_rounds(Body body) {
  in_thread([] {
    sigset_t all{};
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    for (;;) sleep(3'600);
  });
  for (int round = 0; round < kRounds; ++round) {
    usleep(100);
    body();
  }
}

long trap_flag() { return static_cast<long>(__readeflags()) & kTrapFlag; }

void on_signal(int signal, void (*handler)(int, siginfo_t*, void*)) {
  struct sigaction action{};
  action.sa_flags = SA_SIGINFO;
  action.sa_sigaction = handler;
  sigaction(signal, &action, nullptr);
}

void count_with_flags(int, siginfo_t*, void* context) {
  handled = handled + 1;
  seen = seen | trap_flag() |
         (static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_EFL] & kTrapFlag);
}

bool is_blocked(int signal) {
  sigset_t set{};
  pthread_sigmask(SIG_BLOCK, nullptr, &set);
  return sigismember(&set, signal) == 1;
}

}  // namespace

CASE(stepped_flags_have_no_trap) {
  in_rounds([] {
    seen = seen | trap_flag();
    __writeeflags(__readeflags());
    seen = seen | trap_flag();
    long result = SYS_getuid;
    register long flags asm("r11");
    asm volatile("syscall" : "+a"(result), "=r"(flags) : : "rcx", "memory");
    seen = seen | (flags & kTrapFlag);
  });
  SHOW(seen);
}

CASE(stepped_calls_that_pass_are_made_once) {
  pipe(ends);
  in_rounds([] {
    seen = seen + dup(ends[0]) - ends[1];
    munmap(mmap(nullptr, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), 4096);
  });
  SHOW(seen);
}

CASE(stepped_signals_arrive_once) {
  on_signal(SIGUSR1, count_with_flags);
  in_rounds([] {
    raise(SIGUSR1);
    const sigset_t set = block(SIGUSR1);
    raise(SIGUSR1);
    pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  });
  SHOW(handled);
  SHOW(seen);
}

CASE(stepped_faults_reach_their_handler) {
  static void* const page = mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  on_signal(SIGSEGV, [](int signal, siginfo_t* info, void* context) {
    count_with_flags(signal, info, context);
    mprotect(page, 4096, PROT_READ | PROT_WRITE);
  });
  in_rounds([] {
    ++*static_cast<int*>(page);
    mprotect(page, 4096, PROT_READ);
  });
  SHOW(handled);
  SHOW(*static_cast<int*>(page));
  SHOW(seen);
}

CASE(stepped_program_keeps_its_own_traps) {
  on_signal(SIGTRAP, count_with_flags);
  in_rounds([] {
    seen = seen | trap_flag();  // a site, which a walk reaches before the first signal
    asm volatile("int3");
    raise(SIGTRAP);
  });
  SHOW(handled);
  SHOW(seen);
}

CASE(stepped_blocked_trap_stays_blocked_and_handled) {
  on_signal(SIGTRAP, count_with_flags);
  in_rounds([] {
    const sigset_t set = block(SIGTRAP);
    seen = seen + is_blocked(SIGTRAP);
    getpid();
    seen = seen + is_blocked(SIGTRAP);
    raise(SIGTRAP);
    pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
    seen = seen + is_blocked(SIGTRAP);
  });
  SHOW(handled);
  SHOW(seen);
}

CASE(stepped_ignored_trap_stays_ignored) {
  in_rounds([] {
    signal(SIGTRAP, SIG_IGN);
    raise(SIGTRAP);
    seen = seen + (signal(SIGTRAP, SIG_DFL) == SIG_IGN);
  });
  SHOW(seen);
}

CASE(stepped_fork_and_exec) {
  in_rounds([] {
    seen = seen + status_of(in_child([] { _exit(trap_flag() == 0 ? 1 : 2); }));
    if (handled = handled + 1; handled % 8 != 0) return;
    const pid_t child = vfork();
    if (child == 0) _exit(execl("/bin/sh", "sh", "-c", "exit 3", nullptr));
    seen = seen + status_of(child);
  });
  SHOW(seen);
}

CASE(stepped_threads_begin_and_end) {
  in_rounds([] { join(in_thread([] { seen = seen + 1 + trap_flag() + is_blocked(SIGTRAP); })); });
  SHOW(seen);
}

CASE(stepped_process_ends_while_a_thread_is_preempted) {
  in_rounds([] {
    seen = seen + status_of(in_child([] {
             in_thread([] {
               for (;; getpid()) now();
             });
             usleep(100);
             _exit(1);
           }));
  });
  SHOW(seen);
}

CASE(stepped_clocks_and_cpuid) {
  static unsigned first[4];
  __cpuid(0, first[0], first[1], first[2], first[3]);
  in_rounds([] {
    const long before = now();
    seen = seen + (now() >= before);
    const auto ticks = __rdtsc();
    seen = seen + (__rdtsc() >= ticks);
    unsigned again[4];
    __cpuid(0, again[0], again[1], again[2], again[3]);
    seen = seen + (std::memcmp(first, again, sizeof first) == 0);
  });
  SHOW(seen);
}

CASE(stepped_string_instructions) {
  in_rounds([] {
    constexpr std::size_t kHalf = sizeof bytes / 2;
    char* to = bytes;
    std::size_t count = kHalf;
    asm volatile("rep stosb" : "+D"(to), "+c"(count) : "a"(bytes[kHalf] + 1) : "memory");
    const char* from = bytes;
    count = kHalf;
    asm volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(count) : : "memory");
  });
  SHOW(bytes[sizeof bytes - 1]);
}

// A preemption splits such an instruction into its read and its write.
CASE(stepped_plain_updates_leave_their_neighbours) {
  static struct {
    unsigned char one, two;
    unsigned short three;
    unsigned four;
    unsigned long five, shared;
  } all;
  in_rounds([] {
    const pthread_t other = in_thread([] {
      asm volatile("incb %0; subl $300, %1; lock incq %2"
                   : "+m"(all.two), "+m"(all.four), "+m"(all.shared));
    });
    asm volatile("addb $3, %0; addw $300, %1; xorq $5, %2; notq %2; lock addq $2, %3"
                 : "+m"(all.one), "+m"(all.three), "+m"(all.five), "+m"(all.shared));
    join(other);
  });
  SHOW(all.one + all.two + all.three + all.four + all.five + all.shared);
}
