// Parents, children, process groups and sessions.

#include <sched.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

pid_t zombie_of(Body body) {
  const pid_t child = in_child(body);
  siginfo_t info{};
  waitid(P_PID, child, &info, WEXITED | WNOWAIT);
  return child;
}

void exit_with_3() { _exit(3); }

void show_end(const siginfo_t& info, pid_t child) {
  SHOW(info.si_signo);
  SHOW(info.si_code);
  SHOW(info.si_status);
  SHOW(info.si_pid == child && info.si_uid == getuid());
}

}  // namespace

CASE(waits_check_their_arguments) {
  const pid_t child = zombie_of(exit_with_3);
  SHOW(waitpid(child, nullptr, WNOWAIT));
  SHOW(waitid(P_PID, child, &last_signal, 0));
  SHOW(waitid(P_PID, 0, &last_signal, WEXITED));
  SHOW(waitid(P_PID, child, &last_signal, WSTOPPED));
  SHOW(waitpid(getpid(), nullptr, 0));
  SHOW(waitpid(child, nullptr, __WCLONE));
  SHOW(waitpid(child, reinterpret_cast<int*>(8), 0));
  SHOW(waitpid(child, nullptr, 0));
}

CASE(waits_take_the_oldest_zombie) {
  const pid_t first = in_child(stay);
  const pid_t second = zombie_of(exit_with_3);
  const pid_t third = zombie_of(exit_with_3);
  SHOW(waitid(P_ALL, 0, &last_signal, WEXITED));
  show_end(last_signal, second);
  SHOW(wait(nullptr) == third);
  SHOW(waitid(P_ALL, 0, &last_signal, WEXITED | WNOHANG));
  SHOW(last_signal.si_pid);
  kill(first, SIGKILL);
  SHOW(waitid(P_PID, first, &last_signal, WEXITED));
  show_end(last_signal, first);
}

CASE(waits_select_a_group) {
  const pid_t apart = zombie_of([] { setpgid(0, 0); });
  const pid_t near = zombie_of(exit_with_3);
  SHOW(waitpid(0, nullptr, 0) == near);
  SHOW(waitpid(0, nullptr, 0));
  SHOW(waitid(P_PGID, apart, &last_signal, WEXITED | WNOWAIT));
  SHOW(waitpid(-apart, nullptr, 0) == apart);
}

CASE(wait_for_the_child_of_another_thread) {
  static pid_t child = zombie_of(exit_with_3);
  join(in_thread([] {
    SHOW(waitpid(child, nullptr, __WNOTHREAD));
    const pid_t own = zombie_of(exit_with_3);
    SHOW(wait(nullptr) == own);
    SHOW(wait(nullptr) == child);
    child = in_child(nap);
  }));
  SHOW(wait(nullptr) == child);
}

CASE(wait_for_a_child_is_interrupted) {
  const pid_t child = in_child(stay);
  pester();
  SHOW(waitpid(child, nullptr, 0));
  kill(child, SIGKILL);
}

CASE(wait_for_a_child_restarts) {
  const pid_t child = in_child([] { nap(), nap(), nap(); });
  pester(SA_RESTART);
  SHOW(waitpid(child, nullptr, 0) == child);
}

CASE(no_child_wait_leaves_a_signal_but_no_zombie) {
  handle(SIGCHLD, SA_NOCLDWAIT);
  const sigset_t set = block(SIGCHLD);
  const pid_t child = in_child(exit_with_3);
  SHOW(wait(nullptr));
  SHOW(sigtimedwait(&set, &last_signal, &kLong));
  show_end(last_signal, child);
  handle(SIGCHLD);
  SHOW(status_of(in_child(exit_with_3)));
}

CASE(signalfd_describes_the_end_of_a_child) {
  const sigset_t set = block(SIGCHLD);
  const pid_t child = in_child([] { raise(SIGTERM); });
  signalfd_siginfo record{};
  SHOW(read(signalfd(-1, &set, 0), &record, sizeof record));
  SHOW(record.ssi_code);
  SHOW(record.ssi_status);
  SHOW(record.ssi_int);
  SHOW(static_cast<pid_t>(record.ssi_pid) == child && record.ssi_uid == getuid());
}

