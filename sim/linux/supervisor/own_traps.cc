#include "sim/linux/supervisor/own_traps.h"

#include <asm/prctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <utility>

namespace plumbline::supervisor {
namespace {

bool has_own_traps = false;
struct sigaction action_without_traps;

// Some processors cannot trap cpuid, and then the programs do not either.
void switch_traps(bool are_on) {
  ::prctl(PR_SET_TSC, are_on ? PR_TSC_SIGSEGV : PR_TSC_ENABLE);
  ::syscall(SYS_arch_prctl, ARCH_SET_CPUID, !are_on);
}

// Returns false unless the instruction is cpuid, rdtsc or rdtscp.
bool carry_out_instruction(gregset_t& registers) {
  const auto* const code = std::bit_cast<const std::uint8_t*>(registers[REG_RIP]);
  if (code[0] != 0x0f) return false;
  auto eax = static_cast<unsigned>(registers[REG_RAX]);
  auto ecx = static_cast<unsigned>(registers[REG_RCX]);
  unsigned ebx = 0;
  unsigned edx = 0;
  if (code[1] == 0xa2) {
    asm volatile("cpuid" : "+a"(eax), "=b"(ebx), "+c"(ecx), "=d"(edx));
    registers[REG_RBX] = ebx;
  } else if (code[1] == 0x31) {
    asm volatile("rdtsc" : "=a"(eax), "=d"(edx));
  } else if (code[1] == 0x01 && code[2] == 0xf9) {
    asm volatile("rdtscp" : "=a"(eax), "=c"(ecx), "=d"(edx));
  } else {
    return false;
  }
  registers[REG_RAX] = eax;
  registers[REG_RDX] = edx;
  if (code[1] != 0x31) registers[REG_RCX] = ecx;
  registers[REG_RIP] += code[1] == 0x01 ? 3 : 2;
  return true;
}

// After a real fault, the instruction runs again and meets the former action.
void on_own_trap(int /*signal*/, siginfo_t* info, void* context) {
  const int error = errno;
  switch_traps(false);
  if (info->si_code == SI_KERNEL &&
      carry_out_instruction(static_cast<ucontext_t*>(context)->uc_mcontext.gregs)) {
    switch_traps(true);
  } else {
    set_own_traps(false);
    if (info->si_code <= 0) ::raise(SIGSEGV);  // a process has sent it
  }
  errno = error;
}

}  // namespace

void set_own_traps(bool are_on) {
  if (std::exchange(has_own_traps, are_on) == are_on) return;
  struct sigaction action{};
  action.sa_sigaction = on_own_trap;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  if (are_on) ::sigaction(SIGSEGV, &action, &action_without_traps);
  switch_traps(are_on);
  if (!are_on) ::sigaction(SIGSEGV, &action_without_traps, nullptr);
}

}  // namespace plumbline::supervisor
