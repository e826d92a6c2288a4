#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/sim/linux/supervisor/conformance/case.h"

CASE(read_restarts) {
  pipe(ends);
  pester(SA_RESTART);
  in_thread([] {
    while (handled < 3) nap();
    write(ends[1], "a", 1);
  });
  SHOW(read(ends[0], bytes, 9));
  SHOW(poll(nullptr, 0, -1));
}

CASE(read_is_interrupted) {
  pipe(ends);
  pester();
  SHOW(read(ends[0], bytes, 9));
}

CASE(ignored_signal_interrupts_nothing) {
  in_child([] {});
  SHOW(usleep(20'000));
  in_child(nap);
  SHOW(poll(nullptr, 0, 20));
}

CASE(main_thread_takes_a_signal_to_the_process) {
  signal(SIGUSR1, [](int) { handled = gettid(); });
  pipe(ends);
  in_thread([] {
    read(ends[0], bytes, 1);
    kill(getpid(), SIGUSR1);
    stay();
  });
  write(ends[1], "!", 1);
  while (handled == 0) nap();
  SHOW(handled == getpid());
}

CASE(waits_unblock_a_pending_signal) {
  handle(SIGUSR1);
  block(SIGUSR1);
  const sigset_t none{};
  raise(SIGUSR1);
  SHOW(sigsuspend(&none));
  in_thread([] { kill(getpid(), SIGUSR1); });
  SHOW(ppoll(nullptr, 0, &kLong, &none));
  SHOW(handled);
}

CASE(sigtimedwait_names_the_sender) {
  const sigset_t set = block(SIGUSR1);
  SHOW(sigtimedwait(&set, &last_signal, &kShort));
  const pid_t child = in_child([] { kill(getppid(), SIGUSR1); });
  SHOW(sigtimedwait(&set, &last_signal, &kLong));
  SHOW(last_signal.si_pid == child);
}

CASE(queued_signals_keep_their_values) {
  const sigset_t set = block(SIGRTMIN);
  SHOW(sigqueue(getpid(), SIGRTMIN, {1}));
  SHOW(pthread_sigqueue(pthread_self(), SIGRTMIN, {2}));
  for (int i = 0; i < 2; ++i) {
    sigwaitinfo(&set, &last_signal);
    SHOW(last_signal.si_value.sival_int);
    SHOW(last_signal.si_pid == getpid());
  }
}

CASE(signalfd_reports_a_child) {
  const sigset_t set = block(SIGCHLD);
  const pid_t child = in_child([] { _exit(3); });
  signalfd_siginfo info{};
  SHOW(read(signalfd(-1, &set, 0), &info, sizeof info));
  SHOW(info.ssi_pid - child);
  SHOW(info.ssi_status);
}

CASE(handler_learns_of_a_child) {
  handle(SIGCHLD);
  const pid_t child = in_child([] { _exit(3); });
  while (handled == 0) nap();
  SHOW(last_signal.si_pid == child);
  SHOW(last_signal.si_status);
}

CASE(signal_to_a_group) {
  constexpr int kSignals[] = {SIGTERM, SIGKILL};
  for (const int signal : kSignals) {
    const pid_t children[] = {in_child(stay), in_child(stay)};
    for (const pid_t child : children) SHOW(setpgid(child, children[0]));
    SHOW(kill(-children[0], signal));
    for (int i = 0; i < 3; ++i) SHOW(status_of(-children[0]));
    SHOW(kill(-children[0], 0));
  }
}

CASE(signal_to_an_ended_child) {
  const pid_t child = in_child([] {});
  waitid(P_PID, child, &last_signal, WEXITED | WNOWAIT);
  SHOW(kill(child, SIGKILL));
  SHOW(status_of(child));
  SHOW(kill(child, 0));
  SHOW(tgkill(child, gettid(), 0));
  SHOW(kill(getpid(), 99));
}

CASE(signal_at_the_end_of_the_parent) {
  pipe(ends);
  status_of(in_child([] {
    in_child([] {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      write(ends[1], "!", 1);
      stay();
    });
    read(ends[0], bytes, 1);
  }));
  close(ends[1]);
  SHOW(read(ends[0], bytes, 1));
}

REFUSED(pause_a_child, "kill to pause") {
  const pid_t child = in_child(stay);
  SHOW(kill(child, SIGSTOP));
  kill(child, SIGKILL);
}
