#include "sim/supervisor/traced/filter.h"

#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <asm/prctl.h>
#include <sys/ioctl.h>
#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <set>

namespace plumbline::programs::supervisor {
namespace {

constexpr int kHarmlessCalls[] = {
    // memory
    SYS_brk, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_msync, SYS_mincore,
    SYS_mlock, SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall, SYS_membarrier,
    SYS_memfd_create, SYS_pkey_alloc, SYS_pkey_free, SYS_pkey_mprotect, SYS_get_mempolicy,
    SYS_set_mempolicy, SYS_mbind, SYS_remap_file_pages,
    // files, of which the program can write only those of memfd_create
    SYS_fstat, SYS_statfs, SYS_fstatfs, SYS_getdents, SYS_getdents64, SYS_getxattr, SYS_lgetxattr,
    SYS_fgetxattr, SYS_listxattr, SYS_llistxattr, SYS_flistxattr, SYS_getcwd, SYS_fchdir, SYS_umask,
    SYS_lseek, SYS_pwrite64, SYS_pwritev, SYS_ftruncate, SYS_fallocate, SYS_fadvise64,
    SYS_readahead, SYS_fsync, SYS_fdatasync, SYS_sync_file_range,
    // descriptors
    SYS_dup, SYS_pipe, SYS_pipe2, SYS_eventfd, SYS_eventfd2, SYS_signalfd, SYS_signalfd4,
    SYS_epoll_create, SYS_epoll_create1, SYS_inotify_init, SYS_inotify_init1, SYS_getsockname,
    SYS_getpeername,
    // signals
    SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack,
    // the process; ptrace itself reports its children
    SYS_fork, SYS_vfork, SYS_set_robust_list, SYS_getrlimit, SYS_modify_ldt,
    SYS_sched_get_priority_min, SYS_sched_get_priority_max,
    // its user
    SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_getgid, SYS_getegid, SYS_getresgid, SYS_getgroups,
    SYS_setuid, SYS_setreuid, SYS_setresuid, SYS_setfsuid, SYS_setgid, SYS_setregid, SYS_setresgid,
    SYS_setfsgid, SYS_setgroups};

// The models of a host must see these of the calls above.
bool stops_on_host(int call) {
  static const std::set<int> calls = {
      // sockets
      SYS_getsockname, SYS_getpeername,
      // files
      SYS_fstat, SYS_statfs, SYS_fstatfs, SYS_pwrite64, SYS_pwritev, SYS_ftruncate, SYS_fallocate,
      SYS_fsync, SYS_fdatasync, SYS_msync, SYS_mmap, SYS_mprotect,
      // processes
      SYS_signalfd, SYS_signalfd4, SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_getgid, SYS_getegid,
      SYS_getresgid, SYS_getgroups, SYS_setuid, SYS_setreuid, SYS_setresuid, SYS_setfsuid,
      SYS_setgid, SYS_setregid, SYS_setresgid, SYS_setfsgid, SYS_setgroups};
  return calls.contains(call);
}

constexpr scmp_datum_t kCloneFlagsWithModel =
    CSIGNAL | CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_VFORK | CLONE_THREAD |
    CLONE_SYSVSEM | CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID |
    CLONE_DETACHED | CLONE_IO;

}  // namespace

bool install_filter(bool is_on_host) {
  scmp_filter_ctx filter = ::seccomp_init(SCMP_ACT_TRACE(0));
  int error = 0;
  for (const int call : kHarmlessCalls) {
    if (is_on_host && stops_on_host(call)) continue;
    error |= ::seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, 0);
  }
  const auto allow_if = [&](int call, const scmp_arg_cmp& condition) {
    error |= ::seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, call, 1, &condition);
  };
  const auto allow_options = [&](int call, unsigned index,
                                 std::initializer_list<unsigned> options) {
    for (const unsigned option : options) allow_if(call, {index, SCMP_CMP_MASKED_EQ, ~0U, option});
  };
  allow_options(SYS_fcntl, 1,
                {F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETFL, F_GETOWN, F_GETPIPE_SZ,
                 F_ADD_SEALS, F_GET_SEALS});
  allow_options(SYS_ioctl, 1, {TCGETS, FIONREAD, FIONBIO, FIOCLEX, FIONCLEX});
  allow_options(SYS_personality, 0, {~0U});  // only asks
  allow_if(SYS_arch_prctl, {0, SCMP_CMP_NE, ARCH_SET_CPUID});
  allow_if(SYS_clone, {0, SCMP_CMP_MASKED_EQ, ~kCloneFlagsWithModel, 0});
  if (is_on_host) {
    // These cannot let the program write to a file.
    allow_if(SYS_mmap, {3, SCMP_CMP_MASKED_EQ, MAP_SHARED, 0});
    allow_if(SYS_mprotect, {2, SCMP_CMP_MASKED_EQ, PROT_WRITE, 0});
  } else {
    // With this flag, the two stand for fstat.
    allow_if(SYS_newfstatat, {3, SCMP_CMP_MASKED_EQ, AT_EMPTY_PATH, AT_EMPTY_PATH});
    allow_if(SYS_statx, {2, SCMP_CMP_MASKED_EQ, AT_EMPTY_PATH, AT_EMPTY_PATH});
  }
  error |= ::seccomp_load(filter);
  ::seccomp_release(filter);
  return error == 0;
}

bool is_harmless(long number) { return std::ranges::count(kHarmlessCalls, number) > 0; }

std::string name_of_call(long number) {
  char* const found =
      ::seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE, static_cast<int>(number));
  std::string name = found != nullptr ? found : "system call " + std::to_string(number);
  std::free(found);
  return name;
}

}  // namespace plumbline::programs::supervisor