CASE(clone_has_its_own_exit_signal) {
  const sigset_t set = block(SIGUSR1);
  const auto child = static_cast<pid_t>(syscall(SYS_clone, SIGUSR1, 0, 0, 0, 0));
  if (child == 0) exit_with_3();
  SHOW(sigtimedwait(&set, &last_signal, &kLong));
  show_end(last_signal, child);
  SHOW(wait(nullptr));
  SHOW(waitpid(-1, nullptr, __WCLONE) == child);
}

CASE(stepped_forks_keep_the_registers) {
  in_thread(stay);
  for (const long number : {SYS_fork, SYS_vfork, SYS_fork, SYS_vfork}) {
    usleep(100);
    signal(SIGCHLD, SIG_DFL);
    long result = number;
    long first = 11;
    long second = 22;
    // The child exits with the sum of the two, and leaves the stack alone.
    asm volatile(
        "syscall; test %%rax, %%rax; jnz 1f; add %%rsi, %%rdi; mov $231, %%eax; syscall; 1:"
        : "+a"(result), "+D"(first), "+S"(second)::"rcx", "r11", "memory");
    SHOW(first + second);
    SHOW(status_of(static_cast<pid_t>(result)));
  }
}

CASE(zombie_takes_signals_and_keeps_its_group) {
  const pid_t child = zombie_of([] { setpgid(0, 0); });
  SHOW(kill(child, SIGKILL));
  SHOW(kill(child, 99));
  SHOW(kill(-child, SIGTERM));
  SHOW(syscall(SYS_tgkill, child, child, 0));
  SHOW(getpgid(child) == child && getsid(child) == getsid(0));
  SHOW(status_of(child));
  SHOW(kill(child, 0));
  SHOW(kill(-child, 0));
  SHOW(getpgid(child));
}

CASE(signal_to_the_own_group_names_the_sender) {
  status_of(in_child([] {
    setpgid(0, 0);
    static const sigset_t set = block(SIGUSR1);
    const Body receive = [] {
      _exit(sigwaitinfo(&set, &last_signal) && last_signal.si_pid == getppid());
    };
    const pid_t children[] = {in_child(receive), in_child(receive)};
    SHOW(kill(0, SIGUSR1));
    SHOW(sigwaitinfo(&set, &last_signal));
    for (const pid_t child : children) SHOW(status_of(child));
  }));
}

CASE(setpgid_refuses) {
  pipe(ends);
  const pid_t leader = in_child([] { setsid(), write(ends[1], "!", 1), stay(); });
  read(ends[0], bytes, 1);
  const pid_t executed = zombie_of([] { execlp("true", "true", nullptr); });
  SHOW(setpgid(leader, leader));
  SHOW(setpgid(executed, executed));
  status_of(in_child([] {
    SHOW(setpgid(getppid(), 0));
    SHOW(setpgid(0, -1));
    SHOW(setpgid(0, 4'999'999));
    join(in_thread([] { SHOW(setpgid(gettid(), 0)), SHOW(getpgid(gettid()) == getpgrp()); }));
    SHOW(setpgid(0, 0));
    SHOW(setsid());
  }));
  kill(leader, SIGKILL);
}

CASE(subreaper_gets_orphans_that_have_ended) {
  static int is_subreaper = -1;
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  SHOW(prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper) + is_subreaper);
  status_of(in_child([] {
    SHOW(prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper) + is_subreaper);
    zombie_of(exit_with_3);
  }));
  SHOW(status_of(-1));
  SHOW(wait(nullptr));
}

CASE(proc_has_the_group_and_the_session) {
  status_of(in_child([] {
    setsid();
    status_of(in_child([] {
      setpgid(0, 0);
      char ids[99];
      snprintf(ids, sizeof ids, ") R %d %d %d ", getppid(), getpid(), getppid());
      SHOW(strstr(text_of("/proc/self/stat"), ids) != nullptr);
    }));
  }));
}
