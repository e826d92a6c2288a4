#include "sim/linux/supervisor/call_table.h"

#include <asm/prctl.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {
namespace table {

using enum Argument;
using enum Handler;

template <class... Handlers>
constexpr Treatment to(Handlers... handlers) {
  return {.ending = Treatment::kHandled,
          .handler_array = {handlers...},
          .handler_count = sizeof...(handlers)};
}

constexpr Treatment fail(int error, const char* advice) {
  return {Treatment::kFails, error, advice};
}

// For calls that neither block nor depend on chance. A Maelstrom node can write only the files of
// memfd_create, and ptrace itself reports new processes.
constexpr Treatment kPass = {Treatment::kNeverStops};
constexpr Treatment kLatePass = {Treatment::kPasses};
constexpr Treatment kRefuse = {Treatment::kRefused};
constexpr Treatment kNoNetwork = {Treatment::kRefused, 0, kNetworkAdvice};
constexpr Treatment kNoChange = fail(EROFS, kFileAdvice);
constexpr Treatment kOldKernel =
    fail(ENOSYS, "it fails as on an older kernel, which runtimes expect");
constexpr Treatment kHiddenByLibc = fail(ENOSYS, nullptr);
constexpr Treatment kNewOption = fail(EINVAL, nullptr);         // libraries probe for these
constexpr Treatment kNoProtectionKeys = fail(ENOSPC, nullptr);  // as the processor has none
// Containers forbid these calls too, so servers do without them.
constexpr Treatment kMissing = fail(ENOSYS, "it fails, as in a container");
constexpr Treatment kForbidden = fail(EPERM, "it fails, as in a container");

template <Word... kValues>
constexpr Word kOneOf[] = {kValues...};
constexpr Word kIntBits = ~0U;
constexpr Word kAllBits = ~Word{0};

constexpr Condition kPlainCommand = {
    1, kIntBits,
    kOneOf<F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETFL, F_GETPIPE_SZ, F_GET_SEALS>,
    "to duplicate, to read flags, seals or a pipe's size, and for `F_SETFD`"};
// F_GETFL has to show O_DIRECT.
constexpr Condition kPlainCommandOnHost = {
    1, kIntBits, kOneOf<F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETPIPE_SZ, F_GET_SEALS>,
    "to duplicate, to read seals or a pipe's size, and for `F_GETFD` and `F_SETFD`"};
constexpr Condition kKeepsCache = {3, kAllBits, kOneOf<POSIX_FADV_DONTNEED>,
                                   "except for `POSIX_FADV_DONTNEED`", /*is_negated=*/true};
constexpr Condition kPlainRequest = {
    1, kIntBits, kOneOf<TCGETS, FIONREAD, FIONBIO, FIOCLEX, FIONCLEX>,
    "for `TCGETS`, `FIONREAD`, `FIONBIO`, `FIOCLEX` and `FIONCLEX`"};
constexpr Condition kPlainRequestOnHost = {1, kIntBits, kOneOf<TCGETS, FIONBIO, FIOCLEX, FIONCLEX>,
                                           "for `TCGETS`, `FIONBIO`, `FIOCLEX` and `FIONCLEX`"};
constexpr Condition kOnlyAsks = {0, kIntBits, kOneOf<kIntBits>, "if it only asks"};
// The C library of some distributions asks for 0x3001 at each start, and no kernel has it.
constexpr Condition kKeepsCpuidTrap = {
    0, kIntBits, kOneOf<ARCH_SET_GS, ARCH_SET_FS, ARCH_GET_FS, ARCH_GET_GS, ARCH_GET_CPUID, 0x3001>,
    "for the registers FS and GS, and for `ARCH_GET_CPUID`"};
// The options that Linux 5.0 has; see kernel_calls.cc.
constexpr const char* kOldText = "with the options of Linux 5.0";
template <Word... kMore>
constexpr Condition kOldAdvice = {
    2, kIntBits, kOneOf<0, 1, 2, 3, 4, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, kMore...>,
    sizeof...(kMore) > 0
        ? kOldText
        : "with the options of Linux 5.0, except for `MADV_FREE` and `MADV_REMOVE`"};
template <int kIndex, Word kFlags>
constexpr Condition kOldFlags = {kIndex, kIntBits & ~kFlags, kOneOf<0>, kOldText};
constexpr Word kMemfdFlags = 0xfc00'0007;  // with the size of huge pages
template <int kIndex>
constexpr Condition kOldPolicy = {kIndex, kIntBits & ~Word{0xc000}, kOneOf<0, 1, 2, 3, 4>,
                                  kOldText};
constexpr Condition kOldBarrier = {0, kIntBits, kOneOf<1, 2, 4, 8, 16, 32, 64>,
                                   "with the commands of Linux 5.0, except for the query"};
constexpr Condition kPlainClone = {
    0,
    ~Word{CSIGNAL | CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_VFORK | CLONE_THREAD |
          CLONE_SYSVSEM | CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_SETTID |
          CLONE_CHILD_CLEARTID | CLONE_DETACHED | CLONE_IO},
    kOneOf<0>, "with the flags of ordinary threads and processes"};
constexpr Condition kSmall = {1, ~(kHugePageBytes - 1), kOneOf<0>, ""};
constexpr Condition kSmallNoCode = {2, PROT_EXEC, kOneOf<0>, "", /*is_negated=*/false, &kSmall};
constexpr Condition kSmallData = {3,
                                  kMapDroppable,
                                  kOneOf<0>,
                                  "below 2 MiB without `PROT_EXEC`",
                                  /*is_negated=*/false,
                                  &kSmallNoCode};
// These two cannot let the program write to a file.
constexpr Condition kSmallPrivateData = {3,
                                         MAP_SHARED | kMapDroppable,
                                         kOneOf<0>,
                                         "below 2 MiB without `PROT_EXEC` and `MAP_SHARED`",
                                         /*is_negated=*/false,
                                         &kSmallNoCode};
constexpr Condition kNotWritable = {2, PROT_WRITE, kOneOf<0>, "without `PROT_WRITE`"};
// Only since Linux 6.11 may the path be null.
constexpr Condition kHasPath = {1, kAllBits, kOneOf<0>, "", /*is_negated=*/true};
template <int kIndex>
constexpr Condition kLikeFstat = {
    kIndex,   AT_EMPTY_PATH, kOneOf<AT_EMPTY_PATH>, "with `AT_EMPTY_PATH`", /*is_negated=*/false,
    &kHasPath};

constexpr CallRow kUnknown = {-1, nullptr, {kHex, kHex, kHex, kHex, kHex, kHex}, kOldKernel};

// Number, name, arguments, treatment on a Maelstrom node, and on a host if it differs there.
// clang-format off
constexpr CallRow kRows[] = {
    {0, "read", {kFd, kOut, kLong}, to(kIo), to(kNet, kDisk, kIo)},
    {1, "write", {kFd, kIn, kLong}, to(kIo), to(kNet, kDisk, kIo)},
    {2, "open", {kOpened, kOpenFlags, kMode},
     to(kPaths, kReadOnly), to(kProc, kDisk, kPaths).otherwise(kLatePass)},
    {3, "close", {kFd}, to(kIo)},
    {4, "stat", {kAsked, kHex}, to(kPaths), to(kDisk)},
    {5, "fstat", {kFd, kHex}, kPass, to(kDisk)},
    {6, "lstat", {kAsked, kHex}, to(kPaths), to(kDisk)},
    {7, "poll", {kHex, kInt, kInt}, to(kPolls)},
    {8, "lseek", {kFd, kLong, kInt}, kPass},
    {9, "mmap", {kHex, kLong, kHex, kHex, kFd, kLong},
     to(kKernel, kMachine).unless(kSmallData), to(kKernel, kDisk).unless(kSmallPrivateData)},
    {10, "mprotect", {kHex, kLong, kHex}, kPass, to(kDisk).unless(kNotWritable)},
    {11, "munmap", {kHex, kLong}, kPass},
    {12, "brk", {kHex}, kPass},
    {13, "rt_sigaction", {kSignal, kHex, kHex, kLong}, kPass},
    {14, "rt_sigprocmask", {kInt, kHex, kHex, kLong}, kPass},
    {15, "rt_sigreturn", {}, kPass},
    {16, "ioctl", {kFd, kHex, kHex},
     to(kOptions).unless(kPlainRequest), to(kNet, kDisk, kOptions).unless(kPlainRequestOnHost)},
    {17, "pread64", {kFd, kOut, kLong, kLong}, to(kIo), to(kDisk, kIo)},
    {18, "pwrite64", {kFd, kIn, kLong, kLong}, kPass, to(kDisk)},
    {19, "readv", {kFd, kOutVector, kInt}, to(kIo), to(kNet, kDisk, kIo)},
    {20, "writev", {kFd, kInVector, kInt}, to(kIo), to(kNet, kDisk, kIo)},
    {21, "access", {kAsked, kInt}, to(kPaths)},
    {22, "pipe", {kOutPair}, kPass},
    {23, "select", {kInt, kHex, kHex, kHex, kHex}, to(kPolls)},
    {24, "sched_yield", {}, to(kClocks)},
    {25, "mremap", {kHex, kLong, kLong, kHex, kHex},
     kNewOption.unless(kOldFlags<3, MREMAP_MAYMOVE | MREMAP_FIXED>)},
    {26, "msync", {kHex, kLong, kHex}, kPass, to(kDisk)},
    {27, "mincore", {kHex, kLong, kHex}, kPass},
    {28, "madvise", {kHex, kLong, kInt}, kNewOption.unless(kOldAdvice<MADV_FREE, MADV_REMOVE>),
     to(kDisk).otherwise(kNewOption).unless(kOldAdvice<>)},
    {29, "shmget", {kInt, kLong, kHex}, kRefuse, to(kIpc)},
    {30, "shmat", {kInt, kHex, kHex}, kRefuse, to(kIpc)},
    {31, "shmctl", {kInt, kInt, kHex}, kRefuse, to(kIpc)},
    {32, "dup", {kFd}, kPass},
    {33, "dup2", {kFd, kFd}, to(kIo)},
    {34, "pause", {}, to(kPolls)},
    {35, "nanosleep", {kTime, kHex}, to(kClocks)},
    {36, "getitimer", {kInt, kHex}, to(kTimers)},
    {37, "alarm", {kInt}, to(kTimers)},
    {38, "setitimer", {kInt, kHex, kHex}, to(kTimers)},
    {39, "getpid", {}, to(kProcesses)},
    {40, "sendfile", {kFd, kFd, kHex, kLong}, kOldKernel, to(kNet, kDisk).otherwise(kOldKernel)},
    {41, "socket", {kInt, kHex, kInt}, to(kKernel, kPairs), to(kKernel, kNet, kPairs)},
    {42, "connect", {kFd, kAddress, kInt}, to(kPairs), to(kNet, kPairs)},
    {43, "accept", {kFd, kHex, kHex}, kNoNetwork, to(kNet)},
    {44, "sendto", {kFd, kIn, kLong, kHex, kAddress, kInt},
     to(kIo).otherwise(kNoNetwork), to(kNet, kIo).otherwise(kNoNetwork)},
    {45, "recvfrom", {kFd, kOut, kLong, kHex, kHex, kHex}, to(kIo), to(kNet, kIo)},
    {46, "sendmsg", {kFd, kInMessage, kHex},
     to(kIo).otherwise(kNoNetwork), to(kNet, kIo).otherwise(kNoNetwork)},
    {47, "recvmsg", {kFd, kOutMessage, kHex}, to(kIo), to(kNet, kIo)},
    {48, "shutdown", {kFd, kInt}, to(kIo), to(kNet, kIo)},
    {49, "bind", {kFd, kAddress, kInt}, to(kPairs), to(kDisk, kNet, kPairs)},
    {50, "listen", {kFd, kInt}, kNoNetwork, to(kNet)},
    {51, "getsockname", {kFd, kHex, kHex}, kPass, to(kNet)},
    {52, "getpeername", {kFd, kHex, kHex}, kPass, to(kNet)},
    {53, "socketpair", {kInt, kHex, kInt, kOutPair}, to(kPairs)},
    {54, "setsockopt", {kFd, kInt, kInt, kIn, kInt}, to(kPairs), to(kNet, kPairs)},
    {55, "getsockopt", {kFd, kInt, kInt, kHex, kHex},
     to(kKernel, kPairs), to(kKernel, kNet, kPairs)},
    {56, "clone", {kHex, kHex, kHex, kHex, kHex}, kRefuse.unless(kPlainClone)},
    {57, "fork", {}, kPass},
    {58, "vfork", {}, kPass},
    {59, "execve", {kExecuted, kWords, kHex}, to(kProcesses)},
    {60, "exit", {kInt}, to(kProcesses)},
    {61, "wait4", {kInt, kHex, kHex, kHex}, to(kProcesses)},
    {62, "kill", {kInt, kSignal}, to(kSignals)},
    {63, "uname", {kHex}, to(kMachine)},
    {64, "semget", {kInt, kInt, kHex}, kRefuse, to(kIpc)},
    {65, "semop", {kInt, kHex, kLong}, kRefuse, to(kIpc)},
    {66, "semctl", {kInt, kInt, kInt, kHex}, kRefuse, to(kIpc)},
    {67, "shmdt", {kHex}, kRefuse, to(kIpc)},
    {68, "msgget", {kInt, kHex}, kRefuse},
    {69, "msgsnd", {kInt, kHex, kLong, kHex}, kRefuse},
    {70, "msgrcv", {kInt, kHex, kLong, kLong, kHex}, kRefuse},
    {71, "msgctl", {kInt, kInt, kHex}, kRefuse},
    {72, "fcntl", {kFd, kCommand, kHex},
     to(kKernel, kOptions).otherwise(kRefuse).unless(kPlainCommand),
     to(kKernel, kDisk, kOptions).otherwise(kRefuse).unless(kPlainCommandOnHost)},
    {73, "flock", {kFd, kInt}, to(kOptions)},
    {74, "fsync", {kFd}, kPass, to(kDisk)},
    {75, "fdatasync", {kFd}, kPass, to(kDisk)},
    {76, "truncate", {kPath, kLong}, to(kReadOnly), to(kDisk)},
    {77, "ftruncate", {kFd, kLong}, kPass, to(kDisk)},
    {78, "getdents", {kFd, kHex, kInt}, kPass},
    {79, "getcwd", {kOut, kLong}, kPass},
    {80, "chdir", {kPath}, to(kPaths), to(kProc, kPaths)},
    {81, "fchdir", {kFd}, kPass},
    {82, "rename", {kPath, kPath}, to(kReadOnly), to(kDisk)},
    {83, "mkdir", {kPath, kMode}, to(kReadOnly), to(kDisk)},
    {84, "rmdir", {kPath}, to(kReadOnly), to(kDisk)},
    {85, "creat", {kPath, kMode}, to(kReadOnly), to(kProc, kDisk).otherwise(kLatePass)},
    {86, "link", {kPath, kPath}, to(kReadOnly), to(kDisk)},
    {87, "unlink", {kPath}, to(kReadOnly), to(kDisk)},
    {88, "symlink", {kText, kPath}, to(kReadOnly), to(kDisk)},
    {89, "readlink", {kAsked, kOut, kInt}, to(kPaths)},
    {90, "chmod", {kPath, kMode}, to(kReadOnly), to(kDisk)},
    {91, "fchmod", {kFd, kMode}, kNoChange, to(kDisk)},
    {92, "chown", {kPath, kInt, kInt}, to(kReadOnly), to(kDisk)},
    {93, "fchown", {kFd, kInt, kInt}, kNoChange, to(kDisk)},
    {94, "lchown", {kPath, kInt, kInt}, to(kReadOnly), to(kDisk)},
    {95, "umask", {kMode}, kPass},
    {96, "gettimeofday", {kHex, kHex}, to(kClocks)},
    {97, "getrlimit", {kInt, kHex}, to(kMachine)},
    {98, "getrusage", {kInt, kHex}, to(kMachine)},
    {99, "sysinfo", {kHex}, to(kMachine)},
    {100, "times", {kHex}, to(kMachine)},
    {101, "ptrace", {kInt, kInt, kHex, kHex}, kRefuse, kForbidden},
    {102, "getuid", {}, kPass, to(kUsers)},
    {103, "syslog", {kInt, kHex, kInt}, kRefuse, kForbidden},
    {104, "getgid", {}, kPass, to(kUsers)},
    {105, "setuid", {kInt}, kPass, to(kUsers)},
    {106, "setgid", {kInt}, kPass, to(kUsers)},
    {107, "geteuid", {}, kPass, to(kUsers)},
    {108, "getegid", {}, kPass, to(kUsers)},
    {109, "setpgid", {kInt, kInt}, to(kProcesses)},
    {110, "getppid", {}, to(kProcesses)},
    {111, "getpgrp", {}, to(kProcesses)},
    {112, "setsid", {}, to(kProcesses)},
    {113, "setreuid", {kInt, kInt}, kPass, to(kUsers)},
    {114, "setregid", {kInt, kInt}, kPass, to(kUsers)},
    {115, "getgroups", {kInt, kHex}, kPass, to(kUsers)},
    {116, "setgroups", {kInt, kHex}, kPass, to(kUsers)},
    {117, "setresuid", {kInt, kInt, kInt}, kPass, to(kUsers)},
    {118, "getresuid", {kHex, kHex, kHex}, kPass, to(kUsers)},
    {119, "setresgid", {kInt, kInt, kInt}, kPass, to(kUsers)},
    {120, "getresgid", {kHex, kHex, kHex}, kPass, to(kUsers)},
    {121, "getpgid", {kInt}, to(kProcesses)},
    {122, "setfsuid", {kInt}, kPass, to(kUsers)},
    {123, "setfsgid", {kInt}, kPass, to(kUsers)},
    {124, "getsid", {kInt}, to(kProcesses)},
    {125, "capget", {kHex, kHex}, to(kProcesses)},
    {126, "capset", {kHex, kHex}, to(kProcesses), to(kUsers)},
    {127, "rt_sigpending", {kHex, kLong}, kPass},
    {128, "rt_sigtimedwait", {kHex, kHex, kTime, kLong}, to(kPolls)},
    {129, "rt_sigqueueinfo", {kInt, kSignal, kHex}, to(kSignals)},
    {130, "rt_sigsuspend", {kHex, kLong}, to(kPolls)},
    {131, "sigaltstack", {kHex, kHex}, kPass},
    {132, "utime", {kPath, kHex}, to(kReadOnly), to(kDisk)},
    {133, "mknod", {kPath, kMode, kHex}, to(kReadOnly), to(kDisk)},
    {134, "uselib", {kPath}, kRefuse},
    {135, "personality", {kHex}, kRefuse.unless(kOnlyAsks)},
    {136, "ustat", {kHex, kHex}, kRefuse},
    {137, "statfs", {kPath, kHex}, kPass, to(kDisk)},
    {138, "fstatfs", {kFd, kHex}, kPass, to(kDisk)},
    {139, "sysfs", {kInt, kHex, kHex}, kRefuse},
    {140, "getpriority", {kInt, kInt}, to(kMachine).otherwise(kRefuse)},
    {141, "setpriority", {kInt, kInt, kInt}, to(kMachine).otherwise(kRefuse)},
    {142, "sched_setparam", {kInt, kHex}, to(kMachine)},
    {143, "sched_getparam", {kInt, kHex}, to(kMachine)},
    {144, "sched_setscheduler", {kInt, kInt, kHex}, to(kMachine)},
    {145, "sched_getscheduler", {kInt}, to(kMachine)},
    {146, "sched_get_priority_max", {kInt}, kPass},
    {147, "sched_get_priority_min", {kInt}, kPass},
    {148, "sched_rr_get_interval", {kInt, kHex}, kRefuse},
    {149, "mlock", {kHex, kLong}, to(kMachine)},
    {150, "munlock", {kHex, kLong}, kPass},
    {151, "mlockall", {kHex}, to(kMachine)},
    {152, "munlockall", {}, kPass},
    {153, "vhangup", {}, kRefuse},
    {154, "modify_ldt", {kInt, kHex, kLong}, kPass},
    {155, "pivot_root", {kPath, kPath}, kRefuse},
    {156, "_sysctl", {kHex}, kRefuse},
    {157, "prctl", {kInt, kHex, kHex, kHex, kHex},
     to(kKernel, kProcesses), to(kKernel, kUsers, kProcesses)},
    {158, "arch_prctl", {kHex, kHex}, to(kKernel).unless(kKeepsCpuidTrap)},
    {159, "adjtimex", {kHex}, kRefuse, kMissing},
    {160, "setrlimit", {kInt, kHex}, to(kMachine)},
    {161, "chroot", {kPath}, kRefuse, kForbidden},
    {162, "sync", {}, to(kIo), to(kDisk)},
    {163, "acct", {kPath}, kRefuse},
    {164, "settimeofday", {kHex, kHex}, kRefuse, kForbidden},
    {165, "mount", {kText, kPath, kText, kHex, kHex}, kRefuse, kForbidden},
    {166, "umount2", {kPath, kHex}, kRefuse, kForbidden},
    {167, "swapon", {kPath, kHex}, kRefuse},
    {168, "swapoff", {kPath}, kRefuse},
    {169, "reboot", {kHex, kHex, kHex, kHex}, kRefuse},
    {170, "sethostname", {kIn, kLong}, kRefuse, kForbidden},
    {171, "setdomainname", {kIn, kLong}, kRefuse},
    {172, "iopl", {kInt}, kRefuse},
    {173, "ioperm", {kLong, kLong, kInt}, kRefuse},
    {174, "create_module", {}, kRefuse},
    {175, "init_module", {kHex, kLong, kText}, kRefuse},
    {176, "delete_module", {kText, kHex}, kRefuse},
    {177, "get_kernel_syms", {}, kRefuse},
    {178, "query_module", {}, kRefuse},
    {179, "quotactl", {kHex, kPath, kInt, kHex}, kRefuse},
    {180, "nfsservctl", {}, kRefuse},
    {181, "getpmsg", {}, kRefuse},
    {182, "putpmsg", {}, kRefuse},
    {183, "afs_syscall", {}, kRefuse},
    {184, "tuxcall", {}, kRefuse},
    {185, "security", {}, kRefuse},
    {186, "gettid", {}, to(kProcesses)},
    {187, "readahead", {kFd, kLong, kLong}, kPass},
    {188, "setxattr", {kPath, kText, kIn, kLong, kHex}, to(kReadOnly), to(kDisk)},
    {189, "lsetxattr", {kPath, kText, kIn, kLong, kHex}, to(kReadOnly), to(kDisk)},
    {190, "fsetxattr", {kFd, kText, kIn, kLong, kHex}, kNoChange, to(kDisk)},
    {191, "getxattr", {kPath, kText, kOut, kLong}, kPass},
    {192, "lgetxattr", {kPath, kText, kOut, kLong}, kPass},
    {193, "fgetxattr", {kFd, kText, kOut, kLong}, kPass},
    {194, "listxattr", {kPath, kOut, kLong}, kPass},
    {195, "llistxattr", {kPath, kOut, kLong}, kPass},
    {196, "flistxattr", {kFd, kOut, kLong}, kPass},
    {197, "removexattr", {kPath, kText}, to(kReadOnly), kLatePass},
    {198, "lremovexattr", {kPath, kText}, to(kReadOnly), kLatePass},
    {199, "fremovexattr", {kFd, kText}, kNoChange, kLatePass},
    {200, "tkill", {kInt, kSignal}, to(kSignals)},
    {201, "time", {kHex}, to(kClocks)},
    {202, "futex", {kHex, kFutexOperation, kInt, kHex, kHex, kHex}, to(kFutexes)},
    {203, "sched_setaffinity", {kInt, kLong, kHex}, to(kMachine)},
    {204, "sched_getaffinity", {kInt, kLong, kHex}, to(kMachine)},
    {205, "set_thread_area", {kHex}, kRefuse},
    {206, "io_setup", {kInt, kHex}, kRefuse, to(kDisk)},
    {207, "io_destroy", {kHex}, kRefuse, to(kDisk)},
    {208, "io_getevents", {kHex, kLong, kLong, kHex, kTime}, kRefuse, to(kDisk)},
    {209, "io_submit", {kHex, kLong, kHex}, kRefuse, to(kDisk)},
    {210, "io_cancel", {kHex, kHex, kHex}, kRefuse, to(kDisk)},
    {211, "get_thread_area", {kHex}, kRefuse},
    {212, "lookup_dcookie", {}, kRefuse},
    {213, "epoll_create", {kInt}, kPass},
    {214, "epoll_ctl_old", {}, kRefuse},
    {215, "epoll_wait_old", {}, kRefuse},
    {216, "remap_file_pages", {kHex, kLong, kHex, kLong, kHex}, kPass},
    {217, "getdents64", {kFd, kHex, kInt}, kPass, to(kDisk)},
    {218, "set_tid_address", {kHex}, to(kProcesses)},
    {219, "restart_syscall", {}, kRefuse},
    {220, "semtimedop", {kInt, kHex, kLong, kTime}, kRefuse, to(kIpc)},
    {221, "fadvise64", {kFd, kLong, kLong, kInt}, kPass, to(kDisk).unless(kKeepsCache)},
    {222, "timer_create", {kInt, kHex, kHex}, to(kTimers)},
    {223, "timer_settime", {kInt, kHex, kHex, kHex}, to(kTimers)},
    {224, "timer_gettime", {kInt, kHex}, to(kTimers)},
    {225, "timer_getoverrun", {kInt}, to(kTimers)},
    {226, "timer_delete", {kInt}, to(kTimers)},
    {227, "clock_settime", {kInt, kTime}, kRefuse, kForbidden},
    {228, "clock_gettime", {kInt, kHex}, to(kClocks)},
    {229, "clock_getres", {kInt, kHex}, to(kClocks)},
    {230, "clock_nanosleep", {kInt, kHex, kTime, kHex}, to(kClocks)},
    {231, "exit_group", {kInt}, to(kProcesses)},
    {232, "epoll_wait", {kFd, kHex, kInt, kInt}, to(kPolls)},
    {233, "epoll_ctl", {kFd, kInt, kFd, kHex}, to(kIo)},
    {234, "tgkill", {kInt, kInt, kSignal}, to(kSignals)},
    {235, "utimes", {kPath, kHex}, to(kReadOnly), to(kDisk)},
    {236, "vserver", {}, kRefuse},
    {237, "mbind", {kHex, kLong, kInt, kHex, kLong, kHex}, kNewOption.unless(kOldPolicy<2>)},
    {238, "set_mempolicy", {kInt, kHex, kLong}, kNewOption.unless(kOldPolicy<0>)},
    {239, "get_mempolicy", {kHex, kHex, kLong, kHex, kHex}, kPass},
    {240, "mq_open", {kText, kOpenFlags, kMode, kHex}, kRefuse},
    {241, "mq_unlink", {kText}, kRefuse},
    {242, "mq_timedsend", {kFd, kIn, kLong, kInt, kTime}, kRefuse},
    {243, "mq_timedreceive", {kFd, kOut, kLong, kHex, kTime}, kRefuse},
    {244, "mq_notify", {kFd, kHex}, kRefuse},
    {245, "mq_getsetattr", {kFd, kHex, kHex}, kRefuse},
    {246, "kexec_load", {kHex, kLong, kHex, kHex}, kRefuse},
    {247, "waitid", {kInt, kInt, kHex, kHex, kHex}, to(kKernel, kProcesses)},
    {248, "add_key", {kText, kText, kHex, kLong, kInt}, kRefuse, kMissing},
    {249, "request_key", {kText, kText, kText, kInt}, kRefuse, kMissing},
    {250, "keyctl", {kInt, kHex, kHex, kHex, kHex}, kRefuse, kMissing},
    {251, "ioprio_set", {kInt, kInt, kInt}, to(kMachine)},
    {252, "ioprio_get", {kInt, kInt}, to(kMachine)},
    {253, "inotify_init", {}, kPass},
    {254, "inotify_add_watch", {kFd, kPath, kHex}, to(kPaths), to(kDisk, kPaths)},
    {255, "inotify_rm_watch", {kFd, kInt}, to(kIo)},
    {256, "migrate_pages", {kInt, kLong, kHex, kHex}, kRefuse},
    {257, "openat", {kAt, kOpened, kOpenFlags, kMode},
     to(kPaths, kReadOnly), to(kProc, kDisk, kPaths).otherwise(kLatePass)},
    {258, "mkdirat", {kAt, kPath, kMode}, to(kReadOnly), to(kDisk)},
    {259, "mknodat", {kAt, kPath, kMode, kHex}, to(kReadOnly), to(kDisk)},
    {260, "fchownat", {kAt, kPath, kInt, kInt, kHex}, to(kReadOnly), to(kDisk)},
    {261, "futimesat", {kAt, kPath, kHex}, kNoChange, to(kDisk)},
    {262, "newfstatat", {kAt, kAsked, kHex, kHex}, to(kPaths).unless(kLikeFstat<3>), to(kDisk)},
    {263, "unlinkat", {kAt, kPath, kHex}, to(kReadOnly), to(kDisk)},
    {264, "renameat", {kAt, kPath, kAt, kPath}, to(kReadOnly), to(kDisk)},
    {265, "linkat", {kAt, kPath, kAt, kPath, kHex}, to(kReadOnly), to(kDisk)},
    {266, "symlinkat", {kText, kAt, kPath}, kNoChange, to(kDisk)},
    {267, "readlinkat", {kAt, kAsked, kOut, kInt}, to(kPaths)},
    {268, "fchmodat", {kAt, kPath, kMode}, to(kReadOnly), to(kDisk)},
    {269, "faccessat", {kAt, kAsked, kInt}, to(kPaths)},
    {270, "pselect6", {kInt, kHex, kHex, kHex, kTime, kHex}, to(kPolls)},
    {271, "ppoll", {kHex, kInt, kTime, kHex, kLong}, to(kPolls)},
    {272, "unshare", {kHex}, kRefuse, kForbidden},
    {273, "set_robust_list", {kHex, kLong}, kPass},
    {274, "get_robust_list", {kInt, kHex, kHex}, to(kProcesses)},
    {275, "splice", {kFd, kHex, kFd, kHex, kLong, kHex}, kOldKernel, to(kNet, kDisk)},
    {276, "tee", {kFd, kFd, kLong, kHex}, kRefuse, to(kDisk)},
    {277, "sync_file_range", {kFd, kLong, kLong, kHex}, kPass},
    {278, "vmsplice", {kFd, kHex, kLong, kHex}, kRefuse, to(kDisk)},
    {279, "move_pages", {kInt, kLong, kHex, kHex, kHex, kHex}, kRefuse, kMissing},
    {280, "utimensat", {kAt, kPath, kHex, kHex}, kNoChange, to(kDisk)},
    {281, "epoll_pwait", {kFd, kHex, kInt, kInt, kHex, kLong}, to(kPolls)},
    {282, "signalfd", {kFd, kHex, kLong}, kPass, to(kProc).otherwise(kLatePass)},
    {283, "timerfd_create", {kInt, kHex}, to(kTimers)},
    {284, "eventfd", {kInt}, kPass},
    {285, "fallocate", {kFd, kHex, kLong, kLong}, kPass, to(kDisk)},
    {286, "timerfd_settime", {kFd, kHex, kHex, kHex}, to(kTimers)},
    {287, "timerfd_gettime", {kFd, kHex}, to(kTimers)},
    {288, "accept4", {kFd, kHex, kHex, kHex}, kNoNetwork, to(kNet)},
    {289, "signalfd4", {kFd, kHex, kLong, kHex}, kPass, to(kProc).otherwise(kLatePass)},
    {290, "eventfd2", {kInt, kHex}, kPass},
    {291, "epoll_create1", {kHex}, kPass},
    {292, "dup3", {kFd, kFd, kHex}, to(kIo)},
    {293, "pipe2", {kOutPair, kHex},
     kNewOption.unless(kOldFlags<1, O_CLOEXEC | O_NONBLOCK | O_DIRECT>)},
    {294, "inotify_init1", {kHex}, kPass},
    {295, "preadv", {kFd, kOutVector, kInt, kLong}, to(kIo), to(kDisk, kIo)},
    {296, "pwritev", {kFd, kInVector, kInt, kLong}, kPass, to(kDisk)},
    {297, "rt_tgsigqueueinfo", {kInt, kInt, kSignal, kHex}, to(kSignals)},
    {298, "perf_event_open", {kHex, kInt, kInt, kFd, kHex}, kOldKernel},
    {299, "recvmmsg", {kFd, kHex, kInt, kHex, kTime}, kRefuse, to(kNet).otherwise(kRefuse)},
    {300, "fanotify_init", {kHex, kHex}, kRefuse},
    {301, "fanotify_mark", {kFd, kHex, kHex, kAt, kPath}, kRefuse},
    {302, "prlimit64", {kInt, kInt, kHex, kHex}, to(kMachine)},
    {303, "name_to_handle_at", {kAt, kPath, kHex, kHex, kHex}, kRefuse, kMissing},
    {304, "open_by_handle_at", {kFd, kHex, kOpenFlags}, kRefuse},
    {305, "clock_adjtime", {kInt, kHex}, kRefuse, kMissing},
    {306, "syncfs", {kFd}, to(kIo), to(kDisk)},
    {307, "sendmmsg", {kFd, kHex, kInt, kHex}, kNoNetwork, to(kNet).otherwise(kNoNetwork)},
    {308, "setns", {kFd, kHex}, kRefuse, kForbidden},
    {309, "getcpu", {kHex, kHex}, to(kMachine)},
    {310, "process_vm_readv", {kInt, kHex, kLong, kHex, kLong, kHex}, kRefuse},
    {311, "process_vm_writev", {kInt, kHex, kLong, kHex, kLong, kHex}, kRefuse},
    {312, "kcmp", {kInt, kInt, kInt, kHex, kHex}, kRefuse, kMissing},
    {313, "finit_module", {kFd, kText, kHex}, kRefuse},
    {314, "sched_setattr", {kInt, kHex, kHex}, kRefuse, kMissing},
    {315, "sched_getattr", {kInt, kHex, kInt, kHex}, kOldKernel},
    {316, "renameat2", {kAt, kPath, kAt, kPath, kHex}, to(kReadOnly), to(kDisk)},
    {317, "seccomp", {kInt, kHex, kHex}, kRefuse, kMissing},
    {318, "getrandom", {kOut, kLong, kHex}, to(kMachine)},
    {319, "memfd_create", {kText, kHex}, kNewOption.unless(kOldFlags<1, kMemfdFlags>)},
    {320, "kexec_file_load", {kFd, kFd, kLong, kHex, kHex}, kRefuse},
    {321, "bpf", {kInt, kHex, kInt}, kRefuse, kMissing},
    {322, "execveat", {kAt, kExecuted, kWords, kHex, kHex}, to(kKernel, kProcesses)},
    {323, "userfaultfd", {kHex}, kRefuse, kMissing},
    {324, "membarrier", {kInt, kHex, kInt}, to(kKernel).unless(kOldBarrier)},
    {325, "mlock2", {kHex, kLong, kHex}, to(kMachine)},
    {326, "copy_file_range", {kFd, kHex, kFd, kHex, kLong, kHex}, kOldKernel, to(kDisk)},
    {327, "preadv2", {kFd, kOutVector, kInt, kLong, kLong, kHex},
     kOldKernel, to(kNet, kDisk).otherwise(kOldKernel)},
    {328, "pwritev2", {kFd, kInVector, kInt, kLong, kLong, kHex},
     kOldKernel, to(kNet, kDisk).otherwise(kOldKernel)},
    {329, "pkey_mprotect", {kHex, kLong, kHex, kInt}, kPass, to(kDisk).unless(kNotWritable)},
    {330, "pkey_alloc", {kHex, kHex}, kNoProtectionKeys},
    {331, "pkey_free", {kInt}, kPass},
    {332, "statx", {kAt, kAsked, kHex, kHex, kHex}, to(kPaths).unless(kLikeFstat<2>), to(kDisk)},
    {333, "io_pgetevents", {kHex, kLong, kLong, kHex, kTime, kHex}, kRefuse, to(kDisk)},
    {334, "rseq", {kHex, kInt, kHex, kHex}, kHiddenByLibc},
    {335, "uretprobe", {}, kRefuse},
    {336, "uprobe", {}, kRefuse},
    {424, "pidfd_send_signal", {kFd, kSignal, kHex, kHex}, kOldKernel},
    {425, "io_uring_setup", {kInt, kHex}, kOldKernel},
    {426, "io_uring_enter", {kFd, kInt, kInt, kHex, kHex, kLong}, kOldKernel},
    {427, "io_uring_register", {kFd, kInt, kHex, kInt}, kOldKernel},
    {428, "open_tree", {kAt, kPath, kHex}, kOldKernel},
    {429, "move_mount", {kAt, kPath, kAt, kPath, kHex}, kOldKernel},
    {430, "fsopen", {kText, kHex}, kOldKernel},
    {431, "fsconfig", {kFd, kInt, kText, kHex, kInt}, kOldKernel},
    {432, "fsmount", {kFd, kHex, kHex}, kOldKernel},
    {433, "fspick", {kAt, kPath, kHex}, kOldKernel},
    {434, "pidfd_open", {kInt, kHex}, kOldKernel},
    {435, "clone3", {kHex, kLong}, kHiddenByLibc},
    {436, "close_range", {kFd, kFd, kHex}, to(kIo)},
    {437, "openat2", {kAt, kPath, kHex, kLong}, kOldKernel},
    {438, "pidfd_getfd", {kFd, kFd, kHex}, kOldKernel},
    {439, "faccessat2", {kAt, kAsked, kInt, kHex}, to(kPaths)},
    {440, "process_madvise", {kFd, kHex, kLong, kInt, kHex}, kOldKernel},
    {441, "epoll_pwait2", {kFd, kHex, kInt, kTime, kHex, kLong}, to(kPolls)},
    {442, "mount_setattr", {kAt, kPath, kHex, kHex, kLong}, kOldKernel},
    {443, "quotactl_fd", {kFd, kHex, kInt, kHex}, kOldKernel},
    {444, "landlock_create_ruleset", {kHex, kLong, kHex}, kOldKernel},
    {445, "landlock_add_rule", {kFd, kInt, kHex, kHex}, kOldKernel},
    {446, "landlock_restrict_self", {kFd, kHex}, kOldKernel},
    {447, "memfd_secret", {kHex}, kOldKernel},
    {448, "process_mrelease", {kFd, kHex}, kOldKernel},
    {449, "futex_waitv", {kHex, kInt, kHex, kTime, kInt}, kOldKernel},
    {450, "set_mempolicy_home_node", {kHex, kLong, kLong, kHex}, kOldKernel},
    {451, "cachestat", {kFd, kHex, kHex, kHex}, kOldKernel},
    {452, "fchmodat2", {kAt, kPath, kMode, kHex}, kOldKernel},
    {453, "map_shadow_stack", {kHex, kLong, kHex}, kOldKernel},
    {454, "futex_wake", {kHex, kHex, kInt, kHex}, kOldKernel},
    {455, "futex_wait", {kHex, kHex, kHex, kHex, kTime, kInt}, kOldKernel},
    {456, "futex_requeue", {kHex, kHex, kInt, kInt}, kOldKernel},
    {457, "statmount", {kHex, kHex, kLong, kHex}, kOldKernel},
    {458, "listmount", {kHex, kHex, kLong, kHex}, kOldKernel},
    {459, "lsm_get_self_attr", {kInt, kHex, kHex, kHex}, kOldKernel},
    {460, "lsm_set_self_attr", {kInt, kHex, kInt, kHex}, kOldKernel},
    {461, "lsm_list_modules", {kHex, kHex, kHex}, kOldKernel},
    {462, "mseal", {kHex, kLong, kHex}, kOldKernel},
    {463, "setxattrat", {kAt, kPath, kHex, kText, kHex, kLong}, kOldKernel},
    {464, "getxattrat", {kAt, kPath, kHex, kText, kHex, kLong}, kOldKernel},
    {465, "listxattrat", {kAt, kPath, kHex, kOut, kLong}, kOldKernel},
    {466, "removexattrat", {kAt, kPath, kHex, kText}, kOldKernel},
    {467, "open_tree_attr", {kAt, kPath, kHex, kHex, kLong}, kOldKernel},
    {468, "file_getattr", {kAt, kPath, kHex, kLong, kHex}, kOldKernel},
    {469, "file_setattr", {kAt, kPath, kHex, kLong, kHex}, kOldKernel},
};
// clang-format on

constexpr bool is_consistent(const Treatment& treatment) {
  const Condition* const condition = treatment.passes_if;
  if (condition != nullptr && condition->is_negated &&
      (condition->values.size() != 1 || condition->mask != kAllBits))
    return false;
  switch (treatment.ending) {
    case Treatment::kNeverStops: return treatment.handlers().empty() && condition == nullptr;
    case Treatment::kHandled: return !treatment.handlers().empty();
    case Treatment::kFails: return treatment.error > 0;
    default: return true;
  }
}

constexpr bool is_valid(const CallRow& row) {
  const auto is_of_host = [](Handler handler) { return handler <= kDisk; };
  return is_consistent(row.on_node) && is_consistent(row.on_host) &&
         std::ranges::none_of(row.on_node.handlers(), is_of_host);
}

static_assert(std::ranges::all_of(kRows, is_valid));
static_assert(std::ranges::adjacent_find(kRows, std::ranges::greater_equal(), &CallRow::number) ==
              std::end(kRows));

}  // namespace table
}  // namespace

bool Treatment::lets_pass(const Call& call) const {
  if (passes_if == nullptr) return ending == kNeverStops;
  for (const Condition* one = passes_if; one != nullptr; one = one->also) {
    if ((std::ranges::count(one->values, call.args[one->index] & one->mask) > 0) == one->is_negated)
      return false;
  }
  return true;
}

int CallRow::path_index() const {
  const auto* const path = std::ranges::find_if(arguments, [](Argument argument) {
    return argument >= Argument::kPath && argument <= Argument::kExecuted;
  });
  return path == arguments.end() ? -1 : static_cast<int>(path - arguments.begin());
}

std::span<const CallRow> call_rows() { return table::kRows; }

const CallRow& row_of(long number) {
  const auto* const row = std::ranges::lower_bound(table::kRows, number, {}, &CallRow::number);
  return row != std::end(table::kRows) && row->number == number ? *row : table::kUnknown;
}

std::string name_of_call(long number) {
  const char* const name = row_of(number).name;
  return name != nullptr ? name : "system call " + std::to_string(number);
}

}  // namespace plumbline::supervisor
