#include <dirent.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>
#include <unistd.h>
#include <climits>
#include <cstdlib>
#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

long number_after(const char* name, const char* text) {
  const char* const found = strstr(text, name);
  return found == nullptr ? 0 : atol(found + strlen(name));
}

}  // namespace

CASE(wait_for_children) {
  const pid_t child = in_child(stay);
  SHOW(waitpid(child, nullptr, WNOHANG));
  kill(child, SIGTERM);
  SHOW(wait(nullptr) == child);
  SHOW(wait(nullptr));
}

CASE(ignored_children_leave_nothing) {
  signal(SIGCHLD, SIG_IGN);
  in_child(nap);
  SHOW(wait(nullptr));
}

CASE(spawn_programs) {
  SHOW(system("echo a | tr a b; exit 3"));
  SHOW(system("timeout 0.01 sleep 100"));
  char* const words[] = {bytes, nullptr};
  SHOW(posix_spawn(nullptr, "/absent", nullptr, nullptr, words, environ));
}

CASE(new_session) {
  SHOW(setsid() == getpid());
  status_of(in_child([] {
    SHOW(getsid(0) == getppid() && getpgrp() == getppid());
    SHOW(setsid() == getpid());
    SHOW(getsid(0) == getpid() && getpgid(getpid()) == getpid());
    SHOW(setsid());
  }));
}

CASE(orphan_gets_a_new_parent) {
  static const pid_t first = getpid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  status_of(in_child([] {
    in_child([] {
      while (getppid() != first) nap();
    });
  }));
  SHOW(status_of(-1));
}

CASE(calls_take_the_own_id) {
  rlimit limit{};
  SHOW(prlimit(getpid(), RLIMIT_NOFILE, nullptr, &limit));
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, getpid()};
  SHOW(syscall(SYS_capget, &header, bytes));
  SHOW(syscall(SYS_get_robust_list, gettid(), bytes, bytes + 8));
}

CASE(priority_reads_back) {
  SHOW(setpriority(PRIO_PROCESS, getpid(), 19));
  const sched_param none{};
  SHOW(sched_setscheduler(0, SCHED_IDLE, &none));
  join(in_thread([] {
    SHOW(getpriority(PRIO_PROCESS, 0));
    SHOW(sched_getscheduler(0));
  }));
}

CASE(process_without_dumps) {
  SHOW(prctl(PR_SET_DUMPABLE, 0));
  SHOW(prctl(PR_GET_DUMPABLE));
}

CASE(proc_knows_the_ids) {
  SHOW(atol(text_of("/proc/%d/stat", getpid())) == getpid());
  SHOW(number_after(") R ", text_of("/proc/self/stat")) == getppid());
  SHOW(number_after("\nPid:", text_of("/proc/self/task/%d/status", gettid())) == gettid());
  SHOW(strlen(text_of("/proc/%d/cmdline", getpid())));
  char link[20] = {};
  SHOW(readlink("/proc/self", link, sizeof link) > 0);
  SHOW(atol(link) == getpid());
  SHOW(system("test -d /proc/$$/fd && test -r /proc/$PPID/maps && readlink /proc/$$/exe"));
}

CASE(counts_of_processors_agree) {
  cpu_set_t all{};
  SHOW(sched_setaffinity(0, sizeof all, &all));
  SHOW(sched_getaffinity(0, 0, &all));
  sched_getaffinity(0, sizeof all, &all);
  SHOW(CPU_ISSET(sched_getcpu(), &all));
  long count = 0;
  for (const char* at = text_of("/proc/cpuinfo"); (at = strstr(at, "processor\t")); ++at) ++count;
  SHOW(count >= sysconf(_SC_NPROCESSORS_ONLN));
}

// The processor as the vDSO, the system call, rdtscp and /proc name it, or -1 if they differ.
static long processor_of_thread() {
  unsigned of_call = 0;
  unsigned of_instruction = 0;
  syscall(SYS_getcpu, &of_call, nullptr, nullptr);
  __builtin_ia32_rdtscp(&of_instruction);
  const char* field = strrchr(text_of("/proc/thread-self/stat"), ')');
  for (int number = 2; number < 39; ++number) field = strchr(field, ' ') + 1;
  const long own = sched_getcpu();
  return own == of_call && own == (of_instruction & 0xfff) && own == atol(field) ? own : -1;
}

