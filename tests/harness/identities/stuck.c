// `stuck BUG` fails in the way that BUG names. With a second argument, a further thread sleeps in a
// loop, as in a server, so that the program as a whole does not hang.

#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t left = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t right = PTHREAD_MUTEX_INITIALIZER;
static pthread_barrier_t both_hold;
static sem_t never;
static int* volatile missing;

static void* lock_both(pthread_mutex_t* first, pthread_mutex_t* second) {
  pthread_mutex_lock(first);
  pthread_barrier_wait(&both_hold);
  pthread_mutex_lock(second);
  return NULL;
}

static void* deposit(void* unused) { return lock_both(&left, &right); }
static void* withdraw(void* unused) { return lock_both(&right, &left); }
static void* audit(void* unused) { return lock_both(&right, &left); }

// It only queues for a mutex of the cycle.
static void* report(void* unused) {
  sleep(1);
  pthread_mutex_lock(&left);
  return NULL;
}

static void* await_reply(void* unused) { return sem_wait(&never), NULL; }
static void* await_flush(void* unused) { return sem_wait(&never), NULL; }
static void* read_entry(void* unused) { return *missing = 1, NULL; }
static void* read_index(void* unused) { return *missing = 2, NULL; }

int main(int count, char** words) {
  const char* const bug = words[1];
  void* (*threads[3])(void*) = {deposit, withdraw};
  if (strcmp(bug, "reversed") == 0) threads[0] = withdraw, threads[1] = deposit;
  if (strcmp(bug, "crowded") == 0) threads[2] = report;
  if (strcmp(bug, "audit") == 0) threads[1] = audit;
  if (strcmp(bug, "reply") == 0) threads[0] = await_reply, threads[1] = NULL;
  if (strcmp(bug, "flush") == 0) threads[0] = await_flush, threads[1] = NULL;
  if (strcmp(bug, "entry") == 0) threads[0] = read_entry, threads[1] = NULL;
  if (strcmp(bug, "index") == 0) threads[0] = read_index, threads[1] = NULL;
  const int is_sorted = strcmp(bug, "unsorted");
  const int is_unique = strcmp(bug, "duplicate");
  assert(is_sorted);
  assert(is_unique);
  pthread_barrier_init(&both_hold, NULL, 2);
  sem_init(&never, 0, 0);
  pthread_t last;
  for (int i = 0; i < 3 && threads[i] != NULL; ++i) pthread_create(&last, NULL, threads[i], NULL);
  while (count > 2) sleep(1);
  return pthread_join(last, NULL);
}
