// apr-idle: lowers the limit of idle threads to 0, pushes a task, and waits for it.
#include <apr_thread_pool.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static sem_t has_run;

static void* run_task(apr_thread_t*, void*) {
  sem_post(&has_run);
  return nullptr;
}

int main() {
  apr_pool_t* memory;
  apr_thread_pool_t* pool;
  if (apr_initialize() || apr_pool_create(&memory, nullptr)) return 2;
  if (sem_init(&has_run, 0, 0) || apr_thread_pool_create(&pool, 2, 4, memory)) return 2;
  while (apr_thread_pool_idle_count(pool) < 2) usleep(100);
  apr_thread_pool_idle_max_set(pool, 0);
  if (apr_thread_pool_push(pool, run_task, nullptr, 0, nullptr)) return 2;
  const struct timespec deadline = {.tv_sec = time(nullptr) + 3};
  if (sem_timedwait(&has_run, &deadline) == 0) return 0;
  fprintf(stderr, "a pushed task has not run; %zu task, %zu threads\n",
          apr_thread_pool_tasks_count(pool), apr_thread_pool_threads_count(pool));
  return 1;
}