static int last_processor = 0;

static bool is_pinned() {
  cpu_set_t own{};
  sched_getaffinity(0, sizeof own, &own);
  return CPU_COUNT(&own) == 1 && CPU_ISSET(last_processor, &own) &&
         processor_of_thread() == last_processor &&
         number_after("Cpus_allowed_list:", text_of("/proc/thread-self/status")) == last_processor;
}

CASE(affinity_reads_back_and_is_inherited) {
  cpu_set_t all{};
  sched_getaffinity(0, sizeof all, &all);
  SHOW(sched_getaffinity(INT_MAX, sizeof all, &all));
  SHOW(sched_setaffinity(INT_MAX, sizeof all, &all));
  SHOW(sched_setaffinity(0, 0, &all));
  last_processor = CPU_SETSIZE - 1;
  while (!CPU_ISSET(last_processor, &all)) --last_processor;
  cpu_set_t one{};
  CPU_SET(last_processor, &one);
  SHOW(sched_setaffinity(0, sizeof one, &one));
  SHOW(is_pinned());
  join(in_thread([] {
    SHOW(is_pinned());
    const long any = -1;
    SHOW(syscall(SYS_sched_setaffinity, gettid(), sizeof any, &any));
  }));
  SHOW(is_pinned());
  SHOW(system("test $(nproc) = 1"));
}

CASE(machine_has_memory_and_an_uptime) {
  struct sysinfo machine{};
  sysinfo(&machine);
  SHOW(number_after("MemTotal:", text_of("/proc/meminfo")) * 1024UL <= machine.totalram);
  SHOW((now(CLOCK_BOOTTIME) / (1000 * kMs) - machine.uptime) / 1000);
}

CASE(random_bytes) {
  SHOW(getrandom(bytes, 100, GRND_NONBLOCK));
  SHOW(getrandom(bytes, 100, 1 << 10));
  SHOW(pread(open("/dev/urandom", O_RDONLY), bytes + 100, 100, 0));
  SHOW(memcmp(bytes, bytes + 100, 100) != 0);
}

CASE(file_in_memory) {
  const int file = memfd_create("", 0);
  SHOW(write(file, "abc", 3));
  SHOW(fallocate(file, 0, 0, 10));
  SHOW(read(file, bytes, 99));
  SHOW(pread(file, bytes, 99, 1));
  SHOW(flock(file, LOCK_EX));
  SHOW(isatty(file));
}

CASE(wait_for_a_file_lock) {
  static const int file = memfd_create("", 0);
  lockf(file, F_LOCK, 0);
  pipe(ends);
  const pid_t child = in_child([] {
    struct flock lock{};
    fcntl(file, F_GETLK, &lock);
    SHOW(lock.l_pid == getppid());
    write(ends[1], "!", 1);
    SHOW(lockf(file, F_LOCK, 0));
  });
  read(ends[0], bytes, 1);
  nap();
  lockf(file, F_ULOCK, 0);
  status_of(child);
}

REFUSED(watch_a_folder, "inotify_add_watch") {
  SHOW(inotify_add_watch(inotify_init(), ".", IN_OPEN));
}

REFUSED(list_the_threads, "/proc/self/task") { SHOW(opendir("/proc/self/task") != nullptr); }

REFUSED(create_a_file, "to change new") { SHOW(creat("new", 0600)); }

REFUSED(change_an_open_file, "fchmod") { SHOW(fchmod(open(".", O_RDONLY), 0700)); }

REFUSED(memory_of_system_v, "shmget") {
  SHOW(shmctl(shmget(IPC_PRIVATE, 1, 0600), IPC_RMID, nullptr));
}

REFUSED(real_cycle_counter, "prctl with PR_SET_TSC") { SHOW(prctl(PR_SET_TSC, PR_TSC_ENABLE)); }

REFUSED(limit_of_cpu_time, "RLIMIT_CPU") {
  const rlimit limit{100, 100};
  SHOW(setrlimit(RLIMIT_CPU, &limit));
}

REFUSED(exec_in_a_thread, "execve in a thread") {
  join(in_thread([] { execlp("echo", "echo", nullptr); }));
}
