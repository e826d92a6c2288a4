// Threads that wait without a system call. tests/sim/linux/supervisor/spin_test.py has those that
// hang.

#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>
#include <x86intrin.h>

#include <atomic>
#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

std::atomic<int> flag;
pthread_mutex_t plain_mutex = PTHREAD_MUTEX_INITIALIZER;
pthread_spinlock_t spin_lock;
int guarded = 0;

void set_flag_soon() {
  in_thread([] {
    nap();
    flag = 1;
  });
}

}  // namespace

CASE(spin_with_pause) {
  set_flag_soon();
  while (flag == 0) _mm_pause();
  SHOW(flag);
}

CASE(spin_with_exchange_and_compare) {
  set_flag_soon();
  while (flag.exchange(0) == 0) continue;
  set_flag_soon();
  for (int expected = 1; !flag.compare_exchange_strong(expected, 2);) expected = 1;
  SHOW(flag);
}

CASE(spin_on_a_text) {
  in_thread([] {
    nap();
    std::strcpy(bytes + 1000, "go");
  });
  while (std::strcmp(bytes + 1000, "go") != 0) continue;
  SHOW(bytes[1000]);
}

CASE(spin_that_takes_a_mutex) {
  in_thread([] {
    nap();
    pthread_mutex_lock(&plain_mutex);
    guarded = 1;
    pthread_mutex_unlock(&plain_mutex);
  });
  for (int seen = 0; seen == 0; pthread_mutex_unlock(&plain_mutex)) {
    pthread_mutex_lock(&plain_mutex);
    seen = guarded;
  }
  SHOW(guarded);
}

CASE(spin_lock_whose_holder_sleeps) {
  pthread_spin_init(&spin_lock, 0);
  pthread_t threads[4];
  for (pthread_t& thread : threads) {
    thread = in_thread([] {
      pthread_spin_lock(&spin_lock);
      const int seen = guarded;
      nap();
      guarded = seen + 1;
      pthread_spin_unlock(&spin_lock);
    });
  }
  for (const pthread_t thread : threads) join(thread);
  SHOW(guarded);
}

CASE(spin_between_processes) {
  static auto* const turn = static_cast<std::atomic<int>*>(
      mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  const pid_t child = in_child([] {
    for (int i = 1; i < 6; i += 2) {
      while (*turn != i) continue;
      ++*turn;
    }
  });
  for (int i = 0; i < 6; i += 2) {
    while (*turn != i) continue;
    ++*turn;
  }
  SHOW(status_of(child));
  SHOW(*turn);
}

CASE(spin_until_a_signal) {
  handle(SIGALRM);
  const itimerval once{{}, {0, 20'000}};
  setitimer(ITIMER_REAL, &once, nullptr);
  while (handled == 0) continue;
  SHOW(handled);
}

CASE(spin_that_reads_clocks) {
  set_flag_soon();
  while (flag == 0) now();
  flag = 0;
  set_flag_soon();
  while (flag == 0) __rdtsc();
  SHOW(flag);
}

CASE(spin_keeps_the_handler_and_the_mask_of_sigtrap) {
  handle(SIGTRAP);
  const sigset_t trap = block(SIGTRAP);
  set_flag_soon();
  while (flag == 0) continue;
  raise(SIGTRAP);
  SHOW(handled);
  sigprocmask(SIG_UNBLOCK, &trap, nullptr);
  SHOW(handled);
}
