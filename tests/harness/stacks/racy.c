// racy KIND: two threads or processes with a race. The comments mark the lines of its report.

#include <assert.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static int balance = 1;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void* withdraw(void* unused) {
  pthread_mutex_lock(&mutex);
  const int is_covered = balance > 0;
  pthread_mutex_unlock(&mutex);
  if (!is_covered) return unused;
  pthread_mutex_lock(&mutex);
  --balance;  // the act
  pthread_mutex_unlock(&mutex);
  return unused;
}

static void add(int* counter) {
  const int old = __atomic_load_n(counter, __ATOMIC_SEQ_CST);
  __atomic_store_n(counter, old + 1, __ATOMIC_SEQ_CST);  // the update
}

int main(int count, char** words) {
  if (count == 2 && strcmp(words[1], "processes") == 0) {
    int* const counter = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const pid_t child = fork();
    add(counter);
    if (child == 0) return 0;
    wait(0);
    assert(*counter == 2);
    return 0;
  }
  pthread_t other;
  pthread_create(&other, 0, withdraw, 0);
  withdraw(0);  // the caller
  pthread_join(other, 0);
  assert(balance == 0);
  return 0;
}
