#include "sim/supervisor/machine_probe.h"

#include <fmt/format.h>

#include <fstream>

#ifdef PLUMBLINE_TRACING
#include <asm/prctl.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "sim/supervisor/traced/namespaces.h"
#endif

namespace plumbline::programs {
namespace {

#ifdef PLUMBLINE_TRACING
// If no child can start, nothing is known to be missing. The start of the program reports that.
bool works_in_child(bool (*trial)()) {
  const pid_t child = ::fork();
  if (child == 0) ::syscall(SYS_exit_group, trial() ? 0 : 1);
  int status = 0;
  if (child > 0) TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
  return status == 0;
}

bool can_trace() {
  return ::process_vm_readv(::getpid(), nullptr, 0, nullptr, 0, 0) == 0 &&
         ::prctl(PR_GET_SECCOMP) >= 0 && ::ptrace(PTRACE_TRACEME, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0;
}

bool can_fix_addresses() { return ::personality(ADDR_NO_RANDOMIZE) >= 0; }

bool can_hide_rdrand() { return ::syscall(SYS_arch_prctl, ARCH_SET_CPUID, 0) == 0; }

std::vector<MachineNeed> try_needs() {
  return {{"ptrace and seccomp",
           "start the container with --cap-add SYS_PTRACE --security-opt seccomp=unconfined, set "
           "kernel.yama.ptrace_scope to 0 or 1, or use a node with --lockstep",
           works_in_child(can_trace), true},
          {"fixed addresses (personality with ADDR_NO_RANDOMIZE)",
           "start the container with --security-opt seccomp=unconfined",
           works_in_child(can_fix_addresses)},
          {"a trap for cpuid, which hides rdrand",
           "use a machine with cpuid_fault in /proc/cpuinfo, or take random numbers from the "
           R"(kernel, as with std::random_device("/dev/urandom"))",
           works_in_child(can_hide_rdrand)}};
}
#else
std::vector<MachineNeed> try_needs() {
  return {{"a build for x86-64 with libseccomp", "use a node with --lockstep", false, true}};
}
#endif

}  // namespace

const std::vector<MachineNeed>& probe_machine() {
  static const std::vector<MachineNeed> needs = try_needs();
  return needs;
}

MachineNeed probe_namespaces() {
  MachineNeed need{"user namespaces", remedy_for_namespaces(), false, true, "sim --server"};
#ifdef PLUMBLINE_TRACING
  need.is_met = works_in_child(supervisor::enter_user_namespace);
#endif
  return need;
}

std::string remedy_for_namespaces() {
  constexpr struct {
    const char *group, *name;
    int forbids, allows;
  } kSettings[] = {{"user", "max_user_namespaces", 0, 10'000},
                   {"user", "max_net_namespaces", 0, 10'000},
                   {"kernel", "unprivileged_userns_clone", 0, 1},
                   {"kernel", "apparmor_restrict_unprivileged_userns", 1, 0}};
  for (const auto& [group, name, forbids, allows] : kSettings) {
    std::ifstream setting(fmt::format("/proc/sys/{}/{}", group, name));
    if (int value = 0; setting >> value && value == forbids)
      return fmt::format("run `sudo sysctl {}.{}={}`", group, name, allows);
  }
  return "use Linux 5.12 or later, and start a container with --security-opt seccomp=unconfined "
         "--security-opt apparmor=unconfined";
}

}  // namespace plumbline::programs
