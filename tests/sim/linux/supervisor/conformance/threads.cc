#include <linux/futex.h>
#include <sched.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

int words[2];
sem_t semaphore;
pthread_mutex_t* mutex = nullptr;

long futex(int* word, int operation, int value, long second = 0, int last = 0) {
  return syscall(SYS_futex, word, operation, value, second, &words[1], last);
}

template <class T>
T* shared(int file = -1) {
  const int flags = MAP_SHARED | (file < 0 ? MAP_ANONYMOUS : 0);
  return static_cast<T*>(mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, flags, file, 0));
}

void make_robust_mutex() {
  pthread_mutexattr_t kind{};
  pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
  pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(mutex = shared<pthread_mutex_t>(), &kind);
  pipe(ends);
}

void hold_mutex() {
  pthread_mutex_lock(mutex);
  write(ends[1], "!", 1);
  nap();
}

void lock_after_holder() {
  read(ends[0], bytes, 1);
  SHOW(pthread_mutex_lock(mutex));
}

// Returns when that many threads have begun to wait for words[0], and have moved to words[1].
void requeue(long count) {
  while ((count -= futex(words, FUTEX_CMP_REQUEUE, 0, count)) > 0) nap();
}

}  // namespace

CASE(mutex_and_barrier) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  static pthread_barrier_t barrier;
  pthread_barrier_init(&barrier, nullptr, 9);
  for (int i = 0; i < 8; ++i) {
    in_thread([] {
      pthread_mutex_lock(&lock);
      const int seen = words[0];
      sched_yield();
      words[0] = seen + 1;
      pthread_mutex_unlock(&lock);
      pthread_barrier_wait(&barrier);
    });
  }
  pthread_barrier_wait(&barrier);
  SHOW(words[0]);
}

CASE(waits_time_out) {
  pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  const timespec end = soon(CLOCK_REALTIME);
  pthread_mutex_lock(&lock);
  SHOW(pthread_cond_timedwait(&condition, &lock, &end));
  SHOW(sem_timedwait(&semaphore, &end));
  SHOW(pthread_timedjoin_np(in_thread(stay), nullptr, &end));
}

CASE(sem_wait_restarts) {
  pester(SA_RESTART);
  in_thread([] {
    while (handled < 3) nap();
    sem_post(&semaphore);
  });
  SHOW(sem_wait(&semaphore));
}

CASE(sem_wait_is_interrupted) {
  pester();
  SHOW(sem_wait(&semaphore));
}

CASE(semaphore_at_two_addresses) {
  ends[0] = memfd_create("", 0);
  ftruncate(ends[0], sizeof(sem_t));
  auto* const first = shared<sem_t>(ends[0]);
  sem_init(first, 1, 0);
  in_child([] {
    nap();
    sem_post(shared<sem_t>(ends[0]));
  });
  SHOW(sem_wait(first));
}

CASE(robust_mutex_of_a_thread) {
  make_robust_mutex();
  in_thread(hold_mutex);
  lock_after_holder();
}

CASE(robust_mutex_of_a_process) {
  constexpr int kEnds[] = {0, SIGKILL, SIGTERM};
  for (const int signal : kEnds) {
    make_robust_mutex();
    words[0] = signal;
    in_child([] {
      hold_mutex();
      raise(words[0]);
    });
    lock_after_holder();
  }
}

CASE(futex_requeues_and_counts) {
  for (int i = 0; i < 3; ++i) in_thread([] { futex(words, FUTEX_WAIT, 0); });
  requeue(3);
  SHOW(futex(words, FUTEX_WAKE, 9));
  SHOW(futex(&words[1], FUTEX_WAKE, 1));
  SHOW(futex(&words[1], FUTEX_WAKE, 9));
}

CASE(futex_wakes_by_bits) {
  in_thread([] { futex(words, FUTEX_WAIT_BITSET, 0, 0, 2); });
  requeue(1);
  SHOW(futex(&words[1], FUTEX_WAKE_BITSET, 1, 0, 1));
  SHOW(futex(&words[1], FUTEX_WAKE_BITSET, 1, 0, 3));
}

CASE(wrong_futexes) {
  SHOW(futex(words, FUTEX_WAIT, 1));
  SHOW(futex(nullptr, FUTEX_WAIT, 1));
  SHOW(futex(words, FUTEX_CMP_REQUEUE, 1, 1, 7));
  SHOW(futex(words, FUTEX_WAKE_BITSET, 1));
  SHOW(syscall(SYS_futex, 1, FUTEX_WAKE_PRIVATE, 1));
}

CASE(cancel_a_waiting_thread) {
  const pthread_t thread = in_thread([] { sem_wait(&semaphore); });
  nap();
  SHOW(pthread_cancel(thread));
  SHOW(pthread_join(thread, nullptr));
}

CASE(name_another_thread) {
  const pthread_t thread = in_thread(stay);
  SHOW(pthread_setname_np(thread, "other"));
  SHOW(pthread_getname_np(thread, bytes, 16));
  SHOW(strcmp(bytes, "other"));
}

CASE(join_the_main_thread) {
  static const pthread_t first = pthread_self();
  in_thread([] { SHOW(pthread_join(first, nullptr)); });
  pthread_exit(nullptr);
}

CASE(loop_of_calls_lets_others_run) {
  in_thread([] {
    for (int i = 1; i <= 3; ++i) {
      nap();
      handled = i;
    }
  });
  while (handled < 1) getppid();
  while (handled < 2 && access("/", F_OK) == 0) continue;
  while (handled < 3) write(STDERR_FILENO, "", 0);
  SHOW(handled);
}

REFUSED(priority_inheritance, "futex with operation 6") { SHOW(futex(words, FUTEX_LOCK_PI, 0)); }
