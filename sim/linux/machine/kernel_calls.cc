// Options of system calls that are newer than the fixed machine's kernel.
//
// Invariant: such an option fails as on Linux 5.0, whatever the real kernel knows. A library that
// probes for it then takes the same path on each machine. The table of calls has the options that
// its conditions can tell apart, and this file has the others.

#include <asm/prctl.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <optional>

#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

// What Linux 5.0 has.
constexpr unsigned kLastPrctlOption = 54;
constexpr unsigned kLastSocketOption = 61;
constexpr unsigned kOldSeals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
constexpr unsigned kOldExecFlags = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW;
constexpr long kOldMembarrierCommands = 0x7f;
// IPPROTO_MPTCP. Each listener of Go tries this first, and then takes TCP.
constexpr unsigned kMultipathTcp = 262;

std::optional<long> answer_as_old_kernel(const Call& call) {
  const auto number = [&](int index) { return static_cast<unsigned>(call.args[index]); };
  const auto fail_if = [](bool is_newer, int error = EINVAL) {
    return is_newer ? std::optional<long>(-error) : std::nullopt;
  };
  switch (call.number) {
    case SYS_arch_prctl:
      if (number(0) != ARCH_SET_CPUID) return -EINVAL;
      throw refused("arch_prctl with ARCH_SET_CPUID", "the supervisor needs that trap for itself");
    case SYS_execveat: return fail_if((number(4) & ~kOldExecFlags) != 0);
    case SYS_fcntl: return fail_if(number(1) == F_ADD_SEALS && (number(2) & ~kOldSeals) != 0);
    case SYS_getsockopt:
      return fail_if(number(1) == SOL_SOCKET && number(2) > kLastSocketOption, ENOPROTOOPT);
    case SYS_membarrier: return number(0) == 0 && number(1) == 0 ? kOldMembarrierCommands : -EINVAL;
    case SYS_mmap: return fail_if((call.args[3] & kMapDroppable) != 0);
    case SYS_prctl:
      if (number(0) == PR_SET_THP_DISABLE) return fail_if(call.args[2] != 0);
      return fail_if(number(0) > kLastPrctlOption && number(0) != PR_SET_PTRACER);
    case SYS_socket:
      return fail_if((number(0) == AF_INET || number(0) == AF_INET6) && number(2) == kMultipathTcp,
                     EPROTONOSUPPORT);
    case SYS_waitid: return fail_if(number(0) > P_PGID);
    default: return std::nullopt;
  }
}

}  // namespace

bool handle_kernel_call(Thread& thread, const Call& call) {
  const std::optional<long> answer = answer_as_old_kernel(call);
  if (!answer) return false;
  thread.answer(*answer);
  return true;
}

}  // namespace plumbline::supervisor
